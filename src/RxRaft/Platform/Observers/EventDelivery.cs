using System.Collections.Generic;
using System.Reactive;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Delivers the streams that do not come from the state of a node.</summary>
internal static class EventDelivery
{
    /// <summary>Moves each observer to other threads. It misses events only if its queue is full.</summary>
    public static IObservable<T> DeliverOn<T>(this IObservable<T> events, ObserverScheduler threads) =>
        Deliver(events, threads, new() { SkipsWhenSlow = false });

    /// <summary>Moves each observer to other threads. Only the latest value waits, so a slow one does not fill the memory.</summary>
    public static IObservable<T> DeliverLatestOn<T>(this IObservable<T> values, ObserverScheduler threads) =>
        Deliver(values, threads, new() { SkipsWhenSlow = false, IsReplaceable = _ => true });

    /// <summary>Ends a stream with an error, or completes it if the error is null.</summary>
    public static void OnEnded<T>(this IObserver<T> observer, Exception? error)
    {
        if (error is null) observer.OnCompleted();
        else observer.OnError(error);
    }

    private static IObservable<T> Deliver<T>(
        IObservable<T> events, ObserverScheduler threads, DeliveryRules<T> rules) => Observable.Create<T>(observer =>
    {
        var queue = new ObserverQueue<T>(observer, threads, rules);
        queue.Start();
        return StableCompositeDisposable.Create(queue, events.Subscribe(queue));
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
