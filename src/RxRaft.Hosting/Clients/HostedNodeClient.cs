using System.Collections.Generic;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>The client of a state machine at a host's node. Commands and reads start that node; observations wait for the start.</summary>
/// <remarks>A hosted service cannot inject the node's own client, because the host creates all of them before it starts one.</remarks>
internal sealed class HostedNodeClient<TState>(RaftHost host) : IRaftClient<TState>, IStreamContext
{
    public IRaftObservable<TState> States => LazyInitializer.EnsureInitialized(ref field, () => DeferValues(node => node.States));

    public int FeatureLevel => StartedNode?.FeatureLevel ?? 1;

    public IObservable<int> FeatureLevelChanges => Defer(node => node.FeatureLevelChanges);

    /// <remarks>Before the start, the source may run on the thread that is to start the node.</remarks>
    public bool CanBlock => StartedNode is IStreamContext { CanBlock: true };

    private IRaftClient<TState>? StartedNode => field ??= host.Running?.Node.GetClient<TState>();

    public Task<TResult> ProposeAsync<TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken = default) =>
        Run(node => node.ProposeAsync(command, cancellationToken), cancellationToken);

    public Task<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, string idempotencyKey, CancellationToken cancellationToken = default) =>
        Run(node => node.ProposeAsync(command, idempotencyKey, cancellationToken), cancellationToken);

    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command) => DeferRequest(node => node.Propose(command));

    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, string idempotencyKey) =>
        DeferRequest(node => node.Propose(command, idempotencyKey));

    public Task<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, RequestKey key, CancellationToken cancellationToken = default) =>
        Run(node => node.ProposeAsync(command, key, cancellationToken), cancellationToken);

    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, RequestKey key) =>
        DeferRequest(node => node.Propose(command, key));

    public Task<object?> ProposeAsync(ICommand<TState> command, RequestKey key, CancellationToken cancellationToken = default) =>
        Run(node => node.ProposeAsync(command, key, cancellationToken), cancellationToken);

    public IObservable<object?> Propose(ICommand<TState> command, RequestKey key) => DeferRequest(node => node.Propose(command, key));

    public IAsyncEnumerable<TResult> ProposeInOrder<TResult>(IAsyncEnumerable<ICommand<TState, TResult>> commands) =>
        RunStreamOnce(node => node.ProposeInOrder(commands));

    public IAsyncEnumerable<TResult> ProposeResumable<TResult>(
        string name, Func<long, IAsyncEnumerable<ICommand<TState, TResult>>> getRemaining) =>
        RunStream(node => node.ProposeResumable(name, getRemaining));

    public Task<object?> ProposeAsync(ICommand<TState> command, CancellationToken cancellationToken = default) =>
        Run(node => node.ProposeAsync(command, cancellationToken), cancellationToken);

    public Task<object?> ProposeAsync(ICommand<TState> command, string idempotencyKey, CancellationToken cancellationToken = default) =>
        Run(node => node.ProposeAsync(command, idempotencyKey, cancellationToken), cancellationToken);

    public IObservable<object?> Propose(ICommand<TState> command) => DeferRequest(node => node.Propose(command));

    public IObservable<object?> Propose(ICommand<TState> command, string idempotencyKey) =>
        DeferRequest(node => node.Propose(command, idempotencyKey));

    public IAsyncEnumerable<object?> ProposeInOrder(IAsyncEnumerable<ICommand<TState>> commands) =>
        RunStreamOnce(node => node.ProposeInOrder(commands));

    public IAsyncEnumerable<object?> ProposeResumable(string name, Func<long, IAsyncEnumerable<ICommand<TState>>> getRemaining) =>
        RunStream(node => node.ProposeResumable(name, getRemaining));

    /// <inheritdoc cref="StateMachineNode{TState}.ProposeInternalAsync{TResult}"/>
    public Task<TResult> ProposeInternalAsync<TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken) =>
        Run(_ => host.Node.Machines.Get<TState>().ProposeInternalAsync(command, cancellationToken), cancellationToken);

    public async Task ForgetStreamAsync(string name, CancellationToken cancellationToken = default)
    {
        var node = StartedNode ?? await WaitForNodeAsync(cancellationToken).ContinueInline();
        await node.ForgetStreamAsync(name, cancellationToken).ContinueInline();
    }

    public Task<T> ReadAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default) =>
        Run(node => node.ReadAsync(view, cancellationToken), cancellationToken);

    public IObservable<T> Read<T>(IRaftView<TState, T> view) => DeferRequest(node => node.Read(view));

    public Task<TState> ReadStateAsync(CancellationToken cancellationToken = default) =>
        Run(node => node.ReadStateAsync(cancellationToken), cancellationToken);

    public Task<(LogIndex Index, T Result)> ReadStaleAsync<T>(IRaftView<TState, T> view, CancellationToken cancellationToken = default) =>
        Run(node => node.ReadStaleAsync(view, cancellationToken), cancellationToken);

    public Task<(LogIndex Index, TState State)> ReadStaleStateAsync(CancellationToken cancellationToken = default) =>
        Run(node => node.ReadStaleStateAsync(cancellationToken), cancellationToken);

    public IRaftObservable<T> Observe<T>(IRaftView<TState, T> view) => DeferValues(node => node.Observe(view));

    public IObservable<FeedItem<TState>> ObserveFeed(FeedPosition? after = null, bool allowReset = true) =>
        Defer(node => node.ObserveFeed(after, allowReset));

    public IObservable<FeedItem<TState>> ObserveFeed(FeedSelection<TState> filter, FeedPosition? after = null, bool allowReset = true) =>
        Defer(node => node.ObserveFeed(filter, after, allowReset));

    public IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default) =>
        ReadFeed(node => node.ReadFeedAsync(after, allowReset, cancellationToken), cancellationToken);

    public IAsyncEnumerable<FeedItem<TState>> ReadFeedAsync(
        FeedSelection<TState> filter, FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default) =>
        ReadFeed(node => node.ReadFeedAsync(filter, after, allowReset, cancellationToken), cancellationToken);

    public void ReportFailure(string stream, Exception failure)
    {
        if (StartedNode is IStreamContext node) node.ReportFailure(stream, failure);
        else host.LogObserverFailure(stream, failure);
    }

    public IObservable<T> Refuse<T>(Exception refusal, object key, string stream) =>
        StartedNode is IStreamContext node ? node.Refuse<T>(refusal, key, stream) : Observable.Throw<T>(refusal);

    private Task<T> Run<T>(Func<IRaftClient<TState>, Task<T>> request, CancellationToken cancellationToken)
    {
        return StartedNode is { } started ? request(started) : RunLaterAsync();

        async Task<T> RunLaterAsync()
        {
            var node = await WaitForNodeAsync(cancellationToken).ContinueInline();
            return await request(node).ContinueInline();
        }
    }

    /// <remarks>All subscriptions use one observable of the node, or each would propose the command again.</remarks>
    private IObservable<T> DeferRequest<T>(Func<IRaftClient<TState>, IObservable<T>> create, [CallerMemberName] string name = "")
    {
        if (StartedNode is { } started) return create(started);

        IObservable<T>? request = null;
        var hasFailed = false;
        return RequestObservables.FromTask(GetRequestAsync).Concat().Guard(failure => ReportFailure(name, failure));

        async Task<IObservable<T>> GetRequestAsync(CancellationToken unsubscribed)
        {
            try
            {
                var node = StartedNode ?? await WaitForNodeAsync(unsubscribed).ContinueInline();
                return LazyInitializer.EnsureInitialized(ref request, () => create(node));
            }
            catch (Exception) when (!unsubscribed.IsCancellationRequested)
            {
                if (hasFailed) await Task.Delay(ErrorBackoff.Interval, host.Time, unsubscribed).ContinueInline();
                hasFailed = true;
                throw;
            }
        }
    }

    private IRaftObservable<T> DeferValues<T>(Func<IRaftClient<TState>, IRaftObservable<T>> observe, [CallerMemberName] string name = "") =>
        StartedNode is { } started ? observe(started) : new DeferredValues<T>(this, observe, name);

    private IObservable<T> Defer<T>(Func<IRaftClient<TState>, IObservable<T>> observe, [CallerMemberName] string name = "") =>
        StartedNode is { } started
            ? observe(started)
            : host.NodeStarted.Take(1).Select(node => observe(node.GetClient<TState>())).Concat()
                .Guard(failure => ReportFailure(name, failure));

    private IAsyncEnumerable<T> RunStreamOnce<T>(Func<IRaftClient<TState>, IAsyncEnumerable<T>> run) =>
        StartedNode is { } started ? run(started) : SingleRun.Protect(RunStream(run));

    private IAsyncEnumerable<T> RunStream<T>(Func<IRaftClient<TState>, IAsyncEnumerable<T>> run)
    {
        return StartedNode is { } started ? run(started) : RunLater();

        async IAsyncEnumerable<T> RunLater([EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            IRaftClient<TState> node;
            try
            {
                node = await WaitForNodeAsync(cancellationToken).ContinueInline();
            }
            catch (RaftRequestException failure)
            {
                throw new CommandStreamException(appliedCount: 0, uncertainCount: 0, failure);
            }

            await foreach (var result in run(node).WithCancellation(cancellationToken).ConfigureAwait(false)) yield return result;
        }
    }

    private IAsyncEnumerable<T> ReadFeed<T>(Func<IRaftClient<TState>, IAsyncEnumerable<T>> read, CancellationToken cancellationToken)
    {
        return StartedNode is { } started ? read(started) : ReadLater(cancellationToken);

        async IAsyncEnumerable<T> ReadLater([EnumeratorCancellation] CancellationToken token)
        {
            await host.WaitForStartAsync(token).ContinueInline();
            if (StartedNode is not { } node) yield break;

            await foreach (var item in read(node).WithCancellation(token).ConfigureAwait(false)) yield return item;
        }
    }

    private async Task<IRaftClient<TState>> WaitForNodeAsync(CancellationToken cancellationToken) =>
        (await host.StartAndWaitAsync(cancellationToken).ContinueInline()).GetClient<TState>();

    /// <summary>Stands for one observable of a node that had not started yet.</summary>
    private sealed class DeferredValues<T>(
        HostedNodeClient<TState> client, Func<IRaftClient<TState>, IRaftObservable<T>> observe,
        string name) : IRaftObservable<T>
    {
        private IRaftObservable<T>? values;

        public IDisposable Subscribe(IObserver<T> observer) => client.Defer(GetValues, name).Subscribe(observer);

        public IObservable<(LogIndex Index, T Value)> WithIndex() => client.Defer(node => GetValues(node).WithIndex(), name);

        public async Task WaitUntilCurrentAsync(CancellationToken cancellationToken = default)
        {
            var node = client.StartedNode ?? await client.WaitForNodeAsync(cancellationToken).ContinueInline();
            await GetValues(node).WaitUntilCurrentAsync(cancellationToken).ContinueInline();
        }

        public IObservable<System.Reactive.Unit> WaitUntilCurrent() => client.DeferRequest(node => GetValues(node).WaitUntilCurrent());

        private IRaftObservable<T> GetValues(IRaftClient<TState> node) =>
            LazyInitializer.EnsureInitialized(ref values, () => observe(node));
    }
}
