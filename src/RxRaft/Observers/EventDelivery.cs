using System.Collections.Generic;
using System.Reactive;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Delivers streams whose values are events: a later one does not replace an earlier one.</summary>
internal static class EventDelivery
{
    /// <summary>Moves each observer to the <see cref="ObserverThreads"/>. It misses events only if its queue is full.</summary>
    public static IObservable<T> ObserveOnOwnThreads<T>(this IObservable<T> events) => Observable.Create<T>(observer =>
    {
        var queue = new ObserverQueue<T>(observer, ObserverThreads.Instance, new() { SkipsWhenSlow = false });
        queue.Start();
        return new CompositeDisposable(queue, events.Subscribe(queue.Add, queue.End, () => queue.End(error: null)));
    });

    /// <summary>Makes the publisher of a <c>ReplaySubject</c> wait while a new observer gets the replayed values.</summary>
    /// <remarks>Otherwise the subject queues new values without a bound, and a slow observer never returns from <c>Subscribe</c>.</remarks>
    public static IObservable<T> WaitForReplay<T>(this IObservable<T> events) => Observable.Create<T>(observer =>
    {
        var (gate, replayed, isLive) = (new Lock(), new Queue<Notification<T>>(), false);
        var subscription = events.Materialize().Subscribe(notification =>
        {
            lock (gate)
            {
                if (!isLive)
                {
                    replayed.Enqueue(notification);
                    return;
                }
            }

            notification.Accept(observer);
        });

        lock (gate)
        {
            while (replayed.TryDequeue(out var notification)) notification.Accept(observer);
            isLive = true;
        }

        return subscription;
    });
}
