using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;

namespace RxRaft.Hosting;

/// <summary>Reads the metrics of nodes and of single meters.</summary>
internal static class TestMetrics
{
    /// <summary>Collects all further measurements of an instrument of a node. Default: S1.</summary>
    public static MetricCollector<T> Collect<T>(HostCluster hosts, string instrument, NodeId? id = null) where T : struct =>
        new(hosts.GetService<IMeterFactory>(id), "RxRaft", instrument);

    /// <summary>Returns the current values of a gauge or total of a node.</summary>
    public static IReadOnlyList<CollectedMeasurement<long>> Observe(HostCluster hosts, string instrument, NodeId id)
    {
        using var collector = Collect<long>(hosts, instrument, id);
        collector.RecordObservableInstruments();
        return collector.GetMeasurementSnapshot();
    }

    /// <summary>Returns the values of a gauge or total as sorted text, such as <c>rxraft.peer.id=2 11, rxraft.peer.id=3 13</c>.</summary>
    public static string Format(Meter meter, string instrument)
    {
        using var collector = new MetricCollector<long>(meter.Scope, meter.Name, instrument);
        collector.RecordObservableInstruments();
        return string.Join(", ", collector.GetMeasurementSnapshot()
            .Select(value => string.Concat(value.Tags.Select(tag => $"{tag.Key}={tag.Value} ")) + value.Value).Order());
    }
}
