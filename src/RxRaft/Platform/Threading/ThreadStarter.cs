using System.Threading;

namespace RxRaft;

/// <summary>Starts threads, and remembers a failure for some seconds. Thread-safe.</summary>
/// <remarks>A failure is the only sign that other processes of the user have used up RLIMIT_NPROC, which counts them all.</remarks>
/// <param name="start">Starts a thread, or throws as <see cref="Thread.Start()"/> does.</param>
/// <param name="getTickCount">A monotonic clock in milliseconds.</param>
internal sealed class ThreadStarter(Action<Thread> start, Func<long> getTickCount)
{
    private const long ShortageMilliseconds = 5_000;

    private long shortUntil = long.MinValue;

    public static ThreadStarter Instance { get; } = new(thread => thread.UnsafeStart(), () => Environment.TickCount64);

    /// <summary>No threads after a recent failure, and otherwise no limit.</summary>
    public Headroom Headroom =>
        getTickCount() < Volatile.Read(ref shortUntil) ? Headroom.Unlimited with { Threads = 0 } : Headroom.Unlimited;

    public bool TryStart(Thread thread)
    {
        try
        {
            start(thread);
            return true;
        }
        catch (Exception failure) when (failure is OutOfMemoryException or ThreadStartException)
        {
            Volatile.Write(ref shortUntil, getTickCount() + ShortageMilliseconds);
            return false;
        }
    }
}
