using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Moves work to another scheduler.</summary>
internal static class BackgroundWork
{
    /// <summary>Starts work on a scheduler.</summary>
    /// <remarks>
    /// Unlike with <c>SubscribeOn</c>, disposing the subscription takes effect at once, on the calling thread: the scheduler may have
    /// stopped and run nothing any more.
    /// </remarks>
    public static IObservable<T> StartOn<T>(this IObservable<T> work, IScheduler scheduler) => Observable.Create<T>(observer =>
    {
        var subscription = new SingleAssignmentDisposable();
        return new CompositeDisposable(scheduler.Schedule(() => subscription.Disposable = work.Subscribe(observer)), subscription);
    });
}
