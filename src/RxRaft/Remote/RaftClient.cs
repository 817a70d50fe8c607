using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;

namespace RxRaft;

/// <summary>Creates clients for processes outside a Raft cluster. In a host, use <c>AddRaftClient</c>.</summary>
public static class RaftClient
{
    /// <summary>Creates a client, which connects in the background and keeps reconnecting. The cluster need not run yet.</summary>
    /// <param name="options">The cluster and its addresses.</param>
    /// <param name="stateMachine">That of the nodes, in any version. The client uses only its serializers and feature levels.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    public static RaftClient<TState, TCommand, TResult> Connect<TState, TCommand, TResult>(
        RaftClientOptions options, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        return Create(new RequestSender(Validate(options), ClientVersion.Of(stateMachine)), stateMachine);
    }

    /// <inheritdoc cref="Connect{TState, TCommand, TResult}"/>
    public static RaftClient<TState> Connect<TState>(
        RaftClientOptions options, IStateMachine<TState, ICommand<TState>, RaftResult> stateMachine) =>
        (RaftClient<TState>)Connect<TState, ICommand<TState>, RaftResult>(options, stateMachine);

    /// <summary>Creates a client of one part, with connections of its own. It need not know the main state machine.</summary>
    /// <param name="options">The cluster and its addresses.</param>
    /// <param name="part">That of the nodes, in any version.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    public static RaftClient<TState, TCommand, TResult> ConnectToPart<TState, TCommand, TResult>(
        RaftClientOptions options, RaftPart<TState, TCommand, TResult> part)
    {
        var wirePart = Encode(part);
        var version = ClientVersion.Of(NoStateMachine.Instance) with { Parts = [part.Support] };
        return Create(new RequestSender(Validate(options), version) { Part = wirePart }, part.StateMachine);
    }

    /// <inheritdoc cref="ConnectToPart{TState, TCommand, TResult}"/>
    public static RaftClient<TState> ConnectToPart<TState>(
        RaftClientOptions options, RaftPart<TState, ICommand<TState>, RaftResult> part) =>
        (RaftClient<TState>)ConnectToPart<TState, ICommand<TState>, RaftResult>(options, part);

    /// <summary>Creates a client of the class that suits a state machine.</summary>
    internal static RaftClient<TState, TCommand, TResult> Create<TState, TCommand, TResult>(
        RequestSender sender, IStateMachine<TState, TCommand, TResult> stateMachine) => TypedCommands.AreUsedBy<TState, TCommand, TResult>()
        ? (RaftClient<TState, TCommand, TResult>)(object)new RaftClient<TState>(sender, stateMachine.AsTyped())
        : new(sender, stateMachine);

    /// <summary>Creates a client of a part, on the connections of another client.</summary>
    internal static RaftClient<TState, TCommand, TResult> ForPart<TState, TCommand, TResult>(
        RequestSender sender, RaftPart<TState, TCommand, TResult> part) => Create(sender.ForPart(Encode(part)), part.StateMachine);

    private static Wire.Part Encode<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part)
    {
        ArgumentNullException.ThrowIfNull(part);
        var machine = part.StateMachine;
        return new() { Name = part.Name, MinFeatureLevel = machine.MinFeatureLevel, MaxFeatureLevel = machine.MaxFeatureLevel };
    }

    private static RaftClientOptions Validate(RaftClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return options.Resolve().Match(
            valid => valid, problems => throw new ArgumentException(string.Join("; ", problems), nameof(options)));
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
public class RaftClient<TState, TCommand, TResult> : IRaftClient<TState, TCommand, TResult>, IStreamContext, IAsyncDisposable
{
    private readonly RequestSender sender;
    private readonly IStateMachine<TState, TCommand, TResult> stateMachine;
    private readonly QuerySerializers serializers;
    private readonly CommandProposer<TCommand, TResult> client;
    private readonly RemoteFeed<TState, TCommand, TResult> feed;
    private readonly CommandStreams<TCommand, TResult> streams;
    private readonly ConcurrentDictionary<string, RemoteObservations> observations = [];
    private readonly ConcurrentDictionary<(PartSupport Version, Type Types), object> parts = [];        // each has a session

    internal RaftClient(RequestSender sender, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        (this.sender, this.stateMachine) = (sender, stateMachine);
        var channel = new RemoteChannel<TState, TCommand, TResult>(sender, stateMachine);
        serializers = QuerySerializers.Of(stateMachine);
        client = new(channel);
        streams = new(channel);
        feed = new(sender, stateMachine);
        SharedFeed = new(feed, sender);
    }

    /// <summary>The node to which requests go at the moment: the leader if it can be reached. None without a connection.</summary>
    public Option<NodeId> CurrentNode => (sender.Route.Connection?.Node).ToOption();

    /// <summary>The condition of each address, configured or learned: the current value and every change.</summary>
    /// <remarks>It follows the rules of the streams of a <see cref="RaftNode"/>. After a disposal it is empty, and completes.</remarks>
    public IObservable<IReadOnlyList<ConnectionStatus>> Connections => sender.Pool.Observers.Connections;

    /// <summary>The problems with the client's own certificates, oldest first: the current value and every change.</summary>
    /// <remarks>
    /// They are <see cref="AlarmKind.CertificateExpiring"/> and <see cref="AlarmKind.CertificateRefused"/>, as in
    /// <see cref="RaftNode.Alarms"/>. The certificates are checked every second, first after one. It completes after a disposal.
    /// </remarks>
    public IObservable<IReadOnlyList<Alarm>> Alarms => sender.Pool.Observers.Alarms;

    /// <summary>A shallow copy of the options with which the client was created, also by <c>AddRaftClient</c>.</summary>
    public RaftClientOptions Options => sender.Options.Copy();

    /// <summary>Called with the identity of the cluster that has answered, before the answer is used. By default null.</summary>
    /// <remarks>
    /// The client itself keeps to its first cluster, and follows only a restore or a recovery. This is for an application that must not
    /// continue even then. While a query is observed, the function also gets the identity of a
    /// cluster that was founded anew at most of the addresses. An exception ends the request or observation, and reaches its caller.
    /// Called on any thread, also on several at once. It must not block. Set it before the first request.
    /// </remarks>
    /// <exception cref="InvalidOperationException">It is set after the client has used an answer without a check.</exception>
    [Experimental("RXRAFT002")]
    public Action<ClusterIdentity>? CheckClusterIdentity
    {
        get => sender.CheckClusterIdentity;
        set => sender.CheckClusterIdentity = value;
    }

    /// <inheritdoc/>
    public IObservable<(LogIndex Index, TState State)> States => Observe(new Wire.Query(), stateMachine.StateSerializer);

    bool IStreamContext.CanBlock => sender.Network.Workers.IsConcurrent;

    internal RequestSender Sender => sender;

    /// <summary>The feed for all pages of a web server.</summary>
    internal SharedFeed<TState, TCommand, TResult> SharedFeed { get; }

    /// <summary>Returns the client of a part of the same cluster.</summary>
    /// <param name="part">That of the nodes, in any version.</param>
    /// <returns>Always the same object for a part. It uses the connections of this client, and ends with it.</returns>
    public IRaftClient<TPartState, TPartCommand, TPartResult> GetPart<TPartState, TPartCommand, TPartResult>(
        RaftPart<TPartState, TPartCommand, TPartResult> part)
    {
        ArgumentNullException.ThrowIfNull(part);
        var found = parts.GetOrAdd((part.Support, part.GetType()), _ => RaftClient.ForPart(sender, part));
        return (IRaftClient<TPartState, TPartCommand, TPartResult>)found;
    }

    /// <inheritdoc cref="GetPart{TPartState, TCommand, TResult}"/>
    public IRaftClient<TPartState> GetPart<TPartState>(RaftPart<TPartState, ICommand<TPartState>, RaftResult> part) =>
        (IRaftClient<TPartState>)GetPart<TPartState, ICommand<TPartState>, RaftResult>(part);

    /// <inheritdoc/>
    /// <remarks>
    /// The task completes without the thread pool, also after retries and reconnections. Code after the <c>await</c> runs on the pool,
    /// or in its own context.
    /// </remarks>
    public Task<TResult> ProposeAsync(TCommand command, CancellationToken cancellationToken = default) =>
        Propose(command, key: null, CommandProposer<TCommand, TResult>.WholeResult, cancellationToken);

    /// <inheritdoc/>
    public Task<TResult> ProposeAsync(TCommand command, string idempotencyKey, CancellationToken cancellationToken = default)
    {
        CommandKey.ThrowIfInvalid(idempotencyKey);
        return Propose(command, idempotencyKey, CommandProposer<TCommand, TResult>.WholeResult, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<T> ReadAsync<TArgument, T>(
        RaftQuery<TState, TArgument, T> query, TArgument argument, CancellationToken cancellationToken = default) =>
        ReadAsync(Encode(query, argument), serializers.ForResult(query), cancellationToken);

    /// <inheritdoc/>
    public Task<TState> ReadStateAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(new Wire.Query(), stateMachine.StateSerializer, cancellationToken);

    /// <inheritdoc/>
    public Task<(LogIndex Index, T Result)> ReadStaleAsync<TArgument, T>(
        RaftQuery<TState, TArgument, T> query, TArgument argument, CancellationToken cancellationToken = default) =>
        sender.ReadAsync(
            new() { ReadStale = Encode(query, argument) }, reply => Decode(reply.Value, serializers.ForResult(query)), cancellationToken);

    /// <inheritdoc/>
    /// <remarks>A value is repeated if only members have changed that this client does not know.</remarks>
    public IObservable<(LogIndex Index, T Result)> Observe<TArgument, T>(RaftQuery<TState, TArgument, T> query, TArgument argument) =>
        Observe(Encode(query, argument), serializers.ForResult(query));

    /// <inheritdoc/>
    /// <remarks>
    /// The subscription moves between the nodes, and waits while none can be reached. It accepts a reset only when the cluster has a leader
    /// and no connected node has delivered the next command. A state may be larger than a frame. Observers run on threads of RxRaft, one
    /// item at a time. A slow one delays nothing else and skips nothing, until it is behind by <see cref="Limits.MaxFeedCommands"/>
    /// or <see cref="Limits.MaxFeedBytes"/>. One that throws is unsubscribed, and reported to the log or standard error.
    /// </remarks>
    public IObservable<FeedItem<TState, TCommand, TResult>> ObserveChanges(FeedPosition? after = null, bool allowReset = true) =>
        feed.Observe(filter: null, after, allowReset);

    /// <inheritdoc/>
    public IObservable<FeedItem<TState, TCommand, TResult>> ObserveChanges<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null,
        bool allowReset = true) =>
        feed.Observe(Encode(filter, argument), after, allowReset);

    /// <inheritdoc/>
    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadChangesAsync(
        FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default) =>
        feed.ReadAsync(filter: null, after, allowReset, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadChangesAsync<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null, bool allowReset = true,
        CancellationToken cancellationToken = default) =>
        feed.ReadAsync(Encode(filter, argument), after, allowReset, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<TResult> ProposeResumable(string name, Func<long, IAsyncEnumerable<TCommand>> getRemaining) =>
        streams.Resume(name, getRemaining);

    /// <inheritdoc/>
    public Task ForgetStreamAsync(string name, CancellationToken cancellationToken = default) => streams.Forget(name, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<TResult> ProposeInOrder(IAsyncEnumerable<TCommand> commands) => streams.Propose(commands);

    void IStreamContext.ReportFailure(string stream, Exception failure) => sender.ReportObserverFailure(stream, failure);

    /// <summary>Ends all requests and observations, and closes the connections.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Usage", "CA1816", Justification = "No derived class has a finalizer")]
    public ValueTask DisposeAsync() => sender.DisposeAsync();

    /// <summary>Makes one attempt to renew leases. Its task completes on the client's loop, so it does not need the thread pool.</summary>
    internal Task<RequestOutcome<ReadOnlyMemory<byte>>> TryRenewAsync(byte[] request, CancellationToken cancellationToken)
    {
        var attempt = new AwaitedRequest<ReadOnlyMemory<byte>>(request: default, TaskCreationOptions.None)
        {
            Deadline = sender.CreateDeadline(),
            CancellationToken = cancellationToken,
        };
        sender.Send(new() { Renew = UnsafeByteOperations.UnsafeWrap(request) }, static reply => reply.Value.Value_.Memory, attempt);
        return attempt.Task;
    }

    /// <summary>Sends a command to the <see cref="PartCall{TState}"/> of a node, instead of the log. It is repeated like a read.</summary>
    internal Task<ReadOnlyMemory<byte>> CallAsync(TCommand command, CancellationToken cancellationToken) => sender.ReadAsync(
        new() { Call = stateMachine.CommandSerializer.ToByteString(command, nameof(command)) },
        static reply => reply.Value.Value_.Memory, cancellationToken);

    private Wire.Query Encode<TArgument, T>(RaftQuery<TState, TArgument, T> query, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(query);
        query.RequireSerializable(serializers);
        if (sender.Part is null) sender.Options.OnQuery?.Invoke(query);
        return new() { Name = query.Name, Argument = serializers.ForArgument(query).ToByteString(argument, nameof(argument)) };
    }

    private Wire.Query Encode<TArgument>(FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(filter);
        if (sender.Part is null) sender.Options.OnQuery?.Invoke(filter);
        return new() { Name = filter.Name, Argument = serializers.ForArgument(filter).ToByteString(argument, nameof(argument)) };
    }

    private static (LogIndex Index, T Result) Decode<T>(Wire.Value value, ISerializer<T> serializer) =>
        (new(value.Index), serializer.ReadAnswer(value.Value_.Memory));

    private protected Task<T> Propose<T>(
        TCommand command, string? key, Func<Type, TResult, T> select, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(command);
        return client.Propose(command, key, select, cancellationToken);
    }

    private Task<T> ReadAsync<T>(Wire.Query query, ISerializer<T> serializer, CancellationToken cancellationToken) =>
        sender.ReadAsync(new() { Read = query }, reply => serializer.ReadAnswer(reply.Value.Value_.Memory), cancellationToken);

    private IObservable<(LogIndex, T)> Observe<T>(Wire.Query query, ISerializer<T> serializer) =>
        observations.GetOrAdd(query.Name, _ => new(sender))
            .Observe(new() { Observe = query, Part = sender.Part }, reply => Decode(reply.Value, serializer))
            .Guard(failure => sender.ReportObserverFailure(
                $"{nameof(RaftClient)}.{(query.Name.Length == 0 ? nameof(States) : nameof(Observe))}", failure));
}
