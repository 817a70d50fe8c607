using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>Runs a check every 5 ms while there is work to watch. An idle node has no such timer.</summary>
/// <param name="scheduler">A thread that never runs the watched work.</param>
/// <param name="check">Returns whether it must run again.</param>
internal sealed class StallWatch(IScheduler scheduler, Func<bool> check)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    private int isScheduled;

    /// <summary>Makes sure that a check starts within the interval. Can be called from any thread.</summary>
    public void Start()
    {
        if (Volatile.Read(ref isScheduled) == 0 && Interlocked.Exchange(ref isScheduled, 1) == 0) scheduler.Schedule(Interval, Check);
    }

    private void Check()
    {
        Interlocked.Exchange(ref isScheduled, 0);
        if (check()) Start();
    }
}
