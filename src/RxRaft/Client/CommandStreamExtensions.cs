using System.Collections.Generic;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Passes streams of commands to a cluster, which applies them in their order.</summary>
public static class CommandStreamExtensions
{
    internal const int DefaultBufferSize = 65_536;

    /// <summary>
    /// Proposes commands without waiting for each result. They are applied in the order given, each once, through retries, overload,
    /// changes of the leader and outages. Commands of other callers may be applied between them. To continue after a failure, a
    /// cancellation or a restart, use <c>ProposeResumable</c> instead.
    /// </summary>
    /// <param name="client">Proposes them. Results arrive where code after <c>await ProposeAsync</c> runs, or within <c>OnNext</c>.</param>
    /// <param name="commands">The commands, in their order. The subscription to the results subscribes to them, and proposes them.</param>
    /// <param name="bufferSize">The number of commands that may wait to be sent, above 0.</param>
    /// <returns>
    /// One result for each command, in the same order, one at a time. After the last one it ends as <paramref name="commands"/> ended.
    /// It fails with a <see cref="CommandStreamException"/>, which says which commands were applied, if the state machine throws for a
    /// command, a command is null, cannot be serialized or is rejected, a result is lost, the stream's session expires while a command is
    /// retried, or the node or client stops, also by disposal. It has no time limit: while the cluster cannot be reached, has no quorum or
    /// has a full disk or state, it waits. For a limit, add Rx's <c>Timeout</c>. Only the wait for the start of a hosted node ends after
    /// <c>RequestTimeout</c>.
    /// </returns>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="bufferSize"/> is not above 0.</exception>
    /// <remarks>
    /// <para>
    /// No matter how the stream ends, even by unsubscribing, the applied commands are its first ones, without a gap. Up to 2,048 commands
    /// (1,024 at a remote client) or 4 MiB are in flight at a time. When the buffer is full too, <paramref name="commands"/> is blocked
    /// in <c>OnNext</c> until there is room. If the source cannot be blocked, the stream fails after the commands that it has accepted.
    /// This is the case in virtual time, in a browser, within the observer of the results, before a hosted node has started, with your own
    /// implementation of the client, and when the observer of the results has not returned for a minute.
    /// </para>
    /// <para>
    /// A second subscription, as by <c>Retry</c>, runs only if the first one has failed without any effect. Otherwise it proposes nothing,
    /// and fails with the <see cref="CommandStreamException"/> of the first, or else with an <see cref="InvalidOperationException"/>.
    /// </para>
    /// <para>
    /// §6.3. The stream has a session of its own, in which the cluster applies a command only after the one before it. If the session
    /// expires while the stream is idle, the stream continues in a new one, unless the cluster was restored.
    /// </para>
    /// </remarks>
    public static IObservable<TResult> ProposeInOrder<TState, TResult>(
        this IRaftClient<TState> client, IObservable<ICommand<TState, TResult>> commands, int bufferSize = DefaultBufferSize)
    {
        ArgumentNullException.ThrowIfNull(client);
        return Start<ICommand<TState, TResult>, TResult>(client, client.ProposeInOrder, commands, bufferSize);
    }

    /// <summary>
    /// Proposes the remaining commands of a named stream in their order, as <c>ProposeInOrder</c> does. Each command of the stream is
    /// applied once, even if another attempt resumes the stream after a failure or in another process.
    /// </summary>
    /// <param name="client">Any node, or a remote client.</param>
    /// <param name="name">Identifies one sequence of commands in the whole cluster, such as a file. 1 to 256 bytes in UTF-8.</param>
    /// <param name="getRemaining">
    /// Gets the number of commands to skip, and returns the remaining commands. That is usually one less than earlier attempts have
    /// applied: the last applied command is only compared, and has no result. Called once in each attempt. The
    /// commands are subscribed to on a new thread, or at once where a source cannot wait for room, as in virtual time.
    /// </param>
    /// <param name="bufferSize">The number of commands that may wait to be sent, above 0.</param>
    /// <returns>
    /// One result for each command of this attempt. Each subscription is a new attempt, so <c>Retry</c> is safe. Results that an earlier
    /// attempt has not delivered are not repeated. It fails as <c>ProposeInOrder</c> does, and also if a later attempt has taken over, if
    /// the name was used for other commands, or if the name is new and the cluster has reached <see cref="Limits.MaxNamedStreams"/>.
    /// </returns>
    /// <exception cref="ArgumentException">An argument is null, the name is invalid, or the buffer size is not above 0.</exception>
    /// <remarks>
    /// An attempt first fences off the previous attempt, whose commands can then no longer be applied. A Kafka producer with a
    /// transactional id does the same. A command for which the state machine throws is not counted: the next attempt begins with it. The
    /// count is part of snapshots and backups, and is kept until <c>ForgetStreamAsync</c>.
    /// </remarks>
    public static IObservable<TResult> ProposeResumable<TState, TResult>(
        this IRaftClient<TState> client, string name, Func<long, IObservable<ICommand<TState, TResult>>> getRemaining,
        int bufferSize = DefaultBufferSize)
    {
        ArgumentNullException.ThrowIfNull(client);
        return Resume<ICommand<TState, TResult>, TResult>(client, client.ProposeResumable, name, getRemaining, bufferSize);
    }

    /// <summary>Proposes commands with different types of results in their order, by the rules of the typed overload.</summary>
    /// <inheritdoc cref="ProposeInOrder{TState, TResult}" path="/*[not(self::summary)]"/>
    public static IObservable<object?> ProposeInOrder<TState>(
        this IRaftClient<TState> client, IObservable<ICommand<TState>> commands, int bufferSize = DefaultBufferSize)
    {
        ArgumentNullException.ThrowIfNull(client);
        return Start<ICommand<TState>, object?>(client, client.ProposeInOrder, commands, bufferSize);
    }

    /// <summary>Proposes a named stream of commands with different types of results, by the rules of the typed overload.</summary>
    /// <inheritdoc cref="ProposeResumable{TState, TResult}" path="/*[not(self::summary)]"/>
    public static IObservable<object?> ProposeResumable<TState>(
        this IRaftClient<TState> client, string name, Func<long, IObservable<ICommand<TState>>> getRemaining,
        int bufferSize = DefaultBufferSize)
    {
        ArgumentNullException.ThrowIfNull(client);
        return Resume<ICommand<TState>, object?>(client, client.ProposeResumable, name, getRemaining, bufferSize);
    }

    private static IObservable<TResult> Start<TCommand, TResult>(
        object client, Func<IAsyncEnumerable<TCommand>, IAsyncEnumerable<TResult>> propose, IObservable<TCommand> commands, int bufferSize)
    {
        ArgumentNullException.ThrowIfNull(commands);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bufferSize);
        var single = new SingleRun();
        return Observable.Create<TResult>(observer => single.TryBegin() is { } refusal
            ? Refuse(refusal).Subscribe(observer)
            : CreateSubscription<TCommand, TResult>(client, observer, bufferSize, nameof(ProposeInOrder))
                .Start(buffer => single.Watch(propose(buffer)), commands));

        IObservable<TResult> Refuse(Exception refusal) => client is IStreamContext context
            ? context.Refuse<TResult>(refusal, key: single, nameof(ProposeInOrder))
            : Observable.Throw<TResult>(refusal);
    }

    private static IObservable<TResult> Resume<TCommand, TResult>(
        object client, Func<string, Func<long, IAsyncEnumerable<TCommand>>, IAsyncEnumerable<TResult>> resume, string name,
        Func<long, IObservable<TCommand>> getRemaining, int bufferSize)
    {
        StreamRules.CheckName(name);
        ArgumentNullException.ThrowIfNull(getRemaining);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bufferSize);
        return Observable.Create<TResult>(observer =>
            CreateSubscription<TCommand, TResult>(client, observer, bufferSize, nameof(ProposeResumable)).Resume(
                getBuffer => resume(name, getBuffer),
                count => getRemaining(count) ?? throw StreamRules.CreateNullSource(name)));
    }

    /// <remarks>A class of the user, such as a decorator, may run in virtual time. So its sources are never blocked.</remarks>
    private static StreamSubscription<TCommand, TResult> CreateSubscription<TCommand, TResult>(
        object client, IObserver<TResult> observer, int bufferSize, string stream) =>
        client is IStreamContext context
            ? new(observer, bufferSize, () => context.CanBlock, failure => context.ReportFailure(stream, failure))
            : new(observer, bufferSize, () => false, failure => ObserverGuard.WriteToStandardError(stream, failure));
}
