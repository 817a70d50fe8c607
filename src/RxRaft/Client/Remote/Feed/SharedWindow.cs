using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;

namespace RxRaft;

/// <summary>The latest items of one subscription, which many readers read at their own pace. Not thread-safe.</summary>
/// <remarks>Like the window of a node, it has no list of its readers, and never waits for one.</remarks>
/// <param name="start">The subscription continues after this position.</param>
/// <param name="maxBytes">The limit for the memory of the commands and their results.</param>
internal sealed class SharedWindow<TState>(FeedPosition start, long maxBytes)
{
    private const int EntryBytes = 32;

    private readonly List<Entry?> entries = [];     // the first ones are null, until it is worth moving the others
    private readonly ObjectSizes sizes = new();
    private long removedCount;                      // the number of entries[0]
    private long first;                             // the number of the oldest item
    private long afterReset;                        // indexes grow only from this item on, because a reset can set them back
    private FeedPosition floor = start;
    private long totalBytes;
    private (long Number, long Next, FeedPosition Position, MonotonicTime ArrivedAt) caughtUp;

    /// <summary>The position of the latest item, which may be a CaughtUp.</summary>
    public FeedPosition Head { get; private set; } = start;

    /// <summary>The number of the next item that arrives.</summary>
    private long End => removedCount + entries.Count;

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(FeedItem<>.Applied))]      // to measure them natively
    public void Add(FeedItem<TState> item, MonotonicTime now)
    {
        Head = item.Position;
        if (item is FeedItem<TState>.CaughtUp)
        {
            caughtUp = (caughtUp.Number + 1, End, item.Position, now);
            return;
        }

        var isReset = item is FeedItem<TState>.Reset;
        entries.Add(new(item, totalBytes));
        totalBytes += EntryBytes + (isReset ? 0 : sizes.Measure(item, isInline: false, maxBytes));
        if (isReset)
        {
            while (first < afterReset) RemoveFirst();       // so that at most one state is kept
            (afterReset, floor, caughtUp.Next) = (End, item.Position, long.MaxValue);
        }

        while (first < End - 1 && totalBytes - this[first].BytesBefore > maxBytes) RemoveFirst();
    }

    /// <summary>Returns whether a position may be one that the window has not reached yet.</summary>
    public bool IsBefore(FeedPosition position) => position.History == Head.History && position.Index > Head.Index;

    /// <summary>Returns the memory of the commands after a position; null if the window cannot continue there.</summary>
    public long? MeasureAfter(FeedPosition position) => Find(position) is not { } next ? null
        : next == End ? 0
        : totalBytes - this[next].BytesBefore;

    /// <summary>Returns a reader that continues after a position, with all later CaughtUp items; null if that is impossible.</summary>
    public Reader? CreateReader(FeedPosition position) => Find(position) is { } next ? new(this, position, next, caughtUp.Number) : null;

    private Entry this[long number] => entries[(int)(number - removedCount)]!;

    /// <returns>The number of the first item after a position.</returns>
    private long? Find(FeedPosition position)
    {
        if (position.History != floor.History || position.Index < floor.Index || position.Index > Head.Index) return null;

        var (low, high) = (Math.Max(first, afterReset), End);
        if (position.Index == floor.Index) return position == floor ? low : null;

        while (low < high)
        {
            var middle = low + (high - low) / 2;
            if (this[middle].Item.Position.Index < position.Index) low = middle + 1;
            else high = middle;
        }

        // The leader of a term has one log. So an entry is in this history if a later one of its term is (§3.5).
        var later = low < End ? this[low].Item.Position : Head;
        if (later.Term != position.Term) return null;

        return low < End && later.Index == position.Index ? low + 1 : low;
    }

    private void RemoveFirst()
    {
        if (first >= afterReset) floor = this[first].Item.Position;
        entries[(int)(first++ - removedCount)] = null;
        if (2 * (first - removedCount) < entries.Count) return;

        entries.RemoveRange(0, (int)(first - removedCount));
        removedCount = first;
    }

    /// <summary>The place of one reader. It keeps no item alive.</summary>
    public sealed class Reader(SharedWindow<TState> window, FeedPosition position, long next, long lastCaughtUp)
    {
        /// <summary>Whether the window has dropped the next item.</summary>
        public bool IsBehind => next < window.first;

        /// <returns>Null if there is no further command or reset at the moment.</returns>
        public FeedItem<TState>? ReadChange()
        {
            if (next == window.End) return null;

            var item = window[next++].Item;
            position = item.Position;
            return item;
        }

        /// <returns>Null unless a new CaughtUp follows the items that were read. An old one is dropped: it may be out of date.</returns>
        public FeedItem<TState>? ReadCaughtUp(MonotonicTime now)
        {
            var caughtUp = window.caughtUp;
            if (caughtUp.Number == lastCaughtUp || next < caughtUp.Next || now - caughtUp.ArrivedAt >= FeedConfirmations.Interval)
                return null;

            lastCaughtUp = caughtUp.Number;
            if (caughtUp.Position.Index > position.Index) position = caughtUp.Position;
            return new FeedItem<TState>.CaughtUp { Position = position };
        }
    }

    /// <param name="BytesBefore">The memory of all earlier items, also of those that were removed.</param>
    private sealed record Entry(FeedItem<TState> Item, long BytesBefore);
}
