using System.Collections;
using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace RxRaft.Protocol;

/// <summary>An immutable map from node ids to values, in ascending order of the ids, compared by its items. The default is empty.</summary>
/// <remarks>It replaces <c>Map&lt;NodeId, T&gt;</c> of LanguageExt, as <see cref="NodeSet"/> replaces its set.</remarks>
[Experimental("RXRAFT001")]
[CollectionBuilder(typeof(NodeMap), nameof(NodeMap.Of))]
[System.Diagnostics.CodeAnalysis.SuppressMessage("Naming", "CA1710", Justification = "It is named after the Map that it replaces")]
public readonly struct NodeMap<T> : IReadOnlyCollection<(NodeId Key, T Value)>, IEquatable<NodeMap<T>>
{
    private readonly (NodeId Key, T Value)[]? pairs;

    private NodeMap((NodeId Key, T Value)[] pairs) => this.pairs = pairs;

    /// <inheritdoc/>
    public int Count => pairs?.Length ?? 0;

    /// <summary>Whether it has no items.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>The ids in ascending order.</summary>
    public IEnumerable<NodeId> Keys => Fold(NodeSet.Empty, static (ids, id, _) => ids.Add(id));

    /// <summary>The values in the order of their ids.</summary>
    public IEnumerable<T> Values => System.Array.ConvertAll(Pairs, static pair => pair.Value);

    private (NodeId Key, T Value)[] Pairs => pairs ?? [];

    /// <summary>The value of an id.</summary>
    /// <exception cref="KeyNotFoundException">The id is not in the map.</exception>
    public T this[NodeId id] =>
        FindPosition(id) is >= 0 and var position ? pairs![position].Value : throw new KeyNotFoundException($"{id} is not in the map");

    /// <summary>Whether the id has a value.</summary>
    public bool ContainsKey(NodeId id) => FindPosition(id) >= 0;

    /// <summary>Returns the value of an id, if it has one.</summary>
    public Option<T> Find(NodeId id) => FindPosition(id) is >= 0 and var position ? Some(pairs![position].Value) : None;

    /// <summary>Returns the map with a new id.</summary>
    /// <exception cref="ArgumentException">The id is already in the map.</exception>
    public NodeMap<T> Add(NodeId id, T value) =>
        ContainsKey(id) ? throw new ArgumentException($"{id} is already in the map", nameof(id)) : AddOrUpdate(id, value);

    /// <summary>Returns the map with another value for one of its ids.</summary>
    /// <exception cref="ArgumentException">The id is not in the map.</exception>
    public NodeMap<T> SetItem(NodeId id, T value) =>
        ContainsKey(id) ? AddOrUpdate(id, value) : throw new ArgumentException($"{id} is not in the map", nameof(id));

    /// <summary>Returns the map with this value for the id, which may already be in it.</summary>
    public NodeMap<T> AddOrUpdate(NodeId id, T value)
    {
        var found = FindPosition(id);
        var position = found >= 0 ? found : ~found;
        var changed = new (NodeId, T)[found >= 0 ? Count : Count + 1];
        for (var i = 0; i < position; i++) changed[i] = pairs![i];
        changed[position] = (id, value);
        for (var i = position + 1; i < changed.Length; i++) changed[i] = pairs![found >= 0 ? i : i - 1];
        return new(changed);
    }

    /// <summary>Returns the map without the id, which need not be in it.</summary>
    public NodeMap<T> Remove(NodeId id)
    {
        var position = FindPosition(id);
        if (position < 0) return this;

        var rest = new (NodeId, T)[Count - 1];
        System.Array.Copy(Pairs, rest, position);
        System.Array.Copy(Pairs, position + 1, rest, position, rest.Length - position);
        return new(rest);
    }

    /// <summary>Returns the items that satisfy a condition.</summary>
    public NodeMap<T> Filter(Func<NodeId, T, bool> condition)
    {
        var map = this;
        foreach (var (id, value) in Pairs)
            if (!condition(id, value)) map = map.Remove(id);
        return map;
    }

    /// <summary>Returns the items whose values satisfy a condition.</summary>
    public NodeMap<T> Filter(Func<T, bool> condition) => Filter((_, value) => condition(value));

    /// <summary>Converts the values, in the order of their ids.</summary>
    public NodeMap<TOther> Map<TOther>(Func<NodeId, T, TOther> convert)
    {
        var converted = new (NodeId, TOther)[Count];
        for (var i = 0; i < converted.Length; i++) converted[i] = (pairs![i].Key, convert(pairs[i].Key, pairs[i].Value));
        return new(converted);
    }

    /// <inheritdoc cref="Map{TOther}(Func{NodeId, T, TOther})"/>
    public NodeMap<TOther> Map<TOther>(Func<T, TOther> convert) => Map((_, value) => convert(value));

    /// <summary>Whether any item satisfies a condition.</summary>
    public bool Exists(Func<NodeId, T, bool> condition)
    {
        foreach (var (id, value) in Pairs)
            if (condition(id, value)) return true;
        return false;
    }

    /// <summary>Combines the items in the order of their ids.</summary>
    public TState Fold<TState>(TState state, Func<TState, NodeId, T, TState> combine)
    {
        foreach (var (id, value) in Pairs) state = combine(state, id, value);
        return state;
    }

    /// <summary>Enumerates the items in the order of their ids, without an allocation.</summary>
    public ReadOnlySpan<(NodeId Key, T Value)>.Enumerator GetEnumerator() => new ReadOnlySpan<(NodeId, T)>(pairs).GetEnumerator();

    IEnumerator<(NodeId Key, T Value)> IEnumerable<(NodeId Key, T Value)>.GetEnumerator() =>
        ((IEnumerable<(NodeId, T)>)Pairs).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => Pairs.GetEnumerator();

    /// <inheritdoc/>
    public bool Equals(NodeMap<T> other)
    {
        if (pairs == other.pairs) return true;
        if (Count != other.Count) return false;

        for (var i = 0; i < Count; i++)
            if (!pairs![i].Equals(other.pairs![i])) return false;
        return true;
    }

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is NodeMap<T> other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() =>
        Fold(0, static (hash, id, value) => unchecked((((hash * 31) + id.GetHashCode()) * 31) + (value?.GetHashCode() ?? 0)));

    /// <summary>Returns a text like <c>[(S1: a), (S2: b)]</c>.</summary>
    public override string ToString() => $"[{string.Join(", ", System.Array.ConvertAll(Pairs, pair => $"({pair.Key}: {pair.Value})"))}]";

    /// <summary>Whether both have the same ids with equal values.</summary>
    public static bool operator ==(NodeMap<T> left, NodeMap<T> right) => left.Equals(right);

    /// <summary>Whether they differ in an id or a value.</summary>
    public static bool operator !=(NodeMap<T> left, NodeMap<T> right) => !left.Equals(right);

    /// <summary>Copies a map of LanguageExt.</summary>
    public static implicit operator NodeMap<T>(Map<NodeId, T> map) => NodeMap.From(map.AsEnumerable());

    /// <summary>Returns the position of an id; if it is missing, the complement of the position at which it belongs.</summary>
    private int FindPosition(NodeId id)
    {
        var position = 0;
        while (position < Count && pairs![position].Key < id) position++;
        return position < Count && pairs![position].Key == id ? position : ~position;
    }
}

/// <summary>Creates a <see cref="NodeMap{T}"/>.</summary>
[Experimental("RXRAFT001")]
public static class NodeMap
{
    /// <summary>Returns the map without items.</summary>
    public static NodeMap<T> Empty<T>() => default;

    /// <summary>Creates a map. Of several values for one id, the first counts.</summary>
    public static NodeMap<T> Of<T>(params ReadOnlySpan<(NodeId Key, T Value)> pairs)
    {
        var map = Empty<T>();
        for (var i = pairs.Length - 1; i >= 0; i--) map = map.AddOrUpdate(pairs[i].Key, pairs[i].Value);
        return map;
    }

    /// <inheritdoc cref="Of"/>
    public static NodeMap<T> From<T>(IEnumerable<(NodeId Key, T Value)> pairs)
    {
        var map = Empty<T>();
        foreach (var (id, value) in pairs)
            if (!map.ContainsKey(id)) map = map.AddOrUpdate(id, value);
        return map;
    }
}
