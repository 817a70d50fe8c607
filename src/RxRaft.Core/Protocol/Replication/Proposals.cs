using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>
/// Handles client proposals: a leader appends them to its log, a follower forwards them to the leader, and other nodes
/// answer <see cref="RequestOutcome.NotLeader"/>.
/// </summary>
/// <remarks>
/// §6. The node that received a proposal from its client completes it when its state machine has applied the entry. So the
/// leader keeps no table of pending proposals. The sessions in the replicated state detect commands that a client has sent
/// twice (§6.3).
/// </remarks>
internal static class Proposals
{
    /// <summary>Handles proposals of local clients.</summary>
    public static Transition OnPropose(NodeState state, Seq<Proposal> proposals) => state.Role switch
    {
        Leader leader => AppendOrHold(state, leader, None, proposals),
        Follower when SpaceShortage.FindRefusal(state, isEssential: true) is { } refusal => AnswerAll(state, None, proposals, refusal),
        Follower { LeaderId.Case: NodeId leader } when state.Options.ForwardProposals =>
            ForwardOrAnswer(state, leader, Proposal.Unpack(proposals)),
        Follower or PreCandidate or Candidate =>
            AnswerAll(state, None, proposals, new RequestOutcome.NotLeader(state.LeaderId)),
    };

    /// <summary>Handles proposals that a follower has forwarded.</summary>
    /// <param name="state">A node in the request's term, or in a later one.</param>
    public static Transition OnForward(NodeState state, NodeId follower, RaftMessage.Forward request) =>
        state.Role is Leader leader
            ? AppendOrHold(state, leader, follower, request.Proposals)
            : AnswerAll(state, follower, request.Proposals, new RequestOutcome.NotLeader(state.LeaderId));

    /// <summary>Handles the leader's report that it did not accept a forwarded proposal.</summary>
    /// <remarks>
    /// The network may deliver the forwarded message twice. A busy or former leader may have accepted the other copy, so
    /// the outcome is unknown. Only <see cref="RequestOutcome.Rejected"/> is certain, because it applies to both copies.
    /// </remarks>
    public static Transition OnForwardReply(NodeState state, NodeId from, ForwardReply reply) =>
        state.ForwardedRequests.Proposals.ContainsKey(reply.Request)
            ? (state with { ForwardedRequests = state.ForwardedRequests.RemoveProposal(reply.Request) }).Answer(
                reply.Request, reply.Outcome is RequestOutcome.Rejected ? reply.Outcome : new RequestOutcome.Unknown())
            : state.WithReason(new Reason.MessageIgnored(from, reply, IgnoreCause.UnexpectedReply));

    /// <summary>Appends proposals to the log, and sends the new entries to the followers.</summary>
    /// <param name="state">A leader without a pending leadership transfer.</param>
    /// <param name="from">The follower that forwarded the proposals; none for local clients.</param>
    /// <param name="proposals">The proposals. Those that exceed a limit are not appended, and each is answered.</param>
    public static Transition AppendAndReplicate(NodeState state, Option<NodeId> from, Seq<Proposal> proposals) =>
        AppendToLog(state, from, proposals).Then(Replication.SendPendingEntries);

    /// <summary>Appends proposals to the log, but does not send the new entries yet.</summary>
    /// <inheritdoc cref="AppendAndReplicate"/>
    public static Transition AppendToLog(NodeState state, Option<NodeId> from, Seq<Proposal> proposals)
    {
        var (accepted, rejected) = AreWithinLimits(state, proposals)
            ? (proposals, [])
            : SplitByLimits(state, from, Proposal.Unpack(proposals), heldCount: 0, heldSize: 0);
        var appended = CreateEntries(state, accepted);
        var updated = state with { Log = state.Log.Append(appended), LastCommandTime = ReplicatedClock.GetTimeAfter(state, appended) };
        return ReportRejected(
            from.Case is NodeId follower
                ? Replication.SetAwaitedCommitIndex(updated, follower, updated.Log.LastIndex)
                : updated,
            rejected);
    }

    /// <summary>Answers the requests that were pending at a leader that has stepped down or been replaced.</summary>
    /// <param name="after">The node after the step.</param>
    /// <param name="before">The node before the step.</param>
    /// <remarks>The former leader may be this node itself, or the one to which it had forwarded requests.</remarks>
    public static Transition AnswerAbandonedRequests(NodeState after, NodeState before)
    {
        var transition = before.Role is Leader formerLeader && after.Role is not Leader
            ? AbandonLeaderRequests(before, formerLeader.Requests, after)
            : after.ToTransition();

        return ReferenceEquals(after.ForwardedRequests, ForwardedRequests.Empty)
               || (after.CurrentTerm == before.CurrentTerm && after.LeaderId.IsSameAs(before.LeaderId))
            ? transition
            : transition.Then(now => AbandonForwardedRequests(now, now.ForwardedRequests));
    }

    /// <summary>Answers forwarded requests that have waited too long. A message may have been lost.</summary>
    /// <param name="state">A follower that has just received a message from its leader.</param>
    public static Transition ExpireForwardedRequests(NodeState state)
    {
        if (state.ForwardedRequests.Proposals.IsEmpty) return LinearizableReads.ExpireForwardedReads(state);

        var expired = state.ForwardedRequests.Proposals.Filter(deadline => state.Now >= deadline);
        var remaining = expired.Keys.Fold(state.ForwardedRequests, (forwarded, request) => forwarded.RemoveProposal(request));
        return (state with { ForwardedRequests = remaining })
            .Answer(toSeq(expired.Keys), new RequestOutcome.Unknown())
            .Then(LinearizableReads.ExpireForwardedReads);
    }

    /// <summary>Creates the next entries of a leader. The first command among them gets the time.</summary>
    public static LogEntries CreateEntries(NodeState state, Seq<Proposal> proposals)
    {
        var (runs, count, hasTime) = (new EntryRun[proposals.Count], 0, false);
        for (var i = 0; i < runs.Length; i++)
        {
            var payload = proposals[i].Payload;
            if (!hasTime && payload is Payload.Command command) (payload, hasTime) = (ReplicatedClock.AddTime(state, command), true);
            runs[i] = new(new(new(state.CurrentTerm, state.Log.LastIndex + (count + 1)), payload), proposals[i].Packed);
            count += runs[i].Count;
        }
        return new(runs.AsSeq(), count);
    }

    /// <summary>Whether all proposals certainly fit, so that packed commands need not be checked one by one.</summary>
    private static bool AreWithinLimits(NodeState state, Seq<Proposal> proposals)
    {
        var limits = state.Options.Limits;
        var (size, count) = (state.Backlog, (long)(state.Log.LastIndex.Value - state.LastApplied.Value));
        for (var i = 0; i < proposals.Count; i++)
        {
            var (payload, packed) = (proposals[i].Payload, proposals[i].Packed);
            if (payload.Size > limits.MaxCommandBytes || packed?.Bytes.Length > limits.MaxCommandBytes) return false;
            (size, count) = (size + LogEntry.SizeOf(payload) + (packed?.EntrySize ?? 0), count + proposals[i].Count);
        }
        return size <= limits.BacklogLimit && count <= limits.MaxPendingProposals;
    }

    /// <summary>Creates the answer to a local client, or to the follower that forwarded the proposal.</summary>
    private static Effect CreateAnswer(NodeState state, Option<NodeId> from, Proposal proposal, RequestOutcome outcome) =>
        from.Case is NodeId follower
            ? new Effect.Send(follower, new ForwardReply(state.CurrentTerm, proposal.Request, outcome))
            : new Effect.Answer(proposal.Request, outcome);

    private static Transition AnswerAll(
        NodeState state, Option<NodeId> from, Seq<Proposal> proposals, RequestOutcome outcome) =>
        new(state, Proposal.Unpack(proposals).Map(proposal => CreateAnswer(state, from, proposal, outcome)).Strict(), []);

    private static Transition AppendOrHold(NodeState state, Leader leader, Option<NodeId> from, Seq<Proposal> proposals) =>
        state.IsServicePaused || WallClocks.AwaitsWallClock(state) ? AnswerAll(state, from, proposals, new RequestOutcome.NotLeader(None))
        : SpaceShortage.RejectsCommands(state, leader)
            ? RejectAll(state, from, proposals, SpaceShortage.CreateOutcome(state, isForwarded: from.IsSome))
        : leader.Requests.FinalDryRun is not null
            ? AnswerAll(state, from, proposals, new RequestOutcome.Busy("the cluster is upgrading its state"))
        : leader.Requests.Transfer.Case is PendingTransfer { IsDraining: false } transfer
            ? HoldProposals(state, leader, transfer, from, Proposal.Unpack(proposals))
        : Compaction.MustEntriesWait(state)
            ? RejectAll(state, from, proposals,
                AdmissionControl.CreateBusyOutcome(nameof(SnapshotPolicy.MaxLogBytes), state.Options.Snapshots.LogLimit))
        : AppendAndReplicate(state, from, proposals);

    private static Transition RejectAll(NodeState state, Option<NodeId> from, Seq<Proposal> proposals, RequestOutcome outcome) =>
        AnswerAll(state, from, proposals, outcome).WithReason(new Reason.ProposalsRejected(proposals.Sum(proposal => proposal.Count)));

    /// <summary>Holds proposals until a leadership transfer ends. The same limits apply as for the log.</summary>
    private static Transition HoldProposals(
        NodeState state, Leader leader, PendingTransfer transfer, Option<NodeId> from, Seq<Proposal> proposals)
    {
        var (accepted, rejected) = SplitByLimits(state, from, proposals, transfer.HeldProposals.Count, transfer.HeldSize);
        var updated = transfer with
        {
            HeldProposals = transfer.HeldProposals.ConcatStrict(accepted.Map(proposal => (from, proposal))),
            HeldSize = transfer.HeldSize + accepted.Sum(proposal => (long)LogEntry.SizeOf(proposal.Payload)),
        };
        return ReportRejected(
            state with { Role = leader with { Requests = leader.Requests with { Transfer = updated } } }, rejected);
    }

    /// <summary>Selects the proposals that the limits allow, in their order, and creates answers for the others.</summary>
    /// <param name="state">A leader.</param>
    /// <param name="from">The follower that forwarded the proposals; none for local clients.</param>
    /// <param name="proposals">All proposals.</param>
    /// <param name="heldCount">The number of proposals held in addition to the log.</param>
    /// <param name="heldSize">The size of their future entries, in bytes.</param>
    private static (Seq<Proposal> Accepted, Seq<Effect> Rejected) SplitByLimits(
        NodeState state, Option<NodeId> from, Seq<Proposal> proposals, long heldCount, long heldSize)
    {
        var (accepted, rejected) = (proposals, Seq<Effect>());       // no copy unless a proposal is rejected
        var backlog = state.Backlog + heldSize;
        var pending = (long)(state.Log.LastIndex.Value - state.LastApplied.Value) + heldCount;
        for (var i = 0; i < proposals.Count; i++)
        {
            var proposal = proposals[i];
            if (FindExceededLimit(state.Options.Limits, proposal, backlog, pending).Case is RequestOutcome outcome)
            {
                if (rejected.IsEmpty) accepted = proposals.CopyFirst(i);
                rejected = rejected.Add(CreateAnswer(state, from, proposal, outcome));
                continue;
            }

            if (!rejected.IsEmpty) accepted = accepted.AddCompact(proposal);
            (backlog, pending) = (backlog + LogEntry.SizeOf(proposal.Payload), pending + 1);
        }

        return (accepted, rejected);
    }

    private static Transition ReportRejected(NodeState state, Seq<Effect> rejected) =>
        rejected.IsEmpty
            ? state.ToTransition()
            : new(state, rejected, Seq1<Reason>(new Reason.ProposalsRejected(rejected.Count)));

    /// <summary>Forwards proposals to the leader, and answers those that cannot be forwarded.</summary>
    /// <remarks>The leader could not reject a command that is too large for a message, because it would never arrive.</remarks>
    private static Transition ForwardOrAnswer(NodeState state, NodeId leader, Seq<Proposal> proposals)
    {
        var limits = state.Options.Limits;
        var forwarded = proposals.Filter(CanForward).Strict();
        if (forwarded.Count == proposals.Count) return ForwardToLeader(state, leader, proposals);

        var answers = proposals.Filter(proposal => !CanForward(proposal)).Map(proposal => CreateAnswer(state, None, proposal,
            IsTooLarge(limits, proposal) ? CreateTooLarge(limits, proposal) : new RequestOutcome.NotLeader(leader)));
        return new Transition(state, answers.Strict(), [])
            .Then(now => forwarded.IsEmpty ? now.ToTransition() : ForwardToLeader(now, leader, forwarded));

        bool CanForward(Proposal proposal) => IsDuplicateSafe(proposal) && !IsTooLarge(limits, proposal);
    }

    /// <summary>Whether a proposal may be forwarded, although the network may deliver it twice.</summary>
    /// <remarks>§6.3: a command without a session would be applied twice.</remarks>
    private static bool IsDuplicateSafe(Proposal proposal) =>
        proposal.Payload is not Payload.Command { Request.HasSession: false };

    private static Transition ForwardToLeader(NodeState state, NodeId leader, Seq<Proposal> proposals) =>
        AdmissionControl.AcceptWithinLimit(
            state, proposals, static proposal => proposal.Request, state.ForwardedRequests.Proposals.Count,
            (nameof(Limits.MaxPendingProposals), state.Options.Limits.MaxPendingProposals),
            accepted =>
            {
                var deadline = state.Now + state.WriteRoundTimeout;
                var pending = accepted.Fold(state.ForwardedRequests.Proposals, (all, proposal) =>
                    all.AddOrUpdate(proposal.Request, deadline));
                return (state with { ForwardedRequests = state.ForwardedRequests with { Proposals = pending } })
                    .Send(leader, new RaftMessage.Forward(state.CurrentTerm, accepted));
            });

    private static bool IsTooLarge(Limits limits, Proposal proposal) => proposal.Payload.Size > limits.MaxCommandBytes;

    private static RequestOutcome.Rejected CreateTooLarge(Limits limits, Proposal proposal) => new(
        RejectionCause.TooLarge, TextFormat.Invariant(
            $"the command has {proposal.Payload.Size} bytes, and {nameof(Limits.MaxCommandBytes)} is {limits.MaxCommandBytes}"));

    private static Option<RequestOutcome> FindExceededLimit(Limits limits, Proposal proposal, long backlog, long pending) =>
        IsTooLarge(limits, proposal)
            ? CreateTooLarge(limits, proposal)
        : backlog > limits.BacklogLimit
            ? AdmissionControl.CreateBusyOutcome(nameof(Limits.MaxBacklogBytes), limits.BacklogLimit)
        : pending >= limits.MaxPendingProposals
            ? AdmissionControl.CreateBusyOutcome(nameof(Limits.MaxPendingProposals), limits.MaxPendingProposals)
        : Option<RequestOutcome>.None;

    /// <summary>Answers the requests that were pending when this node was the leader.</summary>
    /// <remarks>
    /// The outcome of entries that were not committed is unknown: the next leader may commit or overwrite them.
    /// </remarks>
    private static Transition AbandonLeaderRequests(NodeState before, LeaderRequests leaderRequests, NodeState after)
    {
        var transition = LinearizableReads.AbandonReads(after, leaderRequests)
            .Then(LeadershipTransfer.AbandonTransfer, leaderRequests)
            .Then(Membership.AbandonChange, leaderRequests)
            .Then(Upgrades.AbandonRequest, leaderRequests);
        var unknown = new RequestOutcome.Unknown();
        for (var index = before.CommitIndex.Next; index <= before.Log.LastIndex; index = index.Next)
        {
            var entry = before.Log[index];
            if (entry.Term != before.CurrentTerm || entry.Payload.RequestId.Case is not RequestId request) continue;

            // An entry that this same step commits is completed by the state machine.
            var isApplied = index > after.Snapshot.LastIncluded.Index && index <= after.CommitIndex
                            && after.Log.Contains(entry.Position);
            if (!isApplied) transition = transition.Answer(request, unknown);
        }

        return transition;
    }

    private static Transition AbandonForwardedRequests(NodeState state, ForwardedRequests forwarded) =>
        (state with { ForwardedRequests = ForwardedRequests.Empty })
            .Answer(toSeq(forwarded.Proposals.Keys), new RequestOutcome.Unknown())
            .Then(LinearizableReads.AbandonReads, forwarded)
            .Then(LeadershipTransfer.CompleteTransfer, forwarded);
}
