using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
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
    private readonly RequestObservables observables;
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
        observables = new(
            sender, sender.Network.Workers, sender.Options.RequestTimeout,
            (stream, failure) => sender.ReportObserverFailure($"{nameof(RaftClient)}.{stream}", failure));
        feed = new(sender, stateMachine);
        SharedFeed = new(feed, sender);
    }

    /// <summary>The node to which requests go at the moment: the leader if it can be reached. Null without a connection.</summary>
    public NodeId? CurrentNode => sender.Route.Connection?.Node;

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
    public IRaftObservable<TState> States => LazyInitializer.EnsureInitialized(ref field, () => Observe(WholeState, nameof(States)));

    bool IStreamContext.CanBlock => sender.Network.Workers.IsConcurrent;

    internal RequestSender Sender => sender;

    /// <summary>The feed for all pages of a web server.</summary>
    internal SharedFeed<TState, TCommand, TResult> SharedFeed { get; }

    private PreparedView<TState, TState> WholeState => field ??= new(RaftQuery.ForWholeState(stateMachine.StateSerializer), serializers);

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
        StartProposal(command, key: null, CommandProposer<TCommand, TResult>.WholeResult, onTimeout: null, cancellationToken);

    /// <inheritdoc/>
    public Task<TResult> ProposeAsync(TCommand command, string idempotencyKey, CancellationToken cancellationToken = default)
    {
        CommandKey.ThrowIfInvalid(idempotencyKey);
        return StartProposal(command, idempotencyKey, CommandProposer<TCommand, TResult>.WholeResult, onTimeout: null, cancellationToken);
    }

    /// <inheritdoc/>
    public IObservable<TResult> Propose(TCommand command) =>
        CreateProposal(command, key: null, CommandProposer<TCommand, TResult>.WholeResult);

    /// <inheritdoc/>
    public IObservable<TResult> Propose(TCommand command, string idempotencyKey)
    {
        CommandKey.ThrowIfInvalid(idempotencyKey);
        return CreateProposal(command, idempotencyKey, CommandProposer<TCommand, TResult>.WholeResult);
    }

    /// <inheritdoc/>
    public Task<T> ReadAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default) =>
        ReadAsync(Prepare(view), cancellationToken);

    /// <inheritdoc/>
    public IObservable<T> Read<T>(IRaftView<TState, T> view)
    {
        var prepared = Prepare(view);
        return observables.Request(token => ReadAsync(prepared, token), key: prepared, nameof(Read));
    }

    /// <inheritdoc/>
    public Task<TState> ReadStateAsync(CancellationToken cancellationToken = default) => ReadAsync(WholeState, cancellationToken);

    /// <inheritdoc/>
    public Task<(LogIndex Index, T Result)> ReadStaleAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default)
    {
        var prepared = Prepare(view);
        return sender.ReadAsync(
            new() { ReadStale = prepared.Encode() }, reply => (new LogIndex(reply.Value.Index), prepared.Decode(reply.Value)),
            cancellationToken);
    }

    /// <inheritdoc/>
    /// <remarks>A value is repeated if only members have changed that this client does not know.</remarks>
    public IRaftObservable<T> Observe<T>(IRaftView<TState, T> view) => Observe(Prepare(view), nameof(Observe));

    /// <inheritdoc/>
    /// <remarks>
    /// The subscription moves between the nodes, and waits while none can be reached. It accepts a reset only when the cluster has a leader
    /// and no connected node has delivered the next command. A state may be larger than a frame. Observers run on threads of RxRaft, one
    /// item at a time. A slow one delays nothing else and skips nothing, until it is behind by <see cref="Limits.MaxFeedCommands"/>
    /// or <see cref="Limits.MaxFeedBytes"/>. One that throws is unsubscribed, and reported to the log or standard error.
    /// </remarks>
    public IObservable<FeedItem<TState, TCommand, TResult>> ObserveChanges(FeedPosition? after = null, bool allowReset = true) =>
        ProtectFeed(key: new(), feed.Observe(filter: null, after, allowReset));

    /// <inheritdoc/>
    public IObservable<FeedItem<TState, TCommand, TResult>> ObserveChanges<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null,
        bool allowReset = true) =>
        ProtectFeed(key: filter, feed.Observe(Encode(filter, argument), after, allowReset));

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

    private PreparedView<TState, T> Prepare<T>(IRaftView<TState, T> view)
    {
        var prepared = new PreparedView<TState, T>(view, serializers);
        if (sender is { Part: null, Options.OnQuery: { } onQuery })
            foreach (var call in prepared.Calls) onQuery(call.Definition!);
        return prepared;
    }

    private Wire.Query Encode<TArgument>(FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument)
    {
        ArgumentNullException.ThrowIfNull(filter);
        if (sender.Part is null) sender.Options.OnQuery?.Invoke(filter);
        return new() { Name = filter.Name, Argument = serializers.ForArgument(filter).ToByteString(argument, nameof(argument)) };
    }

    private protected IObservable<T> CreateProposal<T>(TCommand command, string? key, Func<Type, TResult, T> select)
    {
        ArgumentNullException.ThrowIfNull(command);
        return observables.Propose(onTimeout => StartProposal(command, key, select, onTimeout, CancellationToken.None));
    }

    private protected Task<T> StartProposal<T>(
        TCommand command, string? key, Func<Type, TResult, T> select, TimeoutHandler? onTimeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(command);
        return client.Propose(command, key, select, onTimeout, cancellationToken);
    }

    private Task<T> ReadAsync<T>(PreparedView<TState, T> view, CancellationToken cancellationToken) =>
        sender.ReadAsync(new() { Read = view.Encode() }, reply => view.Decode(reply.Value), cancellationToken);

    private RemoteObservable<TState, T> Observe<T>(PreparedView<TState, T> view, string stream)
    {
        var names = string.Join('\n', view.Calls.Select(call => call.Name).Distinct().Order(StringComparer.Ordinal));
        return new(view, sender, observations.GetOrAdd(names, _ => new(sender)), observables, stream);
    }

    private IObservable<T> ProtectFeed<T>(object key, IObservable<T> items) => observables.Protect(items, key, nameof(ObserveChanges));
}
