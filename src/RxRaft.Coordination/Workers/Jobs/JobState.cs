using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>One job in the replicated state. The cluster's wall clock says when it is due, so the clock of no worker matters.</summary>
/// <param name="Schedule">See <see cref="JobSchedule.Text"/>.</param>
/// <param name="Next">The first occurrence that is neither completed nor skipped.</param>
internal sealed record JobState(string Schedule, DateTimeOffset Next)
{
    /// <summary>The processes that have a job are a group with one partition. Its name is this, and then that of the job.</summary>
    public const string GroupPrefix = "job:";

    /// <summary>Enough for the lease of a dead owner to expire, and for a fail-over.</summary>
    private static readonly TimeSpan MaxStartDelay = TimeSpan.FromMinutes(1);

    /// <summary>If the clock goes back by more, it was corrected, and the job must not wait for the wrong time. As in Vixie cron.</summary>
    private static readonly TimeSpan MaxClockError = TimeSpan.FromHours(3);

    public JobPhase Phase { get; init; }

    /// <summary>Counts only in the phase <see cref="JobPhase.Due"/>.</summary>
    public DateTimeOffset OverdueAt { get; init; }

    /// <summary>The latest attempt of <see cref="Next"/>; null before the first.</summary>
    public JobAttempt? Attempt { get; init; }

    public CompletedRun? Last { get; init; }

    /// <summary>When the next phase begins; the maximum for never.</summary>
    [JsonIgnore]
    public DateTimeOffset NextReview => Phase switch
    {
        JobPhase.Waiting => Next,
        JobPhase.Due => OverdueAt,
        _ => DateTimeOffset.MaxValue,
    };

    public static string GetName(string group) => group[GroupPrefix.Length..];

    public JobState Review(DateTimeOffset now) =>
        now < NextReview ? this
        : Phase == JobPhase.Waiting ? this with { Phase = JobPhase.Due, OverdueAt = now + MaxStartDelay }
        : this with { Phase = JobPhase.Overdue };

    /// <summary>Returns the time after which the next occurrence must be. A clock that goes back a little must not repeat a run.</summary>
    public DateTimeOffset GetPlanStart(DateTimeOffset now) =>
        Last is { Occurrence: var last } && last > now && last - now <= MaxClockError ? last : now;

    /// <remarks>An occurrence that is due stays so under a new schedule.</remarks>
    public JobState Plan(string schedule, DateTimeOffset next, DateTimeOffset now)
    {
        var last = Last?.Occurrence > GetPlanStart(now) ? null : Last;
        return Phase != JobPhase.Waiting || next <= last?.Occurrence ? this : this with { Schedule = schedule, Next = next, Last = last };
    }

    /// <summary>The first attempt may skip to a later occurrence. After that, the occurrence stays until it is completed.</summary>
    public bool CanStart(DateTimeOffset occurrence, DateTimeOffset now) =>
        Phase != JobPhase.Waiting && (occurrence == Next || (Attempt is null && occurrence > Next && occurrence <= now));

    public JobState Start(WorkerCommand.StartJob start, long token, string process, DateTimeOffset now) => Attempt is { } earlier
        ? this with { Attempt = new(start.Owner, process, token, earlier.Number + 1, now) }
        : this with
        {
            Next = start.Occurrence,
            Phase = JobPhase.Due,
            OverdueAt = now + start.MaxDuration,
            Attempt = new(start.Owner, process, token, Number: 1, now),
        };

    /// <remarks>The owner may have lost its lease by now. Its work counts as long as no other has begun.</remarks>
    public JobState Complete(WorkerCommand.CompleteJob done, DateTimeOffset now) =>
        Attempt is { } attempt && attempt.Owner == done.Owner && Next == done.Occurrence && done.Next > Next
            ? new(Schedule, done.Next) { Last = new(Next, attempt.Process, now - attempt.Since) }
            : this;
}

/// <summary>The numbers are stored.</summary>
internal enum JobPhase { Waiting = 0, Due = 1, Overdue = 2 }

/// <summary>One time in which a member owns a job.</summary>
/// <param name="Holder">Identifies its process.</param>
/// <param name="Token">That of its partition.</param>
internal readonly record struct JobOwner(MemberKey Member, Guid Holder, long Token);

/// <summary>When the next phase of a job begins.</summary>
internal readonly record struct JobReview(DateTimeOffset Time, string Group) : IComparable<JobReview>
{
    public int CompareTo(JobReview other) => Time == other.Time ? string.CompareOrdinal(Group, other.Group) : Time.CompareTo(other.Time);
}

internal sealed record JobAttempt(JobOwner Owner, string Process, long Token, int Number, DateTimeOffset Since);

/// <param name="Duration">That of its last attempt.</param>
internal sealed record CompletedRun(DateTimeOffset Occurrence, string Process, TimeSpan Duration);

/// <summary>The answer to a command for a job.</summary>
/// <param name="Job">Null if the cluster does not know it.</param>
/// <param name="Now">The cluster's wall clock.</param>
internal sealed record JobView(JobState? Job, DateTimeOffset Now);
