using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>Creates LanguageExt's maps from node ids to values, with the order <see cref="Ascending{T}"/>.</summary>
/// <remarks>Compare such maps with <c>Equals</c>: in LanguageExt 4.4.9, their <c>==</c> compares references.</remarks>
[Experimental("RXRAFT001")]
public static class NodeMap
{
    /// <summary>Returns the map without items.</summary>
    public static Map<Ascending<NodeId>, NodeId, T> Empty<T>() => default;

    /// <summary>Creates a map. Of several values for one id, the first counts.</summary>
    public static Map<Ascending<NodeId>, NodeId, T> Of<T>(params ReadOnlySpan<(NodeId Key, T Value)> pairs) => From(pairs.ToArray());

    /// <inheritdoc cref="Of"/>
    public static Map<Ascending<NodeId>, NodeId, T> From<T>(IEnumerable<(NodeId Key, T Value)> pairs) => new(pairs);
}
