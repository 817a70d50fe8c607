using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Delays the next error of a request that has just failed, because Rx's <c>Retry</c> does not wait. Thread-safe.</summary>
/// <remarks>It never delays a value, or the error of a subscription that began before the last failure.</remarks>
internal sealed class ErrorBackoff(ObserverScheduler threads)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly Dictionary<object, Task> backoffs = [];

    /// <summary>Returns the source with paced errors. Add an <see cref="ObserverGuard"/>: an error may come after a disposal.</summary>
    /// <param name="key">Equal for observables that make the same request.</param>
    public IObservable<T> Apply<T>(IObservable<T> source, object key) => new PacedObservable<T>(this, source, key);

    private Task? FindBackoff(object key)
    {
        lock (gate) return backoffs.Count == 0 ? null : backoffs.GetValueOrDefault(key);
    }

    private void BeginBackoff(object key)
    {
        var backoff = new TaskCompletionSource();
        lock (gate)
            if (!backoffs.TryAdd(key, backoff.Task)) return;

        threads.Timer.Schedule(Interval, () =>
        {
            lock (gate) backoffs.Remove(key);
            backoff.SetResult();
        });
    }

    private void RunAfter(Task? backoff, Action action)
    {
        if (backoff is { IsCompleted: false }) backoff.ContinueInline().OnCompleted(() => threads.Run(action));
        else action();
    }

    private sealed class PacedObservable<T>(ErrorBackoff owner, IObservable<T> source, object key) : IObservable<T>
    {
        public IDisposable Subscribe(IObserver<T> observer) => source.Subscribe(new PacedObserver<T>(owner, observer, key));
    }

    private sealed class PacedObserver<T>(ErrorBackoff owner, IObserver<T> observer, object key) : IObserver<T>
    {
        private readonly Task? backoff = owner.FindBackoff(key);

        public void OnNext(T value) => observer.OnNext(value);

        public void OnCompleted() => observer.OnCompleted();

        public void OnError(Exception error) => owner.RunAfter(backoff, () =>
        {
            owner.BeginBackoff(key);
            observer.OnError(error);
        });
    }
}
