using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>A persistent B+ tree of bytes. A change shares all other pages with the earlier tree. The default is empty.</summary>
/// <remarks>Its shape depends on the order of the changes, so nothing that a state machine can observe may depend on the shape.</remarks>
internal readonly record struct PageTree(Page? Root)
{
    public int Count => Root?.Count ?? 0;

    /// <inheritdoc cref="Page.Bytes"/>
    public long Bytes => Root?.Bytes ?? 0;

    public IEnumerable<Leaf> Leaves => Root is null ? [] : GetLeaves(Root);

    /// <param name="level">Pages of one height, in the order of their keys.</param>
    public static PageTree Create(List<Page> level)
    {
        while (level.Count > 1)
        {
            List<Page> branches = [];
            Branch.Pack(CollectionsMarshal.AsSpan(level), branches);
            level = branches;
        }

        var root = level is [var only] ? only : null;
        while (root is Branch { Children: [var child] }) root = child;
        return new(root);
    }

    /// <returns>Null if the tree lacks the key.</returns>
    public PageEntry? Find(ReadOnlySpan<byte> key)
    {
        var page = Root;
        while (page is Branch branch) page = branch.Children[branch.FindChild(key)];
        return page is Leaf leaf && leaf.Find(key) is >= 0 and var position ? leaf[position] : null;
    }

    /// <summary>Counts the keys that are less than a key.</summary>
    public int CountBefore(ReadOnlySpan<byte> key)
    {
        var (page, count) = (Root, 0);
        while (page is Branch branch)
        {
            var position = branch.FindChild(key);
            foreach (var earlier in branch.Children.AsSpan(..position)) count += earlier.Count;
            page = branch.Children[position];
        }

        var found = (page as Leaf)?.Find(key) ?? 0;
        return count + (found < 0 ? ~found : found);
    }

    /// <summary>Returns the entries from one position to before another.</summary>
    public IEnumerable<PageEntry> GetEntries(int start, int end, bool isReversed = false)
    {
        var step = isReversed ? -1 : 1;
        var position = isReversed ? end - 1 : start;
        while (position >= start && position < end)
        {
            var (leaf, offset) = FindLeaf(position);
            for (; offset >= 0 && offset < leaf.Count && position >= start && position < end; offset += step, position += step)
                yield return leaf[offset];
        }
    }

    /// <inheritdoc cref="Page.Apply" path="/param"/>
    public PageTree Apply(ReadOnlySpan<PageChange> changes)
    {
        if (changes.IsEmpty) return this;

        List<Page> level = [];
        if (Root is null) Leaf.Apply(leaf: null, changes, level);
        else Root.Apply(changes, level);
        return Create(level);
    }

    /// <summary>Returns a tree with the entries from one position to before another. It copies only the pages at its two edges.</summary>
    public PageTree Slice(int start, int end) => start < end ? Create([Root!.Slice(start, end)]) : default;

    private static IEnumerable<Leaf> GetLeaves(Page page) => page is Branch branch ? branch.Children.SelectMany(GetLeaves) : [(Leaf)page];

    private (Leaf Leaf, int Offset) FindLeaf(int position)
    {
        var page = Root!;
        while (page is Branch branch)
        {
            var child = 0;
            for (; position >= branch.Children[child].Count; child++) position -= branch.Children[child].Count;
            page = branch.Children[child];
        }

        return ((Leaf)page, position);
    }
}
