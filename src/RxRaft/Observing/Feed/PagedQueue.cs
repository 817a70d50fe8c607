using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>A queue in small arrays, which it reuses. Unlike one array that doubles, it leaves no garbage. Not thread-safe.</summary>
/// <remarks>A position counts all items that were ever added.</remarks>
/// <param name="pageBits">A page has 2 to the power of this many items.</param>
internal sealed class PagedQueue<T>(int pageBits)
{
    private readonly List<T[]> pages = [];
    private readonly Stack<T[]> freePages = new();

    /// <summary>The position of the oldest item.</summary>
    public long Start { get; private set; }

    /// <summary>The position of the next item that is added.</summary>
    public long End { get; private set; }

    public T this[long position] => GetPage(position)[GetOffsetInPage(position)];

    /// <remarks>Avoids the overload for spans: a bulk copy of references marks the GC's card table, even if all objects are old.</remarks>
    public void Add(T item)
    {
        AddPageIfFull();
        pages[^1][GetOffsetInPage(End)] = item;
        End++;
    }

    public void Add(ReadOnlySpan<T> items)
    {
        while (!items.IsEmpty)
        {
            AddPageIfFull();
            var room = GetPiece(End, items.Length);
            items[..room.Count].CopyTo(room);
            items = items[room.Count..];
            End += room.Count;
        }
    }

    public void RemoveFirst(int count)
    {
        for (var end = Start + count; Start < end;)
        {
            var removed = GetPiece(Start, end - Start);
            if (RuntimeHelpers.IsReferenceOrContainsReferences<T>()) removed.AsSpan().Clear();
            Start += removed.Count;
            if (GetOffsetInPage(Start) != 0) continue;

            freePages.Push(pages[0]);
            pages.RemoveAt(0);
        }
    }

    /// <summary>Returns the memory of the items from one position to before another. It may change once they are removed.</summary>
    public List<ArraySegment<T>> GetPieces(long start, long end)
    {
        var pieces = new List<ArraySegment<T>>(capacity: 1);
        for (var position = start; position < end; position += pieces[^1].Count) pieces.Add(GetPiece(position, end - position));
        return pieces;
    }

    private void AddPageIfFull()
    {
        if (GetOffsetInPage(End) == 0) pages.Add(freePages.TryPop(out var free) ? free : new T[1 << pageBits]);
    }

    private ArraySegment<T> GetPiece(long position, long maxCount)
    {
        var (page, offset) = (GetPage(position), GetOffsetInPage(position));
        return new(page, offset, (int)Math.Min(maxCount, page.Length - offset));
    }

    private T[] GetPage(long position) => pages[(int)((position >> pageBits) - (Start >> pageBits))];

    private int GetOffsetInPage(long position) => (int)(position & ((1 << pageBits) - 1));
}
