namespace RxRaft.Client;

/// <summary>Wakes all that wait for the next change, on the thread pool. Costs next to nothing while none waits. Thread-safe.</summary>
internal sealed class ChangeSignal
{
    private TaskCompletionSource? next;

    /// <summary>Get this before reading the value that changes, so that no change is missed.</summary>
    public Task Next
    {
        get
        {
            var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref next, created, null) ?? created).Task;
        }
    }

    public void Raise() => Interlocked.Exchange(ref next, null)?.SetResult();
}
