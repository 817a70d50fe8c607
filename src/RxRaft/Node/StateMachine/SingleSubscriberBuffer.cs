using System.Reactive;
using System.Reactive.Disposables;
using System.Threading;

namespace RxRaft;

/// <summary>Buffers values until its only subscriber arrives, and then passes on each value at once.</summary>
/// <remarks>It is needed because the boot step of a node may restore a snapshot before the state machine worker has subscribed.</remarks>
internal sealed class SingleSubscriberBuffer<T> : IObservable<T>, IObserver<T>
{
    private readonly Lock gate = new();
    private Seq<T> buffered = [];
    private Option<IObserver<T>> subscriber;

    public IDisposable Subscribe(IObserver<T> observer)
    {
        lock (gate)
        {
            if (subscriber.IsSome) throw new InvalidOperationException("This buffer already has a subscriber; it accepts only one");

            while (!buffered.IsEmpty)       // the observer may cause further values
            {
                var values = buffered;
                buffered = [];
                foreach (var value in values) observer.OnNext(value);
            }

            subscriber = Some(observer);
            return Disposable.Create(() => subscriber = Some(Observer.Create<T>(_ => { })));
        }
    }

    public void OnNext(T value)
    {
        lock (gate)
        {
            if (subscriber.Case is IObserver<T> observer) observer.OnNext(value);
            else buffered = buffered.Add(value);
        }
    }

    /// <summary>Does nothing: an error of the source halts the node, and is reported there.</summary>
    public void OnError(Exception error) { }

    public void OnCompleted() { }
}
