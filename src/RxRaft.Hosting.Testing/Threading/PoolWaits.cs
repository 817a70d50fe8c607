using System.Diagnostics;

namespace RxRaft.Testing;

/// <summary>Waits of a simulation for workers of the thread pool. Their limits are real time, and do not apply in a debugger.</summary>
internal static class PoolWaits
{
    private static readonly TimeSpan SpinTime = TimeSpan.FromMilliseconds(1);
    private static readonly Lock Gate = new();
    private static int waiterCount;
    private static int originalMinThreads;

    /// <summary>Whether the work item that the calling thread queues at the moment only wakes a worker.</summary>
    [field: ThreadStatic]
    public static bool IsWakingWorker { get; private set; }

    /// <summary>Waits for a condition that another thread is about to fulfil.</summary>
    /// <returns>False if the thread that has the turn is blocked.</returns>
    public static bool Wait(Func<bool> condition, Turn turn, TimeSpan limit)
    {
        if (Spin(condition)) return true;

        for (var timer = new TurnTimer(turn, limit); !condition(); Thread.Sleep(1))
            if (timer.CheckExpired()) return false;
        return true;
    }

    /// <summary>Waits for a condition that needs a free worker, and lets the pool grow meanwhile.</summary>
    /// <remarks>All workers may be busy with other tests, or wait for their turn. By itself the pool adds two workers a second.</remarks>
    public static bool WaitForWorker(Func<bool> condition, TimeSpan limit)
    {
        if (Spin(condition)) return true;

        lock (Gate)
            if (waiterCount++ == 0) ThreadPool.GetMinThreads(out originalMinThreads, out _);
        try
        {
            return WakeWorkersUntil(condition, limit);
        }
        finally
        {
            lock (Gate)
                if (--waiterCount == 0) SetMinThreads(originalMinThreads);
        }
    }

    private static bool Spin(Func<bool> condition)
    {
        for (var start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < SpinTime; Thread.Yield())
            if (condition()) return true;
        return false;
    }

    private static bool WakeWorkersUntil(Func<bool> condition, TimeSpan limit)
    {
        var start = Stopwatch.GetTimestamp();
        while (!condition())
        {
            if (Stopwatch.GetElapsedTime(start) > limit && !Debugger.IsAttached) return false;

            WakeWorker();
            Thread.Sleep(1);
        }

        return true;
    }

    /// <remarks>The pool may leave an item to a worker that is awake. If that worker is held back, only a new item wakes another.</remarks>
    private static void WakeWorker()
    {
        SetMinThreads(Math.Max(originalMinThreads, ThreadPool.ThreadCount + 1));
        IsWakingWorker = true;
        ThreadPool.UnsafeQueueUserWorkItem(_ => { }, null);
        IsWakingWorker = false;
    }

    private static void SetMinThreads(int workers)
    {
        ThreadPool.GetMinThreads(out _, out var completionPortThreads);
        ThreadPool.SetMinThreads(workers, completionPortThreads);
    }
}
