using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;

namespace RxRaft;

/// <summary>A queue in which the senders take turns, so that one with many items does not delay the others. Not thread-safe.</summary>
/// <remarks>The items of one sender keep their order.</remarks>
/// <param name="isWanted">False for an item whose sender no longer waits. Such items are dropped.</param>
internal sealed class FairQueue<TSender, T>(Func<T, bool> isWanted) where TSender : notnull
{
    private const int MinSweepCount = 64;

    private readonly Dictionary<TSender, Queue<T>> bySender = [];
    private readonly Queue<TSender> turns = [];
    private int count;
    private int sweepCount = MinSweepCount;

    /// <summary>May be false although no item is wanted any more.</summary>
    public bool IsEmpty => count == 0;

    /// <summary>Counts the items of a sender, from the first one that is wanted.</summary>
    public int CountItems(TSender sender) => bySender.TryGetValue(sender, out var items) ? DropUnwanted(items).Count : 0;

    public void Enqueue(TSender sender, T item)
    {
        if (count >= sweepCount) Sweep();
        if (!bySender.TryGetValue(sender, out var items))
        {
            items = bySender[sender] = [];
            turns.Enqueue(sender);
        }

        items.Enqueue(item);
        count++;
    }

    /// <summary>Gets the next item that is wanted.</summary>
    public bool TryPeek([MaybeNullWhen(false)] out T item)
    {
        while (turns.TryPeek(out var sender))
        {
            if (DropUnwanted(bySender[sender]).TryPeek(out item)) return true;

            bySender.Remove(turns.Dequeue());
        }

        item = default;
        return false;
    }

    /// <summary>Removes the item that <see cref="TryPeek"/> has just got. The next sender then has its turn.</summary>
    public void Dequeue()
    {
        var sender = turns.Dequeue();
        bySender[sender].Dequeue();
        count--;
        EndTurn(sender);
    }

    private void EndTurn(TSender sender)
    {
        if (bySender[sender].Count > 0) turns.Enqueue(sender);
        else bySender.Remove(sender);
    }

    private Queue<T> DropUnwanted(Queue<T> items)
    {
        while (items.TryPeek(out var first) && !isWanted(first))
        {
            items.Dequeue();
            count--;
        }

        return items;
    }

    /// <summary>Drops all unwanted items. Otherwise they would fill the memory while nothing is dequeued.</summary>
    private void Sweep()
    {
        for (var remaining = turns.Count; remaining > 0; remaining--)
        {
            var sender = turns.Dequeue();
            bySender[sender] = new(bySender[sender].Where(isWanted));
            EndTurn(sender);
        }

        count = bySender.Values.Sum(items => items.Count);
        sweepCount = Math.Max(MinSweepCount, 2 * count);
    }
}
