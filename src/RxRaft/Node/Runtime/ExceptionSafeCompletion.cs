using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Protects a node's observers from each other when the node ends.</summary>
internal static class ExceptionSafeCompletion
{
    /// <summary>
    /// Ignores exceptions that an observer throws when the source completes or fails, so that all other observers are still notified.
    /// An observer without an error handler, for example, throws when the source fails.
    /// </summary>
    public static IObservable<T> WithExceptionSafeCompletion<T>(this IObservable<T> source) => Observable.Create<T>(observer =>
        source.Subscribe(
            observer.OnNext,
            reason => InvokeSafely(() => observer.OnError(reason)),
            () => InvokeSafely(observer.OnCompleted)));

    private static void InvokeSafely(Action notify)
    {
        try
        {
            notify();
        }
        catch (Exception)
        {
            // The source has ended anyway, and RaftNode.Completion reports the reason.
        }
    }
}
