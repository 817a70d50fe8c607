using System.Collections.Generic;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The client of one state machine, at a node or in another process. Only its channel differs. Thread-safe.</summary>
internal sealed class StateMachineClient<TState> : IRaftClient<TState>, IStreamContext
{
    private readonly CommandProposer<TState> proposer;
    private readonly CommandStreams<TState> streams;
    private readonly INodeTelemetry? telemetry;

    public StateMachineClient(IStateChannel<TState> channel)
    {
        (Channel, telemetry) = (channel, channel.Telemetry);
        proposer = new(channel.Commands, channel.Abandoned);
        streams = new(channel.Commands, channel.Abandoned, telemetry is null ? null : MeasureAttempt);
    }

    public IStateChannel<TState> Channel { get; }

    public IRaftObservable<TState> States => LazyInitializer.EnsureInitialized(ref field, Channel.ObserveStates);

    public int FeatureLevel => Channel.FeatureLevel;

    public IObservable<int> FeatureLevelChanges => Channel.FeatureLevelChanges;

    public bool CanBlock => Channel.CanBlock;

    public Task<TResult> ProposeAsync<TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken = default) =>
        StartProposal(command, key: null, RaftResult.Select<TResult>, onTimeout: null, cancellationToken);

    public Task<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, string idempotencyKey, CancellationToken cancellationToken = default) =>
        StartProposal(command, CommandKey.Create(idempotencyKey), RaftResult.Select<TResult>, onTimeout: null, cancellationToken);

    public Task<object?> ProposeAsync(ICommand<TState> command, CancellationToken cancellationToken = default) =>
        StartProposal(command, key: null, RaftResult.SelectValue, onTimeout: null, cancellationToken);

    public Task<object?> ProposeAsync(ICommand<TState> command, string idempotencyKey, CancellationToken cancellationToken = default) =>
        StartProposal(command, CommandKey.Create(idempotencyKey), RaftResult.SelectValue, onTimeout: null, cancellationToken);

    public Task<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, RequestKey key, CancellationToken cancellationToken = default) =>
        StartProposal(command, CommandKey.Create(key), RaftResult.Select<TResult>, onTimeout: null, cancellationToken);

    public Task<object?> ProposeAsync(ICommand<TState> command, RequestKey key, CancellationToken cancellationToken = default) =>
        StartProposal(command, CommandKey.Create(key), RaftResult.SelectValue, onTimeout: null, cancellationToken);

    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, RequestKey key) =>
        CreateProposal(command, CommandKey.Create(key), RaftResult.Select<TResult>);

    public IObservable<object?> Propose(ICommand<TState> command, RequestKey key) =>
        CreateProposal(command, CommandKey.Create(key), RaftResult.SelectValue);

    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command) =>
        CreateProposal(command, key: null, RaftResult.Select<TResult>);

    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, string idempotencyKey) =>
        CreateProposal(command, CommandKey.Create(idempotencyKey), RaftResult.Select<TResult>);

    public IObservable<object?> Propose(ICommand<TState> command) => CreateProposal(command, key: null, RaftResult.SelectValue);

    public IObservable<object?> Propose(ICommand<TState> command, string idempotencyKey) =>
        CreateProposal(command, CommandKey.Create(idempotencyKey), RaftResult.SelectValue);

    public IAsyncEnumerable<TResult> ProposeInOrder<TResult>(IAsyncEnumerable<ICommand<TState, TResult>> commands) =>
        SingleRun.Protect(SelectAll(streams.Propose(commands), static result => result.Unwrap<TResult>(), isResumable: false));

    public IAsyncEnumerable<object?> ProposeInOrder(IAsyncEnumerable<ICommand<TState>> commands) =>
        SingleRun.Protect(SelectAll(streams.Propose(commands), static result => result.Value, isResumable: false));

    public IAsyncEnumerable<TResult> ProposeResumable<TResult>(
        string name, Func<long, IAsyncEnumerable<ICommand<TState, TResult>>> getRemaining) =>
        SelectAll(streams.Resume(name, getRemaining), static result => result.Unwrap<TResult>(), isResumable: true);

    public IAsyncEnumerable<object?> ProposeResumable(string name, Func<long, IAsyncEnumerable<ICommand<TState>>> getRemaining) =>
        SelectAll(streams.Resume(name, getRemaining), static result => result.Value, isResumable: true);

    public Task ForgetStreamAsync(string name, CancellationToken cancellationToken = default) => streams.Forget(name, cancellationToken);

    /// <summary>Makes one attempt of a command. After an unknown outcome, a second call may apply the command again.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the command may still be applied.</exception>
    /// <exception cref="ObjectDisposedException">The node or client had stopped before the call.</exception>
    public Task<RequestOutcome<RaftResult>> TryProposeAsync(ICommand<TState> command, CancellationToken cancellationToken = default) =>
        telemetry.MeasureAttempt(command, value => proposer.TryPropose(value, cancellationToken));

    public Task<T> ReadAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default) =>
        ReadAsync(Prepare(view), cancellationToken);

    public IObservable<T> Read<T>(IRaftView<TState, T> view)
    {
        var prepared = Prepare(view);
        return Channel.Observables.Request(token => ReadAsync(prepared, token), key: prepared, nameof(Read));
    }

    public Task<TState> ReadStateAsync(CancellationToken cancellationToken = default) => Channel.Abandoned.IsEmpty
        ? Channel.ReadStateAsync(deadline: null, cancellationToken)
        : SettleAndReadAsync(Channel.ReadStateAsync, cancellationToken);

    public Task<(LogIndex Index, T Result)> ReadStaleAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default) =>
        Channel.ReadStaleAsync(Prepare(view), cancellationToken);

    public Task<(LogIndex Index, TState State)> ReadStaleStateAsync(CancellationToken cancellationToken = default) =>
        Channel.ReadStaleStateAsync(cancellationToken);

    public IRaftObservable<T> Observe<T>(IRaftView<TState, T> view) => Channel.Observe(Prepare(view));

    public IObservable<FeedItem<TState>> ObserveFeed(FeedPosition? after = null, bool allowReset = true) =>
        ObserveFeed(filter: default(QueryCall?), after, allowReset);

    public IObservable<FeedItem<TState>> ObserveFeed(FeedSelection<TState> filter, FeedPosition? after = null, bool allowReset = true) =>
        ObserveFeed(Prepare(filter), after, allowReset);

    public IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default) =>
        Channel.ReadFeedAsync(filter: null, after, allowReset, cancellationToken);

    public IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        FeedSelection<TState> filter, FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default) =>
        Channel.ReadFeedAsync(Prepare(filter), after, allowReset, cancellationToken);

    public void ReportFailure(string stream, Exception failure) => Channel.ReportFailure(stream, failure);

    public IObservable<T> Refuse<T>(Exception refusal, object key, string stream) =>
        Channel.Observables.Protect(Observable.Throw<T>(refusal), key, stream);

    private static async IAsyncEnumerable<T> SelectAll<T>(
        IAsyncEnumerable<RaftResult> results, Func<RaftResult, T> select, bool isResumable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        CallerScope.Current?.AddStream(isResumable);
        await foreach (var result in results.WithCancellation(cancellationToken).ConfigureAwait(false)) yield return select(result);
    }

    private Task<T> ReadAsync<T>(PreparedView<TState, T> view, CancellationToken cancellationToken) => Channel.Abandoned.IsEmpty
        ? Channel.ReadAsync(view, deadline: null, cancellationToken)
        : SettleAndReadAsync(view, cancellationToken);

    // A separate method, so that other reads allocate no closure.
    private Task<T> SettleAndReadAsync<T>(PreparedView<TState, T> view, CancellationToken cancellationToken) =>
        SettleAndReadAsync((deadline, token) => Channel.ReadAsync(view, deadline, token), cancellationToken);

    private async Task<T> SettleAndReadAsync<T>(Func<Deadline?, CancellationToken, Task<T>> read, CancellationToken cancellationToken)
    {
        var deadline = await Channel.Abandoned.SettleAsync(cancellationToken).ContinueInline();
        return await read(deadline, cancellationToken).ContinueInline();
    }

    private PreparedView<TState, T> Prepare<T>(IRaftView<TState, T> view) => new(view, Channel.Serializers);

    private QueryCall Prepare(FeedSelection<TState> filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        return filter.CreateCall(Channel.Serializers);
    }

    private IObservable<FeedItem<TState>> ObserveFeed(QueryCall? filter, FeedPosition? after, bool allowReset) =>
        Channel.Observables.Protect(
            Channel.ObserveFeed(filter, after, allowReset), key: filter?.Definition ?? new object(), nameof(ObserveFeed));

    /// <summary>A stream has no call for each command, so its attempts are measured, like those of remote clients.</summary>
    private void MeasureAttempt(StreamCommand command)
    {
        if (telemetry is { MeasuresProposals: true } or { ProposalLatency: not null })
            _ = telemetry.MeasureAttempt(command, static attempt => attempt.ObserveAttempt());
    }

    private IObservable<T> CreateProposal<T>(ICommand<TState> command, CommandKey? key, Func<Type, RaftResult, T> select)
    {
        ArgumentNullException.ThrowIfNull(command);
        return Channel.Observables.Propose(onTimeout => StartProposal(command, key, select, onTimeout, CancellationToken.None));
    }

    private Task<T> StartProposal<T>(
        ICommand<TState> command, CommandKey? key, Func<Type, RaftResult, T> select, TimeoutHandler? onTimeout,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(command);
        return CallerScope.Current is { } scope
            ? StartInScope(scope, command, key, select, onTimeout, cancellationToken)
            : StartCall(command, key, select, onTimeout, cancellationToken);
    }

    // A separate method, so that calls outside a request allocate no closure.
    private Task<T> StartInScope<T>(
        CallerScope scope, ICommand<TState> command, CommandKey? ownKey, Func<Type, RaftResult, T> select, TimeoutHandler? onTimeout,
        CancellationToken cancellationToken) =>
        scope.Start(command, ownKey, key => StartCall(command, key, select, onTimeout, cancellationToken));

    private Task<T> StartCall<T>(
        ICommand<TState> command, CommandKey? key, Func<Type, RaftResult, T> select, TimeoutHandler? onTimeout,
        CancellationToken cancellationToken)
    {
        var sample = telemetry?.ProposalLatency?.Start();
        var result = telemetry is { MeasuresProposals: true }
            ? MeasureProposal(command, key, select, onTimeout, cancellationToken)
            : proposer.Propose(command, key, select, onTimeout, cancellationToken);
        sample?.StopAfter(result);
        return result;
    }

    // A separate method, so that calls without telemetry allocate no closure.
    private Task<T> MeasureProposal<T>(
        ICommand<TState> command, CommandKey? key, Func<Type, RaftResult, T> select, TimeoutHandler? onTimeout,
        CancellationToken cancellationToken) =>
        telemetry!.MeasureProposal(() => proposer.Propose(command, key, select, onTimeout, cancellationToken));
}
