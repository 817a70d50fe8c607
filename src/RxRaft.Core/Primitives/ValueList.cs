using System.Collections;
using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>An immutable list that is compared by its items, so that a record with an <see cref="IReadOnlyList{T}"/> is, too.</summary>
/// <remarks>The public API returns these instead of LanguageExt's collections, whose <c>Select</c> differs from that of LINQ.</remarks>
internal sealed class ValueList<T>(T[] items) : IReadOnlyList<T>
{
    public static readonly ValueList<T> Empty = new([]);

    private readonly T[] items = items;

    public int Count => items.Length;

    public T this[int index] => items[index];

    public IEnumerator<T> GetEnumerator() => ((IEnumerable<T>)items).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override bool Equals(object? obj) => obj is ValueList<T> other && other.HasItems(items);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        foreach (var item in items) hash.Add(item);
        return hash.ToHashCode();
    }

    public override string ToString() => $"[{string.Join(", ", items)}]";

    private bool HasItems(ReadOnlySpan<T> others) => others.SequenceEqual(items, EqualityComparer<T>.Default);
}

/// <summary>Creates a <see cref="ValueList{T}"/>.</summary>
internal static class ValueListExtensions
{
    /// <summary>Copies the items, in their order.</summary>
    public static IReadOnlyList<T> ToValueList<T>(this IEnumerable<T> items) =>
        items as ValueList<T> ?? new(new List<T>(items).ToArray());

    /// <summary>Copies the items. An empty sequence, as that of the alarms after most steps, costs nothing.</summary>
    public static IReadOnlyList<T> ToValueList<T>(this Seq<T> items) =>
        items.IsEmpty ? ValueList<T>.Empty : ToValueList(items.AsEnumerable());

    /// <summary>Compares the items in their order. LanguageExt's <c>SequenceEqual</c> would start its scan of all types.</summary>
    public static bool HasSameItems<T>(this IEnumerable<T> items, IEnumerable<T> others) =>
        items.ToValueList().Equals(others.ToValueList());

    /// <summary>Copies the ids in ascending order, each once.</summary>
    public static IReadOnlyList<NodeId> ToSortedIds(this IEnumerable<NodeId> ids) => NodeSet.From(ids).ToValueList();
}
