using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The metrics of a node's outboxes. They are computed only when they are collected.</summary>
internal static class OutboxMetrics
{
    public static void Add(Meter meter, Func<IEnumerable<OutboxMeasurement>> getOutboxes)
    {
        // Every node has the same items, so these two are gauges: a sum over the nodes would be wrong.
        meter.CreateObservableGauge(
            "rxraft.outbox.backlog", () => Measure(outbox => (long)outbox.Backlog), "{item}",
            "Items that wait in the state of this node, by rxraft.outbox.name");
        meter.CreateObservableGauge(
            "rxraft.outbox.age", () => Measure(outbox => outbox.Age.TotalSeconds), "s",
            "Age of the oldest waiting item, or 0 without one, by rxraft.outbox.name");
        meter.CreateObservableCounter(
            "rxraft.outbox.failures", () => Measure(outbox => outbox.Failures), "{attempt}",
            "Attempts that failed at this node, by rxraft.outbox.name");

        IEnumerable<Measurement<T>> Measure<T>(Func<OutboxMeasurement, T> getValue) where T : struct =>
            getOutboxes().Select(outbox => new Measurement<T>(getValue(outbox), RaftMetrics.Tag("rxraft.outbox.name", outbox.Name)));
    }
}

/// <summary>The metrics of one outbox.</summary>
/// <param name="Name">The name of the outbox.</param>
/// <param name="Backlog">The number of its items.</param>
/// <param name="Age">The time since its oldest item was added, by wall clocks; 0 without one.</param>
/// <param name="Failures">The failed attempts at this node since its start.</param>
internal sealed record OutboxMeasurement(string Name, int Backlog, TimeSpan Age, long Failures);
