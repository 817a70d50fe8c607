using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>What a cursor has read: a reset, a CaughtUp, or commands. There are none if only other entries were applied.</summary>
/// <param name="Position">The cursor's position after the page. All commands have its history and its term.</param>
/// <param name="Item">The reset or the CaughtUp item.</param>
/// <param name="Commands">The commands.</param>
internal sealed record FeedPage<TState>(FeedPosition Position, FeedItem<TState>? Item, CommandRing.Copy Commands = default)
{
    /// <summary>Whether it has only commands that the cursor's filter includes.</summary>
    public bool IsFiltered { get; init; }
}

/// <summary>The place of one subscriber in a node's change feed. One call at a time, except for <see cref="Dispose"/>.</summary>
/// <remarks>Call <see cref="Read"/> until it returns null, and then <see cref="Wait"/>.</remarks>
internal sealed class FeedCursor<TState> : IDisposable
{
    private readonly NodeFeed<TState> feed;
    private readonly Share share;
    private readonly long firstConfirmation;
    private readonly FilterIndex<TState>.Subscriber? index;
    private (LogPosition Entry, TState State) start;
    private long lastCaughtUp;
    private long seenVersion, seenIndexVersion;
    private bool waitsForIndex;
    private bool isPositionKnown;       // whether the window has confirmed that the position is in its history
    private bool pausesNext;
    private Action? waiter;
    private bool isDisposed;

    /// <param name="feed">The feed.</param>
    /// <param name="after">Null to begin with the state that the node has now.</param>
    /// <param name="filter">If it has keys, the cursor skips the commands of other keys wherever they are indexed.</param>
    /// <param name="share">What it takes of <see cref="Limits.MaxFeedSubscribers"/>.</param>
    /// <exception cref="RaftRequestException">There is no room for another subscriber.</exception>
    public FeedCursor(NodeFeed<TState> feed, FeedPosition? after, BoundFilter<TState>? filter, Share share)
    {
        FeedAdmission.CheckProcess(feed.Observers.FindShortage);
        (this.feed, this.share) = (feed, share);
        Position = after;
        if (after is null) start = feed.Window.Latest;
        firstConfirmation = feed.Confirmations.AddSubscriber(share);
        if (filter?.Keyed is var (key, getKeys)) index = feed.GetIndex(getKeys).Subscribe(key);
    }

    public FeedPosition? Position { get; private set; }

    /// <summary>Whether the node trusts its states, and has confirmed that the position is in their history.</summary>
    public bool IsInHistory => isPositionKnown && !feed.IsUntrusted;

    /// <summary>Not null when the node has stopped, and all was read. It contains the reason of a halt, or null.</summary>
    public StrongBox<Exception?>? End { get; private set; }

    /// <returns>The next page; null if the subscriber must wait.</returns>
    public FeedPage<TState>? Read()
    {
        if (pausesNext) return null;

        (seenVersion, seenIndexVersion, waitsForIndex) = (feed.Signal.Version, index?.Version ?? 0, false);
        var end = feed.End;
        var page = feed.IsUntrusted || feed.History is not { Value: > 0 } history ? null
            : Position is { } position ? ReadAfter(position, history)
            : ReadStart(history);
        if (page is null) End = end;
        else Position = page.Position;
        return page;
    }

    /// <summary>Moves to the latest state, and returns it as a reset. Call it only when the cursor has a position.</summary>
    public FeedPage<TState> Reset(ResetCause cause)
    {
        var (entry, state) = feed.Window.Latest;
        Position = new(feed.History, entry);
        return CreateReset(Position.Value, state, cause);
    }

    /// <summary>Runs an action once, outside the node, when there may be more to read.</summary>
    /// <remarks>After a delivery it pauses, so that a busy node wakes no thread, and the next page is worth its cost.</remarks>
    public void Wait(Action action)
    {
        if (pausesNext)
        {
            pausesNext = false;
            feed.Observers.RunAfterPause(action);
            return;
        }

        waiter = action;
        if (waitsForIndex) index!.Wait(seenIndexVersion, action);
        else feed.Signal.Wait(seenVersion, action);
    }

    /// <summary>Like <see cref="Wait"/>. The task also completes, without an error, when the token is cancelled.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        var readable = new TaskCompletionSource();
        using var cancellation = cancellationToken.UnsafeRegister(_ => readable.TrySetResult(), state: null);
        Wait(() => readable.TrySetResult());
        await readable.Task.ContinueInline();
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref isDisposed, true)) return;

        feed.Confirmations.RemoveSubscriber(share);
        index?.Dispose();
        if (waiter is { } action) feed.Signal.Cancel(action);
    }

    private static FeedPage<TState> CreateReset(FeedPosition position, TState state, ResetCause cause) =>
        new(position, new FeedItem<TState>.Reset { Position = position, State = state, Cause = cause });

    private FeedPage<TState>? ReadStart(ClusterIdentity history)
    {
        // A node that had applied nothing may still restore a snapshot. Its initial state would then look like lost data.
        if (start.Entry == LogPosition.Zero)
        {
            var first = feed.Window.Read(LogPosition.Zero);
            if (first.Last == LogPosition.Zero) return null;
            if (first.Reset is var (state, _)) start = (first.Last, state);
        }

        var reset = CreateReset(new(history, start.Entry), start.State, ResetCause.Start);
        start = default;
        return reset;
    }

    private FeedPage<TState>? ReadAfter(FeedPosition position, ClusterIdentity history)
    {
        // Before the window is read, so that the window has all that the confirmation covers.
        var confirmation = feed.Confirmations.Latest is { } latest && latest.Number >= firstConfirmation ? latest : null;
        if (CreateCaughtUp(position, confirmation) is { } caughtUp) return caughtUp;

        // The index stops with the node, perhaps before its last commands.
        var mayUseIndex = isPositionKnown && position.History == history && feed.End is null;
        if (mayUseIndex && index?.FindAfter(position.Entry) is var (runs, indexedUpTo))
            return runs is [] ? CreateCaughtUp(SkipTo(indexedUpTo, position), confirmation) : ReadRuns(position, runs);

        var page = position.History == history ? feed.Window.Read(position.Entry) : ReadOtherHistory();

        // Only a node that is current can tell a position of another history from one that it has not reached yet.
        if (page.Reset is (_, ResetCause.OtherHistory) && confirmation is null) return null;

        isPositionKnown = true;
        if (page.Reset is var (state, cause)) return CreateReset(new(history, page.Last), state, cause);
        if (page.Last == position.Entry) return CreateCaughtUp(position, confirmation);

        pausesNext = page.IsAtEnd;
        return new(new(history, page.Last), Item: null, page.Commands);
    }

    private FeedPosition SkipTo(LogPosition indexedUpTo, FeedPosition position)
    {
        waitsForIndex = true;
        Position = position.Index < indexedUpTo.Index ? new(position.History, indexedUpTo) : position;
        return Position.Value;
    }

    private FeedPage<TState> ReadRuns(FeedPosition position, CommandRun[] runs)
    {
        var page = feed.Window.Read(runs);
        return page.Reset is var (state, cause)
            ? CreateReset(new(position.History, page.Last), state, cause)
            : new(new(position.History, page.Last), Item: null, page.Commands) { IsFiltered = true };
    }

    private WindowPage<TState> ReadOtherHistory()
    {
        var (entry, state) = feed.Window.Latest;
        return new(entry) { Reset = (state, ResetCause.OtherHistory) };
    }

    private FeedPage<TState>? CreateCaughtUp(FeedPosition position, FeedConfirmation? confirmation)
    {
        if (!isPositionKnown || confirmation is null || confirmation.Number == lastCaughtUp) return null;
        if (position.Index < confirmation.Index || !feed.Confirmations.IsRecent(confirmation)) return null;

        lastCaughtUp = confirmation.Number;
        return new(position, new FeedItem<TState>.CaughtUp { Position = position });
    }
}
