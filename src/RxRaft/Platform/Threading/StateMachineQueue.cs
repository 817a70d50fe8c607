using System.Collections.Concurrent;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The waiting work of a state machine. Any thread may run it, one at a time: the <see cref="ThreadPolicy"/> chooses.</summary>
/// <param name="onQueued">Called after each new work item.</param>
internal sealed class StateMachineQueue(Action onQueued) : LocalScheduler
{
    private readonly ConcurrentQueue<ScheduledItem<int>> items = new();
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int runningThread;      // its managed id; 0 if there is none, -1 after closing
    private volatile bool isClosing;

    public bool IsRunningOnCurrentThread => runningThread == Environment.CurrentManagedThreadId;

    /// <summary>Whether work is queued, and no thread runs any.</summary>
    public bool NeedsThread => Volatile.Read(ref runningThread) == 0 && !items.IsEmpty;

    public override IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(dueTime, TimeSpan.Zero);
        var item = new ScheduledItem<int, TState>(this, state, action, 0);
        items.Enqueue(item);
        onQueued();
        return item;
    }

    /// <summary>Runs the next work item, unless another thread runs one. Check <see cref="NeedsThread"/> afterwards.</summary>
    public void RunNext()
    {
        if (Interlocked.CompareExchange(ref runningThread, Environment.CurrentManagedThreadId, 0) != 0) return;

        try
        {
            if (items.TryDequeue(out var item) && !isClosing) item.Invoke();
        }
        finally
        {
            Interlocked.Exchange(ref runningThread, 0);
            if (isClosing) _ = Close();
        }
    }

    /// <summary>Starts no more work. Completes when none is running.</summary>
    public Task Close()
    {
        isClosing = true;
        if (Interlocked.CompareExchange(ref runningThread, -1, 0) == 0) closed.TrySetResult();
        return closed.Task;
    }
}
