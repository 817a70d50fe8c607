using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Threading;

namespace RxRaft;

/// <summary>What one subscriber has decoded or encoded for the latest commands, so that the others need not. Thread-safe.</summary>
/// <remarks>An index has one slot in a table, which is read without a lock. Threads that miss it at once add equal values.</remarks>
/// <param name="windowBytes">The size of the window. The values take a sixteenth of that, but the latest one is always kept.</param>
internal sealed class RecentValues<T>(int windowBytes)
{
    private const int Capacity = 16_384;
    private const int EntryBytes = 80;

    private readonly Lock gate = new();
    private readonly Queue<Entry> byAge = new();
    private readonly ObjectSizes sizes = new();
    private readonly int maxBytes = windowBytes / 16;
    private Entry?[]? table;
    private long totalBytes;

    public bool TryGet(FeedPosition position, [MaybeNullWhen(false)] out T value)
    {
        if (table?[GetSlot(position)] is { } entry && entry.Position == position)
        {
            value = entry.Value;
            return true;
        }

        value = default;
        return false;
    }

    /// <returns>The value.</returns>
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(FeedItem<>.Applied))]      // to measure them natively
    public T Add(FeedPosition position, T value)
    {
        lock (gate)
        {
            table ??= new Entry?[Capacity];
            var entry = new Entry(position, value, EntryBytes + sizes.Measure(value, isInline: false, maxBytes));
            totalBytes += entry.Bytes;
            while (totalBytes > maxBytes && byAge.TryDequeue(out var oldest))
            {
                totalBytes -= oldest.Bytes;
                ref var slot = ref table[GetSlot(oldest.Position)];
                if (ReferenceEquals(slot, oldest)) slot = null;
            }

            byAge.Enqueue(entry);
            Volatile.Write(ref table[GetSlot(position)], entry);
            return value;
        }
    }

    private static ulong GetSlot(FeedPosition position) => position.Index.Value % Capacity;

    private sealed record Entry(FeedPosition Position, T Value, long Bytes);
}
