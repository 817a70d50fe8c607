using System.Collections.Immutable;

namespace RxRaft.Coordination;

/// <summary>The occurrence at which a job is working, from its first attempt to its record.</summary>
internal sealed record OpenOccurrence(DateTimeOffset Occurrence)
{
    /// <summary>The operator who has asked for this execution; null if it is one of the schedule.</summary>
    public string? Author { get; init; }

    /// <summary>Whether an operator wants an attempt now, in spite of a pause, a deadline or a later occurrence.</summary>
    public bool IsRequested { get; init; }

    /// <summary>The latest one; null before the first.</summary>
    public JobAttempt? Attempt { get; init; }

    /// <summary>When the first attempt began.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    public DateTimeOffset OverdueAt { get; init; } = Dates.Never;

    /// <summary>The attempts that count against the limit.</summary>
    public int Failures { get; init; }

    /// <summary>The cause of the latest of those.</summary>
    public string? Error { get; init; }

    /// <summary>The end of the backoff, if the latest attempt has thrown; otherwise null.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    public JobRecord ToRecord(JobOutcome outcome, JobReason reason, DateTimeOffset now) => new()
    {
        Occurrence = Occurrence,
        LastOccurrence = Occurrence,
        Outcome = outcome,
        Reason = reason,
        RecordedAt = now,
        IsManual = Author is not null,
        Attempts = Attempt?.Number ?? 0,
        StartedAt = StartedAt,
        Duration = Attempt?.GetDuration(now) ?? default,
        Process = Attempt?.Process,
        Error = Error,
        Author = Author,
    };
}

/// <param name="Holder">Identifies its process.</param>
/// <param name="Duration">Counts only when it has ended.</param>
internal sealed record JobAttempt(
    int Number, long Token, Guid Holder, string Process, DateTimeOffset Since, AttemptPhase Phase, TimeSpan Duration = default)
{
    public TimeSpan GetDuration(DateTimeOffset now) => Phase == AttemptPhase.Running ? Durations.Max(now - Since, default) : Duration;
}

/// <summary>The phase of an occurrence's attempt. The names are stored.</summary>
internal enum AttemptPhase
{
    Running = 0,

    /// <summary>Its process lives, but has lost the job.</summary>
    Cancelled = 1,

    /// <summary>The lease of its process has expired. A report would show that the process was only cut off.</summary>
    Crashed = 2,

    Reported = 3,
}

/// <summary>The failed attempts of a job since its latest completed one, over all occurrences.</summary>
/// <param name="Exceptions">The number of those that have thrown, or have missed their progress timeout.</param>
/// <param name="Crashes">The processes of the latest ones, if these have crashed in a row.</param>
internal sealed record JobFailures(DateTimeOffset Since, DateTimeOffset Last, string Error, int Exceptions, ImmutableList<Guid> Crashes)
{
    /// <summary>Whether an occurrence has been given up for good, and not just left to the next one.</summary>
    public bool HasGivenUp { get; init; }

    /// <summary>Until then no attempt starts, of any occurrence.</summary>
    public DateTimeOffset HeldUntil { get; init; }

    public bool NeedsAlarm() => HasGivenUp || Crashes.Count >= CrashLoop.MinCrashes || FailureStreak.NeedsAlarm(Exceptions, Last - Since);

    public JobFailures WithoutHold() => this with { HeldUntil = default };

    /// <summary>Takes back the crash of a process that has reported again.</summary>
    public JobFailures WithoutCrash(Guid holder) =>
        Crashes.Contains(holder) ? WithoutHold() with { Crashes = Crashes.Remove(holder) } : this;
}

/// <summary>All occurrences of a job up to a time, inclusive, are to be skipped.</summary>
internal sealed record SkipRule(DateTimeOffset Until, JobReason Reason, string Author);

/// <summary>The numbers of a job's occurrences by their outcomes, since it was declared.</summary>
internal readonly record struct JobTotals(long Completed, long GivenUp, long Skipped)
{
    public JobTotals Add(JobRecord record) => record.Outcome switch
    {
        JobOutcome.Completed => this with { Completed = Completed + record.Count },
        JobOutcome.GivenUp => this with { GivenUp = GivenUp + record.Count },
        JobOutcome.Skipped => this with { Skipped = Skipped + record.Count },
    };
}
