using System.Collections.Generic;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace RxRaft.Coordination;

/// <summary>Traces and measures the attempts of jobs in one process. A listener that throws changes nothing about a job.</summary>
internal sealed class JobTelemetry(IMeterFactory? meters = null)
{
    public const string NameTag = "rxraft.jobs.name", OutcomeTag = "rxraft.jobs.outcome";

    private readonly Histogram<double>? durations = meters?.Create(RaftMetrics.MeterName).CreateHistogram(
        "rxraft.jobs.attempt.duration", "s",
        $"Attempts of jobs in this process, by {NameTag}, error.type and {OutcomeTag}: completed, failed or interrupted", tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.01, 0.1, 1, 5, 15, 60, 300, 900, 3_600, 14_400] });

    /// <summary>Begins a trace of its own, and makes it the current one. Null without a listener.</summary>
    public static Activity? Begin(string job, JobContext run)
    {
        try
        {
            Activity.Current = null;
            return NodeTelemetry.Source.StartActivity($"job {job}")
                ?.SetTag(NameTag, job)
                .SetTag("rxraft.jobs.occurrence", TextFormat.Invariant($"{run.Occurrence:O}"))
                .SetTag("rxraft.jobs.attempt", run.Attempt);
        }
        catch (Exception)
        {
            return null;
        }
    }

    public void End(string job, Activity? activity, AttemptReport report)
    {
        var outcome = $"{report.Outcome}".ToLowerInvariant();
        var tags = new TagList { { NameTag, job }, { OutcomeTag, outcome } };
        if (report.Outcome == AttemptOutcome.Failed) tags.Add(new KeyValuePair<string, object?>("error.type", report.Error));
        try
        {
            foreach (var (key, value) in tags) activity?.SetTag(key, value);
            if (report.Outcome == AttemptOutcome.Failed) activity?.SetStatus(ActivityStatusCode.Error, report.Error);
            using (activity) durations?.Record(report.Duration.TotalSeconds, tags);
        }
        catch (Exception)
        {
            // The cluster must still learn of the outcome.
        }
    }
}
