using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Reads the window once for all subscribers of a filter, and notes where the commands of their keys are. Thread-safe.</summary>
/// <remarks>A command wakes only the subscribers of its keys. A CaughtUp item, a reset and the end of the node wake them all.</remarks>
internal sealed class FilterIndex<TState>(NodeFeed<TState> feed, FilterKeys<TState> getKeys)
{
    private readonly Lock gate = new();
    private readonly Dictionary<ChangeKey, (KeyRuns Runs, LinkedList<Subscriber> Subscribers)> keys = [];
    private readonly ObserverScheduler threads = feed.Observers.CreateFairShare();
    private LogPosition indexedUpTo;
    private bool isRunning;
    private FeedConfirmation? announced;

    public Subscriber Subscribe(ChangeKey key)
    {
        Subscriber subscriber;
        bool wasRunning;
        lock (gate)
        {
            if (!isRunning) indexedUpTo = feed.Window.Latest.Entry;
            if (!keys.TryGetValue(key, out var entry)) keys.Add(key, entry = (new(indexedUpTo.Index), []));

            subscriber = new(this, key, entry.Runs, entry.Subscribers);
            (wasRunning, isRunning) = (isRunning, true);
        }

        if (!wasRunning) feed.Observers.Run(IndexNextPage);
        return subscriber;
    }

    private void IndexNextPage()
    {
        var (version, confirmation, hasEnded) = (feed.Signal.Version, feed.Confirmations.Latest, feed.End is not null);
        var page = feed.Window.Read(indexedUpTo);
        var changes = page.Reset is null ? TryFindChanges(page) : null;
        var isCaughtUpDue = confirmation != announced && page.Last.Index >= confirmation!.Index;
        if (isCaughtUpDue) announced = confirmation;

        var (woken, floor) = (new List<Action>(), changes is null ? page.Last.Index : feed.Window.LastDropped);
        bool continues;
        lock (gate)
        {
            indexedUpTo = page.Last;
            foreach (var (key, before) in changes ?? [])
            {
                if (!keys.TryGetValue(key, out var entry)) continue;

                entry.Runs.Add(before, floor);
                Signal(entry.Subscribers, woken);
            }

            var isCheckDue = feed.FilterChecks.IsExact && page.Commands.Count > 0;
            if (changes is null || isCaughtUpDue || isCheckDue || hasEnded) SignalAll(floor, hasGap: changes is null, woken);
            continues = isRunning = keys.Count > 0 && !hasEnded;
            if (!continues) feed.RemoveIndex(getKeys, this);
        }

        woken.ForEach(threads.Run);
        if (!continues) return;

        if (!page.IsAtEnd) feed.Observers.Run(IndexNextPage);
        else if (page.Commands.Count > 0) feed.Observers.RunAfterPause(IndexNextPage);
        else Wait(version);
    }

    private void Wait(long version)
    {
        feed.Signal.Wait(version, IndexNextPage);
        EndWaitIfUnused();
    }

    /// <summary>Lets the index remove itself when its last subscriber has left. Without a quorum, no signal would come.</summary>
    private void EndWaitIfUnused()
    {
        lock (gate)
            if (keys.Count > 0) return;

        if (feed.Signal.Cancel(IndexNextPage)) feed.Observers.Run(IndexNextPage);
    }

    /// <summary>Returns each key of each command, with the entry before that command.</summary>
    /// <returns>Null if they are unknown, or the application has thrown. Each subscriber then reads the page itself.</returns>
    private List<(ChangeKey Key, LogPosition Before)>? TryFindChanges(WindowPage<TState> page)
    {
        var changes = new List<(ChangeKey, LogPosition)>();
        try
        {
            for (var i = 0; i < page.Commands.Count; i++)
            {
                var applied = page.Commands[i];
                var index = applied.Index;
                var command = feed.Decode(new(feed.History, page.Last.Term, index), applied.Bytes);
                var before = index.Previous == indexedUpTo.Index ? indexedUpTo : new(page.Last.Term, index.Previous);
                using var culture = InvariantScope.Enter();
                if (getKeys(command, applied) is not { } changed) return null;

                foreach (var key in changed.Distinct()) changes.Add((key, before));
            }

            return changes;
        }
        catch (Exception)
        {
            return null;
        }
    }

    private void SignalAll(LogIndex floor, bool hasGap, List<Action> woken)
    {
        foreach (var (runs, subscribers) in keys.Values)
        {
            if (hasGap) runs.Restart(floor);
            else runs.Trim(floor);
            Signal(subscribers, woken);
        }
    }

    private static void Signal(LinkedList<Subscriber> subscribers, List<Action> woken)
    {
        foreach (var subscriber in subscribers)
            if (subscriber.Signal() is { } waiter) woken.Add(waiter);
    }

    /// <summary>The view of one cursor on the index.</summary>
    public sealed class Subscriber : IDisposable
    {
        private readonly FilterIndex<TState> index;
        private readonly ChangeKey key;
        private readonly KeyRuns runs;
        private readonly LinkedListNode<Subscriber> place;
        private Action? waiter;
        private long version;

        public Subscriber(FilterIndex<TState> index, ChangeKey key, KeyRuns runs, LinkedList<Subscriber> group) =>
            (this.index, this.key, this.runs, place) = (index, key, runs, group.AddLast(this));

        /// <inheritdoc cref="FeedSignal.Version"/>
        public long Version => Volatile.Read(ref version);

        /// <summary>Returns the next runs of its key after an entry. If there are none, it may skip to the last indexed entry.</summary>
        /// <returns>Null if the index does not know what follows that entry.</returns>
        public (CommandRun[] Runs, LogPosition IndexedUpTo)? FindAfter(LogPosition entry)
        {
            lock (index.gate) return runs.FindAfter(entry) is { } found ? (found, index.indexedUpTo) : null;
        }

        /// <inheritdoc cref="FeedSignal.Wait"/>
        public void Wait(long seenVersion, Action action)
        {
            lock (index.gate)
            {
                waiter = version == seenVersion ? action : null;
                if (waiter is not null) return;
            }

            index.threads.Run(action);
        }

        /// <summary>Counts a change, and returns the action that waits for it, if there is one. Call it within the lock.</summary>
        public Action? Signal()
        {
            version++;
            (var woken, waiter) = (waiter, null);
            return woken;
        }

        public void Dispose()
        {
            lock (index.gate)
            {
                if (place.List is { Count: 1 }) index.keys.Remove(key);
                place.List?.Remove(place);
            }

            index.EndWaitIfUnused();
        }
    }
}
