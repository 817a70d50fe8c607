using System.Collections.Generic;
using System.Linq;
using static System.FormattableString;

namespace RxRaft.AspNetCore;

/// <summary>The history of one job, from its oldest record to now. Each job has its own axis, because their periods differ.</summary>
internal sealed class JobTimeline
{
    /// <summary>In percent of the axis. Most runs are far shorter than their period.</summary>
    private const double MinWidth = 1.2;

    public JobTimeline(JobStatus job, DateTimeOffset now)
    {
        var spans = job.History.Select(ToSpan).ToList();
        if (job.StartedAt is { } since)
            spans.Add(new(since, now, "open", $"{Dates.Format(job.Occurrence ?? since)}: {job.Describe()}, in {job.Process}"));

        Job = job;
        Start = spans.Select(span => span.From).Append(now).Min();
        var seconds = Math.Max((spans.Select(span => span.To).Append(now).Max() - Start).TotalSeconds, 1);
        Marks = spans.ConvertAll(span => new Mark(
            Invariant($"{ToPercent(span.From - Start):0.##}%"), Invariant($"{ToPercent(span.To - span.From) + MinWidth:0.##}%"),
            span.Kind, span.Text));

        double ToPercent(TimeSpan time) => Math.Max(time.TotalSeconds, 0) / seconds * (100 - MinWidth);
    }

    public JobStatus Job { get; }

    public DateTimeOffset Start { get; }

    public IReadOnlyList<Mark> Marks { get; }

    /// <summary>The latest record as text, for those who cannot point at a mark.</summary>
    public string Latest => Job.History is [.., var last] ? Describe(last) : "No occurrence has ended yet.";

    /// <summary>For screen readers.</summary>
    public string Description => $"The latest occurrences of {Job.Name}: "
        + string.Join(", ", Marks.CountBy(mark => mark.Kind).Select(kind => Invariant($"{kind.Value} {kind.Key}")).DefaultIfEmpty("none"));

    private static Span ToSpan(JobRecord record) => new(
        record.StartedAt ?? record.Occurrence,
        record.StartedAt is null ? record.LastOccurrence : record.RecordedAt,
        record.Outcome == JobOutcome.GivenUp ? "given-up" : record.Outcome == JobOutcome.Skipped ? "skipped" : "completed",
        Describe(record));

    private static string Describe(JobRecord record) => $"{Dates.Format(record.Occurrence)}: {record.Describe()}"
        + (record.IsManual ? $", manual run by {record.Author}" : "")
        + (record.Count > 1 ? Invariant($", {record.Count:N0} occurrences") : "")
        + (record.Attempts > 0 ? $", {DashboardModel.FormatSeconds(record.Duration.TotalSeconds)} in {record.Process}" : "")
        + (record.Attempts > 1 ? Invariant($", {record.Attempts} attempts") : "")
        + (record.Error is null ? "" : $", last failure: {record.Error}");

    /// <param name="X">A length for SVG.</param>
    /// <param name="Kind">Its class in the style sheet.</param>
    internal sealed record Mark(string X, string Width, string Kind, string Text);

    private sealed record Span(DateTimeOffset From, DateTimeOffset To, string Kind, string Text);
}
