using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Leadership transfer to a given node: TimeoutNow.</summary>
/// <remarks>
/// <para>
/// §3.10. The leader holds new proposals while the target catches up, and then sends it TimeoutNow. The target starts an
/// election without a pre-vote, and voters grant their votes although the old leader is alive. So after TimeoutNow, the old
/// leader can no longer rely on its lease.
/// </para>
/// <para>
/// To abort a transfer, the leader continues with a round later than the one in TimeoutNow. A node that has received such a
/// round withholds its vote from the target again. As soon as a quorum has answered such a round, the leader can rely on its
/// lease again (§6.4.1).
/// </para>
/// </remarks>
internal static class LeadershipTransfer
{
    /// <summary>
    /// How far the round in TimeoutNow is ahead of the leader's current round. The leader starts fewer rounds than this
    /// during a transfer.
    /// </summary>
    private const ulong RoundsAhead = 1_000;

    /// <summary>Starts a transfer at the request of an operator or of a host that shuts down, or without a request.</summary>
    public static Transition OnTransferLeadership(NodeState state, RequestId request, NodeId target)
    {
        if (state.Role is not Leader leader) return state.Answer(request, new RequestOutcome.NotLeader(state.LeaderId));
        if (target == state.Self && leader.Requests.Transfer.IsNone)
            return LeaderPreference.SetChosen(state, isChosen: true).Answer(request, new RequestOutcome.Done());
        if (!state.Configuration.IsVoter(target))
            return state.Reject(request, RejectionCause.NotAVoter, $"{target} is not a voter ({state.Configuration})");
        if (leader.Requests.Transfer.Case is PendingTransfer pending)
            return state.Reject(
                request, RejectionCause.ChangeInProgress, $"a leadership transfer to {pending.Target} is already in progress");

        var deadline = state.Now + leader.Requests.DrainTimeout;
        var transfer = new PendingTransfer(request, target, deadline, IsTargetNotified: false, HeldProposals: [], HeldSize: 0);
        return WithRequests(state, leader, leader.Requests with { Transfer = transfer with { IsDraining = true } })
            .WithReason(new Reason.TransferStarted(state.Self, target))
            .Then(EndDrainIfDue);
    }

    /// <summary>Begins to hold proposals when the leader's work has ended, or has had its time: see <see cref="LeaderDrain"/>.</summary>
    public static Transition EndDrainIfDue(NodeState state)
    {
        if (state.Role is not Leader { Requests.Transfer.Case: PendingTransfer { IsDraining: true } transfer } leader
            || (LeaderDrain.IsNeeded(state, leader) && state.Now < transfer.Deadline))
            return state.ToTransition();

        var drained = transfer with { IsDraining = false, Deadline = state.Now + SlowStorage.GetWriteRoundTimeout(state, transfer.Target) };
        return Replication.SendPendingEntries(WithRequests(state, leader, leader.Requests with { Transfer = drained }))
            .Then(NotifyTargetIfCaughtUp);
    }

    /// <summary>Starts a transfer for which no client waits.</summary>
    /// <param name="state">A leader without a pending transfer.</param>
    /// <remarks>An attempt holds all proposals for up to an election timeout. Then other voters and the proposals get twice that.</remarks>
    public static Transition StartAutomaticTransfer(NodeState state, NodeId target)
    {
        var leader = (Leader)state.Role;
        var drainTime = LeaderDrain.IsNeeded(state, leader) ? leader.Requests.DrainTimeout : TimeSpan.Zero;
        var retryAt = state.Now + 3 * (drainTime + SlowStorage.GetWriteRoundTimeout(state, target));
        var retryTimes = leader.Requests.TransferRetryTimes.AddOrUpdate(target, retryAt);
        return OnTransferLeadership(WithRequests(state, leader, leader.Requests with { TransferRetryTimes = retryTimes }), default, target);
    }

    /// <summary>Whether it is too early for another <see cref="StartAutomaticTransfer"/> to this target.</summary>
    public static bool HasTriedRecently(NodeState state, Leader leader, NodeId target) =>
        leader.Requests.TransferRetryTimes.Find(target).Exists(retryAt => state.Now < retryAt);

    /// <summary>Sends TimeoutNow to the target as soon as it has the whole log.</summary>
    public static Transition NotifyTargetIfCaughtUp(NodeState state) =>
        state.Role is Leader { Requests.Transfer.Case: PendingTransfer { IsTargetNotified: false, IsDraining: false } transfer } leader
        && leader.Followers.Find(transfer.Target).Exists(target => target.MatchIndex == state.Log.LastIndex)
            ? SendTimeoutNow(state, leader, transfer)
            : state.ToTransition();

    /// <summary>
    /// Repeats TimeoutNow with each heartbeat, because it may have been lost. Aborts the transfer after its deadline.
    /// </summary>
    public static Transition RetryTransfer(NodeState state)
    {
        if (state.Role is not Leader { Requests.Transfer.Case: PendingTransfer transfer } leader) return state.ToTransition();

        return transfer.IsDraining ? EndDrainIfDue(state)
             : state.Now >= transfer.Deadline ? AbortTransfer(state, leader, transfer)
             : transfer.IsTargetNotified ? SendTimeoutNow(state, leader, transfer)
             : NotifyTargetIfCaughtUp(state);
    }

    /// <summary>Starts an election at the request of the leader.</summary>
    /// <param name="state">A node in the request's term.</param>
    /// <remarks>
    /// Ignores the request if it is not from the current leader. Also ignores it if the leader has sent a later round since,
    /// because the leader may then rely on its lease again. A node that has just restarted ignores it, too, because it may
    /// have received such a round before the restart.
    /// </remarks>
    public static Transition OnTimeoutNow(NodeState state, NodeId leader, TimeoutNow request) =>
        state.IsShuttingDown ? state.WithReason(new Reason.MessageIgnored(leader, request, IgnoreCause.ShuttingDown))
        : state.Role is Follower && state.LeaderId.Exists(current => current == leader)
        && state.IsVoter && request.Round >= state.LastLeaderRound && !state.HasJustStarted
            ? Election.StartTransferElection(LeaderPreference.SetChosen(state, !request.IsAutomatic), leader, request)
            : state.WithReason(new Reason.MessageIgnored(leader, request, IgnoreCause.EarlierRound));

    /// <summary>Ends a campaign, and prevents later ones. A leader continues until it is told to transfer its leadership.</summary>
    public static Transition OnBeginShutdown(NodeState state, RequestId request) =>
        (state with { IsShuttingDown = true, Role = state.Role is PreCandidate or Candidate ? new Follower(None) : state.Role })
            .Answer(request, new RequestOutcome.Done());

    /// <summary>Ends a pending transfer when the leader has stepped down.</summary>
    /// <param name="state">The node after it has stepped down.</param>
    /// <param name="leaderRequests">The requests that were pending at the leader.</param>
    /// <remarks>The held proposals were never in the log, so their outcome is <see cref="RequestOutcome.NotLeader"/>.</remarks>
    public static Transition AbandonTransfer(NodeState state, LeaderRequests leaderRequests)
    {
        if (leaderRequests.Transfer.Case is not PendingTransfer transfer) return state.ToTransition();

        // While the target may still win, answer when there is a leader. The reply of a voter can bring the new term before the
        // target's request does, and then this node has not voted yet.
        var transferRequest = (transfer.Request, transfer.Target);
        var mayVoteForTarget = state.VotedFor.IsNone || state.VotedFor.Is(transfer.Target);
        var ended = transfer.IsTargetNotified && state.LeaderId.IsNone && mayVoteForTarget
            ? (state with
            {
                ForwardedRequests = state.ForwardedRequests with { UnresolvedTransfer = transferRequest },
            }).ToTransition()
            : AnswerTransferRequest(state, transferRequest);

        var notLeader = new RequestOutcome.NotLeader(state.LeaderId);
        return transfer.HeldProposals.Fold(ended, (transition, held) =>
            held.From.Case is NodeId follower
                ? transition.Send(follower, new ForwardReply(state.CurrentTerm, held.Proposal.Request, notLeader))
                : transition.Answer(held.Proposal.Request, notLeader));
    }

    /// <summary>Answers the operator's request if its result was still open when this node stepped down.</summary>
    public static Transition CompleteTransfer(NodeState state, ForwardedRequests forwarded) =>
        forwarded.UnresolvedTransfer.Case is (RequestId request, NodeId target)
            ? AnswerTransferRequest(state, (request, target))
            : state.ToTransition();

    /// <summary>Answers the operator's request if there was still no leader after an election timeout.</summary>
    public static Transition ExpireTransfer(NodeState state) =>
        state.ForwardedRequests.UnresolvedTransfer.IsNone
            ? state.ToTransition()
            : CompleteTransfer(
                state with { ForwardedRequests = state.ForwardedRequests with { UnresolvedTransfer = None } },
                state.ForwardedRequests);

    private static Transition AnswerTransferRequest(NodeState state, (RequestId Request, NodeId Target) transfer) =>
        state.Answer(
            transfer.Request,
            state.LeaderId.Is(transfer.Target) ? new RequestOutcome.Done() : new RequestOutcome.Unknown());

    private static Transition SendTimeoutNow(NodeState state, Leader leader, PendingTransfer transfer)
    {
        var round = new Round(checked(state.Round.Value + RoundsAhead));
        var leaderRequests = leader.Requests with
        {
            Transfer = transfer with { IsTargetNotified = true },
            LastTransferRound = round,
        };
        var request = new TimeoutNow(state.CurrentTerm, round)
        {
            Leases = LeaseHandover.CreateTransferReport(state),
            IsAutomatic = transfer.Request == default || state.IsShuttingDown,
        };
        return WithRequests(state, leader, leaderRequests)
            .Send(transfer.Target, request)
            .WithReason(new Reason.TransferTargetNotified(state.Self, transfer.Target));
    }

    /// <summary>
    /// Aborts the transfer, and appends all held proposals before sending entries. The outcome is unknown if the target
    /// was notified, because it may still start an election.
    /// </summary>
    private static Transition AbortTransfer(NodeState state, Leader leader, PendingTransfer transfer)
    {
        var timeout = TextFormat.Milliseconds(SlowStorage.GetWriteRoundTimeout(state, transfer.Target));
        RequestOutcome outcome = transfer.IsTargetNotified
            ? new RequestOutcome.Unknown()
            : new RequestOutcome.Rejected(RejectionCause.NotCaughtUp, $"{transfer.Target} has not caught up within {timeout}");
        var resumed = WithRequests(state, leader, leader.Requests with { Transfer = None }) with
        {
            Round = GetRoundAfterTransfer(state, leader),
        };

        return transfer.HeldProposals
            .Fold(
                resumed
                    .WithReason(new Reason.TransferAborted(state.Self, transfer.Target))
                    .Answer(transfer.Request, outcome),
                (transition, held) => transition.Then(now => Proposals.AppendToLog(now, held.From, Seq1(held.Proposal))))
            .Then(Replication.SendPendingEntries);
    }

    /// <summary>Returns a round such that the next one is later than any round sent in TimeoutNow.</summary>
    private static Round GetRoundAfterTransfer(NodeState state, Leader leader) =>
        state.Round > leader.Requests.LastTransferRound ? state.Round : leader.Requests.LastTransferRound;

    private static NodeState WithRequests(NodeState state, Leader leader, LeaderRequests leaderRequests) =>
        state with { Role = leader with { Requests = leaderRequests } };
}
