using System.Collections;
using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace RxRaft.Protocol;

/// <summary>An immutable map from node ids to values, in ascending order of the ids, compared by its items. The default is empty.</summary>
/// <remarks>A thin wrapper over a <c>Map</c> of LanguageExt.</remarks>
[Experimental("RXRAFT001")]
[CollectionBuilder(typeof(NodeMap), nameof(NodeMap.Of))]
[System.Diagnostics.CodeAnalysis.SuppressMessage("Naming", "CA1710", Justification = "It is named after the Map that it wraps")]
public readonly struct NodeMap<T> : IReadOnlyCollection<(NodeId Key, T Value)>, IEquatable<NodeMap<T>>
{
    private readonly Map<Ascending<NodeId>, NodeId, T> items;

    internal NodeMap(Map<Ascending<NodeId>, NodeId, T> items) => this.items = items;

    /// <inheritdoc/>
    public int Count => items.Count;

    /// <summary>Whether it has no items.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>The ids in ascending order.</summary>
    public IEnumerable<NodeId> Keys => items.Keys;

    /// <summary>The values in the order of their ids.</summary>
    public IEnumerable<T> Values => items.Values;

    /// <summary>The value of an id.</summary>
    /// <exception cref="KeyNotFoundException">The id is not in the map.</exception>
    public T this[NodeId id] => Find(id) is { IsSome: true } found ? (T)found : throw new KeyNotFoundException($"{id} is not in the map");

    /// <summary>Whether the id has a value.</summary>
    public bool ContainsKey(NodeId id) => items.ContainsKey(id);

    /// <summary>Returns the value of an id, if it has one.</summary>
    public Option<T> Find(NodeId id) => items.Find(id);

    /// <summary>Returns the map with a new id.</summary>
    /// <exception cref="ArgumentException">The id is already in the map.</exception>
    public NodeMap<T> Add(NodeId id, T value) => new(items.Add(id, value));

    /// <summary>Returns the map with another value for one of its ids.</summary>
    /// <exception cref="ArgumentException">The id is not in the map.</exception>
    public NodeMap<T> SetItem(NodeId id, T value) => new(items.SetItem(id, value));

    /// <summary>Returns the map with this value for the id, which may already be in it.</summary>
    public NodeMap<T> AddOrUpdate(NodeId id, T value) => new(items.AddOrUpdate(id, value));

    /// <summary>Returns the map without the id, which need not be in it.</summary>
    public NodeMap<T> Remove(NodeId id) => new(items.Remove(id));

    /// <summary>Returns the items that satisfy a condition.</summary>
    public NodeMap<T> Filter(Func<NodeId, T, bool> condition) => new(items.Filter(condition));

    /// <summary>Returns the items whose values satisfy a condition.</summary>
    public NodeMap<T> Filter(Func<T, bool> condition) => Filter((_, value) => condition(value));

    /// <summary>Converts the values, in the order of their ids.</summary>
    public NodeMap<TOther> Map<TOther>(Func<NodeId, T, TOther> convert) =>
        Fold(NodeMap.Empty<TOther>(), (converted, id, value) => converted.Add(id, convert(id, value)));

    /// <inheritdoc cref="Map{TOther}(Func{NodeId, T, TOther})"/>
    public NodeMap<TOther> Map<TOther>(Func<T, TOther> convert) => Map((_, value) => convert(value));

    /// <summary>Whether any item satisfies a condition.</summary>
    public bool Exists(Func<NodeId, T, bool> condition) => items.Exists(condition);

    /// <summary>Combines the items in the order of their ids.</summary>
    public TState Fold<TState>(TState state, Func<TState, NodeId, T, TState> combine) => items.Fold(state, combine);

    /// <summary>Enumerates the items in the order of their ids.</summary>
    public IEnumerator<(NodeId Key, T Value)> GetEnumerator() => items.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <inheritdoc/>
    public bool Equals(NodeMap<T> other) => items.Equals<Ascending<T>>(other.items);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is NodeMap<T> other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() =>
        Fold(0, static (hash, id, value) => unchecked((((hash * 31) + id.GetHashCode()) * 31) + (value?.GetHashCode() ?? 0)));

    /// <summary>Returns a text like <c>[(S1: a), (S2: b)]</c>.</summary>
    public override string ToString() => items.ToString();

    /// <summary>Whether both have the same ids with equal values.</summary>
    public static bool operator ==(NodeMap<T> left, NodeMap<T> right) => left.Equals(right);

    /// <summary>Whether they differ in an id or a value.</summary>
    public static bool operator !=(NodeMap<T> left, NodeMap<T> right) => !left.Equals(right);

    /// <summary>Copies a map of LanguageExt.</summary>
    public static implicit operator NodeMap<T>(Map<NodeId, T> map) => NodeMap.From(map.AsEnumerable());
}

/// <summary>Creates a <see cref="NodeMap{T}"/>.</summary>
[Experimental("RXRAFT001")]
public static class NodeMap
{
    /// <summary>Returns the map without items.</summary>
    public static NodeMap<T> Empty<T>() => default;

    /// <summary>Creates a map. Of several values for one id, the first counts.</summary>
    public static NodeMap<T> Of<T>(params ReadOnlySpan<(NodeId Key, T Value)> pairs) => From(pairs.ToArray());

    /// <inheritdoc cref="Of"/>
    public static NodeMap<T> From<T>(IEnumerable<(NodeId Key, T Value)> pairs) => new(new Map<Ascending<NodeId>, NodeId, T>(pairs));
}
