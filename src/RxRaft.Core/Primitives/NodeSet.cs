using System.Collections;
using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace RxRaft.Protocol;

/// <summary>An immutable set of node ids in ascending order, compared by its items. The default value is empty.</summary>
/// <remarks>
/// A thin wrapper over a <c>Set</c> of LanguageExt, to match <see cref="NodeMap{T}"/>. With an explicit order, that set prints only its
/// size, and a collection expression with items would create an empty one.
/// </remarks>
[Experimental("RXRAFT001")]
[CollectionBuilder(typeof(NodeSet), nameof(Of))]
public readonly struct NodeSet : IReadOnlyCollection<NodeId>, IEquatable<NodeSet>
{
    private readonly Set<Ascending<NodeId>, NodeId> ids;

    private NodeSet(Set<Ascending<NodeId>, NodeId> ids) => this.ids = ids;

    /// <summary>The set without ids.</summary>
    public static NodeSet Empty => default;

    /// <inheritdoc/>
    public int Count => ids.Count;

    /// <summary>Whether it has no ids.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>Creates a set. An id may be given more than once.</summary>
    public static NodeSet Of(params ReadOnlySpan<NodeId> ids) => From(ids.ToArray());

    /// <inheritdoc cref="Of"/>
    public static NodeSet From(IEnumerable<NodeId> ids) => new(new Set<Ascending<NodeId>, NodeId>(ids));

    /// <summary>Whether the id is in the set.</summary>
    public bool Contains(NodeId id) => ids.Contains(id);

    /// <summary>Returns the set with the id, which may already be in it.</summary>
    public NodeSet Add(NodeId id) => new(ids.TryAdd(id));

    /// <summary>Returns the set without the id, which need not be in it.</summary>
    public NodeSet Remove(NodeId id) => new(ids.Remove(id));

    /// <summary>Returns the ids that are in either.</summary>
    public NodeSet Union(NodeSet others) => others.Fold(this, static (set, id) => set.Add(id));

    /// <inheritdoc cref="Union(NodeSet)"/>
    public NodeSet Union(IEnumerable<NodeId> others) => Union(From(others));

    /// <summary>Returns the ids that are in both.</summary>
    public NodeSet Intersect(IEnumerable<NodeId> others) => new(ids.Intersect(From(others).ids));

    /// <summary>Returns the ids that are not among the others.</summary>
    public NodeSet Except(IEnumerable<NodeId> others) => new(ids.Except(others));

    /// <summary>Returns the ids that satisfy a condition.</summary>
    public NodeSet Filter(Func<NodeId, bool> condition) => new(ids.Filter(condition));

    /// <summary>Whether any id satisfies a condition.</summary>
    public bool Exists(Func<NodeId, bool> condition) => ids.Exists(condition);

    /// <summary>Combines the ids in ascending order.</summary>
    public TState Fold<TState>(TState state, Func<TState, NodeId, TState> combine) => ids.Fold(state, combine);

    /// <summary>Enumerates the ids in ascending order.</summary>
    public IEnumerator<NodeId> GetEnumerator() => ids.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <inheritdoc/>
    public bool Equals(NodeSet other) => Count == other.Count && ids.ForAll(other.Contains);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is NodeSet other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => ids.GetHashCode();

    /// <summary>Returns a text like <c>[S1, S2]</c>.</summary>
    public override string ToString() => $"[{string.Join(", ", ids)}]";

    /// <summary>Whether both have the same ids.</summary>
    public static bool operator ==(NodeSet left, NodeSet right) => left.Equals(right);

    /// <summary>Whether one has an id that the other lacks.</summary>
    public static bool operator !=(NodeSet left, NodeSet right) => !left.Equals(right);

    /// <summary>Copies a set of LanguageExt.</summary>
    public static implicit operator NodeSet(Set<NodeId> ids) => From(ids);
}
