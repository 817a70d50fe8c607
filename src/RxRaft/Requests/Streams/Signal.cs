using System.Threading;
using System.Threading.Tasks;
using System.Threading.Tasks.Sources;

namespace RxRaft;

/// <summary>Wakes one waiter, on the thread that raises the signal. If none waits, the next wait returns at once.</summary>
/// <remarks>
/// <c>SemaphoreSlim</c> and channels would continue the waiter on the thread pool, out of virtual time. So would a task, if the thread has
/// a synchronization context, as those of test runners do.
/// </remarks>
internal sealed class Signal : IValueTaskSource, IThreadPoolWorkItem
{
    private const int Idle = 0, Raised = 1, Awaited = 2;

    private ManualResetValueTaskSourceCore<Unit> completion;
    private int state;

    /// <summary>Can be called from any thread.</summary>
    public void Raise()
    {
        if (Interlocked.Exchange(ref state, Raised) == Awaited) completion.SetResult(default);
    }

    /// <summary>Raises the signal on the thread that runs this work item.</summary>
    void IThreadPoolWorkItem.Execute() => Raise();

    /// <summary>Waits for the signal. Afterwards check every condition that raises it: several signals may have become one.</summary>
    public ValueTask Wait()
    {
        completion.Reset();
        if (Interlocked.CompareExchange(ref state, Awaited, Idle) == Raised) completion.SetResult(default);
        return new(this, completion.Version);
    }

    void IValueTaskSource.GetResult(short token) => Interlocked.Exchange(ref state, Idle);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => completion.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? context, short token, ValueTaskSourceOnCompletedFlags flags) =>
        completion.OnCompleted(continuation, context, token, flags);
}
