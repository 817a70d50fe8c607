using System.Collections;
using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace RxRaft.Protocol;

/// <summary>An immutable set of node ids in ascending order, compared by its items. The default value is empty.</summary>
/// <remarks>
/// It replaces <c>Set&lt;NodeId&gt;</c> of LanguageExt, whose first comparison starts a scan of all types: see
/// <see cref="Ascending{T}"/>. A cluster has few nodes, so the ids are in one array, which each change copies.
/// </remarks>
[Experimental("RXRAFT001")]
[CollectionBuilder(typeof(NodeSet), nameof(Of))]
public readonly struct NodeSet : IReadOnlyCollection<NodeId>, IEquatable<NodeSet>
{
    private readonly NodeId[]? ids;

    private NodeSet(NodeId[] ids) => this.ids = ids;

    /// <summary>The set without ids.</summary>
    public static NodeSet Empty => default;

    /// <inheritdoc/>
    public int Count => Ids.Length;

    /// <summary>Whether it has no ids.</summary>
    public bool IsEmpty => Count == 0;

    private NodeId[] Ids => ids ?? [];

    /// <summary>Creates a set. An id may be given more than once.</summary>
    public static NodeSet Of(params ReadOnlySpan<NodeId> ids)
    {
        var set = Empty;
        foreach (var id in ids) set = set.Add(id);
        return set;
    }

    /// <inheritdoc cref="Of"/>
    public static NodeSet From(IEnumerable<NodeId> ids) => Empty.Union(ids);

    /// <summary>Whether the id is in the set.</summary>
    public bool Contains(NodeId id) => CountBelow(id) is var position && position < Count && Ids[position] == id;

    /// <summary>Returns the set with the id, which may already be in it.</summary>
    public NodeSet Add(NodeId id)
    {
        if (Contains(id)) return this;

        var position = CountBelow(id);
        var added = new NodeId[Count + 1];
        System.Array.Copy(Ids, added, position);
        added[position] = id;
        System.Array.Copy(Ids, position, added, position + 1, Count - position);
        return new(added);
    }

    /// <summary>Returns the set without the id, which need not be in it.</summary>
    public NodeSet Remove(NodeId id) => Contains(id) ? Except(Of(id)) : this;

    /// <summary>Returns the ids that are in either.</summary>
    public NodeSet Union(NodeSet others) => others.Fold(this, static (set, id) => set.Add(id));

    /// <inheritdoc cref="Union(NodeSet)"/>
    public NodeSet Union(IEnumerable<NodeId> others)
    {
        var set = this;
        foreach (var id in others) set = set.Add(id);
        return set;
    }

    /// <summary>Returns the ids that are in both.</summary>
    public NodeSet Intersect(IEnumerable<NodeId> others) => Filter(From(others).Contains);

    /// <summary>Returns the ids that are not among the others.</summary>
    public NodeSet Except(IEnumerable<NodeId> others)
    {
        var removed = From(others);
        return Filter(id => !removed.Contains(id));
    }

    /// <summary>Returns the ids that satisfy a condition.</summary>
    public NodeSet Filter(Func<NodeId, bool> condition)
    {
        var set = Empty;
        foreach (var id in Ids)
            if (condition(id)) set = set.Add(id);
        return set;
    }

    /// <summary>Whether any id satisfies a condition.</summary>
    public bool Exists(Func<NodeId, bool> condition)
    {
        foreach (var id in Ids)
            if (condition(id)) return true;
        return false;
    }

    /// <summary>Combines the ids in ascending order.</summary>
    public TState Fold<TState>(TState state, Func<TState, NodeId, TState> combine)
    {
        foreach (var id in Ids) state = combine(state, id);
        return state;
    }

    /// <summary>Enumerates the ids in ascending order, without an allocation.</summary>
    public ReadOnlySpan<NodeId>.Enumerator GetEnumerator() => new ReadOnlySpan<NodeId>(ids).GetEnumerator();

    IEnumerator<NodeId> IEnumerable<NodeId>.GetEnumerator() => ((IEnumerable<NodeId>)Ids).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => Ids.GetEnumerator();

    /// <inheritdoc/>
    public bool Equals(NodeSet other)
    {
        if (Count != other.Count) return false;

        for (var position = 0; position < Count; position++)
            if (Ids[position] != other.Ids[position]) return false;
        return true;
    }

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is NodeSet other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => Fold(0, static (hash, id) => unchecked((hash * 31) + id.GetHashCode()));

    /// <summary>Returns a text like <c>[S1, S2]</c>.</summary>
    public override string ToString() => $"[{string.Join(", ", Ids)}]";

    /// <summary>Whether both have the same ids.</summary>
    public static bool operator ==(NodeSet left, NodeSet right) => left.Equals(right);

    /// <summary>Whether one has an id that the other lacks.</summary>
    public static bool operator !=(NodeSet left, NodeSet right) => !left.Equals(right);

    /// <summary>Copies a set of LanguageExt.</summary>
    public static implicit operator NodeSet(Set<NodeId> ids) => From(ids);

    private int CountBelow(NodeId id)
    {
        var position = 0;
        while (position < Count && Ids[position] < id) position++;
        return position;
    }
}
