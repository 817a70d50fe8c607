using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>The rules of guides/jobs.md, for a job with a fixed period. It sees each occurrence pass, and has no cursor.</summary>
/// <remarks>Times are whole seconds. The schedule and the options are those of the latest owner.</remarks>
internal sealed class JobModel(JobModel.Release release)
{
    private readonly List<long> waiting = [];
    private long seenUntil, heldUntil, startedAt, lastCompleted = -1;
    private long? toSkip;
    private int crashes;
    private bool isPaused;
    private Run? open;

    /// <summary>How each occurrence has ended. Adding one twice throws.</summary>
    public Dictionary<(long Time, bool IsManual), string> Fates { get; } = [];

    public bool IsRunning => open is { IsRunning: true };

    public void Elapse(long now)
    {
        for (var time = release.GetNext(seenUntil); time <= now; time = release.GetNext(time))
        {
            if (isPaused || time == toSkip) Fates.Add((time, false), "skipped by an operator");
            else waiting.Add(time);
        }

        seenUntil = now;
    }

    /// <summary>An owner without an attempt asks for one.</summary>
    /// <returns>Null if it gets none.</returns>
    public (long Time, int Attempt, long LastCompleted)? Start(Release owner, long now)
    {
        if (owner.GetNext(now) < toSkip) toSkip = null;
        release = owner;
        while (waiting.Count > 1) Fates.Add((TakeOldest(), false), "missed");

        while (open is not { IsForced: true })
        {
            if (isPaused || now < heldUntil || (open is null && waiting is [])) return null;

            open ??= new(TakeOldest(), isManual: false);
            if (open is { Attempts: 0, IsManual: false } && open.Time <= lastCompleted) End("missed");
            else if (open.Failures >= release.MaxAttempts) End("no attempts left");
            else if (open.RetryAt is not null && waiting is not []) End("superseded");
            else if (now < open.RetryAt) return null;
            else if (now - open.Time > release.Deadline) End(open.Attempts == 0 ? "skipped, too late" : "given up, too late");
            else break;
        }

        (open.IsRunning, open.RetryAt, startedAt) = (true, null, now);
        return (open.Time, ++open.Attempts, lastCompleted);
    }

    public void Complete()
    {
        (lastCompleted, crashes, heldUntil) = (open!.Time, 0, 0);
        End("completed");
    }

    public void Interrupt() => open!.IsRunning = false;

    public void Throw(long now)
    {
        (crashes, heldUntil) = (0, 0);
        open!.RetryAt = now + Math.Min(release.Backoff << open.Failures, 4 * release.Backoff);
        CountFailure(isLast: open.Failures + 1 >= release.MaxAttempts);
    }

    public void Die(long now)
    {
        crashes = now - startedAt < 360 ? crashes + 1 : 1;
        heldUntil = crashes < 3 ? 0 : startedAt + Math.Min(20L << (crashes - 3), 360);
        CountFailure(isLast: false);
    }

    public void Pause()
    {
        isPaused = true;
        open?.IsForced = false;
        while (waiting is not []) Fates.Add((TakeOldest(), false), "skipped by an operator");
    }

    public void Resume() => isPaused = false;

    public void RunNow(long now)
    {
        if (IsRunning) return;

        open ??= new(now, isManual: true);
        (open.IsForced, open.RetryAt, heldUntil) = (true, null, 0);
    }

    public void Skip(long time, long now)
    {
        if (open?.Time == time)
        {
            (crashes, heldUntil) = (0, 0);
            End("skipped by an operator");
        }
        else if (waiting.Remove(time))
        {
            Fates.Add((time, false), "skipped by an operator");
        }
        else if (time > now)
        {
            toSkip = time;
        }
    }

    private long TakeOldest()
    {
        var oldest = waiting.First();
        waiting.RemoveAt(0);
        return oldest;
    }

    private void CountFailure(bool isLast)
    {
        (open!.IsRunning, open.IsForced) = (false, false);
        open.Failures++;
        if (isLast || (open.IsManual && isPaused)) End("no attempts left");
    }

    private void End(string fate)
    {
        Fates.Add((open!.Time, open.IsManual), fate);
        open = null;
    }

    internal sealed record Release(long Period, int MaxAttempts, long Backoff, long? Deadline)
    {
        public long GetNext(long after) => (after / Period + 1) * Period;
    }

    private sealed class Run(long time, bool isManual)
    {
        public long Time => time;

        public bool IsManual => isManual;

        public bool IsRunning { get; set; }

        public bool IsForced { get; set; }

        public int Attempts { get; set; }

        public int Failures { get; set; }

        public long? RetryAt { get; set; }
    }
}
