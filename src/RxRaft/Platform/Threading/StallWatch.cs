using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>Runs a check 25 ms after work has begun, and then every 5 ms while it finds any. An idle node has no such timer.</summary>
/// <param name="scheduler">A thread that never runs the watched work.</param>
/// <param name="check">Returns whether it must run again.</param>
internal sealed class StallWatch(IScheduler scheduler, Func<bool> check)
{
    /// <summary>Most work ends within microseconds. A check for each piece would cost more than the work itself.</summary>
    public static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(25);

    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    private bool isRequested;       // since the latest check began
    private bool isActive;          // a check is scheduled, or runs

    /// <summary>Makes sure that a check starts within <see cref="FirstDelay"/>. Can be called from any thread.</summary>
    public void Start()
    {
        if (!Volatile.Read(ref isRequested) && !Interlocked.Exchange(ref isRequested, true)) Activate();
    }

    private void Activate()
    {
        if (!Interlocked.Exchange(ref isActive, true)) scheduler.Schedule(FirstDelay, Check);
    }

    private void Check()
    {
        Interlocked.Exchange(ref isRequested, false);
        if (check())
        {
            scheduler.Schedule(Interval, Check);
            return;
        }

        Interlocked.Exchange(ref isActive, false);
        if (Volatile.Read(ref isRequested)) Activate();
    }
}
