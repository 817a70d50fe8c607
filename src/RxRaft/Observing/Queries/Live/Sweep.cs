using System.Collections.Generic;
using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>Goes slowly through all results of a query after a change, to find those that its keys have missed. Not thread-safe.</summary>
/// <param name="results">The results that have observers at the moment.</param>
/// <param name="wake">Asks for a call of <see cref="TakeDue"/>.</param>
internal sealed class Sweep(IEnumerable<LiveResult> results, IScheduler timers, Func<MonotonicTime> now, Action wake)
{
    /// <summary>The ratio of pause to work: the sweep takes 0.5 % of the time, unless the pause reaches its maximum.</summary>
    private const int PausePerWork = 200;

    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MinPause = PausePerWork * Slice, MaxPause = TimeSpan.FromMinutes(1);

    private Queue<LiveResult> remaining = new();
    private bool isRequested, isPlanned;
    private volatile bool isDue;

    /// <summary>Makes sure that each result is visited after this call.</summary>
    public void Request()
    {
        isRequested = true;
        if (!isPlanned) Plan(MinPause);
    }

    /// <summary>Returns results for one slice of time, if the pause is over. Evaluate each before you take the next.</summary>
    public IEnumerable<LiveResult> TakeDue() => isDue ? TakeSlice() : [];

    private IEnumerable<LiveResult> TakeSlice()
    {
        (isDue, isPlanned) = (false, false);
        if (remaining.Count == 0) (remaining, isRequested) = (new(results), false);

        var start = now();
        while (now() - start < Slice && remaining.TryDequeue(out var result))
            if (result.Subscriptions.Count > 0) yield return result;

        if (isRequested || remaining.Count > 0) Plan(Durations.Min(Durations.Max(PausePerWork * (now() - start), MinPause), MaxPause));
    }

    private void Plan(TimeSpan pause)
    {
        isPlanned = true;
        timers.Schedule(pause, () =>
        {
            isDue = true;
            wake();
        });
    }
}
