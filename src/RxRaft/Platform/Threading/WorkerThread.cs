using System.Threading;

namespace RxRaft;

/// <summary>A thread that runs one action whenever it is woken. It starts when it is first needed.</summary>
internal sealed class WorkerThread(string name, Action work) : IDisposable
{
    // Not a monitor: a thread that is woken within a lock would at once wait for that lock.
    private readonly AutoResetEvent signal = new(false);
    private bool isStarted;
    private bool isWoken;
    private volatile bool isDisposed;

    /// <summary>Makes sure that the action starts again after this call. Can be called from any thread.</summary>
    public void Wake()
    {
        if (Volatile.Read(ref isWoken) || isDisposed || Interlocked.Exchange(ref isWoken, true)) return;

        if (Interlocked.Exchange(ref isStarted, true)) signal.Set();
        else new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();        // without the caller's execution context
    }

    /// <summary>Ends the thread when the action has returned, and does not wait for that.</summary>
    public void Dispose()
    {
        isDisposed = true;
        signal.Set();       // never disposed: a concurrent call of Wake may still set it
    }

    private void Run()
    {
        while (!isDisposed)
        {
            if (Interlocked.Exchange(ref isWoken, false)) work();
            else signal.WaitOne();
        }
    }
}
