using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Reactive.Concurrency;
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
        return CreateResults(name: None, _ => commands);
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

    /// <summary>Returns the results of the remaining commands of a named stream. Each enumeration is a run of its own.</summary>
    public IAsyncEnumerable<TResult> Resume(string name, Func<long, IAsyncEnumerable<TCommand>> getRemaining)
    {
        ArgumentNullException.ThrowIfNull(getRemaining);
        return CreateResults(CheckName(name), count => getRemaining(count) ?? throw CreateNullSource(name));
    }

    /// <summary>Returns the results of the remaining commands of a named stream. Each subscription is a run of its own.</summary>
    public IObservable<TResult> Resume(
        string name, Func<long, IObservable<TCommand>> getRemaining, int bufferSize, bool canBlock, Action<Exception> report)
    {
        var checkedName = CheckName(name);
        ArgumentNullException.ThrowIfNull(getRemaining);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bufferSize);
        return Observable.Create<TResult>(observer =>
            new Subscription(observer, bufferSize, canBlock, report).Resume(this, checkedName, getRemaining));
    }

    /// <summary>Removes a named stream with its count, and ends its current run.</summary>
    public Task Forget(string name, CancellationToken cancellationToken) => Forget(CheckName(name), cancellationToken);

    /// <summary>Opens an ordered session, with retries.</summary>
    public Task<ClientSession> OpenSession(CancellationToken cancellationToken) =>
        channel.Requests.Repeat(end => channel.OpenSession(isOrdered: true, end, cancellationToken), cancellationToken);

    /// <summary>Claims a stream, with retries, and returns the number of its applied commands.</summary>
    public Task<long> Claim(Payload.ClaimStream claim, ClientSession session, CancellationToken cancellationToken) =>
        channel.Requests.Repeat(end => channel.ClaimStream(claim, session.ClusterIdentity, end, cancellationToken), cancellationToken);

    private static StreamName CheckName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return StreamName.IsValid(name)
            ? new(name)
            : throw new ArgumentException($"The name of the stream is '{name}': {StreamName.Rule}", nameof(name));
    }

    private static InvalidOperationException CreateNullSource(string name) =>
        new($"The function of the stream '{name}' has returned null: return an empty sequence if no command remains");

    private async Task Forget(StreamName name, CancellationToken cancellationToken)
    {
        var session = await OpenSession(cancellationToken).ContinueInline();
        await Claim(new(name.Text, session.Id) { Forgets = true }, session, cancellationToken).ContinueInline();
    }

    private Results CreateResults(Option<StreamName> name, Func<long, IAsyncEnumerable<TCommand>> getCommands) =>
        new(token => new CommandStream<TCommand, TResult>(this, name, getCommands, token));

    private sealed class Results(Func<CancellationToken, IAsyncEnumerator<TResult>> start) : IAsyncEnumerable<TResult>
    {
        public IAsyncEnumerator<TResult> GetAsyncEnumerator(CancellationToken cancellationToken = default) => start(cancellationToken);
    }

    private sealed class Subscription(IObserver<TResult> observer, int bufferSize, bool canBlock, Action<Exception> report)
    {
        private static readonly NewThreadScheduler SourceThreads = new(run => new(run) { IsBackground = true, Name = "RxRaft stream" });

        private volatile Thread? observingThread;       // it cannot wait for room, because only its return makes room

        public CompositeDisposable Start(CommandStreams<TCommand, TResult> streams, IObservable<TCommand> commands)
        {
            var buffer = CreateBuffer();
            var unsubscribed = new CancellationDisposable();
            _ = Deliver(streams.Propose(buffer), buffer, unsubscribed.Token);
            return new(unsubscribed, commands.SubscribeSafe(buffer));
        }

        public CompositeDisposable Resume(
            CommandStreams<TCommand, TResult> streams, StreamName name, Func<long, IObservable<TCommand>> getRemaining)
        {
            var buffer = CreateBuffer();
            var unsubscribed = new CancellationDisposable();
            var source = new SingleAssignmentDisposable();
            _ = Deliver(streams.CreateResults(name, SubscribeToSource), buffer, unsubscribed.Token);
            return new(unsubscribed, source);

            CommandBuffer<TCommand> SubscribeToSource(long count)
            {
                // The stream itself runs on this thread, so a synchronous source must wait for room on another one.
                IScheduler scheduler = canBlock ? SourceThreads : Scheduler.Immediate;
                var commands = Observable.Defer(() => getRemaining(count) ?? throw CreateNullSource(name.Text));

                // With the trampoline, Subscribe returns before a source such as Range begins, so that it can be stopped.
                scheduler.Schedule(() => Scheduler.CurrentThread.Schedule(() => source.Disposable = commands.SubscribeSafe(buffer)));
                return buffer;
            }
        }

        private CommandBuffer<TCommand> CreateBuffer() => new(bufferSize, () => canBlock && observingThread != Thread.CurrentThread);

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
