using System.Collections.Generic;
using System.Net;

namespace RxRaft.Samples;

/// <summary>An address for each node of a cluster, in the order of the ids. It is not changed after it has been filled.</summary>
public sealed class NodeAddresses : SortedDictionary<NodeId, EndPoint>
{
    /// <summary>Returns the address of a node, if it has one.</summary>
    public Option<EndPoint> Find(NodeId node) => TryGetValue(node, out var address) ? address : None;

    /// <summary>Returns a copy with one more node.</summary>
    public NodeAddresses With(NodeId node, EndPoint address)
    {
        var copy = new NodeAddresses { [node] = address };
        foreach (var known in this) copy.Add(known.Key, known.Value);
        return copy;
    }
}
