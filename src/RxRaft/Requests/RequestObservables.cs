using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Creates the observables of a node's or a client's requests. They run on its observer threads, or in virtual time.</summary>
/// <param name="timeout">See <see cref="CommonNodeOptions.RequestTimeout"/>.</param>
/// <param name="reportFailure">Gets the name of a stream, and the exception of one of its observers.</param>
internal sealed class RequestObservables(
    IRequestChannel requests, AbandonedCommands abandoned, ObserverScheduler threads, TimeSpan timeout,
    Action<string, Exception> reportFailure)
{
    private readonly ErrorBackoff backoff = new(threads.CreateFairShare());
    private readonly ObserverScheduler results = threads.CreateFairShare();

    /// <summary>Makes a request for each subscription. Unlike <c>FromAsync</c>, it stays on the thread that completes the task.</summary>
    public static IObservable<T> FromTask<T>(Func<CancellationToken, Task<T>> request) => Observable.Create<T>(observer =>
    {
        var unsubscribed = new CancellationDisposable();
        _ = ForwardAsync(() => request(unsubscribed.Token), observer);
        return unsubscribed;
    });

    /// <summary>Protects a stream from observers that throw, and from those that retry without a pause.</summary>
    /// <param name="key">See <see cref="ErrorBackoff.Apply"/>.</param>
    public IObservable<T> Protect<T>(IObservable<T> source, object key, string name) =>
        backoff.Apply(source, key).Guard(failure => reportFailure(name, failure));

    /// <summary>Makes a request for each subscription.</summary>
    /// <param name="key">See <see cref="ErrorBackoff.Apply"/>.</param>
    public IObservable<T> Request<T>(Func<CancellationToken, Task<T>> request, object key, string name) =>
        Protect(Deliver(FromTask(request)), key, name);

    /// <param name="propose">See <see cref="SharedProposal{T}"/>.</param>
    public IObservable<T> Propose<T>(Func<TimeoutHandler, Task<T>> propose)
    {
        var proposal = new SharedProposal<T>(propose, abandoned.Add);
        return Protect(Deliver(proposal), key: proposal, nameof(Propose));
    }

    /// <summary>Waits until the syncs of some observers have completed, at most for the time of a request.</summary>
    public async Task WaitAsync(IObservable<Unit> syncs, CancellationToken cancellationToken)
    {
        requests.ThrowIfClosed(cancellationToken);
        if (!abandoned.IsEmpty) syncs = FromTask(abandoned.SettleAsync).SelectMany(syncs);
        if (RequestTimeouts.FindLimit(timeout) is { } limit) syncs = syncs.Timeout(limit, Observable.Defer(TimeOut), threads.Timer);

        // On another thread, so that the caller does not continue within the subscriber that it has waited for.
        var ended = new TaskCompletionSource();
        using var subscription = Deliver(syncs).Subscribe(_ => { }, error => ended.TrySetException(error), () => ended.TrySetResult());
        using var cancellation = cancellationToken.Register(() => ended.TrySetCanceled(cancellationToken));
        await ended.Task.ContinueInline();

        IObservable<Unit> TimeOut() => Observable.Throw<Unit>(new RaftRequestException(RequestFailure.Unavailable,
            "The subscribers are not current after RequestTimeout. Either one of them or a query blocks, "
            + $"or the read is delayed: {requests.DescribeDelay()}"));
    }

    private static async Task ForwardAsync<T>(Func<Task<T>> request, IObserver<T> observer)
    {
        T result;
        try
        {
            result = await request().ContinueInline();
        }
        catch (Exception failure)
        {
            observer.OnError(failure);
            return;
        }

        observer.OnNext(result);
        observer.OnCompleted();
    }

    private IObservable<T> Deliver<T>(IObservable<T> source) => source.DeliverOn(results);
}
