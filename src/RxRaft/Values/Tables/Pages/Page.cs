using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>A key and its value in a <see cref="PageTree"/>. Keys are ordered byte by byte.</summary>
internal readonly record struct PageEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)
{
    public int Length => Key.Length + Value.Length;
}

/// <summary>Sets the value of a key, or removes the key if the value is null.</summary>
internal readonly record struct PageChange(byte[] Key, byte[]? Value) : IComparable<PageChange>
{
    public int CompareTo(PageChange other) => Key.AsSpan().SequenceCompareTo(other.Key);
}

/// <summary>A node of a <see cref="PageTree"/>. It has at least one entry. Immutable.</summary>
internal abstract class Page(ReadOnlyMemory<byte> firstKey, int count, long bytes)
{
    /// <summary>The memory of a page beside its keys and values: two objects, and the reference to it.</summary>
    protected const int OverheadBytes = 96;

    public ReadOnlySpan<byte> FirstKey => firstKey.Span;

    /// <summary>The number of entries in it or below it.</summary>
    public int Count => count;

    /// <summary>The memory of it and of all pages below it.</summary>
    public long Bytes => bytes;

    /// <summary>How full it is, from 0 to 1. Only a leaf with one large entry is fuller.</summary>
    public abstract float Load { get; }

    /// <summary>Adds the pages that replace it, which have its height. There are none if all entries are removed.</summary>
    /// <param name="changes">Sorted, with each key once.</param>
    public abstract void Apply(ReadOnlySpan<PageChange> changes, List<Page> replacements);

    /// <summary>Returns a page of the same height with the entries from one position to before another.</summary>
    public abstract Page Slice(int start, int end);

    /// <summary>Returns one page with its content and that of its right sibling.</summary>
    public abstract Page Join(Page next);

    protected static ReadOnlyMemory<byte> GetFirstKey(Page page) => page.FirstKeyMemory;

    private ReadOnlyMemory<byte> FirstKeyMemory => firstKey;
}

/// <summary>A page with other pages.</summary>
internal sealed class Branch : Page
{
    private const int MaxChildren = 32;

    /// <summary>An emptier page joins a sibling, if they fit into one.</summary>
    private const float MinLoad = 0.25f;

    private Branch(Page[] children, int count, long bytes) : base(GetFirstKey(children[0]), count, bytes) => Children = children;

    public Page[] Children { get; }

    public override float Load => (float)Children.Length / MaxChildren;

    /// <summary>Adds as few branches as hold some pages, and fills them evenly.</summary>
    public static void Pack(ReadOnlySpan<Page> children, List<Page> branches)
    {
        for (var remaining = (children.Length + MaxChildren - 1) / MaxChildren; remaining > 0; remaining--)
        {
            var length = children.Length / remaining;
            branches.Add(Create([.. children[..length]]));
            children = children[length..];
        }
    }

    /// <summary>Returns the position of the only child that can have a key.</summary>
    public int FindChild(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, Children.Length - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (Children[middle].FirstKey.SequenceCompareTo(key) <= 0) low = middle;
            else high = middle - 1;
        }

        return low;
    }

    /// <remarks>It reads the other children only to split or to join pages. In a large tree, each of them is a cache miss.</remarks>
    public override void Apply(ReadOnlySpan<PageChange> changes, List<Page> replacements)
    {
        var (children, copied) = (new List<Page>(Children.Length + 1), 0);
        var (count, bytes, keepsShape) = (Count, Bytes, true);
        while (!changes.IsEmpty)
        {
            var position = FindChild(changes[0].Key);
            var (child, length) = (Children[position], CountForChild(changes, position));
            children.AddRange(Children.AsSpan(copied..position));
            child.Apply(changes[..length], children);
            changes = changes[length..];
            copied = position + 1;
            keepsShape = keepsShape && children.Count == copied && children[^1].Load >= MinLoad;
            if (!keepsShape) continue;

            count = checked(count - child.Count + children[^1].Count);
            bytes += children[^1].Bytes - child.Bytes;
        }

        children.AddRange(Children.AsSpan(copied..));
        if (keepsShape)
        {
            replacements.Add(new Branch([.. children], count, bytes));
            return;
        }

        JoinSparsePages(children);
        Pack(CollectionsMarshal.AsSpan(children), replacements);
    }

    public override Page Slice(int start, int end)
    {
        if (start <= 0 && end >= Count) return this;

        List<Page> parts = [];
        foreach (var child in Children)
        {
            if (start < child.Count && end > 0) parts.Add(child.Slice(Math.Max(start, 0), Math.Min(end, child.Count)));
            (start, end) = (start - child.Count, end - child.Count);
        }

        return Create([.. parts]);
    }

    public override Page Join(Page next) => Create([.. Children, .. ((Branch)next).Children]);

    private static Branch Create(Page[] children)
    {
        var (count, bytes) = (0, (long)OverheadBytes);
        foreach (var child in children) (count, bytes) = (checked(count + child.Count), bytes + child.Bytes);
        return new(children, count, bytes);
    }

    private static void JoinSparsePages(List<Page> pages)
    {
        for (var right = pages.Count - 1; right > 0; right--)
        {
            var (leftLoad, rightLoad) = (pages[right - 1].Load, pages[right].Load);
            if (Math.Min(leftLoad, rightLoad) >= MinLoad || leftLoad + rightLoad > 1) continue;

            pages[right - 1] = pages[right - 1].Join(pages[right]);
            pages.RemoveAt(right);
        }
    }

    /// <summary>Counts the first changes, which belong to one child.</summary>
    private int CountForChild(ReadOnlySpan<PageChange> changes, int position)
    {
        if (position == Children.Length - 1) return changes.Length;

        var nextKey = Children[position + 1].FirstKey;
        var length = 1;
        while (length < changes.Length && nextKey.SequenceCompareTo(changes[length].Key) > 0) length++;
        return length;
    }
}
