using System.Collections.Generic;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>Keeps all that an observable emits.</summary>
internal sealed class Recorder<T>
{
    private readonly IDisposable subscription;

    public Recorder(IObservable<T> source) => subscription = source.Subscribe(Items.Add, error => Error = error, () => IsCompleted = true);

    public List<T> Items { get; } = [];

    public Exception? Error { get; private set; }

    public bool IsCompleted { get; private set; }

    public void Unsubscribe() => subscription.Dispose();
}

/// <summary>Short forms for the outcomes of calls and subscriptions.</summary>
internal static class Outcomes
{
    public static Recorder<T> Record<T>(this IObservable<T> source) => new(source);

    /// <summary>Reads on the thread that completes each item, and so stays in virtual time.</summary>
    public static Recorder<T> Record<T>(this IAsyncEnumerable<T> source) => new(Observable.Create<T>(observer =>
    {
        var cancellation = new CancellationDisposable();
        _ = ReadAsync(source.GetAsyncEnumerator(cancellation.Token));
        return cancellation;

        async Task ReadAsync(IAsyncEnumerator<T> items)
        {
            try
            {
                while (await items.MoveNextAsync().AsTask().ContinueInline()) observer.OnNext(items.Current);
                observer.OnCompleted();
            }
            catch (Exception failure)
            {
                observer.OnError(failure);
            }
        }
    }));

    public static bool Throws<T>(Action action) where T : Exception => Try(() => fun(action)()).Match(_ => false, error => error is T);

    public static bool Says(this Exception? error, string text) => error?.Message.Contains(text) == true;

    public static bool IsRejection(this Exception? error, RejectionCause cause) =>
        error is RaftRequestException { Rejection: { } rejected } && rejected.Cause == cause;

    public static Exception? GetError(this Task call) => call.Exception?.InnerException;

    public static bool IsUnknown(this Task call) => call.GetError() is RaftRequestException { Failure: RequestFailure.Unknown };

    public static bool HasTimedOut(this Task call) => call.GetError() is RaftRequestException { TimeoutCause: not null };
}
