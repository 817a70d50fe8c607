using System.Linq;
using Next = RxRaft.Decision<RxRaft.Coordination.JobState, RxRaft.Coordination.JobEffect>;

namespace RxRaft.Coordination;

/// <summary>All rules of a job. Each occurrence since its declaration ends in exactly one record: completed, given up or skipped.</summary>
/// <remarks>The models are the schedules of Temporal, and Kubernetes' CronJob. An execution is a tick, a start and an end.</remarks>
internal static class JobReducer
{
    private const string CloneAuthor = "a restore under another name";

    /// <summary>If the clock goes back by more, it was corrected, and the job must not wait for the wrong time. As in Vixie cron.</summary>
    private static readonly TimeSpan MaxClockError = TimeSpan.FromHours(3);

    /// <summary>An older calendar counts only if nothing has become due since. A job for each second must start also under load.</summary>
    private static readonly TimeSpan MaxCalendarAge = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MinDefaultDuration = TimeSpan.FromMinutes(1), MaxDefaultDuration = TimeSpan.FromHours(1);

    public static Next Step(this JobState job, JobInput input, DateTimeOffset now)
    {
        var wasCorrected = Dates.Max(job.Cursor, job.Clock) - now > MaxClockError;
        var current = (wasCorrected ? job.Rewind(now) : job) with { Clock = now };
        var (state, effects) = input switch
        {
            JobInput.Tick => current.IsOverdue ? new Next(current, new JobEffect.CheckOwner()) : current,
            JobInput.Ready ready => !wasCorrected && job.Accepts(ready, now)
                ? current.AdvanceCursor(ready.Calendar!, ready.Definition, until: job.Clock).Then(passed => passed.Dispatch(ready))
                : current,
            JobInput.Ended ended => current.End(ended),
            JobInput.OwnerLost(var hasCrashed) => current.LoseOwner(hasCrashed),
            JobInput.Returned(var holder) => current with { Failures = current.Failures?.WithoutCrash(holder) },
            JobInput.Requested(var action, var author) => current.ApplyAction(action, author),
            JobInput.Restored restored => current.LoseOwner(hasCrashed: false).Then(one => one.Restore(restored)),
        };
        var dueSince = state.IsDue ? Dates.Min(state.DueSince ?? now, now) : default(DateTimeOffset?);
        return new(state with { Version = job.Version + 1, DueSince = dueSince }, effects);
    }

    /// <summary>Forgets the times that a wrong clock has put into the future.</summary>
    private static JobState Rewind(this JobState job, DateTimeOffset now) => job with
    {
        Cursor = Dates.Min(job.Cursor, now),
        Next = job.Cursor > now ? now : job.Next,
        Queued = job.Queued > now ? null : job.Queued,
        Current = job.Current is { RetryAt: not null } run ? run with { RetryAt = now } : job.Current,
        Skipping = job.Skipping is { Reason: JobReason.Paused } rule ? rule with { Until = Dates.Min(rule.Until, now) } : null,
        Failures = job.Failures?.WithoutHold(),
        LastCompleted = job.LastCompleted > now ? null : job.LastCompleted,
        TooLate = job.TooLate > now ? null : job.TooLate,
    };

    /// <remarks>Later occurrences may have run in the lost history. So the open one waits like a retry, which they supersede.</remarks>
    private static Next Restore(this JobState job, JobInput.Restored restored)
    {
        if (restored.YieldsToLater && job.Current is { } run)
        {
            var isRequested = run.IsRequested && job.PausedBy is not null;      // nothing supersedes it in a pause
            job = job with { Current = run with { RetryAt = run.RetryAt ?? job.Clock, IsRequested = isRequested } };
        }

        // A clone that ran its jobs would send the real invoices again.
        return restored.IsClone ? job.Pause(CloneAuthor) : job;
    }

    private static bool Accepts(this JobState job, JobInput.Ready ready, DateTimeOffset now) =>
        !job.IsRunning && ready.Calendar is { } calendar && calendar.Fits(job.GetPosition())
        && (now - job.Clock <= MaxCalendarAge || (now < calendar.Next && job.Definition.HasScheduleOf(ready.Definition)));

    /// <summary>Moves the cursor, and queues the latest occurrence that it passes. The owner's definition counts from there.</summary>
    private static Next AdvanceCursor(this JobState job, JobCalendar calendar, JobDefinition definition, DateTimeOffset until)
    {
        var rule = job.GetSkipRule();
        var passed = job with
        {
            Definition = definition,
            Cursor = Dates.Max(job.Cursor, until),
            Next = calendar.Next,
            NextOffset = calendar.NextOffset,
            Queued = calendar.Latest ?? job.Queued,
            Skipping = job.Skipping is { } ahead && ahead.Until > until && ahead.Until <= calendar.Next ? ahead : null,
        };
        var displaced = calendar.Latest is not null && job.Queued is { } queued ? Occurrences.Single(queued) : null;
        return passed.Skip(displaced, JobReason.Missed)
            .Then(one => one.Skip(calendar.Skipped, rule?.Reason ?? JobReason.Missed, rule?.Author))
            .Then(one => one.Skip(calendar.Missed, JobReason.Missed));
    }

    /// <summary>Starts an attempt if one is due, after ending the occurrences that must not have one.</summary>
    private static Next Dispatch(this JobState job, JobInput.Ready ready) => job switch
    {
        { Current.IsRequested: true } when job.IsDue => job.Start(ready),
        { PausedBy: not null } => job,
        _ when job.Failures?.HeldUntil > job.Clock => job,
        { Current: null, Queued: null } => job,

        // A manual execution has covered it.
        { Current: null, Queued: { } queued } when queued <= job.LastCompleted => job.SkipQueued(JobReason.Missed),
        { Current: null, Queued: { } queued } => (job with { Current = new(queued), Queued = null }).Dispatch(ready),
        { Current: { } run } when run.Failures >= job.Definition.MaxAttempts =>
            job.GiveUp(JobReason.NoAttemptsLeft).Then(one => one.Dispatch(ready)),
        { Current.RetryAt: not null, Queued: not null } =>
            job.EndOccurrence(JobOutcome.GivenUp, JobReason.Superseded).Then(one => one.Dispatch(ready)),
        { Current: { } run } when run.RetryAt > job.Clock => job,
        { Current: { } run } when job.Clock - run.Occurrence > job.Definition.StartingDeadline =>
            (run.Attempt is null ? job.SkipAsTooLate() : job.GiveUp(JobReason.TooLate)).Then(one => one.Dispatch(ready)),
        _ => job.Start(ready),
    };

    private static Next SkipAsTooLate(this JobState job) =>
        (job with { TooLate = job.Current!.Occurrence }).EndOccurrence(JobOutcome.Skipped, JobReason.TooLate);

    private static JobState Start(this JobState job, JobInput.Ready ready)
    {
        var run = job.Current!;
        var period = run.Author is null ? job.Next - run.Occurrence : MaxDefaultDuration;
        var maxDuration = job.Definition.MaxDuration ?? Durations.Min(Durations.Max(period, MinDefaultDuration), MaxDefaultDuration);
        var number = (run.Attempt?.Number ?? 0) + 1;
        var started = run with
        {
            Attempt = new(number, ready.Token, ready.Holder, ready.Process, job.Clock, AttemptPhase.Running),
            StartedAt = run.StartedAt ?? job.Clock,
            OverdueAt = run.OverdueAt == Dates.Never ? job.Clock + maxDuration : run.OverdueAt,
            RetryAt = null,
        };
        return job with { Current = started };
    }

    /// <remarks>The process may have lost the job by now. Its report counts as long as no other attempt has begun.</remarks>
    private static Next End(this JobState job, JobInput.Ended input)
    {
        // The job itself may be what makes its health check fail, as by overloading its database.
        var report = input is { IsUnhealthy: true, Report.Outcome: AttemptOutcome.Interrupted } && job.IsRunning
            ? input.Report with { Outcome = AttemptOutcome.Failed, Error = "its health check" }
            : input.Report;
        if (job.Current is not { Attempt: { Phase: not AttemptPhase.Reported } attempt } run) return job;
        if ((attempt.Holder, attempt.Token) != (input.Holder, report.Token)) return job;

        var reported = run with { Attempt = attempt with { Phase = AttemptPhase.Reported, Duration = report.Duration } };
        var ended = attempt.Phase == AttemptPhase.Crashed ? job.TakeBackCrash(reported) : job with { Current = reported };
        return report.Outcome switch
        {
            AttemptOutcome.Completed => ended.Complete(run.Occurrence),
            AttemptOutcome.Failed when job.IsRunning => ended.Fail(report.Error, hasCrashed: false).With(new JobEffect.Move()),
            AttemptOutcome.Failed => ended.Fail(report.Error, hasCrashed: false),
            AttemptOutcome.Interrupted => ended,
        };
    }

    /// <remarks>An occurrence that a wrong clock has made due must not cover the real ones before it.</remarks>
    private static Next Complete(this JobState job, DateTimeOffset occurrence)
    {
        var last = occurrence - job.Clock > MaxClockError ? job.LastCompleted : occurrence;
        return (job with { Failures = null, TooLate = null, LastCompleted = last }).EndOccurrence(JobOutcome.Completed, JobReason.None);
    }

    private static JobState TakeBackCrash(this JobState job, OpenOccurrence run) => job with
    {
        Current = run with { Failures = run.Failures - 1, Error = run.Failures > 1 ? run.Error : null },
        Failures = job.Failures?.WithoutCrash(run.Attempt!.Holder),
    };

    private static Next LoseOwner(this JobState job, bool hasCrashed)
    {
        if (job.Current is not { Attempt: { Phase: AttemptPhase.Running } attempt } run) return job;

        var phase = hasCrashed ? AttemptPhase.Crashed : AttemptPhase.Cancelled;
        var lost = attempt with { Phase = phase, Duration = attempt.GetDuration(job.Clock) };
        var rest = job with { Current = run with { Attempt = lost } };
        return hasCrashed ? rest.Fail(CrashLoop.Error, hasCrashed: true) : rest;
    }

    /// <remarks>An exception delays only its occurrence. Crashes delay the whole job: the next occurrence may crash too.</remarks>
    private static Next Fail(this JobState job, string error, bool hasCrashed)
    {
        var (run, now, before) = (job.Current!, job.Clock, job.Failures ?? new(job.Clock, job.Clock, error, Exceptions: 0, Crashes: []));
        var count = run.Failures + 1;
        var crashes = hasCrashed ? CrashLoop.AddCrash(before.Crashes, run.Attempt!.Holder, run.Attempt.Duration) : [];
        var hold = CrashLoop.GetBackoff(crashes.Count, run.Attempt!.Duration);
        var retryAt = hasCrashed ? default(DateTimeOffset?) : now + job.Definition.GetBackoff(count);
        var failures = before with
        {
            Last = now,
            Error = error,
            Exceptions = before.Exceptions + (hasCrashed ? 0 : 1),
            Crashes = crashes,
            HeldUntil = hold > TimeSpan.Zero ? now + hold : default,
        };
        var failed = job with
        {
            Current = run with { Failures = count, Error = error, RetryAt = retryAt, IsRequested = false },
            Failures = failures,
        };

        // After a crash, the next owner gives it up, because a report may still come. A manual attempt must not wait out a pause.
        var isLast = (!hasCrashed && count >= job.Definition.MaxAttempts) || (run.Author is not null && job.PausedBy is not null);
        return isLast ? failed.GiveUp(JobReason.NoAttemptsLeft) : failed;
    }

    private static Next GiveUp(this JobState job, JobReason reason)
    {
        var failures = job.Failures ?? new(job.Clock, job.Clock, "an interruption", Exceptions: 0, Crashes: []);
        return (job with { Failures = failures with { HasGivenUp = true } }).EndOccurrence(JobOutcome.GivenUp, reason);
    }

    private static Next ApplyAction(this JobState job, JobAction action, string author) => action switch
    {
        JobAction.Run when job.IsRunning => new(job, new JobEffect.Refuse($"is running already, in {job.Current!.Attempt!.Process}")),
        JobAction.Run => job with
        {
            Current = (job.Current ?? new(job.Clock) { Author = author }) with { IsRequested = true, RetryAt = null },
            Failures = job.Failures?.WithoutHold(),
        },
        JobAction.Pause => job.Pause(author),
        JobAction.Resume when job.PausedBy is null => job,
        JobAction.Resume => job with
        {
            PausedBy = null,
            Current = job.Current is { } held && !job.IsRunning ? held with { OverdueAt = Dates.Never } : job.Current,
            Skipping = job.Skipping?.Until > job.Clock ? job.Skipping : new(job.Clock, JobReason.Paused, job.PausedBy!),
        },
        JobAction.Skip(var occurrence, var before) =>
            job.PassSkipped(before).Then(one => one.SkipOne(occurrence.ToUnixTimeSeconds(), author)),
    };

    /// <remarks>A running attempt continues. Its retries wait for the end of the pause.</remarks>
    private static Next Pause(this JobState job, string author)
    {
        var current = job.Current is { } run ? run with { IsRequested = false } : null;
        return (job with { PausedBy = job.PausedBy ?? author, Current = current }).SkipQueued(JobReason.Paused, author);
    }

    /// <summary>Records what a pause has skipped so far, if the calendar has exactly that. The coming occurrence is then known.</summary>
    private static Next PassSkipped(this JobState job, JobCalendar? calendar)
    {
        if (calendar is not { Skipped: { } skipped, Latest: null } || job.GetSkipRule() is not { } rule) return job;

        var isCurrent = skipped.First == job.Next && skipped.Last <= Dates.Min(rule.Until, job.Clock) && job.Clock < calendar.Next;
        return isCurrent ? job.AdvanceCursor(calendar, job.Definition, until: job.Clock) : job;
    }

    /// <remarks>The operator names the occurrence, so a request that comes late, or twice, cannot hit the next one.</remarks>
    private static Next SkipOne(this JobState job, long second, string author)
    {
        if (job.Current?.Occurrence.ToUnixTimeSeconds() == second)
        {
            var skipped = (job with { Failures = null }).EndOccurrence(JobOutcome.Skipped, JobReason.Operator, author);
            return job.IsRunning ? skipped.With(new JobEffect.Cancel()) : skipped;
        }

        if (job.TooLate?.ToUnixTimeSeconds() == second) return job with { TooLate = null };
        if (job.Queued?.ToUnixTimeSeconds() == second) return job.SkipQueued(JobReason.Operator, author);
        if (job.KnownNext?.ToUnixTimeSeconds() == second)
            return job.Skipping?.Until >= job.Next ? job : job with { Skipping = new(job.Next, JobReason.Operator, author) };

        var record = job.History.LastOrDefault(one =>
            one.Occurrence.ToUnixTimeSeconds() <= second && second <= one.LastOccurrence.ToUnixTimeSeconds());
        return record?.Outcome switch
        {
            // The operator accepts the loss, which ends the alarm.
            JobOutcome.GivenUp when job.Current is null => job with { Failures = null },
            JobOutcome.GivenUp or JobOutcome.Skipped => job,
            JobOutcome.Completed => new(job, new JobEffect.Refuse("has completed that occurrence already")),
            _ => new Next(job, new JobEffect.Refuse($"can skip only {job.DescribeOpen()}")),
        };
    }

    private static string DescribeOpen(this JobState job)
    {
        DateTimeOffset?[] open = [job.Current?.Occurrence, job.Queued, job.KnownNext];
        var times = open.OfType<DateTimeOffset>().Select(Dates.Format).DefaultIfEmpty("none at the moment");
        return $"the first occurrences that have not ended: {string.Join(", ", times)}";
    }

    private static Next EndOccurrence(this JobState job, JobOutcome outcome, JobReason reason, string? author = null)
    {
        var record = job.Current!.ToRecord(outcome, reason, job.Clock);
        return (job with { Current = null }).Record(record with { Author = author ?? record.Author });
    }

    private static Next SkipQueued(this JobState job, JobReason reason, string? author = null) =>
        job.Queued is { } queued ? (job with { Queued = null }).Skip(Occurrences.Single(queued), reason, author) : job;

    private static Next Skip(this JobState job, Occurrences? span, JobReason reason, string? author = null) => span is null
        ? job
        : job.Record(new()
        {
            Occurrence = span.First,
            LastOccurrence = span.Last,
            Count = span.Count,
            Outcome = JobOutcome.Skipped,
            Reason = reason,
            RecordedAt = job.Clock,
            Author = author,
        });

    private static Next Record(this JobState job, JobRecord record)
    {
        var kept = job.History.Count < JobState.MaxHistory ? job.History : job.History.RemoveAt(0);
        return new(job with { History = kept.Add(record), Totals = job.Totals.Add(record) }, new JobEffect.Recorded(record));
    }
}
