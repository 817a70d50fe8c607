namespace RxRaft.Client;

/// <summary>Completes a task at the next change, on another thread. Allocates nothing while no task waits. Thread-safe.</summary>
internal sealed class ChangeSignal
{
    private TaskCompletionSource? next;

    /// <summary>Get this before reading the value that changes, so that no change is missed.</summary>
    public Task Next
    {
        get
        {
            var created = new TaskCompletionSource();
            return (Interlocked.CompareExchange(ref next, created, null) ?? created).Task;
        }
    }

    public void Raise()
    {
        if (Interlocked.Exchange(ref next, null) is { } waiting) ObserverThreads.Instance.Run(waiting.SetResult);
    }
}
