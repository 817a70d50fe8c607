using System.Collections.Concurrent;
using System.Reactive.Concurrency;
using System.Runtime.CompilerServices;
using System.Threading;

namespace RxRaft;

/// <summary>The change feed of a node. The thread that applies commands fills it; each subscriber reads it with a cursor.</summary>
internal sealed class NodeFeed<TState>
{
    /// <summary>Subscribers that keep up have read the commands before an erasure after this time, and need no reset.</summary>
    private static readonly TimeSpan ErasureDelay = TimeSpan.FromSeconds(3);

    private readonly LocalNodeView node;
    private readonly IScheduler timers;
    private readonly Func<bool> isUntrusted;
    private readonly ResultSizes resultSizes;
    private readonly ISerializer<ICommand<TState>> serializer;
    private readonly RecentValues<ICommand<TState>> decoded;
    private readonly ConcurrentDictionary<FilterKeys<TState>, FilterIndex<TState>> filterIndexes = [];
    private volatile StrongBox<Exception?>? end;

    public NodeFeed(
        IStateMachine<TState> stateMachine, LocalNodeView node, ClientRequests requests, IScheduler timers, ObserverScheduler observers,
        FilterChecks<TState> filterChecks, Func<bool> isUntrusted)
    {
        (this.node, this.timers, this.isUntrusted, FilterChecks) = (node, timers, isUntrusted, filterChecks);
        resultSizes = new(node.State.Options.Limits.FeedLimit, usesAllocations: observers.IsConcurrent);
        serializer = stateMachine.CommandSerializer;
        decoded = new(node.State.Options.Limits.FeedLimit);
        Observers = observers;
        Window = new(stateMachine.InitialState, node.State.Options.Limits);
        Signal = new(observers);
        Confirmations = new(node, timers, () => requests.Read(Confirm, requests.CreateDeadline(), CancellationToken.None), Signal.Raise);

        LogIndex Confirm()
        {
            filterChecks.Checkpoints.Pin();
            return Window.Latest.Entry.Index;
        }
    }

    /// <summary>Raised after each entry of this state machine and each snapshot, on the thread that applies them.</summary>
    public event Action? Advanced;

    public ObserverScheduler Observers { get; }

    /// <summary>The window keeps the keys that these find for each command.</summary>
    public RowKeys<TState>[] RowFilters { get; init; } = [];

    public FeedWindow<TState> Window { get; }

    /// <summary>The latest state and later ones, also while the node replays its log.</summary>
    public StateStream<(LogIndex Index, TState State)> States => Window.GetStates(Observers);

    public FeedSignal Signal { get; }

    public FeedConfirmations Confirmations { get; }

    public FilterChecks<TState> FilterChecks { get; }

    /// <summary>None until the node has joined. A restore puts the new identity into every configuration of the old log.</summary>
    public ClusterIdentity History => node.State.Configuration.Metadata.Identity;

    /// <summary>Whether the states are unchecked or wrong. Subscribers then wait for the next entry or confirmation.</summary>
    public bool IsUntrusted => isUntrusted();

    /// <summary>Null while the node runs. Then it contains the reason of a halt, or null.</summary>
    public StrongBox<Exception?>? End => end;

    /// <summary>Returns the index that all subscribers of a filter with keys share. Thread-safe.</summary>
    public FilterIndex<TState> GetIndex(FilterKeys<TState> getKeys) =>
        filterIndexes.GetOrAdd(getKeys, _ => new(this, getKeys));

    /// <summary>Forgets an index that has no subscribers. A subscriber that got it just before can still use it. Thread-safe.</summary>
    /// <remarks>The indexes are not in a weak table: they refer to the node, so a static filter would keep it in memory.</remarks>
    public void RemoveIndex(FilterKeys<TState> getKeys, FilterIndex<TState> index) =>
        filterIndexes.TryRemove(new(getKeys, index));

    /// <summary>Reads a command of the window. All subscribers that keep up get the same object. Thread-safe.</summary>
    public ICommand<TState> Decode(FeedPosition position, ReadOnlyMemory<byte> bytes) =>
        Confirmations.SubscriberCount <= 1 ? serializer.Deserialize(bytes) : DecodeShared(position, bytes);

    /// <summary>Reads a command that others may need too. Thread-safe.</summary>
    /// <remarks>It reads a copy, because the command may keep its bytes, and with them those of a whole page.</remarks>
    public ICommand<TState> DecodeShared(FeedPosition position, ReadOnlyMemory<byte> bytes) =>
        decoded.TryGet(position, out var command) ? command : decoded.Add(position, serializer.Deserialize(bytes.ToArray()));

    /// <summary>Call it before each entry, on the thread that applies it.</summary>
    public void OnApplying() => resultSizes.Start();

    /// <summary>Adds the next entry.</summary>
    /// <param name="command">Null unless it is a command that the state machine has applied.</param>
    /// <param name="entry">Its position.</param>
    /// <param name="state">The state after it.</param>
    /// <param name="isConfiguration">Whether it is a configuration. A new feature level or a restore may change the state.</param>
    public void OnApplied(in AppliedCommand? command, LogPosition entry, TState state, bool isConfiguration)
    {
        var resultSize = command is { } applied ? resultSizes.Measure(applied.Result, applied.Bytes.Length, state) : 0;
        var kept = command;
        if (RowFilters is not [] && command is { } plain)
            kept = plain with { RowKeys = RowKeys<TState>.FindChanged(RowFilters, Window.Latest.State, state) };
        Window.Append(kept, resultSize, entry, state, isConfiguration);
        if (command is { } last) FilterChecks.Checkpoints.Add(entry.Index, state, last.Bytes);
        Signal.Raise();
        Advanced?.Invoke();
    }

    /// <summary>Removes all that precedes the entry of an erasure, soon.</summary>
    public void OnErasure(LogIndex erasure) => timers.Schedule(ErasureDelay, () => Window.Erase(erasure));

    public void OnRestored(LogPosition last, TState state)
    {
        FilterChecks.Checkpoints.Clear();
        Window.Restore(last, state);
        Signal.Raise();
        Advanced?.Invoke();
    }

    /// <param name="reason">Why the node has halted; null if it has stopped on request.</param>
    public void OnStopped(Exception? reason)
    {
        end = new(reason);
        Signal.Raise();
        States.End(reason);
    }
}
