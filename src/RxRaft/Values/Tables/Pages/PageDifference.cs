using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>A key whose value differs in two trees.</summary>
/// <param name="Before">Null if the key was added.</param>
/// <param name="After">Null if the key was removed.</param>
internal readonly record struct PageDifference(PageEntry? Before, PageEntry? After)
{
    public ReadOnlyMemory<byte> Key => (After ?? Before)!.Value.Key;

    /// <summary>Returns all differences, in the order of their keys. It skips the pages that the trees share, as git does.</summary>
    public static IEnumerable<PageDifference> FindAll(PageTree before, PageTree after)
    {
        List<Page> older = before.Root is { } oldRoot ? [oldRoot] : [];
        List<Page> newer = after.Root is { } newRoot ? [newRoot] : [];
        var (oldHeight, newHeight) = (GetHeight(before.Root), GetHeight(after.Root));
        for (var height = Math.Max(oldHeight, newHeight); ; height--)
        {
            (older, newer) = RemoveShared(older, newer);
            if (height == 0) return CompareEntries(older, newer);

            if (oldHeight >= height) older = GetChildren(older);
            if (newHeight >= height) newer = GetChildren(newer);
        }
    }

    private static int GetHeight(Page? page) => page is Branch branch ? 1 + GetHeight(branch.Children[0]) : 0;

    private static List<Page> GetChildren(List<Page> branches) => [.. branches.SelectMany(branch => ((Branch)branch).Children)];

    private static (List<Page>, List<Page>) RemoveShared(List<Page> older, List<Page> newer)
    {
        List<Page> onlyOld = [], onlyNew = [];
        var (left, right) = (0, 0);
        while (left < older.Count && right < newer.Count)
        {
            if (older[left] == newer[right]) (left, right) = (left + 1, right + 1);
            else if (older[left].FirstKey.SequenceCompareTo(newer[right].FirstKey) <= 0) onlyOld.Add(older[left++]);
            else onlyNew.Add(newer[right++]);
        }

        onlyOld.AddRange(older[left..]);
        onlyNew.AddRange(newer[right..]);
        return (onlyOld, onlyNew);
    }

    private static IEnumerable<PageDifference> CompareEntries(List<Page> oldLeaves, List<Page> newLeaves)
    {
        using var older = GetEntries(oldLeaves);
        using var newer = GetEntries(newLeaves);
        var (hasOld, hasNew) = (older.MoveNext(), newer.MoveNext());
        while (hasOld || hasNew)
        {
            var order = !hasOld ? 1 : !hasNew ? -1 : older.Current.Key.Span.SequenceCompareTo(newer.Current.Key.Span);
            if (order != 0 || !older.Current.Value.Span.SequenceEqual(newer.Current.Value.Span))
                yield return new(order <= 0 ? older.Current : null, order >= 0 ? newer.Current : null);

            if (order <= 0) hasOld = older.MoveNext();
            if (order >= 0) hasNew = newer.MoveNext();
        }
    }

    private static IEnumerator<PageEntry> GetEntries(List<Page> leaves)
    {
        foreach (var leaf in leaves.Cast<Leaf>())
            for (var position = 0; position < leaf.Count; position++) yield return leaf[position];
    }
}
