using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Connects an outbox in a node's state with its handler. Each lease has an <see cref="OutboxRun{T}"/> of its own.</summary>
/// <param name="node">The node.</param>
/// <param name="pending">Selects the outbox; null while the state has none.</param>
/// <param name="done">Creates the command that removes the item with a key.</param>
/// <param name="handle">Does the work of an item.</param>
/// <param name="settings">The limits.</param>
/// <param name="alarms">Shared by the node's outboxes.</param>
/// <param name="logFailure">Gets the key, the number of the attempt, and its failure.</param>
internal sealed class OutboxRunner<TState, TCommand, TResult, TItem>(
    RaftNode<TState, TCommand, TResult> node, Func<TState, Outbox<TItem>?> pending, Func<string, TCommand> done,
    Func<OutboxItem<TItem>, Term, CancellationToken, Task> handle, OutboxSettings settings, OutboxAlarms alarms,
    Action<string, int, Exception> logFailure) : IOutboxRunner
{
    private const string PausedText = "The outbox is paused, because this cluster was restored under another name. "
        + "To let it do the work that waits there, run 'rxraft start-outbox'";

    private long failureCount;

    public async Task RunAsync(Term term, CancellationToken leaseLost)
    {
        await WaitUntil(() => HasAppliedEntryOf(term), leaseLost).ContinueInline();
        if (IsPaused() && !leaseLost.IsCancellationRequested)
        {
            alarms.Set(this, AlarmKind.OutboxPaused, PausedText);
            await WaitUntil(() => !IsPaused(), leaseLost).ContinueInline();
            alarms.Set(this, AlarmKind.OutboxPaused, null);
        }

        if (leaseLost.IsCancellationRequested) return;

        var run = new OutboxRun<TItem>(node.Runtime, term, settings, leaseLost)
        {
            GetOutbox = () => pending(node.LatestState.State),
            Handle = handle,
            ProposeDone = key => node.ProposeAsync(done(key), CancellationToken.None),
            OnFailure = OnFailure,
            SetProblem = problem => alarms.Set(this, AlarmKind.OutboxStuck, problem),
        };
        using var states = node.AppliedStates.Subscribe(_ => run.OnStateChanged(), _ => { });
        await run.RunAsync().ContinueInline();
    }

    public OutboxMeasurement? Measure()
    {
        if (pending(node.LatestState.State) is not { } outbox) return null;

        var now = node.State.Clock.GetWallClock(node.Runtime.View.Now) * TimeSpan.TicksPerMillisecond;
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
            node.AppliedStates.Select(_ => Unit.Default).Merge(node.StatusChanges.Select(_ => Unit.Default))
                .Where(_ => condition()).Subscribe(_ => reached.TrySetResult(), _ => { }));
        await reached.Task.ContinueInline();
    }

    private void OnFailure(string key, int attempt, Exception failure)
    {
        Interlocked.Increment(ref failureCount);
        logFailure(key, attempt, failure);
    }
}
