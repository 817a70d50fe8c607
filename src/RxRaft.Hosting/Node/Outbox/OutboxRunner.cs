using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Connects an outbox in a node's state with its handler.</summary>
/// <param name="node">The node.</param>
/// <param name="pending">Selects the outbox; null while the state has none.</param>
/// <param name="done">Creates the command that removes the item with a key.</param>
/// <param name="handle">Does the work of an item.</param>
/// <param name="options">The limits.</param>
/// <param name="reports">Shared by the node's outboxes.</param>
/// <param name="logFailure">Gets the key, the number of the attempt, and its failure.</param>
internal sealed class OutboxRunner<TState, TItem>(
    StateMachineNode<TState> node, Func<TState, Outbox<TItem>?> pending, Func<string, ICommand<TState>> done,
    Func<OutboxItem<TItem>, WorkContext, CancellationToken, Task> handle, OutboxOptions options, OutboxReports reports,
    Action<string, int, Exception> logFailure) : IOutboxRunner
{
    private const string PausedText = "The outbox is paused, because this cluster was restored under another name. "
        + "To let it do the work that waits there, run 'rxraft start-outbox'";

    /// <summary>A stop waits this long for cancelled handlers. So does the next lease, which one that hangs must not block.</summary>
    private static readonly TimeSpan ReturnTimeout = TimeSpan.FromSeconds(1);

    private readonly OutboxDispatcher<TItem> dispatcher =
        new(node.Runtime, () => node.TrustedState is var (_, state) ? pending(state) : null, options, reports);

    private long failureCount;

    public async Task RunAsync(Term term, CancellationToken leaseLost)
    {
        await WaitUntil(() => HasAppliedEntryOf(term), leaseLost).ContinueInline();
        if (IsPaused() && !leaseLost.IsCancellationRequested)
        {
            reports.SetAlarm(this, AlarmKind.OutboxPaused, PausedText);
            await WaitUntil(() => !IsPaused(), leaseLost).ContinueInline();
            reports.SetAlarm(this, AlarmKind.OutboxPaused, null);
        }

        if (leaseLost.IsCancellationRequested) return;

        dispatcher.SetHandingOver(LeaderDrain.IsHandingOver(node.State));
        dispatcher.BeginLease(
            new(node.Runtime, term, options.HandlerTimeout, leaseLost) { Handle = handle, Remove = RemoveAsync, OnFailure = OnFailure });
        var ended = new TaskCompletionSource();
        using (leaseLost.Register(ended.SetResult))
        using (node.LocalStates.Subscribe(_ => dispatcher.Refresh(), _ => { }))
        using (node.Runtime.Observers.ObserveSteps(LeaderDrain.IsHandingOver).Subscribe(dispatcher.SetHandingOver, _ => { }))
            await ended.Task.ContinueInline();
        await WaitForHandlersAsync(dispatcher.EndLeaseAsync()).ContinueInline();
    }

    public Task DrainAsync() => dispatcher.CloseAsync();

    public OutboxMeasurement? Measure()
    {
        if (pending(node.LatestState.State) is not { } outbox) return null;

        var now = dispatcher.WallClock.UtcTicks;
        var age = outbox.Items.IsEmpty ? 0 : Math.Max(0, now - outbox.Items[0].AddedAt.UtcTicks);
        return new(outbox.Name, outbox.Items.Count, new(age), Interlocked.Read(ref failureCount));
    }

    /// <summary>Before that, the state may have items that are long done, and lack the command that has given one up (§6.4).</summary>
    private bool HasAppliedEntryOf(Term term) =>
        node.State is { Role: Role.Leader leader } state && state.CurrentTerm == term
        && node.LatestState.Index >= leader.TermStartIndex
        && state.CommitIndex >= leader.TermStartIndex;      // the pause is read from that state, which may be published a moment later

    private bool IsPaused() => node.State.CommittedMetadata.IsPaused(ClusterPauses.Outbox);

    /// <summary>Completes when a condition on the node or its state machine holds, or the lease is lost.</summary>
    private async Task WaitUntil(Func<bool> condition, CancellationToken leaseLost)
    {
        var reached = new TaskCompletionSource();
        using var subscriptions = new CompositeDisposable(
            leaseLost.Register(() => reached.TrySetResult()),
            node.LocalStates.Select(_ => Unit.Default).Merge(node.Runtime.Observers.ObserveSteps(NodeStatus.From).Select(_ => Unit.Default))
                .Where(_ => condition()).Subscribe(_ => reached.TrySetResult(), _ => { }));
        await reached.Task.ContinueInline();
    }

    private async Task WaitForHandlersAsync(Task returned)
    {
        var timeout = new TaskCompletionSource();
        using var timer = node.Runtime.Threads.LeaderWork.Schedule(ReturnTimeout, timeout.SetResult);
        await Task.WhenAny(returned, timeout.Task).ContinueInline();
    }

    private async Task RemoveAsync(string key)
    {
        await node.ProposeInternalAsync(done(key), CancellationToken.None).ContinueInline();
        if (pending(node.LatestState.State)?.Contains(key) == true)
            throw new InvalidOperationException("The outbox still has the item: Apply must call Remove for the 'done' command");
    }

    private void OnFailure(string key, int attempt, Exception failure)
    {
        Interlocked.Increment(ref failureCount);
        logFailure(key, attempt, failure);
    }
}
