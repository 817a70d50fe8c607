using System.Threading;

namespace RxRaft.TestSupport;

/// <summary>Work that blocks its thread until the test releases it.</summary>
public sealed class BlockingWork : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly ManualResetEventSlim started = new();
    private readonly ManualResetEventSlim released = new();
    private volatile bool ended;

    public bool HasCompleted => ended;

    /// <summary>The blocking work.</summary>
    public void Run()
    {
        started.Set();
        if (!released.Wait(Timeout)) throw new TimeoutException("The test has not released the work");
        ended = true;
    }

    /// <summary>Waits until a thread runs the work.</summary>
    public void WaitUntilStarted()
    {
        if (!started.Wait(Timeout)) throw new TimeoutException("The work has not started");
    }

    public void Release() => released.Set();

    /// <summary>Releases the work. Keeps the events: its thread may not wait yet, and an exception there would end the process.</summary>
    public void Dispose() => Release();
}
