using System.Collections.Generic;
using System.Reactive.Disposables;
using System.Reactive.Subjects;
using System.Runtime.InteropServices;
using System.Threading;

namespace RxRaft;

/// <summary>Publishes values in order. A new observer gets the latest value first, and then every later one.</summary>
/// <remarks>
/// Values must be published by one thread at a time. Works like Rx's ReplaySubject with a buffer of one, which takes a lock for each value:
/// 3 % of the work of a busy cluster. So while there is no observer, only the last value of a batch is published.
/// </remarks>
/// <param name="initialValue">The latest value until the first one is published.</param>
/// <param name="users">Gets every value, for the observers of users. The observers of this subject run on the publishing thread.</param>
internal sealed class LatestValueSubject<T>(T initialValue, StateStream<T>? users = null) : IObservable<T>
{
    private readonly Lock gate = new();
    private readonly ReplaySubject<T> subject = CreateSubject(initialValue);
    private int observerCount;
    private T latest = initialValue;

    /// <summary>The latest value. Does not wait for observers.</summary>
    public T Latest
    {
        get { lock (gate) return latest; }
    }

    /// <inheritdoc/>
    public IDisposable Subscribe(IObserver<T> observer)
    {
        lock (gate) Interlocked.Increment(ref observerCount);       // from now on every value is published
        var unsubscribed = Disposable.Create(() => Interlocked.Decrement(ref observerCount));
        try
        {
            return new CompositeDisposable(subject.Subscribe(observer), unsubscribed);
        }
        catch (Exception)
        {
            unsubscribed.Dispose();     // the observer threw
            throw;
        }
    }

    /// <summary>Publishes several values.</summary>
    /// <param name="values">At least one, in order.</param>
    public void PublishBatch(List<T> values)
    {
        lock (gate)
        {
            latest = values[^1];
            users?.Publish(CollectionsMarshal.AsSpan(values));      // within the lock, so that they never get a value before Latest has it
            if (Volatile.Read(ref observerCount) == 0)
            {
                subject.OnNext(values[^1]);     // kept for the next observer
                return;
            }
        }

        foreach (var value in values) subject.OnNext(value);
    }

    /// <summary>Completes the observers, or fails them with the reason if there is one.</summary>
    public void Complete(Exception? reason = null)
    {
        if (reason is null) subject.OnCompleted();
        else subject.OnError(reason);
    }

    private static ReplaySubject<T> CreateSubject(T initialValue)
    {
        var subject = new ReplaySubject<T>(bufferSize: 1);
        subject.OnNext(initialValue);
        return subject;
    }
}
