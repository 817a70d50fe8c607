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
    /// <summary>Records a new leader, before the first contact with it. The previous one may still hold its lease.</summary>
    public static NodeState RecordLeader(NodeState state, bool servesLeaseReads) => state with
    {
        Failover = state.Failover with
        {
            LostLeader = None,
            EarlierLeases = GetLeases(state),
            LeaderServesLeaseReads = servesLeaseReads,
        },
    };

    /// <summary>Records the lease of a leader that adopts a newer term. Its leader work may not have been cancelled yet.</summary>
    public static NodeState RecordOwnLease(NodeState state, Leader leader)
    {
        var failover = state.Failover;
        var end = leader.LastQuorumContact + state.Options.MinElectionTimeout;
        return state with { Failover = failover with { EarlierLeases = failover.EarlierLeases.Add(end, state.Options.UseLeaseReads) } };
    }

    /// <summary>Returns the report for a vote in an early election.</summary>
    public static LeaseReport CreateVoteReport(NodeState state) => GetLeases(state).ToReport(state.Now);

    /// <summary>Returns the report for <see cref="TimeoutNow"/>: what the leader itself still has to wait.</summary>
    public static LeaseReport CreateTransferReport(NodeState state) => state.Failover.AwaitedLeases.ToReport(state.Now);

    /// <summary>Makes a new candidate forget the reports of its earlier elections.</summary>
    public static NodeState ClearReports(NodeState state) => state.Failover.DelaysLease ? Await(state, default) : state;

    /// <summary>Extends the wait of a candidate by a report that has just arrived.</summary>
    public static NodeState AddReport(NodeState state, LeaseReport report)
    {
        // Members that this node adds withhold their votes only for its own timeout. If a lease from longer timeouts outlasts
        // that, they could elect a leader that knows nothing of it. So no membership change may be committed until then.
        var outlastsTimeout = report.All > state.Options.MinElectionTimeout;
        return Await(state, state.Failover.AwaitedLeases
            .Add(state.Now + report.All, servesReads: outlastsTimeout)
            .Add(state.Now + report.WithReads, servesReads: true));
    }

    /// <summary>Starts the wait of a node that has just been elected.</summary>
    public static Transition OnElected(NodeState state)
    {
        var awaited = state.Failover.AwaitedLeases.RemoveExpired(state.Now);
        var elected = RecordLeader(Await(state, awaited), state.Options.UseLeaseReads);
        var (leaseDelay, commitDelay) = awaited.ToReport(state.Now);
        return elected.Failover.DelaysLease
            ? elected.WithReason(new Reason.OldLeaseAwaited(leaseDelay, commitDelay))
            : elected.ToTransition();
    }

    /// <summary>Ends the wait, or its first part, and does what has waited for that.</summary>
    public static Transition OnDeadline(NodeState state)
    {
        var updated = Await(state, state.Failover.AwaitedLeases.RemoveExpired(state.Now));
        var transition = updated.LeaseEnd.IsSome
            ? updated.WithReason(new Reason.LeaseGained(state.Self, state.CurrentTerm))
            : updated.ToTransition();

        return transition
            .Then(Commitment.AdvanceCommitIndex)
            .Then(Replication.SendPendingEntries)
            .Then(LeadershipTransfer.NotifyTargetIfCaughtUp);
    }

    private static NodeState Await(NodeState state, LeaseEnds leases) =>
        state with { Failover = state.Failover with { AwaitedLeases = leases } };

    private static LeaseEnds GetLeases(NodeState state) =>
        state.Failover.EarlierLeases.Add(state.WithholdingEnd, state.Failover.LeaderServesLeaseReads);
}
