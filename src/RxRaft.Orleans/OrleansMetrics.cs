using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace RxRaft.Orleans;

/// <summary>The metrics of the providers, in every silo and client. Voters also have those of their node.</summary>
internal sealed class OrleansMetrics
{
    private readonly Histogram<double> duration;
    private readonly Histogram<int> grainStateSize;

    public OrleansMetrics(IMeterFactory meterFactory, ClusterAccess access)
    {
        var meter = meterFactory.Create(new MeterOptions("RxRaft") { Tags = [new("rxraft.cluster.name", access.Cluster)] });
        duration = meter.CreateHistogram<double>(
            "rxraft.orleans.request.duration", "s", "Time of a request to the cluster, by operation and outcome", tags: null,
            new() { HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] });
        grainStateSize = meter.CreateHistogram<int>(
            "rxraft.orleans.grain_state.size", "By", "Size of the states that grains write, also of those above the limit", tags: null,
            new() { HistogramBucketBoundaries = [64, 256, 1 << 10, 4 << 10, 16 << 10, 64 << 10, 256 << 10] });
    }

    public void RecordGrainState(int bytes) => Record(grainStateSize, bytes);

    /// <param name="start">A timestamp of <see cref="Stopwatch"/>.</param>
    public void RecordRequest(string operation, string outcome, long start) => Record(
        duration,
        Stopwatch.GetElapsedTime(start).TotalSeconds, new("rxraft.orleans.operation", operation), new("rxraft.orleans.outcome", outcome));

    private static void Record<T>(Histogram<T> histogram, T value, params ReadOnlySpan<KeyValuePair<string, object?>> tags) where T : struct
    {
        try
        {
            histogram.Record(value, tags);
        }
        catch (Exception)
        {
            // A listener's exception must not fail a write that has been applied.
        }
    }
}
