using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The outcome of one occurrence of a job, or of several skipped ones in a row. Times come from the cluster, in UTC.</summary>
public sealed record JobRecord
{
    /// <summary>The time in the schedule; the first one if there are several.</summary>
    public required DateTimeOffset Occurrence { get; init; }

    /// <summary>How the occurrence has ended. Each occurrence has exactly one outcome.</summary>
    public required JobOutcome Outcome { get; init; }

    /// <summary>Why the occurrence was given up or skipped.</summary>
    public JobReason Reason { get; init; }

    /// <summary>When the cluster recorded the outcome. If the cluster was down, this is later than the end of the attempt.</summary>
    public required DateTimeOffset RecordedAt { get; init; }

    /// <summary>The last occurrence that this record stands for, inclusive.</summary>
    public required DateTimeOffset LastOccurrence { get; init; }

    /// <summary>The number of occurrences that this record stands for. Counting stops at 10,000.</summary>
    public int Count { get; init; } = 1;

    /// <summary>Whether an operator has requested the execution, outside of the schedule.</summary>
    public bool IsManual { get; init; }

    /// <summary>The number of attempts, including those that RxRaft has cancelled.</summary>
    public int Attempts { get; init; }

    /// <summary>When the first attempt began; null if there was no attempt.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>How long the last attempt took. If its process has crashed, this includes the time until its lease expired.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>The process of the last attempt; null if there was no attempt.</summary>
    public string? Process { get; init; }

    /// <summary>The type of the latest exception, or another cause of a failed attempt; null if none has failed.</summary>
    public string? Error { get; init; }

    /// <summary>The operator who skipped the occurrence, paused the job, or requested the execution; otherwise null.</summary>
    public string? Author { get; init; }

    /// <summary>Describes the outcome and its reason in English, such as <c>skipped (paused by ada)</c>.</summary>
    public string Describe() => Reason switch
    {
        JobReason.None => "completed",
        JobReason.NoAttemptsLeft => "given up (no attempts left)",
        JobReason.Superseded => "given up (the next occurrence was due)",
        JobReason.TooLate => $"{(Outcome == JobOutcome.Skipped ? "skipped" : "given up")} (after the starting deadline)",
        JobReason.Missed => "skipped (missed)",
        JobReason.Paused => $"skipped (paused by {Author})",
        JobReason.Operator => $"skipped (by {Author})",
    };
}

/// <summary>The ways in which an occurrence of a job ends.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobOutcome>))]
public enum JobOutcome
{
    /// <summary>An attempt has succeeded.</summary>
    Completed,

    /// <summary>The occurrence has begun, but no attempt has succeeded.</summary>
    GivenUp,

    /// <summary>The occurrence has not begun, or an operator has ended it.</summary>
    Skipped,
}

/// <summary>Why an occurrence of a job was given up or skipped.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobReason>))]
public enum JobReason
{
    /// <summary>There is no reason, because the occurrence was completed.</summary>
    None,

    /// <summary><see cref="JobOptions.MaxAttempts"/> attempts have failed. A manual execution of a paused job has one attempt.</summary>
    NoAttemptsLeft,

    /// <summary>The occurrence had failed or was open in a restored backup, and a later one was due before its next attempt.</summary>
    Superseded,

    /// <summary>Its <see cref="JobOptions.StartingDeadline"/> had passed.</summary>
    TooLate,

    /// <summary>Before the occurrence could start, a later occurrence was due, or a later manual execution had completed.</summary>
    /// <remarks>After a restore, the occurrence may have run in the history that was lost.</remarks>
    Missed,

    /// <summary>The job was paused.</summary>
    Paused,

    /// <summary>An operator has skipped the occurrence.</summary>
    Operator,
}

/// <summary>What a job is doing.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobPhase>))]
public enum JobPhase
{
    /// <summary>The job waits for its next occurrence.</summary>
    Waiting,

    /// <summary>An occurrence is due, and waits for a process that has the job.</summary>
    Due,

    /// <summary>An attempt is running.</summary>
    Running,

    /// <summary>The job waits for the end of a backoff.</summary>
    Retrying,

    /// <summary>No attempt starts, unless an operator asks for one.</summary>
    Paused,
}

/// <summary>A job, as operators see it. Times come from the cluster, in UTC.</summary>
public sealed record JobStatus
{
    /// <summary>The name that was passed to <c>AddJob</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The cron expression of the job's latest owner.</summary>
    public required string Cron { get; init; }

    /// <summary>The id of the schedule's time zone.</summary>
    public required string TimeZone { get; init; }

    /// <summary>What the job is doing.</summary>
    public required JobPhase Phase { get; init; }

    /// <summary>The latest 30 records, oldest first.</summary>
    public required IReadOnlyList<JobRecord> History { get; init; }

    /// <summary>The first occurrence that has not ended. It may be running, due, or in the future.</summary>
    /// <remarks>Null while the job is being declared. Also null while the job is paused, unless an occurrence has begun.</remarks>
    public DateTimeOffset? Occurrence { get; init; }

    /// <summary>Whether an operator has asked to skip this occurrence when its time comes.</summary>
    public bool WillSkip { get; init; }

    /// <summary>The number of attempts that this occurrence has had.</summary>
    public int Attempts { get; init; }

    /// <summary>When the first attempt of this occurrence began; null if there was no attempt.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>The process of the latest attempt of this occurrence; null if there was no attempt.</summary>
    public string? Process { get; init; }

    /// <summary>The type of the latest exception, or another cause of a failed attempt; null if no attempt has failed.</summary>
    public string? Error { get; init; }

    /// <summary>The end of the backoff, in the phase <see cref="JobPhase.Retrying"/>; otherwise null.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    /// <summary>The operator who has paused the job; null unless it is paused.</summary>
    public string? PausedBy { get; init; }

    /// <summary>The last occurrence that was completed; null if there is none.</summary>
    public DateTimeOffset? LastCompleted { get; init; }

    /// <summary>Whether the job raises <see cref="WorkerAlarms.JobOverdue"/>.</summary>
    public bool IsOverdue { get; init; }

    /// <summary>Whether the job raises <see cref="WorkerAlarms.JobFailing"/>.</summary>
    public bool IsFailing { get; init; }

    /// <summary>Describes the job's phase and problems in English, such as <c>running, attempt 2, overdue</c>.</summary>
    public string Describe() => $"{Phase}".ToLowerInvariant()
        + (Phase == JobPhase.Running && Attempts > 1 ? $", attempt {Attempts}" : "")
        + (RetryAt is { } retry ? $" at {Dates.Format(retry)}" : "")
        + (PausedBy is null ? "" : $"{(Phase == JobPhase.Paused ? "" : ", paused")} by {PausedBy}")
        + (WillSkip ? ", will skip" : "") + (IsOverdue ? ", overdue" : "") + (IsFailing ? ", failing" : "");
}
