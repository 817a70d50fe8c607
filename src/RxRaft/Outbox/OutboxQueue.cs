using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Decides which item of an outbox is attempted next, during one lease. Not thread-safe.</summary>
/// <remarks>
/// No call looks at the whole backlog. New items are at the end of the outbox. An item that another command has removed is noticed when
/// its turn comes.
/// </remarks>
internal sealed class OutboxQueue<T>(OutboxSettings settings)
{
    /// <summary>With the default pauses they take 15 s.</summary>
    private const int FailuresBeforeAlarm = 5;

    private const int MinRemovedBeforeCleanup = 1024;

    /// <summary>When a receiver is down, pauses per item would not be enough: in a large backlog, some pause is always over.</summary>
    private static readonly TimeSpan FailedRetryInterval = TimeSpan.FromMilliseconds(10);

    private readonly Queue<Entry> untried = new();
    private readonly PriorityQueue<Entry, (MonotonicTime End, long Number)> paused = new();

    // Fewest failures first, so that an item that has failed once does not wait behind many that always fail.
    private readonly PriorityQueue<Entry, (int Failures, long Number)> retries = new();

    // For each group whose first item is running or in one of the queues above: the items behind it.
    private readonly Dictionary<string, Queue<Entry>> groups = [];
    private readonly SortedDictionary<long, Entry> stuck = [];
    private Dictionary<string, Entry> entries = [];
    private Outbox<T>? outbox;
    private string? lastKey;
    private long entryCount;
    private int runningRetries;
    private MonotonicTime nextRetry;

    public int RunningCount { get; private set; }

    /// <summary>Why the oldest item that keeps failing does so; null if there is none.</summary>
    public string? Problem => OldestStuck is { } entry ? $"The outbox item {entry.Item.Key} {entry.Problem}" : null;

    /// <summary>When <see cref="Take"/> may return an item although nothing else has happened.</summary>
    public MonotonicTime NextRetryTime =>
        !HasRoomForRetry ? MonotonicTime.Never
        : retries.Count > 0 ? nextRetry
        : paused.TryPeek(out _, out var first) ? first.End
        : MonotonicTime.Never;

    /// <summary>Retries get half of the places. Otherwise a few items whose attempts hang would block all others.</summary>
    private bool HasRoomForRetry => RunningCount < settings.Concurrency && runningRetries < Math.Max(1, settings.Concurrency / 2);

    private Entry? OldestStuck => stuck.Count == 0 ? null : stuck.First().Value;

    /// <summary>Takes the outbox of a later state; null if that has none.</summary>
    public void Update(Outbox<T>? latest)
    {
        if (latest == outbox) return;

        outbox = latest;
        var items = latest?.Items ?? [];
        for (var i = lastKey is null ? 0 : latest?.FindFirstAfter(lastKey) ?? 0; i < items.Count; i++)
        {
            lastKey = items[i].Key;
            if (!entries.ContainsKey(lastKey)) Track(new(items[i], entryCount++));
        }

        // An operator who gives up the item of the alarm expects the alarm to end, and the item's group to continue.
        while (OldestStuck is { IsRunning: false } entry && !IsWaiting(entry)) Forget(entry);

        // Items can only be missing if Apply has replaced the outbox with an older one.
        if (entries.Count < items.Count || entries.Count > 2L * items.Count + MinRemovedBeforeCleanup) Rebuild(items);
    }

    /// <summary>Returns an item whose attempt starts now; null if there is none, or no room for it.</summary>
    public Entry? Take(MonotonicTime now)
    {
        while (paused.TryPeek(out var due, out var pause) && pause.End <= now)
            retries.Enqueue(paused.Dequeue(), (due.Failures, due.Number));

        while (TakeAny(now) is { } entry)
        {
            if (!IsWaiting(entry))
            {
                Forget(entry);
                continue;
            }

            SetRunning(entry, true);
            return entry;
        }

        return null;
    }

    /// <summary>Whether the latest state still has the item.</summary>
    public bool IsWaiting(Entry entry) => !entry.IsForgotten && outbox?.Contains(entry.Item.Key) == true;

    /// <summary>Ends an attempt after which the item needs no other in this lease.</summary>
    public void Complete(Entry entry)
    {
        SetRunning(entry, false);
        Forget(entry);
    }

    /// <summary>Ends an attempt that must be repeated.</summary>
    /// <param name="cause">Continues "The item keeps failing: ".</param>
    public void Fail(Entry entry, string cause, MonotonicTime now)
    {
        SetRunning(entry, false);
        if (entry.Failures > 0) nextRetry = (nextRetry > now ? nextRetry : now) + FailedRetryInterval;
        entry.Failures++;
        entry.PauseEnd = now + settings.GetRetryDelay(entry.Failures);
        if (entry.Failures >= FailuresBeforeAlarm) MarkAsStuck(entry, $"keeps failing: {cause}");
        Enqueue(entry);
    }

    /// <summary>The first text stays, because each new one would be logged as an alarm.</summary>
    public void MarkAsStuck(Entry entry, string problem)
    {
        if (stuck.TryAdd(entry.Number, entry)) entry.Problem = problem;
    }

    private Entry? TakeAny(MonotonicTime now) =>
        HasRoomForRetry && now >= nextRetry && retries.TryDequeue(out var retry, out _) ? retry
        : RunningCount < settings.Concurrency && untried.TryDequeue(out var first) ? first
        : null;

    private void SetRunning(Entry entry, bool isRunning)
    {
        var change = isRunning ? 1 : -1;
        entry.IsRunning = isRunning;
        RunningCount += change;
        if (entry.Failures > 0) runningRetries += change;
    }

    private void Track(Entry entry)
    {
        entries.Add(entry.Item.Key, entry);
        if (entry.Item.Group is { } group)
        {
            if (groups.TryGetValue(group, out var behind))
            {
                behind.Enqueue(entry);
                return;
            }

            groups.Add(group, new());
        }

        if (!entry.IsRunning) Enqueue(entry);
    }

    private void Enqueue(Entry entry)
    {
        if (entry.Failures == 0) untried.Enqueue(entry);
        else paused.Enqueue(entry, (entry.PauseEnd, entry.Number));
    }

    /// <summary>Drops an item that is the first of its group, and lets the next one follow.</summary>
    private void Forget(Entry entry)
    {
        if (entry.IsForgotten) return;

        entry.IsForgotten = true;
        entries.Remove(entry.Item.Key);
        stuck.Remove(entry.Number);
        if (entry.Item.Group is not { } group) return;

        if (groups[group].TryDequeue(out var next)) Enqueue(next);
        else groups.Remove(group);
    }

    /// <summary>Starts again from the items, but keeps their failures and pauses.</summary>
    private void Rebuild(IEnumerable<OutboxItem<T>> items)
    {
        (var old, entries) = (entries, []);
        untried.Clear();
        paused.Clear();
        retries.Clear();
        groups.Clear();
        foreach (var entry in old.Values.Where(entry => entry.IsRunning)) Track(entry);
        foreach (var item in items.Where(item => !entries.ContainsKey(item.Key)))
            Track(old.GetValueOrDefault(item.Key) ?? new(item, entryCount++));
        foreach (var entry in old.Values.Where(entry => !entry.IsRunning && !IsWaiting(entry))) stuck.Remove(entry.Number);
    }

    /// <summary>An item, and what this leader knows about its attempts.</summary>
    /// <param name="number">Grows with each entry.</param>
    public sealed class Entry(OutboxItem<T> item, long number)
    {
        public OutboxItem<T> Item => item;

        public long Number => number;

        /// <summary>Whether the handler has succeeded, so that only the item's removal must be repeated.</summary>
        public bool IsHandled { get; set; }

        public bool IsRunning { get; set; }

        public bool IsForgotten { get; set; }

        public int Failures { get; set; }

        public MonotonicTime PauseEnd { get; set; }

        public string? Problem { get; set; }
    }
}
