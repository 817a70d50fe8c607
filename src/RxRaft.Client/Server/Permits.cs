namespace RxRaft.Client;

/// <summary>Limits the requests of one connection that wait for their replies. One thread takes permits; any may release them.</summary>
/// <remarks>A waiter of a <see cref="SemaphoreSlim"/> would continue on the thread pool, which the application may block.</remarks>
internal sealed class Permits(int count)
{
    private int free = count;
    private TaskCompletionSource? released;

    public bool TryTake(int permits)
    {
        if (Volatile.Read(ref free) < permits) return false;

        Interlocked.Add(ref free, -permits);
        return true;
    }

    /// <summary>Completes when this many permits are free, or earlier; on the thread that releases them.</summary>
    public Task WaitAsync(int permits)
    {
        var waiter = new TaskCompletionSource();
        Interlocked.Exchange(ref released, waiter);
        return Volatile.Read(ref free) < permits ? waiter.Task : Task.CompletedTask;
    }

    public void Release(int permits)
    {
        if (permits == 0) return;       // the waiter would take it for progress

        Interlocked.Add(ref free, permits);
        if (Volatile.Read(ref released) is not null) Interlocked.Exchange(ref released, null)?.SetResult();
    }
}
