using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>How an occurrence of a job has ended, or several in a row that were skipped. Times are the cluster's, in UTC.</summary>
public sealed record JobRecord
{
    /// <summary>The time in the schedule; the first one if there are several.</summary>
    public required DateTimeOffset Occurrence { get; init; }

    /// <summary>Each occurrence has exactly one.</summary>
    public required JobOutcome Outcome { get; init; }

    /// <summary>Why it was given up or skipped.</summary>
    public JobReason Reason { get; init; }

    /// <summary>When the cluster has decided that. It is later than the end of the run if the cluster was down.</summary>
    public required DateTimeOffset RecordedAt { get; init; }

    /// <summary>The last occurrence that this record stands for, inclusive.</summary>
    public required DateTimeOffset LastOccurrence { get; init; }

    /// <summary>The number of those occurrences. Counting stops at 10,000.</summary>
    public int Count { get; init; } = 1;

    /// <summary>Whether an operator has asked for the run, outside of the schedule.</summary>
    public bool IsManual { get; init; }

    /// <summary>The number of attempts, including those that RxRaft has cancelled.</summary>
    public int Attempts { get; init; }

    /// <summary>When the first attempt began; null without one.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>How long the last attempt took. If its process has crashed, this includes the time until its lease expired.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>The process of the last attempt; null without one.</summary>
    public string? Process { get; init; }

    /// <summary>The type of the latest exception, or another cause of a failed attempt; null if none has failed.</summary>
    public string? Error { get; init; }

    /// <summary>The operator who has skipped it, has paused the job, or has asked for the run; otherwise null.</summary>
    public string? Author { get; init; }

    /// <summary>Says the outcome and its reason in English, such as <c>skipped (paused by ada)</c>.</summary>
    public string Describe() => Reason switch
    {
        JobReason.None => "completed",
        JobReason.NoAttemptsLeft => "given up (no attempts left)",
        JobReason.Superseded => "given up (the next occurrence was due)",
        JobReason.TooLate => $"{(Outcome == JobOutcome.Skipped ? "skipped" : "given up")} (after the starting deadline)",
        JobReason.Missed => "skipped (missed)",
        JobReason.Paused => $"skipped (paused by {Author})",
        JobReason.Operator => $"skipped (by {Author})",
        _ => throw Unreachable.Case(Reason),
    };
}

/// <summary>The ways in which an occurrence of a job ends.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobOutcome>))]
public enum JobOutcome
{
    /// <summary>An attempt has succeeded.</summary>
    Completed,

    /// <summary>It has begun, and no attempt has succeeded.</summary>
    GivenUp,

    /// <summary>It has not begun, or an operator has ended it.</summary>
    Skipped,
}

/// <summary>Why an occurrence of a job was given up or skipped.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobReason>))]
public enum JobReason
{
    /// <summary>It was completed.</summary>
    None,

    /// <summary>It has failed <see cref="JobOptions.MaxAttempts"/> times. A manual run of a paused job has only one attempt.</summary>
    NoAttemptsLeft,

    /// <summary>It had failed, and a later occurrence was due before its next attempt.</summary>
    Superseded,

    /// <summary>Its <see cref="JobOptions.StartingDeadline"/> had passed.</summary>
    TooLate,

    /// <summary>A later occurrence was due, or a later manual run had completed, before it could start.</summary>
    /// <remarks>After a restore, it may have run in the history that was lost.</remarks>
    Missed,

    /// <summary>The job was paused.</summary>
    Paused,

    /// <summary>An operator has skipped it.</summary>
    Operator,
}

/// <summary>What a job is doing.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobPhase>))]
public enum JobPhase
{
    /// <summary>It waits for its next occurrence.</summary>
    Waiting,

    /// <summary>It waits for a process that has the job.</summary>
    Due,

    /// <summary>An attempt runs.</summary>
    Running,

    /// <summary>It waits for the end of a backoff.</summary>
    Retrying,

    /// <summary>No attempt starts, unless an operator asks for one.</summary>
    Paused,
}

/// <summary>A job, as operators see it. Times are the cluster's, in UTC.</summary>
public sealed record JobStatus
{
    /// <summary>As it was passed to <c>AddJob</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The schedule of its latest owner.</summary>
    public required string Cron { get; init; }

    /// <summary>The id of that schedule's zone.</summary>
    public required string TimeZone { get; init; }

    /// <summary>What it is doing.</summary>
    public required JobPhase Phase { get; init; }

    /// <summary>The latest 30 records, oldest first.</summary>
    public required IReadOnlyList<JobRecord> History { get; init; }

    /// <summary>The first occurrence that has not ended: it may be running, due or ahead.</summary>
    /// <remarks>Null in the moment of the declaration, and while the job is paused unless an occurrence has begun.</remarks>
    public DateTimeOffset? Occurrence { get; init; }

    /// <summary>Whether an operator has said that this occurrence is to be skipped when its time comes.</summary>
    public bool WillSkip { get; init; }

    /// <summary>The number of attempts that this occurrence has had.</summary>
    public int Attempts { get; init; }

    /// <summary>When the first of those began; null without one.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>The process of the latest of those; null without one.</summary>
    public string? Process { get; init; }

    /// <summary>The type of its latest exception, or another cause of a failed attempt; null if none has failed.</summary>
    public string? Error { get; init; }

    /// <summary>The end of the backoff, in the phase <see cref="JobPhase.Retrying"/>; otherwise null.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    /// <summary>The operator who has paused the job; null unless it is paused.</summary>
    public string? PausedBy { get; init; }

    /// <summary>The last occurrence that was completed; null if there is none.</summary>
    public DateTimeOffset? LastCompleted { get; init; }

    /// <summary>Whether it raises <see cref="WorkerAlarms.JobOverdue"/>.</summary>
    public bool IsOverdue { get; init; }

    /// <summary>Whether it raises <see cref="WorkerAlarms.JobFailing"/>.</summary>
    public bool IsFailing { get; init; }

    /// <summary>Says its phase and its problems in English, such as <c>running, attempt 2, overdue</c>.</summary>
    public string Describe() => $"{Phase}".ToLowerInvariant()
        + (Phase == JobPhase.Running && Attempts > 1 ? $", attempt {Attempts}" : "")
        + (RetryAt is { } retry ? $" at {Dates.Format(retry)}" : "")
        + (PausedBy is null ? "" : $"{(Phase == JobPhase.Paused ? "" : ", paused")} by {PausedBy}")
        + (WillSkip ? ", will skip" : "") + (IsOverdue ? ", overdue" : "") + (IsFailing ? ", failing" : "");
}
