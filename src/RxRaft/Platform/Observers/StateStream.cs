using System.Collections.Immutable;
using System.Reactive.Disposables;
using System.Threading;

namespace RxRaft;

/// <summary>A changing value for the observers of users. Publishing never runs an observer, or waits for one. Thread-safe.</summary>
/// <param name="initialValue">The latest value until the first one is published.</param>
/// <param name="scheduler">Runs the observers. Publish only within its <see cref="ObserverScheduler.EnterNode"/>.</param>
/// <param name="rules">What an observer may skip.</param>
internal sealed class StateStream<T>(T initialValue, ObserverScheduler scheduler, DeliveryRules<T> rules) : IObservable<T>
{
    private readonly Lock gate = new();
    private ImmutableArray<ObserverQueue<T>> queues = [];
    private T latest = initialValue;
    private bool hasLastValue;
    private bool hasEnded;
    private Exception? error;

    /// <summary>Gives the observer the latest value on the calling thread, and later ones through the scheduler.</summary>
    /// <param name="observer">Must not throw: see <see cref="ObserverGuard"/>.</param>
    public IDisposable Subscribe(IObserver<T> observer)
    {
        var queue = new ObserverQueue<T>(observer, scheduler, rules);
        lock (gate)
        {
            queue.Add(latest);
            if (hasEnded) queue.End(error);
            else queues = queues.Add(queue);
        }

        queue.Start();
        return Disposable.Create(() =>
        {
            queue.Dispose();
            lock (gate) queues = queues.Remove(queue);
        });
    }

    /// <param name="value">The new latest value.</param>
    /// <param name="isLast">Whether later values are ignored. A node may be stopped while another thread is within its step.</param>
    public void Publish(T value, bool isLast = false)
    {
        lock (gate)
        {
            if (hasLastValue) return;

            hasLastValue = isLast;
            latest = value;
            foreach (var queue in queues) queue.Add(value);
        }
    }

    /// <summary>Replaces the value for new observers with an equivalent one. The current observers get nothing.</summary>
    public void ReplaceLatest(T value)
    {
        lock (gate)
            if (!hasLastValue) latest = value;
    }

    /// <summary>Ends the stream with the error, or with a completion if it is null. Only the first call counts.</summary>
    public void End(Exception? error)
    {
        lock (gate)
        {
            if (hasEnded) return;

            hasLastValue = true;
            hasEnded = true;
            this.error = error;
            foreach (var queue in queues) queue.End(error);
            queues = [];
        }
    }
}
