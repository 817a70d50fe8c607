using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Keeps the lease of an old leader valid after an <see cref="EarlyElection"/>: the new leader waits for its end.</summary>
/// <remarks>
/// <para>
/// An addition to §6.4.1. The quorum behind a lease and the quorum of an election have a node in common. In an ordinary election,
/// that node votes only after the lease has ended. In an early one, its vote reports how long the lease may still last. A pre-vote
/// cannot report this, because heartbeats may renew the lease after it.
/// </para>
/// <para>
/// So the wait of a leader covers the leases of all earlier terms. In a transfer, it gives up its own lease and passes the rest of
/// its wait on, and the votes have nothing to add.
/// </para>
/// </remarks>
internal static class LeaseHandover
{
    /// <summary>Whether the lease of a leader cannot start yet.</summary>
    public static bool DelaysLease(NodeState state) => state.Failover is { } failover && failover.AwaitedLeases.All != MonotonicTime.Zero;

    /// <summary>Whether a leader must not commit yet, because a lease read at an old leader would miss the entries.</summary>
    public static bool DelaysCommit(NodeState state) =>
        state.Failover is { } failover && failover.AwaitedLeases.WithReads != MonotonicTime.Zero;

    /// <summary>Returns when the next part of a leader's wait ends.</summary>
    public static MonotonicTime GetDeadline(NodeState state) => state.Failover?.AwaitedLeases.Deadline ?? MonotonicTime.Never;

    /// <summary>Records a new leader, before the first contact with it. The previous one may still hold its lease.</summary>
    public static NodeState RecordLeader(NodeState state, FailoverState failover, bool servesLeaseReads) => state with
    {
        Failover = failover with
        {
            LostLeader = None,
            EarlierLeases = GetLeases(state, failover),
            LeaderServesLeaseReads = servesLeaseReads,
        },
    };

    /// <summary>Records the lease of a leader that adopts a newer term. Its leader work may not have been cancelled yet.</summary>
    public static NodeState RecordOwnLease(NodeState state, Leader leader)
    {
        if (state.Failover is not { } failover) return state;

        var end = leader.LastQuorumContact + state.Settings.MinElectionTimeout;
        return state with { Failover = failover with { EarlierLeases = failover.EarlierLeases.Add(end, state.Settings.LeaseReads) } };
    }

    /// <summary>Returns the report for a vote in an early election.</summary>
    public static LeaseReport? CreateVoteReport(NodeState state) =>
        state.Failover is { } failover ? GetLeases(state, failover).ToReport(state.Now) : null;

    /// <summary>Returns the report for <see cref="TimeoutNow"/>: what the leader itself still has to wait.</summary>
    public static LeaseReport CreateTransferReport(NodeState state) => state.Failover?.AwaitedLeases.ToReport(state.Now) ?? default;

    /// <summary>Whether a leader may send <see cref="TimeoutNow"/> to a node. An older version would ignore the report in it.</summary>
    public static bool CanTransferTo(NodeState state, NodeId target) =>
        !DelaysLease(state) || state.Identity?.Stored.Peers.Find(target).Case is NodeInfo { ServesLeaseReads: not null };

    /// <summary>Makes a new candidate forget the reports of its earlier elections.</summary>
    public static NodeState ClearReports(NodeState state) =>
        DelaysLease(state) ? state with { Failover = state.Failover! with { AwaitedLeases = default } } : state;

    /// <summary>Extends the wait of a candidate by a report that has just arrived. A missing one means the full time.</summary>
    public static NodeState AddReport(NodeState state, LeaseReport? report)
    {
        if (state.Failover is not { } failover) return state;

        var timeout = state.Settings.MinElectionTimeout;
        var (all, withReads) = report ?? new(timeout, timeout);

        // Members that this node adds withhold their votes only for its own timeout. If a lease from longer timeouts outlasts
        // that, they could elect a leader that knows nothing of it. So no membership change may be committed until then.
        var awaited = failover.AwaitedLeases.Add(state.Now + all, servesReads: all > timeout).Add(state.Now + withReads, servesReads: true);
        return state with { Failover = failover with { AwaitedLeases = awaited } };
    }

    /// <summary>Starts the wait of a node that has just been elected.</summary>
    public static Transition OnElected(NodeState state)
    {
        if (state.Failover is not { } failover) return state.ToTransition();

        var awaited = failover.AwaitedLeases.RemoveExpired(state.Now);
        var elected = RecordLeader(state, failover with { AwaitedLeases = awaited }, state.Settings.LeaseReads);
        var (leaseDelay, commitDelay) = awaited.ToReport(state.Now);
        return DelaysLease(elected) ? elected.WithReason(new Reason.OldLeaseAwaited(leaseDelay, commitDelay)) : elected.ToTransition();
    }

    /// <summary>Ends the wait, or its first part, and does what has waited for that.</summary>
    public static Transition OnDeadline(NodeState state)
    {
        var failover = state.Failover!;
        var updated = state with { Failover = failover with { AwaitedLeases = failover.AwaitedLeases.RemoveExpired(state.Now) } };
        var transition = updated.LeaseEnd.IsSome
            ? updated.WithReason(new Reason.LeaseGained(state.Self, state.CurrentTerm))
            : updated.ToTransition();

        return transition
            .Then(Commitment.AdvanceCommitIndex)
            .Then(Replication.SendPendingEntries)
            .Then(LeadershipTransfer.NotifyTargetIfCaughtUp);
    }

    private static LeaseEnds GetLeases(NodeState state, FailoverState failover) =>
        failover.EarlierLeases.Add(state.WithholdingEnd, failover.LeaderServesLeaseReads);
}
