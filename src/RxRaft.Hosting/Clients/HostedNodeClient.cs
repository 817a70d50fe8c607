using System.Collections.Generic;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>The client that <c>AddRaft</c> provides. Commands and reads start its node; observations wait for the start.</summary>
/// <remarks>The node itself cannot be injected into a hosted service, because the host creates them all before it starts one.</remarks>
internal class HostedNodeClient<TState, TCommand, TResult>(
    RaftHost host, RaftOptions options, RaftPart<TState, TCommand, TResult>? part)
    : IRaftClient<TState, TCommand, TResult>, IStreamContext
{
    public IRaftObservable<TState> States => LazyInitializer.EnsureInitialized(ref field, () => DeferValues(node => node.States));

    /// <remarks>Before the start, the source may run on the thread that is to start the node.</remarks>
    public bool CanBlock => StartedNode is IStreamContext { CanBlock: true };

    private IRaftClient<TState, TCommand, TResult>? StartedNode => host.Running is { } running ? GetClient(running.Node) : null;

    /// <summary>Creates a client of the class that suits the types.</summary>
    /// <param name="part">Null for the main state machine.</param>
    public static IRaftClient<TState, TCommand, TResult> Create(IServiceProvider services, RaftPart<TState, TCommand, TResult>? part)
    {
        var host = services.GetRequiredService<RaftHost>();
        var options = services.GetRequiredService<IOptions<RaftOptions>>().Value;
        return TypedCommands.AreUsedBy<TState, TCommand, TResult>()
            ? (IRaftClient<TState, TCommand, TResult>)(object)new HostedNodeClient<TState>(host, options, part)
            : new HostedNodeClient<TState, TCommand, TResult>(host, options, part);
    }

    public Task<TResult> ProposeAsync(TCommand command, CancellationToken cancellationToken = default) =>
        Run(node => node.ProposeAsync(command, cancellationToken), cancellationToken);

    public Task<TResult> ProposeAsync(TCommand command, string idempotencyKey, CancellationToken cancellationToken = default) =>
        Run(node => node.ProposeAsync(command, idempotencyKey, cancellationToken), cancellationToken);

    public IObservable<TResult> Propose(TCommand command) => DeferRequest(node => node.Propose(command));

    public IObservable<TResult> Propose(TCommand command, string idempotencyKey) =>
        DeferRequest(node => node.Propose(command, idempotencyKey));

    /// <inheritdoc cref="RaftNode{TState, TCommand, TResult}.ProposeInternalAsync"/>
    public Task<TResult> ProposeInternalAsync(TCommand command, CancellationToken cancellationToken) =>
        Run(node => ((RaftNode<TState, TCommand, TResult>)node).ProposeInternalAsync(command, cancellationToken), cancellationToken);

    public IAsyncEnumerable<TResult> ProposeInOrder(IAsyncEnumerable<TCommand> commands) =>
        RunStream(node => node.ProposeInOrder(commands));

    public IAsyncEnumerable<TResult> ProposeResumable(string name, Func<long, IAsyncEnumerable<TCommand>> getRemaining) =>
        RunStream(node => node.ProposeResumable(name, getRemaining));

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

    public IRaftObservable<T> Observe<T>(IRaftView<TState, T> view) => DeferValues(node => node.Observe(view));

    public IObservable<FeedItem<TState, TCommand, TResult>> ObserveChanges(FeedPosition? after = null, bool allowReset = true) =>
        Defer(node => node.ObserveChanges(after, allowReset));

    public IObservable<FeedItem<TState, TCommand, TResult>> ObserveChanges<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null,
        bool allowReset = true) =>
        Defer(node => node.ObserveChanges(filter, argument, after, allowReset));

    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadChangesAsync(
        FeedPosition? after = null, bool allowReset = true, CancellationToken cancellationToken = default) =>
        ReadFeed(node => node.ReadChangesAsync(after, allowReset, cancellationToken), cancellationToken);

    public IAsyncEnumerable<FeedItem<TState, TCommand, TResult>> ReadChangesAsync<TArgument>(
        FeedFilter<TState, TCommand, TResult, TArgument> filter, TArgument argument, FeedPosition? after = null, bool allowReset = true,
        CancellationToken cancellationToken = default) =>
        ReadFeed(node => node.ReadChangesAsync(filter, argument, after, allowReset, cancellationToken), cancellationToken);

    public void ReportFailure(string stream, Exception failure)
    {
        if (StartedNode is IStreamContext node) node.ReportFailure(stream, failure);
        else host.LogObserverFailure(stream, failure);
    }

    private IRaftClient<TState, TCommand, TResult> GetClient(RaftNode node) =>
        part is null ? (IRaftClient<TState, TCommand, TResult>)node : node.GetPart(part);

    protected Task<T> Run<T>(Func<IRaftClient<TState, TCommand, TResult>, Task<T>> request, CancellationToken cancellationToken)
    {
        return StartedNode is { } started ? request(started) : RunLaterAsync();

        async Task<T> RunLaterAsync()
        {
            var node = await WaitForNodeAsync(cancellationToken).ContinueInline();
            return await request(node).ContinueInline();
        }
    }

    /// <remarks>All subscriptions use one observable of the node, or each would propose the command again.</remarks>
    protected IObservable<T> DeferRequest<T>(
        Func<IRaftClient<TState, TCommand, TResult>, IObservable<T>> create, [CallerMemberName] string name = "")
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

    private IRaftObservable<T> DeferValues<T>(
        Func<IRaftClient<TState, TCommand, TResult>, IRaftObservable<T>> observe, [CallerMemberName] string name = "") =>
        StartedNode is { } started ? observe(started) : new DeferredValues<T>(this, observe, name);

    private IObservable<T> Defer<T>(
        Func<IRaftClient<TState, TCommand, TResult>, IObservable<T>> observe, [CallerMemberName] string name = "") =>
        StartedNode is { } started
            ? observe(started)
            : host.NodeStarted.Take(1).Select(GetClient).Select(observe).Concat()
                .Guard(failure => ReportFailure(name, failure));

    private IAsyncEnumerable<TResult> RunStream(Func<IRaftClient<TState, TCommand, TResult>, IAsyncEnumerable<TResult>> run)
    {
        return StartedNode is { } started ? run(started) : RunLater();

        async IAsyncEnumerable<TResult> RunLater([EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            IRaftClient<TState, TCommand, TResult> node;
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

    private IAsyncEnumerable<T> ReadFeed<T>(
        Func<IRaftClient<TState, TCommand, TResult>, IAsyncEnumerable<T>> read, CancellationToken cancellationToken)
    {
        return StartedNode is { } started ? read(started) : ReadLater(cancellationToken);

        async IAsyncEnumerable<T> ReadLater([EnumeratorCancellation] CancellationToken token)
        {
            await WaitForStartOrDisposalAsync(new(), Timeout.InfiniteTimeSpan, token).ContinueInline();
            if (StartedNode is not { } node) yield break;

            await foreach (var item in read(node).WithCancellation(token).ConfigureAwait(false)) yield return item;
        }
    }

    private async Task WaitForStartOrDisposalAsync(TaskCompletionSource happened, TimeSpan timeout, CancellationToken cancellationToken)
    {
        // The caller must not continue on the thread that starts the host.
        using var subscription = host.NodeStarted.FirstOrDefaultAsync().Subscribe(node =>
        {
            if (node is null) happened.TrySetResult();
            else node.Runtime.Threads.Observers.Run(() => happened.TrySetResult());
        });
        await happened.Task.WaitAsync(timeout, host.Time, cancellationToken).ContinueInline();
    }

    private async Task<IRaftClient<TState, TCommand, TResult>> WaitForNodeAsync(CancellationToken cancellationToken)
    {
        // The host may never start without the reply, as when a program takes a lock for its migrations between Build and Run.
        var happened = new TaskCompletionSource();
        using var start = host.ScheduleStart(failure => happened.TrySetException(failure));
        try
        {
            await WaitForStartOrDisposalAsync(happened, options.RequestTimeout, cancellationToken).ContinueInline();
        }
        catch (TimeoutException)
        {
            throw RaftRequestException.ForTimeout("the node is still starting", mayHaveEffect: false);
        }

        return StartedNode ?? throw RaftHost.CreateDisposedFailure();
    }

    /// <summary>Stands for one observable of a node that had not started yet.</summary>
    private sealed class DeferredValues<T>(
        HostedNodeClient<TState, TCommand, TResult> client, Func<IRaftClient<TState, TCommand, TResult>, IRaftObservable<T>> observe,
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

        private IRaftObservable<T> GetValues(IRaftClient<TState, TCommand, TResult> node) =>
            LazyInitializer.EnsureInitialized(ref values, () => observe(node));
    }
}

/// <inheritdoc cref="HostedNodeClient{TState, TCommand, TResult}"/>
internal sealed class HostedNodeClient<TState>(RaftHost host, RaftOptions options, RaftPart? part)
    : HostedNodeClient<TState, ICommand<TState>, RaftResult>(host, options, (RaftPart<TState, ICommand<TState>, RaftResult>?)part),
    IRaftClient<TState>
{
    public Task<TResult> ProposeAsync<TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken = default) =>
        Run(node => ((RaftNode<TState>)node).ProposeAsync(command, cancellationToken), cancellationToken);

    public Task<TResult> ProposeAsync<TResult>(
        ICommand<TState, TResult> command, string idempotencyKey, CancellationToken cancellationToken = default) =>
        Run(node => ((RaftNode<TState>)node).ProposeAsync(command, idempotencyKey, cancellationToken), cancellationToken);

    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command) =>
        DeferRequest(node => ((RaftNode<TState>)node).Propose(command));

    public IObservable<TResult> Propose<TResult>(ICommand<TState, TResult> command, string idempotencyKey) =>
        DeferRequest(node => ((RaftNode<TState>)node).Propose(command, idempotencyKey));

    public IAsyncEnumerable<TResult> ProposeInOrder<TResult>(IAsyncEnumerable<ICommand<TState, TResult>> commands) =>
        TypedCommands.Unwrap<TResult>(base.ProposeInOrder(commands));

    public IAsyncEnumerable<TResult> ProposeResumable<TResult>(
        string name, Func<long, IAsyncEnumerable<ICommand<TState, TResult>>> getRemaining) =>
        TypedCommands.Unwrap<TResult>(base.ProposeResumable(name, getRemaining));
}
