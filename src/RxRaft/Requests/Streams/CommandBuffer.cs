using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Keeps the commands that an observable pushes, until their stream reads them. It is enumerated once. Thread-safe.</summary>
/// <param name="capacity">The number of commands that may wait.</param>
/// <param name="canBlock">Whether the current thread may wait for room. If not, a full buffer ends the stream.</param>
/// <param name="isObserving">Whether the observer of the results is running. Only then can it wait for the source.</param>
/// <remarks>A channel of .NET would continue a waiting reader on the thread pool, out of virtual time.</remarks>
internal sealed class CommandBuffer<TCommand>(int capacity, Func<bool> canBlock, Func<bool> isObserving)
    : IObserver<TCommand>, IAsyncEnumerable<TCommand>, IAsyncEnumerator<TCommand>
{
    /// <summary>Ends a deadlock between the source and the observer of the results, if that has not returned for this long.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The reader takes this many commands at a time, so that it seldom competes with the source for the lock.</summary>
    private const int BatchSize = 256;

    private readonly Queue<TCommand> batch = [];        // only for the reader
    private readonly object gate = new();       // not a Lock, which cannot wait
    private readonly Queue<TCommand> commands = [];
    private TaskCompletionSource<bool>? waitingRead;
    private Exception? error;
    private long acceptedCount;
    private bool hasEnded;
    private int waitingSourceCount;
    private volatile bool hasDeliveredResult;           // since the source began to wait

    public TCommand Current { get; private set; } = default!;

    public void OnNext(TCommand value)
    {
        TaskCompletionSource<bool>? read;
        lock (gate)
        {
            while (commands.Count >= capacity && !hasEnded) WaitForRoom();
            if (hasEnded) return;

            acceptedCount++;
            (read, waitingRead) = (waitingRead, null);
            if (read is null) commands.Enqueue(value);
            else Current = value;
        }

        read?.SetResult(true);
    }

    /// <summary>Notes that the stream makes progress, even if a slow observer keeps it from reading commands.</summary>
    public void OnResultDelivered()
    {
        if (!hasDeliveredResult) hasDeliveredResult = true;
    }

    public void OnError(Exception error) => End(error);

    public void OnCompleted() => End(failure: null);

    public IAsyncEnumerator<TCommand> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        cancellationToken.UnsafeRegister(_ => Close(), state: null);
        return this;
    }

    public ValueTask<bool> MoveNextAsync()
    {
        if (TryReadFromBatch()) return new(true);

        lock (gate)
        {
            while (batch.Count < BatchSize && commands.TryDequeue(out var command)) batch.Enqueue(command);

            // Only when much room is free, because waking a thread costs more than many commands.
            if (waitingSourceCount > 0 && commands.Count <= capacity / 2) Monitor.PulseAll(gate);
            if (TryReadFromBatch()) return new(true);
            if (hasEnded) return error is null ? new(false) : ValueTask.FromException<bool>(error);

            waitingRead = new();
            return new(waitingRead.Task);
        }
    }

    public ValueTask DisposeAsync()
    {
        Close();
        return default;
    }

    private bool TryReadFromBatch()
    {
        if (batch.Count == 0) return false;

        Current = batch.Dequeue();
        return true;
    }

    private void WaitForRoom()
    {
        if (!canBlock())
        {
            EndWithOverflow("their observable cannot wait for room on this thread: raise bufferSize, or use an IAsyncEnumerable");
            return;
        }

        waitingSourceCount++;
        hasDeliveredResult = false;
        var wasObserving = isObserving();       // otherwise the stream waits for the cluster, and so does the source
        var wasWoken = Monitor.Wait(gate, MaxWait);
        waitingSourceCount--;
        if (wasWoken || !wasObserving || hasDeliveredResult || hasEnded) return;

        EndWithOverflow("the observer of the results has not returned for a minute. If it emits commands, as through Merge, it has "
            + "waited for the lock of the blocked source: raise bufferSize, or use an IAsyncEnumerable");
    }

    /// <summary>The stream gets the error when the commands that were accepted have their results.</summary>
    private void EndWithOverflow(string cause) => End(new CommandStreamException(
        acceptedCount, uncertainCount: 0, new InvalidOperationException(TextFormat.Invariant($"{capacity} commands wait, and {cause}"))));

    private void End(Exception? failure)
    {
        TaskCompletionSource<bool>? read;
        lock (gate)
        {
            if (hasEnded) return;

            (hasEnded, error) = (true, failure);
            (read, waitingRead) = (waitingRead, null);
            Monitor.PulseAll(gate);
        }

        if (failure is null) read?.SetResult(false);
        else read?.SetException(failure);
    }

    /// <summary>Drops all commands, because the stream has ended, and lets a waiting source continue.</summary>
    private void Close()
    {
        End(failure: null);
        lock (gate) commands.Clear();
    }
}
