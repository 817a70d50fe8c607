using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>A thread that processes posted items in order, all waiting items as one batch.</summary>
internal sealed class BatchWorker<T> : IDisposable
{
    private readonly Lock gate = new();
    private readonly Action<IReadOnlyList<T>> processBatch;
    private readonly int minBatchCount;
    private readonly TimeSpan maxBatchDelay;
    private readonly Thread thread;
    private readonly AutoResetEvent wakeSignal = new(false);
    private List<T> queued = [];
    private List<T> batch = [];
    private int wakeCount;                  // the thread sleeps until this many items are queued; 0 while it is awake
    private bool isClosed;

    /// <param name="name">The name of the thread.</param>
    /// <param name="processBatch">Processes the items of the list. The list is reused afterwards.</param>
    /// <param name="minBatchCount">A batch of at least this many items starts at once.</param>
    /// <param name="maxBatchDelay">
    /// How long a smaller batch waits for more items. Waking the thread less often costs the posting threads less.
    /// </param>
    public BatchWorker(
        string name, Action<IReadOnlyList<T>> processBatch, int minBatchCount = 1, TimeSpan maxBatchDelay = default)
    {
        (this.processBatch, this.minBatchCount, this.maxBatchDelay) = (processBatch, minBatchCount, maxBatchDelay);
        thread = new Thread(Run) { IsBackground = true, Name = name };
        thread.Start();
    }

    /// <summary>Queues an item.</summary>
    /// <returns>False if the worker is closed.</returns>
    /// <remarks>
    /// The thread is woken after the lock is released, and only by the item that completes the number it waits for:
    /// an unnecessary wake-up could take the processor from the posting thread.
    /// </remarks>
    public bool Post(in T item)
    {
        bool mustWake;
        lock (gate)
        {
            if (isClosed) return false;

            queued.Add(item);
            mustWake = queued.Count == wakeCount;
        }

        if (mustWake) wakeSignal.Set();
        return true;
    }

    /// <summary>
    /// Ends the thread after it has processed the queued items. Waits for that, unless called on the thread itself.
    /// </summary>
    public void Dispose()
    {
        lock (gate) isClosed = true;
        wakeSignal.Set();                   // never disposed: a concurrent Post may still set it
        if (Thread.CurrentThread != thread) thread.Join();
    }

    private void Run()
    {
        while (TakeBatch())
        {
            processBatch(batch);
            batch.Clear();
        }
    }

    private bool TakeBatch()
    {
        WaitForItems(1, Timeout.InfiniteTimeSpan);
        WaitForItems(minBatchCount, maxBatchDelay);
        lock (gate)
        {
            (queued, batch, wakeCount) = (batch, queued, 0);
            return batch.Count > 0;
        }
    }

    private void WaitForItems(int count, TimeSpan timeout)
    {
        // A late signal may belong to items of the previous batch.
        while (MustWaitForItems(count) && wakeSignal.WaitOne(timeout)) { }
    }

    private bool MustWaitForItems(int count)
    {
        lock (gate)
        {
            wakeCount = isClosed || queued.Count >= count ? 0 : count;
            return wakeCount > 0;
        }
    }
}
