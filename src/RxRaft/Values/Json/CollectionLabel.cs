using System.Collections.Frozen;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Linq;

namespace RxRaft;

/// <summary>What is needed to create a collection from its items. As text: <c>ReadOnly Dictionary OrdinalIgnoreCase</c>.</summary>
/// <param name="Name">The <see cref="CollectionKind.Name"/>. It selects from a fixed table, and is never loaded as a type.</param>
/// <param name="IgnoresCase">Whether the comparer is <see cref="StringComparer.OrdinalIgnoreCase"/>.</param>
/// <param name="IsReadOnlyView">Whether the collection is behind <c>AsReadOnly()</c>.</param>
internal sealed record CollectionLabel(string Name, bool IgnoresCase = false, bool IsReadOnlyView = false)
{
    private const string Prefix = "ReadOnly ";
    private const string Suffix = " " + CollectionKind.IgnoreCase;

    /// <summary>Describes a collection; null if its class or its comparer is one of the application.</summary>
    public static CollectionLabel? Find(object collection)
    {
        var kind = CollectionKind.For(collection.GetType());
        if (!kind.IsLibraryClass) return null;

        if (kind.IsWrapper)
            return Find(kind.Unwrap(collection)) is { IsReadOnlyView: false } inner ? inner with { IsReadOnlyView = true } : null;

        var comparer = kind.DescribeComparer(collection);
        return comparer is null or CollectionKind.IgnoreCase ? new(kind.Name, IgnoresCase: comparer is not null) : null;
    }

    public static CollectionLabel Parse(string text)
    {
        var isReadOnlyView = text.StartsWith(Prefix, StringComparison.Ordinal);
        var rest = isReadOnlyView ? text[Prefix.Length..] : text;
        var ignoresCase = rest.EndsWith(Suffix, StringComparison.Ordinal);
        return new(ignoresCase ? rest[..^Suffix.Length] : rest, ignoresCase, isReadOnlyView);
    }

    /// <summary>Returns the label in a message, which names a class only where the usual one would lose the order.</summary>
    /// <remarks>A <c>Dictionary</c> keeps the order of the JSON at all nodes, unlike an <c>ImmutableDictionary</c>.</remarks>
    public CollectionLabel Simplify(CollectionLabel usual) =>
        Name is nameof(ImmutableSortedSet) or nameof(ImmutableSortedDictionary)
            && usual.Name is nameof(ImmutableHashSet) or nameof(ImmutableDictionary) ? this
        : IgnoresCase ? usual with { IgnoresCase = true }
        : usual;

    /// <summary>Returns the comparer for a sorted collection; null, the default one, unless the keys are strings.</summary>
    public IComparer<T>? GetOrder<T>() => (IgnoresCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal) as IComparer<T>;

    /// <summary>Returns the comparer for a hash collection; null for the default one.</summary>
    public IEqualityComparer<T>? GetEquality<T>() => IgnoresCase ? StringComparer.OrdinalIgnoreCase as IEqualityComparer<T> : null;

    public override string ToString() => (IsReadOnlyView ? Prefix : "") + Name + (IgnoresCase ? Suffix : "");
}

/// <summary>Creates the lists, queues and sets that a <see cref="CollectionLabel"/> can name.</summary>
/// <remarks>A native program has the code of each class for each type of item, so the tables leave out rare classes.</remarks>
internal static class SequenceFactory<T>
{
    private static readonly Dictionary<string, Func<List<T>, CollectionLabel, object>> ByName = new()
    {
        [CollectionKind.ListName] = (items, _) => items,
        ["Array"] = (items, _) => items.ToArray(),
        [CollectionKind.SequenceName] = (items, _) => (IReadOnlyList<T>)[.. items],
        ["ReadOnlyCollection"] = (items, _) => items.AsReadOnly(),
        ["ImmutableArray"] = (items, _) => items.ToImmutableArray(),
        ["ImmutableList"] = (items, _) => items.ToImmutableList(),
        ["HashSet"] = (items, label) => items.ToHashSet(label.GetEquality<T>()),
        ["ImmutableHashSet"] = (items, label) => items.ToImmutableHashSet(label.GetEquality<T>()),
        ["FrozenSet"] = (items, label) => items.ToFrozenSet(label.GetEquality<T>()),
        ["SortedSet"] = (items, label) => new SortedSet<T>(items, label.GetOrder<T>()),
        ["ImmutableSortedSet"] = (items, label) => items.ToImmutableSortedSet(label.GetOrder<T>()),
    };

    public static bool CanCreate(CollectionLabel label) => ByName.ContainsKey(label.Name);

    public static object Create(CollectionLabel label, List<T> items)
    {
        var collection = ByName[label.Name](items, label);
        return label.IsReadOnlyView ? new ReadOnlySet<T>((ISet<T>)collection) : collection;
    }
}

/// <summary>Creates the dictionaries that a <see cref="CollectionLabel"/> can name.</summary>
internal static class DictionaryFactory<TKey, TValue> where TKey : notnull
{
    private static readonly Dictionary<string, Func<Dictionary<TKey, TValue>, CollectionLabel, IDictionary<TKey, TValue>>> ByName = new()
    {
        ["Dictionary"] = (items, label) => label.IgnoresCase ? new(items, label.GetEquality<TKey>()) : items,
        ["ImmutableDictionary"] = (items, label) => items.ToImmutableDictionary(label.GetEquality<TKey>()),
        ["FrozenDictionary"] = (items, label) => items.ToFrozenDictionary(label.GetEquality<TKey>()),
        ["SortedDictionary"] = (items, label) => new SortedDictionary<TKey, TValue>(items, label.GetOrder<TKey>()),
        ["ImmutableSortedDictionary"] = (items, label) => items.ToImmutableSortedDictionary(label.GetOrder<TKey>()),
    };

    public static bool CanCreate(CollectionLabel label) => ByName.ContainsKey(label.Name);

    public static object Create(CollectionLabel label, Dictionary<TKey, TValue> items)
    {
        var collection = ByName[label.Name](items, label);
        return label.IsReadOnlyView ? collection.AsReadOnly() : collection;
    }
}
