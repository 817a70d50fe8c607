using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>Wakes the subscribers that have read all there is. While none waits, it takes no lock. Thread-safe.</summary>
internal sealed class FeedSignal(ObserverScheduler scheduler)
{
    /// <summary>More subscribers share a thread after a short pause, because waking a thread for each would take longer.</summary>
    public const int MaxImmediateWaiters = 4;

    private readonly Lock gate = new();
    private volatile List<Action>? waiters;
    private long version;

    /// <summary>Get this before reading what may change.</summary>
    public long Version => Volatile.Read(ref version);

    public void Raise()
    {
        Interlocked.Increment(ref version);
        if (waiters is not null) Wake();
    }

    /// <summary>Runs an action once, on the scheduler, when the version is no longer the given one.</summary>
    public void Wait(long seenVersion, Action action)
    {
        lock (gate) (waiters ??= []).Add(action);
        Interlocked.MemoryBarrier();        // either Raise sees the waiter, or the next line sees the new version
        if (Version != seenVersion) Wake();
    }

    /// <returns>Whether the action was still waiting.</returns>
    public bool Cancel(Action action)
    {
        lock (gate) return waiters?.Remove(action) == true;
    }

    private void Wake()
    {
        List<Action>? woken;
        lock (gate) (woken, waiters) = (waiters, null);
        if (woken is { Count: > MaxImmediateWaiters }) scheduler.Run(() => woken.ForEach(scheduler.RunAfterPause));
        else woken?.ForEach(scheduler.Run);
    }
}
