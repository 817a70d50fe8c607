using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using static System.FormattableString;

namespace RxRaft.AspNetCore;

/// <summary>A chart over time, as JSON for dashboard.js and as text for screen readers.</summary>
/// <param name="IsLatency">Whether the values are seconds; otherwise they are entries.</param>
/// <param name="Series">Two lines. The first is usually the higher one.</param>
internal sealed record Chart(string Id, string Title, bool IsLatency, IReadOnlyList<HistorySample> Samples, ChartSeries[] Series)
{
    /// <summary>The current rate, or null.</summary>
    public string? Rate { get; private init; }

    public bool IsEmpty => !Samples.Any(sample => Series.Any(series => series.GetValue(sample) is not null));

    public string Description => $"{Title}: " + (IsEmpty ? "no values" : string.Join("; ", Series.Select(series =>
        $"{series.Name} is {FormatLatest(series)}, and was at most {FormatMax(series, Samples)}")));

    /// <summary>The columns that uPlot needs: times in Unix seconds, then each series.</summary>
    public string Json => JsonSerializer.Serialize(Series
        .Select(series => Samples.Select(sample => series.GetValue(sample) is { } value ? Math.Round(value, 6) : (double?)null))
        .Prepend(Samples.Select(sample => (double?)sample.At.ToUnixTimeSeconds())),
        EndpointJson.Default.IEnumerableIEnumerableNullableDouble);

    /// <summary>The time and the number of each new term.</summary>
    public string TermsJson => JsonSerializer.Serialize(Samples.Where((sample, i) => i > 0 && sample.Term != Samples[i - 1].Term)
        .Select(sample => new TermMark(sample.At.ToUnixTimeSeconds(), Invariant($"T{sample.Term}"))),
        EndpointJson.Default.IEnumerableTermMark);

    public static Chart OfLatency(string id, string title, IReadOnlyList<HistorySample> samples, Func<HistorySample, Latency?> select) =>
        new(id, title, IsLatency: true, samples,
            [new("p99", sample => select(sample)?.P99.TotalSeconds), new("p50", sample => select(sample)?.P50.TotalSeconds)])
        {
            Rate = samples is [.., var last] ? Invariant($"{select(last)?.PerSecond ?? 0:N0} per second") : null,
        };

    public string FormatLatest(ChartSeries series) => FormatMax(series, Samples.TakeLast(1));

    public string FormatMax(ChartSeries series, IEnumerable<HistorySample> samples) =>
        IsLatency ? DashboardModel.FormatSeconds(samples.Max(series.GetValue)) : DashboardModel.FormatCount(samples.Max(series.GetValue));
}

/// <summary>A line of a chart. It has a gap where the value is null.</summary>
internal sealed record ChartSeries(string Name, Func<HistorySample, double?> GetValue);

/// <summary>The beginning of a term in a chart.</summary>
/// <param name="At">In seconds since 1970.</param>
internal sealed record TermMark(long At, string Term);
