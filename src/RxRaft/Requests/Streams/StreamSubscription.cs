using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>What a client of RxRaft tells the observables of commands that run on it.</summary>
internal interface IStreamContext
{
    /// <summary>Whether the cluster makes progress while the thread of a source waits.</summary>
    bool CanBlock { get; }

    /// <summary>Reports the exception of an observer, whose stream has then ended.</summary>
    void ReportFailure(string stream, Exception failure);

    /// <summary>Returns an observable that fails. Errors with the same key come with a backoff, because <c>Retry</c> has none.</summary>
    IObservable<T> Refuse<T>(Exception refusal, object key, string stream) => Observable.Throw<T>(refusal);
}

/// <summary>Connects an observable of commands, and an observer of their results, to a stream that pulls its commands.</summary>
internal sealed class StreamSubscription<TCommand, TResult>(
    IObserver<TResult> observer, int bufferSize, Func<bool> canBlock, Action<Exception> report)
{
    private static readonly NewThreadScheduler SourceThreads = new(run => new(run) { IsBackground = true, Name = "RxRaft stream" });

    private volatile Thread? observingThread;       // it cannot wait for room, because only its return makes room

    public CompositeDisposable Start(Func<IAsyncEnumerable<TCommand>, IAsyncEnumerable<TResult>> propose, IObservable<TCommand> commands)
    {
        var buffer = CreateBuffer();
        var unsubscribed = new CancellationDisposable();
        _ = Deliver(propose(buffer), buffer, unsubscribed.Token);
        return new(unsubscribed, commands.SubscribeSafe(buffer));
    }

    public CompositeDisposable Resume(
        Func<Func<long, IAsyncEnumerable<TCommand>>, IAsyncEnumerable<TResult>> resume, Func<long, IObservable<TCommand>> getRemaining)
    {
        var buffer = CreateBuffer();
        var unsubscribed = new CancellationDisposable();
        var source = new SingleAssignmentDisposable();
        _ = Deliver(resume(SubscribeToSource), buffer, unsubscribed.Token);
        return new(unsubscribed, source);

        CommandBuffer<TCommand> SubscribeToSource(long count)
        {
            // The stream itself runs on this thread, so a synchronous source must wait for room on another one.
            IScheduler scheduler = canBlock() ? SourceThreads : Scheduler.Immediate;
            var commands = Observable.Defer(() => getRemaining(count));

            // With the trampoline, Subscribe returns before a source such as Range begins, so that it can be stopped.
            scheduler.Schedule(() => Scheduler.CurrentThread.Schedule(() => source.Disposable = commands.SubscribeSafe(buffer)));
            return buffer;
        }
    }

    private CommandBuffer<TCommand> CreateBuffer() =>
        new(bufferSize, () => canBlock() && observingThread != Thread.CurrentThread, isObserving: () => observingThread is not null);

    /// <remarks>
    /// It catches the exceptions of the observer itself. A guard around the stream could not end it while a synchronous source is
    /// still within <c>Subscribe</c>.
    /// </remarks>
    private async Task Deliver(IAsyncEnumerable<TResult> results, CommandBuffer<TCommand> buffer, CancellationToken unsubscribed)
    {
        Exception? error = null;
        try
        {
            await foreach (var result in results.WithCancellation(unsubscribed).ConfigureAwait(false))
            {
                if (!TryNotify(static (observer, value) => observer.OnNext(value), result)) return;
                buffer.OnResultDelivered();
            }
        }
        catch (Exception failure)
        {
            error = failure;
        }

        if (unsubscribed.IsCancellationRequested) return;
        if (error is null) TryNotify(static (observer, _) => observer.OnCompleted(), unit);
        else TryNotify(static (observer, failure) => observer.OnError(failure), error);
    }

    private bool TryNotify<T>(Action<IObserver<TResult>, T> notify, T argument)
    {
        observingThread = Thread.CurrentThread;
        try
        {
            notify(observer, argument);
            return true;
        }
        catch (Exception failure)
        {
            report(failure);
            return false;
        }
        finally
        {
            observingThread = null;
        }
    }
}
