using System.Diagnostics.CodeAnalysis;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft;

/// <summary>Publishes values in order. A new observer gets the latest value first, and then every later one.</summary>
/// <remarks>
/// Values must be published by one thread at a time. Only simulations and tests subscribe here, so Rx's ReplaySubject, with its locks and
/// queues, gets no values before the first subscription.
/// </remarks>
/// <param name="initialValue">The latest value until the first one is published.</param>
/// <param name="users">Gets every value, for the observers of users. The observers of this subject run on the publishing thread.</param>
[SuppressMessage("Design", "CA1001", Justification = "The subject holds no resource, and serves late observers after its end.")]
internal sealed class LatestValueSubject<T>(T initialValue, StateStream<T>? users = null) : IObservable<T>
{
    private readonly Lock gate = new();
    private ReplaySubject<T>? subject;
    private T latest = initialValue;

    /// <summary>The latest value. Does not wait for observers.</summary>
    public T Latest
    {
        get { lock (gate) return latest; }
    }

    /// <inheritdoc/>
    public IDisposable Subscribe(IObserver<T> observer) => GetSubject().Subscribe(observer);

    public void Publish(T value)
    {
        ReplaySubject<T>? observed;
        lock (gate)
        {
            latest = value;
            users?.Publish([value]);        // within the lock, so that they never get a value before Latest has it
            observed = subject;
        }

        observed?.OnNext(value);
    }

    /// <summary>Completes the observers, or fails them with the reason if there is one.</summary>
    public void Complete(Exception? reason = null)
    {
        if (reason is null) GetSubject().OnCompleted();
        else GetSubject().OnError(reason);
    }

    private ReplaySubject<T> GetSubject()
    {
        lock (gate)
        {
            if (subject is not null) return subject;

            subject = new(bufferSize: 1);
            subject.OnNext(latest);
            return subject;
        }
    }
}
