using System.Reactive.Linq;

namespace RxRaft.Client;

/// <summary>Creates clients for processes outside a Raft group, and passes streams of commands to them.</summary>
public static class RemoteClient
{
    /// <summary>Creates a client, which connects in the background and keeps reconnecting. The cluster need not run yet.</summary>
    /// <param name="options">The cluster and its addresses.</param>
    /// <param name="stateMachine">That of the nodes, in any version. The client uses only its serializers and feature levels.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    public static RemoteClient<TState, TCommand, TResult> Connect<TState, TCommand, TResult>(
        RemoteClientOptions options, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(stateMachine);
        return options.FindProblems().ToList() is { Count: > 0 } problems
            ? throw new ArgumentException(string.Join("; ", problems), nameof(options))
            : new(new RequestSender(options, ClientVersion.Of(stateMachine)), stateMachine);
    }

    /// <inheritdoc cref="CommandStreamExtensions.ProposeTo{TState, TCommand, TResult}(
    ///     IObservable{TCommand}, RaftNode{TState, TCommand, TResult}, int)"/>
    /// <param name="commands">The commands, in their order.</param>
    /// <param name="client">Proposes them. Results arrive on the thread pool, or within the source's <c>OnNext</c>.</param>
    /// <param name="bufferSize">The number of commands that may wait to be sent, above 0.</param>
    public static IObservable<TResult> ProposeTo<TState, TCommand, TResult>(
        this IObservable<TCommand> commands, RemoteClient<TState, TCommand, TResult> client,
        int bufferSize = CommandStreamExtensions.DefaultBufferSize)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Streams.Propose(
            commands, bufferSize, canBlock: true, failure => ObserverGuard.WriteToStandardError(nameof(ProposeTo), failure));
    }

    /// <inheritdoc cref="CommandStreamExtensions.ProposeTo{TState, TCommand, TResult}(
    ///     IAsyncEnumerable{TCommand}, RaftNode{TState, TCommand, TResult})"/>
    /// <param name="commands">The commands, in their order.</param>
    /// <param name="client">Proposes them.</param>
    public static IAsyncEnumerable<TResult> ProposeTo<TState, TCommand, TResult>(
        this IAsyncEnumerable<TCommand> commands, RemoteClient<TState, TCommand, TResult> client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Streams.Propose(commands);
    }

    /// <inheritdoc cref="CommandStreamExtensions.ProposeStream{TState, TCommand, TResult}(
    ///     RaftNode{TState, TCommand, TResult}, string, Func{long, IObservable{TCommand}}, int)"/>
    /// <param name="client">Proposes the commands. Results arrive on the thread pool, or within the source's <c>OnNext</c>.</param>
    /// <param name="name">Identifies one sequence of commands in the whole cluster. 1 to 256 bytes in UTF-8.</param>
    /// <param name="getRemaining">Gets the number of commands that earlier runs have applied, and returns those after them.</param>
    /// <param name="bufferSize">The number of commands that may wait to be sent, above 0.</param>
    public static IObservable<TResult> ProposeStream<TState, TCommand, TResult>(
        this RemoteClient<TState, TCommand, TResult> client, string name, Func<long, IObservable<TCommand>> getRemaining,
        int bufferSize = CommandStreamExtensions.DefaultBufferSize)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Streams.Resume(
            name, getRemaining, bufferSize, canBlock: true, failure => ObserverGuard.WriteToStandardError(nameof(ProposeStream), failure));
    }

    /// <inheritdoc cref="CommandStreamExtensions.ProposeStream{TState, TCommand, TResult}(
    ///     RaftNode{TState, TCommand, TResult}, string, Func{long, IAsyncEnumerable{TCommand}})"/>
    /// <param name="client">Proposes the commands.</param>
    /// <param name="name">Identifies one sequence of commands in the whole cluster. 1 to 256 bytes in UTF-8.</param>
    /// <param name="getRemaining">Gets the number of commands that earlier runs have applied, and returns those after them.</param>
    public static IAsyncEnumerable<TResult> ProposeStream<TState, TCommand, TResult>(
        this RemoteClient<TState, TCommand, TResult> client, string name, Func<long, IAsyncEnumerable<TCommand>> getRemaining)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Streams.Resume(name, getRemaining);
    }

    /// <inheritdoc cref="CommandStreamExtensions.ForgetStreamAsync"/>
    /// <param name="client">Any client of the cluster.</param>
    /// <param name="name">The name of a stream that will never run again. It may be unknown.</param>
    /// <param name="cancellationToken">Ends the wait. The stream may still be forgotten, unless it runs again before.</param>
    public static Task ForgetStreamAsync<TState, TCommand, TResult>(
        this RemoteClient<TState, TCommand, TResult> client, string name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Streams.Forget(name, cancellationToken);
    }
}

/// <summary>A client of a replicated state machine in other processes. It is thread-safe: use one for the whole process.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TCommand">The commands that clients propose.</typeparam>
/// <typeparam name="TResult">The results that clients get.</typeparam>
/// <remarks>
/// §6. The nodes must call <c>ServeClients</c>. client.proto specifies the protocol. The client may be older or newer than the nodes: it
/// skips the JSON members that it does not know. Any request may be rejected with <see cref="RejectionCause.ClientTooOld"/> or
/// <see cref="RejectionCause.UnsupportedFeatureLevel"/>. A query whose result it cannot read has <see cref="RejectionCause.QueryFailed"/>.
/// </remarks>
public sealed class RemoteClient<TState, TCommand, TResult> : IAsyncDisposable
{
    private readonly RequestSender sender;
    private readonly IStateMachine<TState, TCommand, TResult> stateMachine;
    private readonly RaftClient<TCommand, TResult> client;
    private readonly RemoteFeed<TState, TCommand, TResult> feed;

    internal RemoteClient(RequestSender sender, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        (this.sender, this.stateMachine) = (sender, stateMachine);
        client = new(new RemoteChannel<TState, TCommand, TResult>(sender, stateMachine, isInline: true), continuesOnThreadPool: true);
        Streams = new(new RemoteChannel<TState, TCommand, TResult>(sender, stateMachine, isInline: false));
        feed = new(sender, stateMachine);
    }

    /// <summary>Runs <c>ProposeTo</c> for this client.</summary>
    internal CommandStreams<TCommand, TResult> Streams { get; }

    /// <summary>The node to which requests go at the moment: the leader if it can be reached. Null while none is connected.</summary>
    public NodeId? CurrentNode => sender.Route.Connection?.Node;

    /// <summary>Called with the identity of the cluster that has answered, before the answer is used. By default null: no check.</summary>
    /// <remarks>
    /// The identity is a number other than 0. It changes only if the cluster is founded anew, recovered or restored, and may then have
    /// lost data. An exception ends the request or observation, and reaches its caller. Called on any thread, also on several at once.
    /// It must not block. Set it before the first request.
    /// </remarks>
    /// <exception cref="InvalidOperationException">It is set after the client has used an answer without a check.</exception>
    public Action<ulong>? CheckClusterIdentity
    {
        get => sender.CheckClusterIdentity;
        set => sender.CheckClusterIdentity = value;
    }

    /// <summary>Observes the whole state, like a query. Each value must fit into a frame, 4 MiB by default.</summary>
    public IObservable<(LogIndex Index, TState State)> States => Observe(new Wire.Query(), stateMachine.StateSerializer);

    /// <summary>Proposes a command and returns its result. Retries at any node if necessary, and never applies the command twice.</summary>
    /// <param name="command">The command for the state machine.</param>
    /// <param name="cancellationToken">Ends the wait and the retries. The command may have been applied, or still be applied later.</param>
    /// <exception cref="CommandFailedException">The state machine threw an exception for the command.</exception>
    /// <exception cref="RaftRequestException">
    /// The command was rejected. Or it is unknown whether it was applied, because <see cref="RemoteClientOptions.RequestTimeout"/> has
    /// passed, a retry was rejected, or the cluster has dropped the session during the retries. The message says why.
    /// </exception>
    /// <exception cref="ResultLostException">
    /// The command was applied, but its result cannot be serialized, does not fit into a frame, cannot be read by this client, or was not
    /// kept for a repeated request.
    /// </exception>
    /// <exception cref="ArgumentException">The command cannot be serialized. Nothing was sent.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed. The command may have been applied.</exception>
    /// <remarks>
    /// §6.3. If one call has returned a result before another begins, then its command is applied first. Calls that overlap are
    /// applied in any order, even if one thread makes them. For commands in a given order, use <c>commands.ProposeTo(client)</c>.
    /// The task completes without the thread pool, also after retries and reconnections. Code after the <c>await</c> runs on the pool,
    /// or in its own context.
    /// </remarks>
    public Task<TResult> ProposeAsync(TCommand command, CancellationToken cancellationToken = default) =>
        Propose(command, idempotencyKey: null, cancellationToken);

    /// <summary>Proposes a command that is applied once, even if another call or another process repeats it with the same key.</summary>
    /// <param name="command">The command for the state machine. It is ignored if the key is known.</param>
    /// <param name="idempotencyKey">
    /// Not empty. Another call may repeat the request if it begins within half of <see cref="ProtocolSettings.IdempotencyKeyLifetime"/>
    /// after the first one. A call that takes so long that the cluster may have forgotten the key ends with an unknown outcome.
    /// </param>
    /// <param name="cancellationToken">Ends the wait and the retries. The command may have been applied, or still be applied later.</param>
    /// <exception cref="ArgumentException">The key is null or empty, or contains half a surrogate pair.</exception>
    /// <inheritdoc cref="ProposeAsync(TCommand, CancellationToken)"/>
    public Task<TResult> ProposeAsync(TCommand command, string idempotencyKey, CancellationToken cancellationToken = default)
    {
        CommandKey.ThrowIfInvalid(idempotencyKey);
        return Propose(command, idempotencyKey, cancellationToken);
    }

    /// <summary>Runs a query linearizably: the state includes all commands that completed before the call, in any process.</summary>
    /// <param name="query">A query that the nodes offer.</param>
    /// <param name="argument">Its argument.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The read has timed out, or the query is unknown, failed or too large.</exception>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    /// <remarks>§6.4. Adds no entry to the log.</remarks>
    public Task<T> ReadAsync<TArgument, T>(
        RemoteQuery<TState, TArgument, T> query, TArgument argument, CancellationToken cancellationToken = default) =>
        ReadAsync(Encode(query, argument), query.ResultSerializer, cancellationToken);

    /// <summary>Reads the whole state linearizably. It must fit into a frame, 4 MiB by default; for larger ones, use a query.</summary>
    /// <exception cref="RaftRequestException">The read has timed out, or the state is too large.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    public Task<TState> ReadStateAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(new Wire.Query(), stateMachine.StateSerializer, cancellationToken);

    /// <summary>Runs a query on the state of one node, also without a quorum. <b>That state may be arbitrarily old.</b></summary>
    /// <returns>The index of the last entry in that state, and the result. A higher index means a newer state.</returns>
    /// <exception cref="RaftRequestException">No node has answered in time, or the query is unknown, failed or too large.</exception>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    public Task<(LogIndex Index, T Result)> ReadStaleAsync<TArgument, T>(
        RemoteQuery<TState, TArgument, T> query, TArgument argument, CancellationToken cancellationToken = default) =>
        sender.ReadAsync(
            new() { ReadStale = Encode(query, argument) }, reply => Decode(reply.Value, query.ResultSerializer), cancellationToken);

    /// <summary>Observes the result of a query: its current value, read linearizably, and then its changes, each with its index.</summary>
    /// <remarks>
    /// Values never go back in time, also across fail-overs. Of changes in quick succession only the last may arrive. Without a leader
    /// nothing arrives, so silence does not prove that a value is still current. Observers run on the thread pool, one value at a time.
    /// Fails with a <see cref="RaftRequestException"/> if a node rejects the query or a value cannot be read, and completes when the client
    /// is disposed. An observer that throws is unsubscribed, and its exception is written to standard error. A value is repeated if only
    /// members have changed that this client does not know.
    /// </remarks>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    public IObservable<(LogIndex Index, T Result)> Observe<TArgument, T>(RemoteQuery<TState, TArgument, T> query, TArgument argument) =>
        Observe(Encode(query, argument), query.ResultSerializer);

    /// <summary>Observes the feed: the state, and then every applied command with its result, in order, once and without a gap.</summary>
    /// <param name="after">The position of the last item that the subscriber has processed. With null it begins with a reset.</param>
    /// <param name="allowReset">
    /// With false, the feed fails instead of any reset but that first one, with <see cref="RejectionCause.ResetRequired"/>.
    /// </param>
    /// <returns>
    /// A cold observable, which completes when the client is disposed. It fails with a <see cref="RaftRequestException"/> if a node rejects
    /// the client or the filter, or if a state or a command cannot be read. A result that cannot be sent or read is marked as missing.
    /// A new subscription fails with <see cref="RejectionCause.TooManySubscribers"/> if all connected nodes, or this process, lack room.
    /// </returns>
    /// <remarks>
    /// The subscription moves between the nodes, and waits while none can be reached. It accepts a reset only when the cluster has a leader
    /// and no connected node has delivered the next command. A state may be larger than a frame. Observers run on threads of RxRaft, one
    /// item at a time. A slow one delays nothing else and skips nothing, until it is behind by <see cref="Limits.MaxFeedCommands"/>
    /// or <see cref="Limits.MaxFeedBytes"/>. One that throws is unsubscribed, and its exception is written to standard error.
    /// </remarks>
    public IObservable<FeedItem<TState, TCommand, TResult>> Changes(FeedPosition? after = null, bool allowReset = true) =>
        feed.Observe(filter: null, after, allowReset);

    /// <summary>Observes a part of the feed, which the node selects. Marks carry the position past the other commands.</summary>
    /// <param name="filter">A filter that the nodes offer.</param>
    /// <param name="argument">Its argument.</param>
    /// <param name="after">The position of the last item that the subscriber has processed. With null it begins with a reset.</param>
    /// <param name="allowReset">With false, the feed fails instead of any reset but that first one.</param>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    /// <inheritdoc cref="Changes(FeedPosition?, bool)"/>
    public IObservable<FeedItem<TState, TCommand, TResult>> Changes<TArgument>(
        RemoteFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null,
        bool allowReset = true) =>
        feed.Observe(Encode(filter, argument), after, allowReset);

    /// <summary>Reads the feed with <c>await foreach</c>, for a subscriber that awaits its own work.</summary>
    /// <param name="after">The position of the last item that the subscriber has processed. With null it begins with a reset.</param>
    /// <param name="allowReset">With false, the feed fails instead of any reset but that first one.</param>
    /// <param name="cancellationToken">Ends the enumeration with an <see cref="OperationCanceledException"/>.</param>
    /// <returns>Each enumeration is a subscription like one of <see cref="Changes(FeedPosition?, bool)"/>, and ends as that does.</returns>
    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadChangesAsync(
        FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default) =>
        feed.ReadAsync(filter: null, after, allowReset, cancellationToken);

    /// <summary>Reads a part of the feed, which the node selects, with <c>await foreach</c>.</summary>
    /// <param name="filter">A filter that the nodes offer.</param>
    /// <param name="argument">Its argument.</param>
    /// <param name="after">The position of the last item that the subscriber has processed. With null it begins with a reset.</param>
    /// <param name="allowReset">With false, the feed fails instead of any reset but that first one.</param>
    /// <param name="cancellationToken">Ends the enumeration with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ArgumentException">The argument cannot be serialized.</exception>
    /// <inheritdoc cref="ReadChangesAsync(FeedPosition?, bool, CancellationToken)"/>
    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadChangesAsync<TArgument>(
        RemoteFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null, bool allowReset = true,
        CancellationToken cancellationToken = default) =>
        feed.ReadAsync(Encode(filter, argument), after, allowReset, cancellationToken);

    /// <summary>Ends all requests and observations, and closes the connections.</summary>
    public ValueTask DisposeAsync() => sender.DisposeAsync();

    private static Wire.Query Encode<TArgument, T>(RemoteQuery<TState, TArgument, T> query, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(query);
        return new() { Name = query.Name, Argument = query.ArgumentSerializer.ToByteString(argument, nameof(argument)) };
    }

    private static Wire.Query Encode<TArgument>(RemoteFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(filter);
        return new() { Name = filter.Name, Argument = filter.ArgumentSerializer.ToByteString(argument, nameof(argument)) };
    }

    private static (LogIndex Index, T Result) Decode<T>(Wire.Value value, ISerializer<T> serializer) =>
        (new(value.Index), serializer.ReadAnswer(value.Value_.Memory));

    private Task<TResult> Propose(TCommand command, string? idempotencyKey, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(command);
        return client.Propose(command, idempotencyKey, cancellationToken);
    }

    private Task<T> ReadAsync<T>(Wire.Query query, ISerializer<T> serializer, CancellationToken cancellationToken) =>
        sender.ReadAsync(new() { Read = query }, reply => serializer.ReadAnswer(reply.Value.Value_.Memory), cancellationToken);

    private IObservable<(LogIndex, T)> Observe<T>(Wire.Query query, ISerializer<T> serializer) =>
        Observable.Create<(LogIndex, T)>((observer, unsubscribed) =>
            sender.ObserveAsync(new() { Observe = query }, reply => Decode(reply.Value, serializer), observer.OnNext, unsubscribed))
            .Guard($"{nameof(RemoteClient)}.{(query.Name.Length == 0 ? nameof(States) : nameof(Observe))}");
}
