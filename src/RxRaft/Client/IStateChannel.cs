using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The way from a client to one state machine: through the node in this process, or over the network. Thread-safe.</summary>
/// <remarks><see cref="IRaftClient{TState}"/> has the rules for the members with the same names.</remarks>
internal interface IStateChannel<TState> : IStreamContext
{
    ICommandChannel<TState> Commands { get; }

    AbandonedCommands Abandoned { get; }

    RequestObservables Observables { get; }

    QuerySerializers Serializers { get; }

    /// <summary>Measures commands; null at a remote client, and without a host.</summary>
    INodeTelemetry? Telemetry { get; }

    int FeatureLevel { get; }

    IObservable<int> FeatureLevelChanges { get; }

    /// <param name="deadline">Null if the request begins now.</param>
    Task<T> ReadAsync<T>(PreparedView<TState, T> view, Deadline? deadline, CancellationToken cancellationToken);

    Task<(LogIndex Index, T Result)> ReadStaleAsync<T>(PreparedView<TState, T> view, CancellationToken cancellationToken);

    /// <param name="deadline">Null if the request begins now.</param>
    Task<TState> ReadStateAsync(Deadline? deadline, CancellationToken cancellationToken);

    Task<(LogIndex Index, TState State)> ReadStaleStateAsync(CancellationToken cancellationToken);

    IRaftObservable<T> Observe<T>(PreparedView<TState, T> view);

    IRaftObservable<TState> ObserveStates();

    /// <param name="filter">Null for the whole feed.</param>
    IObservable<FeedItem<TState>> ObserveFeed(QueryCall? filter, FeedPosition? after, bool allowReset);

    /// <param name="filter">Null for the whole feed.</param>
    IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        QueryCall? filter, FeedPosition? after, bool allowReset, CancellationToken cancellationToken);
}
