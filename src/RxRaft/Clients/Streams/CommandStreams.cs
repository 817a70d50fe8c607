using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Creates the streams of commands of one node or remote client. Thread-safe.</summary>
internal sealed class CommandStreams<TCommand, TResult>(
    ICommandChannel<TCommand, TResult> channel, Action<StreamCommand<TResult>>? measure = null)
{
    /// <summary>Makes the attempts.</summary>
    public ICommandChannel<TCommand, TResult> Channel => channel;

    /// <summary>Called before each attempt; null if attempts are not measured here.</summary>
    public Action<StreamCommand<TResult>>? Measure => measure;

    /// <summary>Ordered sessions without a gap, which earlier streams have left. The one that was used last is on top.</summary>
    public ConcurrentStack<ClientSession> IdleSessions { get; } = [];

    /// <summary>Returns the results of commands. Each enumeration is a stream of its own.</summary>
    public IAsyncEnumerable<TResult> Propose(IAsyncEnumerable<TCommand> commands)
    {
        ArgumentNullException.ThrowIfNull(commands);
        return new Results(token => new CommandStream<TCommand, TResult>(this, commands, token));
    }

    /// <summary>Returns the results of commands. Each subscription is a stream of its own.</summary>
    /// <param name="commands">The commands.</param>
    /// <param name="bufferSize">The number of commands that may wait for the stream.</param>
    /// <param name="canBlock">Whether the cluster makes progress while the thread of the source waits.</param>
    /// <param name="report">Gets the exception of an observer, whose stream has then ended.</param>
    public IObservable<TResult> Propose(IObservable<TCommand> commands, int bufferSize, bool canBlock, Action<Exception> report)
    {
        ArgumentNullException.ThrowIfNull(commands);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bufferSize);
        return Observable.Create<TResult>(observer => new Subscription(observer, bufferSize, canBlock, report).Start(this, commands));
    }

    private sealed class Results(Func<CancellationToken, IAsyncEnumerator<TResult>> start) : IAsyncEnumerable<TResult>
    {
        public IAsyncEnumerator<TResult> GetAsyncEnumerator(CancellationToken cancellationToken = default) => start(cancellationToken);
    }

    private sealed class Subscription(IObserver<TResult> observer, int bufferSize, bool canBlock, Action<Exception> report)
    {
        private volatile Thread? observingThread;       // it cannot wait for room, because only its return makes room

        public CompositeDisposable Start(CommandStreams<TCommand, TResult> streams, IObservable<TCommand> commands)
        {
            var buffer = new CommandBuffer<TCommand>(bufferSize, () => canBlock && observingThread != Thread.CurrentThread);
            var unsubscribed = new CancellationDisposable();
            _ = Deliver(streams.Propose(buffer), buffer, unsubscribed.Token);
            return new(unsubscribed, commands.SubscribeSafe(buffer));
        }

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
}
