using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>The metrics of all state machines with leases at one node. Thread-safe.</summary>
internal sealed class LeaseMetrics
{
    private readonly ConcurrentDictionary<string, Func<int>> leaseCounts = [];
    private readonly ConcurrentDictionary<string, long> expiredCounts = [];

    public LeaseMetrics(IMeterFactory meters)
    {
        var meter = meters.Create(RaftMetrics.MeterName);

        // Every node has the same leases, so this is a gauge: a sum over the nodes would be wrong.
        meter.CreateObservableGauge(
            "rxraft.lease.count", () => Measure(name => leaseCounts[name]()), "{lease}",
            "Leases in the state of this node, one for each process that uses a state machine, by rxraft.state_machine");
        meter.CreateObservableCounter(
            "rxraft.lease.expired", () => Measure(expiredCounts.GetValueOrDefault), "{lease}",
            "Leases that have expired with a lock or with work while this node has led, by rxraft.state_machine");
    }

    public void AddStateMachine(string name, Func<int> countLeases) => leaseCounts[name] = countLeases;

    public void CountExpired(string name, int count) => expiredCounts.AddOrUpdate(name, count, (_, earlier) => earlier + count);

    private IEnumerable<Measurement<long>> Measure(Func<string, long> getValue) => leaseCounts.Keys
        .Order(StringComparer.Ordinal)
        .Select(name => new Measurement<long>(getValue(name), RaftMetrics.StateMachineTag(name)));
}
