using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;

namespace RxRaft.Testing;

/// <summary>Checks that transfers to preferred leaders neither bounce nor undo other transfers, and that they happen in the end.</summary>
/// <remarks>It reads inputs and reasons, not the <see cref="PreferenceState"/> that it checks.</remarks>
internal sealed class PreferenceCheck
{
    public const string Property = "Preferred Leader";

    private readonly SimulatedCluster cluster;
    private readonly Dictionary<(Term Term, NodeId Target), bool> hasOnlyOperatorTransfers = [];
    private readonly Dictionary<NodeId, Term> chosenTerms = [];
    private readonly Dictionary<NodeId, MonotonicTime> electionTimes = [];
    private readonly Dictionary<(NodeId Leader, ulong StartId, NodeId Target), (MonotonicTime At, Term Term)> attempts = [];
    private int transferCount;

    public PreferenceCheck(SimulatedCluster cluster)
    {
        this.cluster = cluster;
        cluster.Events.OfType<SimulationEvent.Stepped>().Subscribe(step =>
        {
            foreach (var reason in step.Transition.Reasons) OnReason(step.Transition, reason);
        });
    }

    public Option<SimulationFailure> Failure { get; private set; }

    /// <summary>Runs a cluster without faults until the best voter or a chosen one leads, and requires that it stays.</summary>
    /// <param name="delay">The <see cref="ProtocolOptions.PreferredLeaderDelay"/> of all nodes.</param>
    /// <param name="margin">For elections and slow clocks.</param>
    public void RequireStableLeader(TimeSpan delay, TimeSpan margin)
    {
        var limit = 2 * LeaderPreference.MaxDelayFactor * delay + margin;
        if (!cluster.TryRunUntil(_ => cluster.Leader is { } leader && IsFinalLeader(cluster.GetState(leader)), limit))
            Fail($"{TextFormat.Node(cluster.Leader.ToOption())} still leads, although a voter has a higher priority");

        var countBefore = transferCount;
        cluster.RunFor(4 * delay);
        if (transferCount > countBefore) Fail("the leadership has moved again without a fault");
    }

    private bool IsFinalLeader(NodeState leader) =>
        leader.Role is Role.Leader { Requests.Transfer.IsNone: true } role && Membership.IsIdle(leader, role)
        && (leader.Preference.IsChosen || leader.Configuration.Voters.All(voter => GetPriority(voter) <= GetPriority(leader.Self)));

    private int GetPriority(NodeId node) => cluster.GetState(node).Options.LeaderPriority;

    private void OnReason(Transition step, Reason reason)
    {
        var state = step.State;
        if (reason is Reason.ElectionWon) electionTimes[state.Self] = state.Now;
        if (reason is Reason.PreferredLeaderFound found) CheckTransfer(state, found.Target);
        if (reason is Reason.TransferTargetNotified(_, var target))
        {
            var isOfOperator = !state.IsShuttingDown && state.Role is Role.Leader leader
                && leader.Requests.Transfer.Exists(transfer => transfer.Request != default);
            var key = (state.CurrentTerm.Next, target);
            hasOnlyOperatorTransfers[key] = isOfOperator && hasOnlyOperatorTransfers.GetValueOrDefault(key, true);
        }

        if (reason is Reason.TransferAccepted && hasOnlyOperatorTransfers.GetValueOrDefault((state.CurrentTerm, state.Self)))
            chosenTerms[state.Self] = state.CurrentTerm;
    }

    private void CheckTransfer(NodeState leader, NodeId target)
    {
        transferCount++;
        var (transfer, delay) = ($"{leader.Self} transferred to {target}", leader.Options.PreferredLeaderDelay);
        if (GetPriority(target) <= leader.Options.LeaderPriority) Fail($"{transfer}, which has no higher priority");
        if (leader.IsShuttingDown) Fail($"{transfer} during its shutdown");
        if (chosenTerms.GetValueOrDefault(leader.Self) == leader.CurrentTerm) Fail($"{transfer}, although an operator had chosen it");
        if (leader.Options.LeaderPriority == 0) return;

        if (leader.Now - electionTimes[leader.Self] < delay) Fail($"{transfer} sooner than the delay after its election");

        // In the same term, the previous attempt has failed.
        var key = (leader.Self, leader.Identity.Info.StartId, target);
        if (attempts.TryGetValue(key, out var previous) && previous.Term == leader.CurrentTerm && leader.Now - previous.At < 2 * delay)
            Fail($"{transfer} again without a longer wait");
        attempts[key] = (leader.Now, leader.CurrentTerm);
    }

    private void Fail(string detail)
    {
        if (Failure.IsNone) Failure = new SimulationFailure(Property, $"{detail}, at {Transcript.FormatTime(cluster.Now)}");
    }
}
