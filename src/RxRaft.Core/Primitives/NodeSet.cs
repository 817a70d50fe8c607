using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>Creates LanguageExt's sets of node ids, with the order <see cref="Ascending{T}"/>.</summary>
[Experimental("RXRAFT001")]
public static class NodeSet
{
    /// <summary>The set without ids.</summary>
    public static NodeIds Empty => default;

    /// <summary>Creates a set. An id may be given more than once.</summary>
    public static NodeIds Of(params ReadOnlySpan<NodeId> ids) => From(ids.ToArray());

    /// <inheritdoc cref="Of"/>
    public static NodeIds From(IEnumerable<NodeId> ids) => new(ids);
}
