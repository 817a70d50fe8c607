using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Heartbeats and log replication at the leader: sends AppendEntries and handles the replies.</summary>
/// <remarks>
/// §3.5, §10.2.2. A heartbeat is an AppendEntries message without entries, and is not treated differently.
/// <see cref="FollowerReplication"/> is the follower's part.
/// </remarks>
internal static class Replication
{
    /// <summary>Starts a heartbeat round: sends each follower the entries it lacks, as far as the limits allow.</summary>
    public static Transition SendHeartbeats(NodeState state, Leader leader)
    {
        var updated = leader with { HeartbeatDeadline = state.Now + state.Options.HeartbeatInterval };
        return StartRound(state, updated, IsAnyFollower)
            .Then(RestoredStorage.NotifyExcludedFollowers)
            .Then(SnapshotInstallation.ResendLostChunks)
            .Then(CatchUp.CheckProgress)
            .Then(SendPendingEntries);
    }

    /// <summary>Starts a round with all followers now, instead of waiting for the next heartbeat.</summary>
    public static Transition StartRoundWithAll(NodeState state) =>
        state.Role is Leader leader ? StartRound(state, leader, IsAnyFollower) : state.ToTransition();

    /// <summary>Sends the first message to members that have just been added, and pending entries to all followers.</summary>
    public static Transition ContactNewMembers(NodeState state) =>
        state.Role is Leader leader && leader.Followers.Values.Exists(progress => IsNewMember(state, progress))
            ? StartRound(state, leader, IsNewMember).Then(SendPendingEntries)
            : SendPendingEntries(state);

    /// <summary>
    /// Sends entries to all followers that can take more, and the commit index to those with waiting clients.
    /// </summary>
    /// <remarks>
    /// Other followers receive the commit index with the next message. §3.5: a leader "includes that index in future
    /// AppendEntries RPCs (including heartbeats) so that the other servers eventually find out". Separate messages for
    /// the commit index, and their replies, would be a third of all messages.
    /// </remarks>
    public static Transition SendPendingEntries(NodeState state)
    {
        if (state.Role is not Leader leader) return state.ToTransition();

        return leader.AnyFollower(state, NeedsAppend)
            ? StartRound(state, leader, NeedsAppend).Then(SendPendingEntries)
            : state.ToTransition();
    }

    /// <summary>Records that clients of a follower wait until the follower's commit index has reached an index.</summary>
    /// <param name="state">A leader.</param>
    public static NodeState SetAwaitedCommitIndex(NodeState state, NodeId follower, LogIndex index) =>
        state.Role is Leader leader && leader.Followers.Find(follower).Case is FollowerProgress.Replicate progress
            ? state with
            {
                Role = leader with
                {
                    Followers = leader.Followers.SetItem(
                        follower, progress with { AwaitedCommitIndex = LogIndex.Max(index, progress.AwaitedCommitIndex) }),
                },
            }
            : ProgressTracker.SetAwaitedDuringProbe(state, follower, index);

    /// <summary>Updates the follower's progress, and counts the reply as contact with the follower.</summary>
    /// <param name="state">A node in the reply's term.</param>
    /// <remarks>
    /// A <see cref="AppendResult.StaleTerm"/> reply answers a request of an earlier term, perhaps from before a restart of
    /// this node, which has counted rounds from the beginning since. Its round must not count as contact. Otherwise the
    /// lease could depend on a follower that has received nothing from this leader.
    /// </remarks>
    public static Transition OnAppendEntriesReply(NodeState state, NodeId from, AppendEntriesReply reply)
    {
        if (state.Role is not Leader leader) return Ignore(IgnoreCause.UnexpectedReply);
        if (leader.Followers.Find(from).Case is not FollowerProgress follower) return Ignore(IgnoreCause.NotAMember);
        if (reply.Result is AppendResult.StaleTerm) return Ignore(IgnoreCause.EarlierTerm);
        if (reply.Round <= follower.LastAnsweredRound) return Ignore(IgnoreCause.EarlierRound);
        if (follower is FollowerProgress.Excluded) return Ignore(IgnoreCause.SenderExcluded);
        if (reply.Result is AppendResult.Received(var writeTime)) return SlowStorage.OnReceipt(state, leader, from, reply.Round, writeTime);

        // The voter has the right disk, and is about to store the first configuration.
        if (reply.Result is AppendResult.NeverJoined && state.Configuration.IsVoter(from)) return state.ToTransition();
        if (reply.Result is AppendResult.NeverJoined) state = StateChecks.NoteMemberStart(state);

        var progress = ProgressTracker.ApplyReply(state, follower, reply);
        var updatedLeader = leader with { Followers = leader.Followers.SetItem(from, progress) };

        var transition = LeaderLifecycle.ConfirmLeadership(state, SpaceShortage.RecordReply(updatedLeader, from, reply))
            .Then(OnProgressChanged, from, follower, reply.Result is AppendResult.Conflict)
            .Then(SendPendingEntries);
        if (reply.AwaitedSnapshotIndex > LogIndex.Zero)
            transition = transition.Then(SnapshotRepair.OnSnapshotAwaited, from, reply.AwaitedSnapshotIndex);
        var isImpaired = LeaderFitness.GetImpairment(state) != Impairment.None;
        return isImpaired ? transition.Then(LeaderFitness.TransferIfFitter, from, reply) : transition;

        Transition Ignore(IgnoreCause cause) => state.WithReason(new Reason.MessageIgnored(from, reply, cause));
    }

    private static bool IsAnyFollower(NodeState state, FollowerProgress progress) => true;

    private static bool IsNewMember(NodeState state, FollowerProgress progress) =>
        progress is FollowerProgress.Probe probe && probe.ProbeRound == state.Round;

    private static bool NeedsAppend(NodeState state, FollowerProgress progress)
    {
        if (progress is not FollowerProgress.Replicate follower) return false;

        var needsEntries = follower.NextIndex <= state.Log.LastIndex && HasInflightCapacity(state.Options.Limits, follower);
        var needsCommitIndex = follower.InflightAppends.IsEmpty && follower.SentCommitIndex < state.CommitIndex
                               && follower.SentCommitIndex < follower.AwaitedCommitIndex;
        return needsEntries || needsCommitIndex;
    }

    /// <summary>Whether the limits allow another append with entries to the follower.</summary>
    public static bool HasInflightCapacity(Limits limits, FollowerProgress.Replicate follower) =>
        follower.InflightAppends.Count < limits.MaxInflightAppends
        && GetInflightBytes(follower) < limits.MaxInflightBytes;

    private static long GetInflightBytes(FollowerProgress.Replicate follower)
    {
        var bytes = 0L;
        for (var i = 0; i < follower.InflightAppends.Count; i++) bytes += follower.InflightAppends[i].Size;
        return bytes;
    }

    /// <summary>
    /// Acts on a follower's new progress immediately, not with the next heartbeat. Exception: an overloaded follower gets
    /// nothing before the next heartbeat.
    /// </summary>
    private static Transition OnProgressChanged(
        NodeState state, NodeId follower, FollowerProgress before, bool hasConflict)
    {
        if (state.Role is not Leader leader) return state.ToTransition();

        var after = leader.Followers[follower];
        if (after.MatchIndex > before.MatchIndex)
            return ReportIfMatched(state, follower, before, after)
                .Then(Commitment.AdvanceCommitIndex)
                .Then(Membership.AdvanceChange)
                .Then(LeadershipTransfer.NotifyTargetIfCaughtUp);

        var previousNextIndex = ProgressTracker.GetNextIndex(before);
        return after switch
        {
            FollowerProgress.Probe probe when hasConflict
                && probe.NextIndex < previousNextIndex && probe.ProbeRound > state.Round => state
                .WithReason(new Reason.NextIndexDecreased(follower, previousNextIndex, probe.NextIndex))
                .Then(ProbeAgain, leader, probe),
            FollowerProgress.Install install when before is not FollowerProgress.Install => state
                .WithReason(new Reason.SnapshotNeeded(follower, install.Snapshot.LastIncluded))
                .Then(SnapshotInstallation.SendChunks, follower, install),
            FollowerProgress.Excluded when before is not FollowerProgress.Excluded => state
                .WithReason(new Reason.FollowerExcluded(follower, before.MatchIndex)),
            FollowerProgress.Probe or FollowerProgress.Replicate or FollowerProgress.Install or FollowerProgress.Excluded =>
                ReportIfMatched(state, follower, before, after)
                    .Then(Membership.AdvanceChange)                     // its reachability check may wait for this reply
                    .Then(MetadataUpdates.UpdateIfIdle),
        };
    }

    /// <summary>Starts a round with only the given follower.</summary>
    private static Transition ProbeAgain(NodeState state, Leader leader, FollowerProgress.Probe probe) =>
        StartRound(state, leader, (_, progress) => ReferenceEquals(progress, probe));

    private static Transition ReportIfMatched(
        NodeState state, NodeId follower, FollowerProgress before, FollowerProgress after) =>
        before is FollowerProgress.Probe && after is FollowerProgress.Replicate matched
            ? state.WithReason(new Reason.FollowerMatched(follower, matched.MatchIndex))
            : state.ToTransition();

    /// <summary>Starts a round with the followers that a condition selects.</summary>
    private static Transition StartRound(NodeState state, Leader leader, Func<NodeState, FollowerProgress, bool> isSelected)
    {
        var round = state.Round.Next;
        var followers = leader.Followers;
        var sends = Seq<Effect>();
        foreach (var (follower, before) in leader.Followers)
        {
            if (!isSelected(state, before)) continue;
            var (append, after) = PrepareAppend(state, leader, round, before);
            if (append is null) continue;

            sends = sends.AddCompact(new Effect.Send(follower, append));
            if (!ReferenceEquals(after, before)) followers = followers.SetItem(follower, after);
        }

        var updated = leader with { Followers = followers, PendingRounds = AddRound(state, leader.PendingRounds, round) };
        var transition = new Transition(state with { Round = round, Role = updated }, sends, []);
        return state.Configuration is ClusterConfiguration.Simple { Voters.Count: 1 }
            ? transition.Then(LeaderLifecycle.ConfirmLeadership, updated)        // a single voter needs no replies
            : transition;
    }

    // To keep the list short, a round is not recorded if it starts within 1/50 of the heartbeat interval after the last
    // recorded one. Replies to it then count as replies to that earlier round.
    private static Seq<(Round, MonotonicTime)> AddRound(
        NodeState state, Seq<(Round Round, MonotonicTime StartTime)> rounds, Round round) =>
        !rounds.IsEmpty && state.Now - rounds[rounds.Count - 1].StartTime < state.Options.HeartbeatInterval / 50
            ? rounds
            : rounds.AddCompact((round, state.Now));

    /// <summary>Creates the next message to a follower, and its progress after sending. Null if it gets no message.</summary>
    private static (AppendEntries? Append, FollowerProgress Progress) PrepareAppend(
        NodeState state, Leader leader, Round round, FollowerProgress progress) => progress switch
        {
            // A probe carries no entries, except for the first entry of the leader's term.
            FollowerProgress.Probe probe => (CreateAppend(state, round, probe.NextIndex.Previous,
                probe.NextIndex == leader.TermStartIndex ? probe.NextIndex : probe.NextIndex.Previous), probe),
            FollowerProgress.Replicate replicate => PrepareNextAppend(state, round, replicate),
            FollowerProgress.Install => (CreateAppend(state, round, LogPosition.Zero, []), progress),   // heartbeat only
            FollowerProgress.Excluded => (null, progress),
        };

    private static (AppendEntries, FollowerProgress) PrepareNextAppend(
        NodeState state, Round round, FollowerProgress.Replicate follower)
    {
        var limits = state.Options.Limits;
        var previous = follower.NextIndex.Previous;
        if (previous == state.Log.LastIndex || !HasInflightCapacity(limits, follower))
        {
            var commitIndex = LogIndex.Min(previous, state.CommitIndex);
            return (CreateAppend(state, round, previous, previous),
                commitIndex == follower.SentCommitIndex ? follower : follower with { SentCommitIndex = commitIndex });
        }

        var (last, size) = state.Log.FindBatchEnd(previous, limits.MaxAppendBytes);
        return (CreateAppend(state, round, previous, last), follower with
        {
            NextIndex = last.Next,
            InflightAppends = follower.InflightAppends.AddCompact(new(last, size)),
            SentCommitIndex = LogIndex.Min(last, state.CommitIndex),
        });
    }

    private static AppendEntries CreateAppend(NodeState state, Round round, LogIndex previous, LogIndex last) =>
        CreateAppend(state, round, state.Log.PositionAt(previous), state.Log.EntriesBetween(previous, last));

    private static AppendEntries CreateAppend(NodeState state, Round round, LogPosition prevLog, LogEntries entries) =>
        new(state.CurrentTerm, round, prevLog, entries,
            LogIndex.Min(state.CommitIndex, prevLog.Index + entries.Count))
        {
            Sender = state.Identity.Info,
            Shortage = state.Role is Leader leader ? SpaceShortage.GetAnnounced(state, leader) : Shortage.None,
            UnavailableVoters = state.Availability.Unavailable,
        };
}
