using System.Collections.Generic;
using System.Runtime.InteropServices;
using System.Threading;

namespace RxRaft;

/// <summary>The values that wait for one observer. It gets them in order, one at a time, and then the end. Thread-safe.</summary>
/// <remarks>
/// The observer takes all waiting values as one batch. Adding a value never waits for the observer, and wakes a thread only if no delivery
/// runs or is planned. Rx's <c>ObserveOn</c> has no bound, wakes a thread for each value, and lets an error overtake values.
/// </remarks>
internal sealed class ObserverQueue<T> : IObserver<T>, IDisposable
{
    /// <summary>More than a node applies between two batches at full speed.</summary>
    public const int Capacity = 65_536;

    /// <summary>An observer is slow if it needs longer for one batch.</summary>
    private const long MaxBatchMilliseconds = 100;

    /// <summary>Reading the clock costs more than most observers. So a long batch reads it only once for this many values.</summary>
    private const int ValuesPerClockReading = 16;

    private const long NoDeadline = long.MaxValue;

    private readonly Lock gate = new();
    private readonly IObserver<T> observer;
    private readonly ObserverScheduler scheduler;
    private readonly DeliveryRules<T> rules;
    private readonly Action deliverLaterBatch;
    private List<T> waiting = [];
    private List<T> batch = [];
    private long batchDeadline = NoDeadline;
    private bool isBatchPlanned = true;         // Start delivers the first one
    private bool hasEnded;
    private Exception? error;
    private volatile bool isDisposed;

    /// <param name="observer">Must not throw: see <see cref="ObserverGuard"/>.</param>
    /// <param name="scheduler">Delivers all batches but the first.</param>
    /// <param name="rules">What may be skipped.</param>
    public ObserverQueue(IObserver<T> observer, ObserverScheduler scheduler, DeliveryRules<T> rules)
    {
        (this.observer, this.scheduler) = (observer, scheduler);
        this.rules = scheduler.IsConcurrent ? rules : new() { SkipsWhenSlow = false };
        deliverLaterBatch = () => DeliverBatch(mayPause: this.rules.IsFrequent);
    }

    private bool IsSlow => batchDeadline != NoDeadline && scheduler.TickCount > batchDeadline;

    /// <summary>Delivers what was added so far on the calling thread. Later values go to the scheduler.</summary>
    public void Start() => DeliverBatch(mayPause: false);

    public void Add(T value)
    {
        lock (gate)
        {
            if (hasEnded) return;

            if (waiting is [.., var last] && rules.IsReplaceable?.Invoke(last) == true) waiting[^1] = rules.Merge(last, value);
            else waiting.Add(value);
            if (IsSlow || (waiting.Count > Capacity && scheduler.IsConcurrent)) SkipToLatest();
            if (!TryPlanBatch()) return;
        }

        scheduler.Run(deliverLaterBatch);
    }

    /// <summary>Ends the stream after the waiting values: with the error, or with a completion if it is null.</summary>
    public void End(Exception? error)
    {
        lock (gate)
        {
            if (hasEnded) return;

            hasEnded = true;
            this.error = error;
            if (!TryPlanBatch()) return;
        }

        scheduler.Run(deliverLaterBatch);
    }

    public void Dispose() => isDisposed = true;

    void IObserver<T>.OnNext(T value) => Add(value);

    void IObserver<T>.OnError(Exception error) => End(error);

    void IObserver<T>.OnCompleted() => End(error: null);

    private bool TryPlanBatch()
    {
        if (isBatchPlanned) return false;

        isBatchPlanned = true;
        return true;
    }

    private void DeliverBatch(bool mayPause)
    {
        lock (gate)
        {
            (batch, waiting) = (waiting, batch);
            if (rules.SkipsWhenSlow) batchDeadline = scheduler.TickCount + MaxBatchMilliseconds;
        }

        var deliveredCount = DeliverValues();
        if (isDisposed) return;

        bool isAtEnd, pauses;
        lock (gate)
        {
            EndBatch(deliveredCount);
            isAtEnd = hasEnded && waiting.Count == 0;
            pauses = mayPause && deliveredCount > 0;
            isBatchPlanned = hasEnded || pauses || waiting.Count > 0;
            if (!isBatchPlanned) return;
        }

        if (isAtEnd) observer.OnEnded(error);
        else if (pauses) scheduler.RunAfterPause(deliverLaterBatch);
        else scheduler.Run(deliverLaterBatch);
    }

    /// <returns>How many values of the batch the observer got before it became slow.</returns>
    private int DeliverValues()
    {
        var values = CollectionsMarshal.AsSpan(batch);
        var count = 0;
        while (count < values.Length && !isDisposed)
        {
            observer.OnNext(values[count++]);
            if ((count < ValuesPerClockReading || count % ValuesPerClockReading == 0) && IsSlow) break;
        }

        return count;
    }

    private void EndBatch(int deliveredCount)
    {
        waiting.InsertRange(0, CollectionsMarshal.AsSpan(batch)[deliveredCount..]);
        if (IsSlow) SkipToLatest();
        batch.Clear();
        batchDeadline = NoDeadline;
    }

    private void SkipToLatest()
    {
        if (waiting.Count < 2) return;

        var latest = waiting.Count - 1;
        var loss = rules.IsLoss is { } isLoss ? waiting.FindLastIndex(isLoss) : -1;
        var first = loss >= 0 ? loss : latest;
        if (first < latest) waiting.RemoveRange(first + 1, latest - first - 1);
        waiting.RemoveRange(0, first);
    }
}
