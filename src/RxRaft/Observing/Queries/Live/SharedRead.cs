using System.Collections.Generic;
using System.Reactive;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Makes one linearizable read for all new observers and syncs since the last one began (§6.4). Thread-safe.</summary>
/// <remarks>Before that read, the node may be replaying its log or be cut off, with an older state than an observer has seen.</remarks>
/// <param name="read">Makes the read for a number of observers. Returns a value if the node is current, or else how they end.</param>
internal sealed class SharedRead(Func<int, Task<Notification<Unit>>> read, ObserverScheduler threads)
{
    private readonly Lock gate = new();
    private LinkedList<Action<Notification<Unit>>?> waiters = [];
    private bool isReading;

    /// <summary>Passes the outcome of a read that begins after this call to a function, outside the node.</summary>
    /// <returns>Ends the wait.</returns>
    public IDisposable Join(Action<Notification<Unit>> onOutcome)
    {
        LinkedListNode<Action<Notification<Unit>>?> waiter;
        bool wasReading;
        lock (gate)
        {
            waiter = waiters.AddLast(onOutcome);
            (wasReading, isReading) = (isReading, true);
        }

        if (!wasReading) _ = ReadAsync();
        return Disposable.Create((Owner: this, Waiter: waiter), static wait => wait.Owner.Take(wait.Waiter));
    }

    private async Task ReadAsync()
    {
        while (TakeWaiters() is { } batch)
        {
            var outcome = await read(batch.Count).ContinueInline();
            threads.Run(() => Notify(batch, outcome));
        }
    }

    private LinkedList<Action<Notification<Unit>>?>? TakeWaiters()
    {
        lock (gate)
        {
            (var batch, waiters) = (waiters, []);
            isReading = batch.Count > 0;
            return isReading ? batch : null;
        }
    }

    private void Notify(LinkedList<Action<Notification<Unit>>?> batch, Notification<Unit> outcome)
    {
        using var scope = threads.EnterNode();      // so that they also share their first evaluation in virtual time
        while (batch.First is { } waiter) Take(waiter)?.Invoke(outcome);
    }

    private Action<Notification<Unit>>? Take(LinkedListNode<Action<Notification<Unit>>?> waiter)
    {
        lock (gate)
        {
            waiter.List?.Remove(waiter);
            (var onOutcome, waiter.Value) = (waiter.Value, null);
            return onOutcome;
        }
    }
}
