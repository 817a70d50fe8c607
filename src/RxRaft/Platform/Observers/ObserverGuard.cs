using System.Reactive.Disposables;

namespace RxRaft;

/// <summary>Protects a stream, and its other observers, from an observer that throws.</summary>
internal static class ObserverGuard
{
    /// <summary>
    /// Unsubscribes an observer that throws, and reports the exception. An observer without an error handler throws when the source fails.
    /// </summary>
    public static IObservable<T> Guard<T>(this IObservable<T> source, Action<Exception> report) => new GuardedObservable<T>(source, report);

    /// <summary>Unsubscribes an observer that throws, and writes the exception to standard error. For streams that have no log.</summary>
    /// <param name="source">The stream.</param>
    /// <param name="name">Its name, for the message.</param>
    public static IObservable<T> Guard<T>(this IObservable<T> source, string name) =>
        source.Guard(failure => WriteToStandardError(name, failure));

    /// <summary>Reports a failed observer where the runtime would report an unhandled exception.</summary>
    public static void WriteToStandardError(string name, Exception failure) =>
        Console.Error.WriteLine($"RxRaft: an observer of {name} threw an exception and was unsubscribed: {failure}");

    private sealed class GuardedObservable<T>(IObservable<T> source, Action<Exception> report) : IObservable<T>
    {
        public IDisposable Subscribe(IObserver<T> observer)
        {
            ArgumentNullException.ThrowIfNull(observer);
            var subscription = new SingleAssignmentDisposable();
            subscription.Disposable = source.Subscribe(new GuardedObserver<T>(LeaseScope.Bind(observer), subscription, report));
            return subscription;
        }
    }

    private sealed class GuardedObserver<T>(IObserver<T> observer, SingleAssignmentDisposable subscription, Action<Exception> report)
        : IObserver<T>
    {
        public void OnNext(T value)
        {
            if (subscription.IsDisposed) return;

            try
            {
                observer.OnNext(value);
            }
            catch (Exception failure)
            {
                subscription.Dispose();
                report(failure);
            }
        }

        public void OnError(Exception error) => End(() => observer.OnError(error));

        public void OnCompleted() => End(observer.OnCompleted);

        private void End(Action notify)
        {
            if (subscription.IsDisposed) return;

            try
            {
                notify();
            }
            catch (Exception failure)
            {
                report(failure);
            }

            subscription.Dispose();
        }
    }
}
