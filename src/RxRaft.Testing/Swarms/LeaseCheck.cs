using System.Collections.Generic;
using System.Reactive.Linq;
using System.Reactive.Subjects;

namespace RxRaft.Testing;

/// <summary>Checks what users see of leases: <see cref="IRaftNode.Lease"/> and <see cref="IRaftNode.WhileLeader"/> of all nodes.</summary>
/// <remarks>§6.4.1. It draws no random numbers and gives the nodes no inputs, so a seed runs as it would without it.</remarks>
internal sealed class LeaseCheck
{
    public const string Property = "Lease Stream";

    /// <summary>How long after a suspend a node needs to read its clock, even if that clock is slow.</summary>
    private static readonly TimeSpan WakeUpTime = LeaseTracker.ClockCheckInterval * 1.5;

    private readonly SimulatedCluster cluster;
    private readonly SortedDictionary<NodeId, Term> holders = [];
    private readonly SortedDictionary<NodeId, Subject<Unit>> probes = [];       // each value makes the node's work emit
    private readonly Dictionary<NodeId, TimeSpan> asleepUntil = [];
    private (NodeId Node, Term Term) latest;

    public LeaseCheck(SimulatedCluster cluster)
    {
        this.cluster = cluster;
        cluster.Events.Subscribe(OnEvent);
    }

    /// <summary>The stream under test. Tests replace it, to show that the check can fail.</summary>
    public Func<RaftNode, IObservable<Term?>> Lease { get; init; } = node => node.Lease;

    /// <inheritdoc cref="Lease"/>
    public Func<RaftNode, Func<Term, IObservable<Term>>, IObservable<Term>> WhileLeader { get; init; } =
        (node, work) => node.WhileLeader(context => work(Term.FromFencingToken(context.FencingToken)));

    public Option<SimulationFailure> Failure { get; private set; }

    /// <summary>The number of leases that were observed.</summary>
    public int LeaseCount { get; private set; }

    /// <summary>The number of values that leader work has forwarded.</summary>
    public int ForwardedCount { get; private set; }

    private void OnEvent(SimulationEvent simulationEvent)
    {
        switch (simulationEvent)
        {
            case SimulationEvent.Started started:
                Observe(started.Node);
                break;

            case SimulationEvent.Stepped stepped:       // raised before the effects of the step start
                probes[stepped.Node].OnNext(Unit.Default);
                break;

            case SimulationEvent.Paused { At: var at, Node: var node, Duration: var duration }:
                var earlier = asleepUntil.GetValueOrDefault(node);
                asleepUntil[node] = (earlier > at ? earlier : at) + duration + WakeUpTime;
                break;
        }
    }

    private void Observe(NodeId node)
    {
        var probe = probes[node] = new();
        asleepUntil.Remove(node);
        Lease(cluster[node]).Subscribe(lease => OnLease(node, lease.ToOption()), _ => OnEnded(node), () => OnEnded(node));
        WhileLeader(cluster[node], term => probe.Select(_ => term)).Subscribe(term => OnForwarded(node, term), _ => { });
    }

    private void OnLease(NodeId node, Option<Term> lease)
    {
        holders.Remove(node);
        if (lease.Case is not Term term) return;

        LeaseCount++;
        if (cluster.GetState(node).Options.LeaderPriority == 0) Fail($"{node} got the lease in {term}, although it has priority 0");
        if (term < latest.Term || (term == latest.Term && node != latest.Node))
            Fail($"{node} got the lease in {term} after {latest.Node} had it in {latest.Term}");

        // A process that does not run cannot tell its observers. Its work must still forward nothing, so it is probed below.
        foreach (var (other, otherTerm) in holders)
            if (cluster.Now > asleepUntil.GetValueOrDefault(other))
                Fail($"{node} got the lease in {term} while {other} still had it in {otherTerm}");

        holders[node] = term;
        latest = (node, term);
        foreach (var probe in probes.Values) probe.OnNext(Unit.Default);
    }

    private void OnEnded(NodeId node)
    {
        if (holders.Remove(node, out var term)) Fail($"the stream of {node} ended with the lease in {term}");
    }

    private void OnForwarded(NodeId node, Term term)
    {
        ForwardedCount++;
        var state = cluster.GetState(node);
        var isHeld = cluster.IsRunning(node) && state.CurrentTerm == term && term >= latest.Term
            && state.LeaseEnd.Exists(end => cluster.GetRemainingTime(node, end) > TimeSpan.Zero);
        if (!isHeld) Fail($"the work of {node} in {term} forwarded a value without the lease");
    }

    private void Fail(string detail)
    {
        if (Failure.IsNone) Failure = new SimulationFailure(Property, $"{detail}, at {Transcript.FormatTime(cluster.Now)}");
    }
}
