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

    /// <summary>Returns the results of commands. Each subscription is a stream of its own. Its observer must not throw.</summary>
    /// <param name="commands">The commands.</param>
    /// <param name="bufferSize">The number of commands that may wait for the stream.</param>
    /// <param name="canBlock">Whether the cluster makes progress while the thread of the source waits.</param>
    public IObservable<TResult> Propose(IObservable<TCommand> commands, int bufferSize, bool canBlock)
    {
        ArgumentNullException.ThrowIfNull(commands);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bufferSize);
        return Observable.Create<TResult>(observer => new Subscription(observer).Start(this, commands, bufferSize, canBlock));
    }

    private sealed class Results(Func<CancellationToken, IAsyncEnumerator<TResult>> start) : IAsyncEnumerable<TResult>
    {
        public IAsyncEnumerator<TResult> GetAsyncEnumerator(CancellationToken cancellationToken = default) => start(cancellationToken);
    }

    private sealed class Subscription(IObserver<TResult> observer)
    {
        private volatile Thread? observingThread;       // it cannot wait for room, because only its return makes room

        public CompositeDisposable Start(
            CommandStreams<TCommand, TResult> streams, IObservable<TCommand> commands, int bufferSize, bool canBlock)
        {
            var buffer = new CommandBuffer<TCommand>(bufferSize, () => canBlock && observingThread != Thread.CurrentThread);
            var unsubscribed = new CancellationDisposable();
            _ = Deliver(streams.Propose(buffer), unsubscribed.Token);
            return new(unsubscribed, commands.SubscribeSafe(buffer));
        }

        private async Task Deliver(IAsyncEnumerable<TResult> results, CancellationToken unsubscribed)
        {
            try
            {
                await foreach (var result in results.WithCancellation(unsubscribed).ConfigureAwait(false))
                {
                    observingThread = Thread.CurrentThread;
                    observer.OnNext(result);
                    observingThread = null;
                }
            }
            catch (Exception failure)
            {
                if (!unsubscribed.IsCancellationRequested) observer.OnError(failure);
                return;
            }

            observer.OnCompleted();
        }
    }
}
