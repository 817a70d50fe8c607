using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The way from a client to a state machine at the node in the same process.</summary>
internal sealed class NodeChannel<TState> : IStateChannel<TState>
{
    private readonly StateMachineNode<TState> node;
    private readonly NodeRuntime runtime;
    private readonly LocalQueries<TState> queries;

    public NodeChannel(StateMachineNode<TState> node, LocalChannel<TState> commands)
    {
        (this.node, runtime, Commands) = (node, node.Runtime, commands);
        Abandoned = AbandonedCommands.Create(Commands);
        Observables = new(runtime.Clients, Abandoned, runtime.Threads.Observers, runtime.Options.RequestTimeout, ReportFailure);
        queries = new(node.Queries, node.LiveQueries, runtime.Clients.Internal, runtime.Threads.Observers, Observables);
    }

    public ICommandChannel<TState> Commands { get; }

    public AbandonedCommands Abandoned { get; }

    public RequestObservables Observables { get; }

    public QuerySerializers Serializers => node.Queries.Serializers;

    public INodeTelemetry? Telemetry => node.Telemetry;

    public int FeatureLevel => FindFeatureLevel(node.State) ?? 1;

    public IObservable<int> FeatureLevelChanges
    {
        get
        {
            var known = runtime.Observers.ObserveSteps(FindFeatureLevel).Where(level => level is not null);
            return runtime.Observers.Guard(known.Select(level => level!.Value));
        }
    }

    public bool CanBlock => runtime.Threads.Observers.IsConcurrent;

    public async Task<T> ReadAsync<T>(PreparedView<TState, T> view, Deadline? deadline, CancellationToken cancellationToken) =>
        (await queries.ReadAsync(view, () => node.ReadAsync(_ => node.LatestState, deadline, cancellationToken)).ContinueInline()).Result;

    public Task<(LogIndex Index, T Result)> ReadStaleAsync<T>(PreparedView<TState, T> view, CancellationToken cancellationToken) =>
        queries.ReadAsync(view, () => ReadStaleStateAsync(cancellationToken));

    public Task<TState> ReadStateAsync(Deadline? deadline, CancellationToken cancellationToken) =>
        node.ReadAsync(state => state, deadline, cancellationToken);

    public Task<(LogIndex Index, TState State)> ReadStaleStateAsync(CancellationToken cancellationToken) =>
        runtime.Clients.Repeat(_ => Task.FromResult(TryReadStale()), cancellationToken);

    public IRaftObservable<T> Observe<T>(PreparedView<TState, T> view) => queries.Observe(view);

    public IRaftObservable<TState> ObserveStates() => queries.ObserveStates(node.StateMachine.StateSerializer);

    public IObservable<FeedItem<TState>> ObserveFeed(QueryCall? filter, FeedPosition? after, bool allowReset) =>
        LocalSubscription<TState>.Observe(node.Feed, after, allowReset, queries.Prepare(filter));

    public IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        QueryCall? filter, FeedPosition? after, bool allowReset, CancellationToken cancellationToken) =>
        LocalSubscription<TState>.Enumerate(node.Feed, after, allowReset, queries.Prepare(filter), cancellationToken);

    public void ReportFailure(string stream, Exception failure) => runtime.Observers.ReportFailure(stream, failure);

    /// <remarks>A level that is not committed may still be replaced by a lower one.</remarks>
    private int? FindFeatureLevel(NodeState state) =>
        state.HasCommittedEntry ? Math.Max(1, state.CommittedMetadata.GetFeatureLevel(node.MachineName)) : null;

    private RequestOutcome<(LogIndex Index, TState State)> TryReadStale() => node.TrustedState is { } latest
        ? new RequestOutcome<(LogIndex, TState)>.Applied(latest)
        : new RequestOutcome<(LogIndex, TState)>.Unknown();
}
