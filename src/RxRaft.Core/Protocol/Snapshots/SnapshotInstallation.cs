using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>
/// Sends the leader's snapshot to a follower that needs entries the leader has already discarded: InstallSnapshot and
/// its reply.
/// </summary>
/// <remarks>
/// §5.1. The leader sends the snapshot in chunks, as many at a time as the <see cref="ChunkWindow"/> allows. A follower that is silent
/// gets only heartbeats. <see cref="CatchUp"/> keeps the snapshot until the transfer is complete.
/// </remarks>
internal static class SnapshotInstallation
{
    /// <summary>Returns the progress of a follower that needs the snapshot from its beginning.</summary>
    public static FollowerProgress.Install StartInstall(NodeState state, FollowerProgress follower) =>
        new FollowerProgress.Install(
            follower.LastAnsweredRound, follower.MatchIndex, state.Snapshot, ReceivedBytes: 0, SentBytes: 0, HasProgressed: true);

    /// <summary>Sends the snapshot to followers that need entries that have just been removed from the log.</summary>
    public static Transition OnLogCompacted(NodeState state) =>
        state.Role is Leader leader
            ? leader.Followers.Fold(state.ToTransition(), (transition, follower, progress) =>
                progress is FollowerProgress.Probe or FollowerProgress.Replicate
                && ProgressTracker.GetNextIndex(progress).Previous < state.Log.Base.Index
                    ? transition.WithReason(new Reason.SnapshotNeeded(follower, state.Snapshot.LastIncluded))
                        .Then(now => SendChunks(now, follower, StartInstall(now, progress)))
                    : transition)
            : state.ToTransition();

    /// <summary>
    /// Sends chunks again that seem to be lost. Starts with the newest snapshot if there is a newer one. Called with each
    /// heartbeat.
    /// </summary>
    public static Transition ResendLostChunks(NodeState state) =>
        state.Role is Leader leader && leader.AnyFollower(state, static (_, progress) => progress is FollowerProgress.Install)
            ? leader.Followers.Fold(state.ToTransition(), (transition, follower, progress) =>
                progress is FollowerProgress.Install install
                    ? transition.Then(ResendLostChunks, follower, install)
                    : transition)
            : state.ToTransition();

    /// <summary>Sends as many chunks as the window allows.</summary>
    public static Transition SendChunks(NodeState state, NodeId follower, FollowerProgress.Install install) =>
        SendChunks(state, follower, install, Math.Min(install.Window.Chunks, state.Options.Limits.MaxInflightChunks));

    /// <summary>Stores a chunk from the leader, and installs the snapshot after the last one.</summary>
    /// <param name="state">A node in the request's term.</param>
    /// <returns>One reply, with the number of bytes received so far; none while the node waits for its storage.</returns>
    public static Transition OnInstallSnapshot(NodeState state, NodeId leader, InstallSnapshot request)
    {
        Require(request.Term == state.CurrentTerm);
        Require(request.Offset >= 0 && request.Offset + request.Data.Length <= request.Snapshot.Size,
            "a snapshot chunk lies within its snapshot");

        var follower = FollowerReplication.FollowLeader(state, leader, request.Round);
        return request.Snapshot.LastIncluded.Index <= state.CommitIndex
            ? follower.WithReason(new Reason.SnapshotIgnored(leader, request.Snapshot.LastIncluded, state.CommitIndex))
                .Then(now => Reply(now, leader, request, request.Snapshot.Size, installed: true))
            : follower.Then(StoreChunk, leader, request);
    }

    /// <summary>Installs a snapshot that is completely stored. One that does not fit is requested again after a backoff.</summary>
    public static Transition OnChunkEnded(NodeState state, Input.SnapshotChunkEnded result)
    {
        var space = state.Space with { IsStoringLastChunk = state.Space.IsStoringLastChunk && !result.IsAwaited };
        var ended = state with { Space = space, Compaction = state.Compaction with { Incoming = None } };
        if (!result.IsStored)
            return (ended with { Space = space with { NextIncomingSnapshot = state.Now + state.Options.MaxElectionTimeout * 3 } })
                .RaiseAlarm(
                    AlarmKind.IncomingSnapshotDropped,
                    "The leader's snapshot does not fit on the disk, so this node stays behind. Free some space or enlarge the disk");

        // Meanwhile the node may have lost its leader, or received the entries.
        return state is { Space.IsStoringLastChunk: true, Role: Follower { LeaderId.Case: NodeId leader } }
            && state.Compaction.Incoming.Case is IncomingSnapshot(var snapshot, _) && snapshot.LastIncluded.Index > state.CommitIndex
                ? CompleteInstallation(ended, leader, snapshot).Send(leader, new InstallSnapshotReply(
                    state.CurrentTerm, state.LastLeaderRound, snapshot.LastIncluded, snapshot.Size, Installed: true))
                : ended.ToTransition();
    }

    /// <summary>Updates the follower's progress, and sends the next chunks.</summary>
    /// <param name="state">A node in the reply's term.</param>
    public static Transition OnInstallSnapshotReply(NodeState state, NodeId from, InstallSnapshotReply reply)
    {
        if (state.Role is not Leader leader) return Ignore(IgnoreCause.UnexpectedReply);
        if (leader.Followers.Find(from).Case is not FollowerProgress follower) return Ignore(IgnoreCause.NotAMember);
        if (follower is not FollowerProgress.Install install || reply.LastIncluded != install.Snapshot.LastIncluded)
            return Ignore(IgnoreCause.EarlierRound);

        // Chunks are read from storage before they are sent, so the follower may answer a message of a later round first.
        // A reply of an earlier round is still useful: the follower keeps what it has received, unless a reply of a
        // later round reports less.
        var isLatest = reply.Round > install.LastAnsweredRound;
        var answered = isLatest ? install with { LastAnsweredRound = reply.Round } : install;
        var matchIndex = LogIndex.Max(install.MatchIndex, reply.LastIncluded.Index);        // after a repair, the log may be longer
        var progress = reply.Installed
            ? ProgressTracker.ReplicateAfter(state, answered with { MatchIndex = matchIndex }, matchIndex)
            : UpdateReceivedBytes(state, answered, reply.ReceivedBytes, isLatest);
        var updatedLeader = leader with { Followers = leader.Followers.SetItem(from, progress) };
        if (reply.Installed) state = StateChecks.NoteMemberStart(state);
        var transition = LeaderLifecycle.ConfirmLeadership(state, CatchUp.RecordReply(state, updatedLeader, from, reply));

        if (progress is not FollowerProgress.Install next)
            return transition.WithReason(new Reason.FollowerMatched(from, progress.MatchIndex))
                .Then(Commitment.AdvanceCommitIndex)
                .Then(Membership.AdvanceChange)
                .Then(Replication.SendPendingEntries);

        // If the leader has discarded more entries meanwhile, the follower now needs a newer snapshot.
        var reported = reply.Installed
            ? transition.WithReason(new Reason.SnapshotNeeded(from, next.Snapshot.LastIncluded))
            : transition;
        return reported.Then(now => SendChunks(now, from, next));

        Transition Ignore(IgnoreCause cause) => state.WithReason(new Reason.MessageIgnored(from, reply, cause));
    }

    private static Transition SendChunks(NodeState state, NodeId follower, FollowerProgress.Install install, int maxChunks)
    {
        var (limits, size) = (state.Options.Limits, install.Snapshot.Size);
        var round = state.Round.Next;
        var chunks = Seq<Effect>();
        var offset = install.SentBytes;
        var end = Math.Min(size, install.ReceivedBytes + (long)maxChunks * limits.SnapshotChunkBytes);
        var mustSendEmptyChunk = size == 0 && install.ReceivedBytes == 0;

        while (mustSendEmptyChunk || offset < end)
        {
            var length = (int)Math.Min(limits.SnapshotChunkBytes, size - offset);
            chunks = chunks.Add(
                new Effect.SendSnapshotChunk(follower, state.CurrentTerm, round, install.Snapshot, offset, length));
            (offset, mustSendEmptyChunk) = (offset + length, false);
        }

        var window = chunks.IsEmpty ? install.Window : install.Window.OnSent(round, offset, state.Now);
        var updated = SetProgress(state, follower, install with { SentBytes = offset, Window = window });
        return new(updated with { Round = round }, chunks, []);
    }

    /// <summary>
    /// Sends one chunk again if the follower has made no progress since the last heartbeat, although it has answered a message that
    /// was sent after the chunks. Silence alone proves no loss: on a slow link, copies would use up the bandwidth.
    /// </summary>
    private static Transition ResendLostChunks(NodeState state, NodeId follower, FollowerProgress.Install install)
    {
        var hasNewerSnapshot = install.Snapshot.LastIncluded != state.Snapshot.LastIncluded;
        if (!install.HasProgressed)
        {
            if (!hasNewerSnapshot && install.LastAnsweredRound <= install.Window.LastSentRound) return state.ToTransition();

            var restarted = hasNewerSnapshot
                ? StartInstall(state, install)
                : install with { SentBytes = install.ReceivedBytes, Window = install.Window.OnLost() };
            return SendChunks(state, follower, restarted with { HasProgressed = false }, maxChunks: 1);
        }

        return hasNewerSnapshot
            ? SendChunks(state, follower, StartInstall(state, install))
            : SetProgress(state, follower, install with { HasProgressed = false }).ToTransition();
    }

    /// <summary>Updates the number of bytes that the follower has received.</summary>
    /// <remarks>
    /// If a reply of a later round reports fewer bytes, the follower has started again. Within a round, a smaller number
    /// only means that the replies were reordered.
    /// </remarks>
    private static FollowerProgress.Install UpdateReceivedBytes(
        NodeState state, FollowerProgress.Install install, long receivedBytes, bool isLatest) =>
        receivedBytes > install.ReceivedBytes ? install with
        {
            ReceivedBytes = receivedBytes,
            SentBytes = Math.Max(receivedBytes, install.SentBytes),
            Window = install.Window.OnAcknowledged(receivedBytes, state.Now, state.Options),
            HasProgressed = true,
        }
        : receivedBytes < install.ReceivedBytes && isLatest ? install with
        {
            ReceivedBytes = receivedBytes,
            SentBytes = receivedBytes,
            Window = install.Window.OnLost(),
            HasProgressed = true,
        }
        : install;

    private static NodeState SetProgress(NodeState state, NodeId follower, FollowerProgress.Install install) =>
        state.Role is Leader leader
            ? state with { Role = leader with { Followers = leader.Followers.SetItem(follower, install) } }
            : state;

    private static Transition StoreChunk(NodeState state, NodeId leader, InstallSnapshot request)
    {
        if (state.Space.IsStoringLastChunk) return state.ToTransition();
        if (state.Now < state.Space.NextIncomingSnapshot) return Reply(state, leader, request, receivedBytes: 0, installed: false);

        var current = state.Compaction.Incoming.Filter(incoming => incoming.Snapshot.Equals(request.Snapshot));
        var receivedBytes = current.Map(incoming => incoming.ReceivedBytes).IfNone(0);
        var isMissingOrRepeated = request.Offset != receivedBytes || (current.IsSome && request.Data.IsEmpty);
        if (isMissingOrRepeated) return Reply(state, leader, request, receivedBytes, installed: false);

        var updated = new IncomingSnapshot(request.Snapshot, receivedBytes + request.Data.Length);

        // An installation cannot be undone. So if the snapshot may not fit, it waits until the storage has all of it.
        var isAwaited = updated.ReceivedBytes == request.Snapshot.Size && state.Space.Disk != DiskSpace.Unlimited;
        var stored = new Transition(
            state with { Compaction = state.Compaction with { Incoming = updated } },
            Seq1<Effect>(new Effect.WriteSnapshotChunk(request.Snapshot, request.Offset, request.Data) { IsAwaited = isAwaited }), []);
        if (isAwaited) return stored with { State = stored.State with { Space = state.Space with { IsStoringLastChunk = true } } };


        return updated.ReceivedBytes < request.Snapshot.Size
            ? stored.Then(now => Reply(now, leader, request, updated.ReceivedBytes, installed: false))
            : stored.Then(CompleteInstallation, leader, request.Snapshot)
                .Then(now => Reply(now, leader, request, updated.ReceivedBytes, installed: true));
    }

    /// <summary>
    /// Replaces the beginning of the log with the snapshot. Entries after the snapshot's last entry stay if the log
    /// contains that entry; otherwise the whole log is deleted.
    /// </summary>
    private static Transition CompleteInstallation(NodeState state, NodeId leader, Snapshot snapshot)
    {
        var log = state.Log.WithSnapshot(snapshot, snapshot.LastIncluded);
        var appliedSize = log.GetSizeUpTo(snapshot.LastIncluded.Index);
        return (state with
        {
            Log = log,
            CommitIndex = snapshot.LastIncluded.Index,
            LastCommandTime = state.ApplicationTime,
            AppliedSize = appliedSize,
            DurableIndex = LogIndex.Min(log.LastIndex, LogIndex.Max(state.DurableIndex, snapshot.LastIncluded.Index)),
            Compaction = state.Compaction with { SizeAtSnapshot = appliedSize, Incoming = None, Retry = None, StartTime = state.Now },
        })
        .WithReason(new Reason.SnapshotInstalled(leader, snapshot.LastIncluded, snapshot.Size))
        .Then(AlarmExtensions.ClearAlarm, AlarmKind.IncomingSnapshotDropped)
        .Then(AlarmExtensions.ClearAlarm, AlarmKind.SnapshotFailed)         // this snapshot has replaced the log
        .Then(StateChecks.OnSnapshotInstalled)
        .Then(AbandonForwardedProposals)
        .Then(LinearizableReads.OnCommitAdvanced);
    }

    /// <summary>
    /// Answers forwarded proposals, because the snapshot may replace their entries. This node then never applies them.
    /// </summary>
    /// <remarks>
    /// §6.3. A duplicate of such a proposal may follow after the snapshot, when its session has already expired. The client
    /// must not receive the outcome of that duplicate.
    /// </remarks>
    private static Transition AbandonForwardedProposals(NodeState state) =>
        state.ForwardedRequests.Proposals.IsEmpty
            ? state.ToTransition()
            : (state with { ForwardedRequests = state.ForwardedRequests with { Proposals = [] } })
                .Answer(toSeq(state.ForwardedRequests.Proposals.Keys), new RequestOutcome.Unknown());

    private static Transition Reply(
        NodeState state, NodeId leader, InstallSnapshot request, long receivedBytes, bool installed) =>
        state.Send(leader, new InstallSnapshotReply(
            state.CurrentTerm, request.Round, request.Snapshot.LastIncluded, receivedBytes, installed));
}
