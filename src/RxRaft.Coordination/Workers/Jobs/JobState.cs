using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>One job in the replicated state. <see cref="JobReducer"/> changes it. Times are on the cluster's wall clock.</summary>
/// <remarks>Each occurrence is in exactly one place: after the cursor, queued, current, or recorded. It moves only in that order.</remarks>
/// <param name="Clock">The time of the latest step. The phase is derived from it, so the clock of no worker matters.</param>
/// <param name="Cursor">The occurrences up to this time, inclusive, are queued, current or recorded.</param>
/// <param name="Next">The first occurrence after the cursor; the cursor itself until the owner has computed it.</param>
internal sealed record JobState(JobDefinition Definition, DateTimeOffset Clock, DateTimeOffset Cursor, DateTimeOffset Next)
{
    /// <summary>The processes that have a job are a group with one partition. Its name is this, and then that of the job.</summary>
    public const string GroupPrefix = "job:";

    public const int MaxHistory = 30;

    /// <summary>Enough for the lease of a dead owner to expire, and for a failover.</summary>
    private static readonly TimeSpan MaxStartDelay = TimeSpan.FromMinutes(1);

    /// <summary>Counts the steps.</summary>
    public long Version { get; init; }

    /// <summary>The local time of the next occurrence, minus its time in UTC. See <see cref="AlignedSchedule"/>.</summary>
    public TimeSpan NextOffset { get; init; }

    /// <summary>The latest occurrence that is due, and waits for the current one.</summary>
    public DateTimeOffset? Queued { get; init; }

    public OpenOccurrence? Current { get; init; }

    /// <summary>Null unless the job is paused.</summary>
    public string? PausedBy { get; init; }

    /// <summary>For a pause that has ended, or for the next occurrence, until the cursor has passed it.</summary>
    public SkipRule? Skipping { get; init; }

    public JobFailures? Failures { get; init; }

    public DateTimeOffset? LastCompleted { get; init; }

    /// <summary>The latest occurrence that was skipped as too late, until an attempt completes or an operator accepts the loss.</summary>
    public DateTimeOffset? TooLate { get; init; }

    /// <summary>Null unless the job is due.</summary>
    public DateTimeOffset? DueSince { get; init; }

    /// <summary>Oldest first.</summary>
    public ImmutableList<JobRecord> History { get; init; } = [];

    public JobTotals Totals { get; init; }

    [JsonIgnore]
    public bool IsRunning => Current?.Attempt?.Phase == AttemptPhase.Running;

    /// <summary>When the owner has something to do.</summary>
    [JsonIgnore]
    public DateTimeOffset DueAt
    {
        get
        {
            if (IsRunning) return Dates.Never;

            var attempt = Current is not null && (PausedBy is null || Current.IsRequested) ? Current.RetryAt ?? default : Dates.Never;
            var occurrence = PausedBy is null ? Queued ?? Next : Dates.Never;
            return Dates.Max(Dates.Min(attempt, occurrence), Failures?.HeldUntil ?? default);
        }
    }

    [JsonIgnore]
    public bool IsDue => DueAt <= Clock;

    [JsonIgnore]
    public bool IsOverdue => OverdueAt <= Clock;

    [JsonIgnore]
    public bool IsFailing => PausedBy is null && (TooLate is not null || Failures?.NeedsAlarm() == true);

    /// <summary>When the job becomes due or overdue; the maximum for never.</summary>
    [JsonIgnore]
    public DateTimeOffset NextReview => Dates.Min(IsDue ? Dates.Never : DueAt, IsOverdue ? Dates.Never : OverdueAt);

    /// <summary>The first occurrence after the cursor; null if the owner has to compute it.</summary>
    [JsonIgnore]
    public DateTimeOffset? KnownNext => Next > Cursor ? Next : null;

    /// <summary>The first occurrence that has not ended; null if the owner has to compute it.</summary>
    [JsonIgnore]
    public DateTimeOffset? FirstOpen => Current?.Occurrence ?? Queued ?? KnownNext;

    [JsonIgnore]
    public JobPhase Phase =>
        IsRunning ? JobPhase.Running
        : IsDue ? JobPhase.Due
        : PausedBy is not null ? JobPhase.Paused
        : Current is not null || DueAt == Failures?.HeldUntil ? JobPhase.Retrying
        : JobPhase.Waiting;

    private DateTimeOffset OverdueAt => Dates.Min(
        DueSince + MaxStartDelay ?? Dates.Never, Current is not null && (IsRunning || PausedBy is null) ? Current.OverdueAt : Dates.Never);

    public static string GetName(string group) => group[GroupPrefix.Length..];

    /// <param name="start">Its first occurrence is the first one after this time.</param>
    public static JobState Declare(JobDefinition definition, DateTimeOffset start) => new(definition, start, start, start);

    /// <summary>Returns the rule for the occurrences after the cursor; null if they are to run.</summary>
    public SkipRule? GetSkipRule() => PausedBy is null ? Skipping : new(Dates.Never, JobReason.Paused, PausedBy);

    public JobPosition GetPosition() => new(Version, Definition, Clock, Cursor, Next, GetSkipRule()?.Until ?? default, IsDue, NextOffset);

    public JobStatus GetStatus(string name) => new()
    {
        Name = name,
        Cron = Definition.Cron,
        TimeZone = Definition.TimeZone,
        Phase = Phase,
        History = History,
        Occurrence = PausedBy is null ? FirstOpen : Current?.Occurrence,
        WillSkip = Skipping is { Reason: JobReason.Operator } rule && rule.Until == FirstOpen,
        Attempts = Current?.Attempt?.Number ?? 0,
        StartedAt = Current?.StartedAt,
        Process = Current?.Attempt?.Process,
        Error = Current?.Error,
        RetryAt = Phase == JobPhase.Retrying ? DueAt : null,
        PausedBy = PausedBy,
        LastCompleted = LastCompleted,
        IsOverdue = IsOverdue,
        IsFailing = IsFailing,
    };
}

/// <summary>One time in which a member owns a job.</summary>
/// <param name="Holder">Identifies its process.</param>
/// <param name="Token">That of its partition.</param>
internal readonly record struct JobOwner(MemberKey Member, Guid Holder, long Token);

/// <summary>See <see cref="JobState.NextReview"/>.</summary>
internal readonly record struct JobReview(DateTimeOffset Time, string Group) : IComparable<JobReview>
{
    public int CompareTo(JobReview other) => Time == other.Time ? string.CompareOrdinal(Group, other.Group) : Time.CompareTo(other.Time);
}

/// <summary>The answer to a command of a process for its job.</summary>
/// <param name="Run">The occurrence whose attempt the process is to make; null for none.</param>
/// <param name="Recorded">What this command has added to the history.</param>
internal sealed record JobAnswer(JobPosition Position, OpenOccurrence? Run, DateTimeOffset? LastCompleted, Arr<JobRecord> Recorded)
{
    public JobContext? CreateRun() => Run is { Attempt: { } attempt }
        ? new(Run.Occurrence, attempt.Token) { Attempt = attempt.Number, LastCompleted = LastCompleted, IsManual = Run.Author is not null }
        : null;

    /// <inheritdoc cref="WorkerResult.Equals(WorkerResult?)"/>
    public bool Equals(JobAnswer? other) => other is not null
        && (Position, Run, LastCompleted) == (other.Position, other.Run, other.LastCompleted)
        && Enumerable.SequenceEqual(Recorded, other.Recorded);

    public override int GetHashCode() => Position.GetHashCode();
}

/// <summary>What the owner of a job observes while it waits.</summary>
/// <param name="Position">Null unless the job is due.</param>
internal sealed record DueNotice(JobPosition? Position);
