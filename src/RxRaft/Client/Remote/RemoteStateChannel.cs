using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;

namespace RxRaft;

/// <summary>The way from a client to a state machine at the nodes in other processes.</summary>
internal sealed class RemoteStateChannel<TState> : IStateChannel<TState>
{
    private readonly IStateMachine<TState> stateMachine;
    private readonly RemoteFeed<TState> feed;
    private readonly ConcurrentDictionary<string, RemoteObservations> observations = [];

    public RemoteStateChannel(RaftClient owner, RequestSender sender, IStateMachine<TState> stateMachine)
    {
        (Owner, Sender, this.stateMachine) = (owner, sender, stateMachine);
        Commands = new RemoteChannel<TState>(sender, stateMachine);
        Serializers = QuerySerializers.Of(stateMachine);
        Abandoned = AbandonedCommands.Create(Commands);
        Observables = new(
            sender, Abandoned, sender.Network.Workers, sender.Options.RequestTimeout,
            (stream, failure) => ReportFailure($"{nameof(RaftClient)}.{stream}", failure));
        feed = new(sender, stateMachine);
        SharedFeed = new(feed, sender);
    }

    public RaftClient Owner { get; }

    public RequestSender Sender { get; }

    /// <summary>The change feed for all pages of a web server.</summary>
    public SharedFeed<TState> SharedFeed { get; }

    public ICommandChannel<TState> Commands { get; }

    public AbandonedCommands Abandoned { get; }

    public RequestObservables Observables { get; }

    public QuerySerializers Serializers { get; }

    public INodeTelemetry? Telemetry => null;

    public int FeatureLevel => Sender.FeatureLevel;

    public IObservable<int> FeatureLevelChanges => Sender.Pool.Observers.ObserveFeatureLevel(Sender.MachineName);

    public bool CanBlock => Sender.Network.Workers.IsConcurrent;

    private PreparedView<TState, TState> WholeState => field ??= new(RaftQuery.ForWholeState(stateMachine.StateSerializer), Serializers);

    /// <summary>Returns the channel of a remote client; null for any other client.</summary>
    public static RemoteStateChannel<TState>? Find(IRaftClient<TState> client) =>
        (client as StateMachineClient<TState>)?.Channel as RemoteStateChannel<TState>;

    public Task<T> ReadAsync<T>(PreparedView<TState, T> view, Deadline? deadline, CancellationToken cancellationToken) =>
        Sender.ReadAsync(new() { Read = view.Encode() }, reply => view.Decode(reply.Value), cancellationToken, deadline);

    public Task<(LogIndex Index, T Result)> ReadStaleAsync<T>(PreparedView<TState, T> view, CancellationToken cancellationToken) =>
        Sender.ReadAsync(
            new() { ReadStale = view.Encode() }, reply => (new LogIndex(reply.Value.Index), view.Decode(reply.Value)), cancellationToken);

    public Task<TState> ReadStateAsync(Deadline? deadline, CancellationToken cancellationToken) =>
        ReadAsync(WholeState, deadline, cancellationToken);

    public Task<(LogIndex Index, TState State)> ReadStaleStateAsync(CancellationToken cancellationToken) =>
        ReadStaleAsync(WholeState, cancellationToken);

    public IRaftObservable<T> Observe<T>(PreparedView<TState, T> view) => Observe(view, nameof(Observe));

    public IRaftObservable<TState> ObserveStates() => Observe(WholeState, nameof(IRaftClient<>.States));

    public IObservable<FeedItem<TState>> ObserveFeed(QueryCall? filter, FeedPosition? after, bool allowReset) =>
        feed.Observe(filter?.Encode(), after, allowReset);

    public IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        QueryCall? filter, FeedPosition? after, bool allowReset, CancellationToken cancellationToken) =>
        feed.ReadAsync(filter?.Encode(), after, allowReset, cancellationToken);

    public void ReportFailure(string stream, Exception failure) => Sender.ReportObserverFailure(stream, failure);

    /// <summary>Makes one attempt to renew leases. Its task completes on the client's loop, so it does not need the thread pool.</summary>
    public Task<RequestOutcome<ReadOnlyMemory<byte>>> TryRenewAsync(byte[] request, CancellationToken cancellationToken)
    {
        var attempt = new AwaitedRequest<ReadOnlyMemory<byte>>(request: default, TaskCreationOptions.None)
        {
            Deadline = Sender.CreateDeadline(),
            CancellationToken = cancellationToken,
        };
        Sender.Send(new() { Renew = UnsafeByteOperations.UnsafeWrap(request) }, static reply => reply.Value.Value_.Memory, attempt);
        return attempt.Task;
    }

    /// <summary>Sends a command to the <see cref="StateCall{TState}"/> of a node, instead of the log. It is repeated like a read.</summary>
    public Task<ReadOnlyMemory<byte>> CallAsync(ICommand<TState> command, CancellationToken cancellationToken) => Sender.ReadAsync(
        new() { Call = stateMachine.CommandSerializer.ToByteString(command, nameof(command)) },
        static reply => reply.Value.Value_.Memory, cancellationToken);

    private RemoteObservable<TState, T> Observe<T>(PreparedView<TState, T> view, string stream)
    {
        var names = string.Join('\n', view.Calls.Select(call => call.Name).Distinct().Order(StringComparer.Ordinal));
        return new(view, Sender, observations.GetOrAdd(names, _ => new(Sender)), Observables, stream);
    }
}
