using System.Collections.Generic;

namespace RxRaft.Links;

/// <summary>The highest feature levels that the nodes of a client's cluster have reported as committed.</summary>
/// <remarks>Levels never fall within one cluster. So they stay valid without a connection, and beside a node that is behind.</remarks>
/// <param name="Cluster">The cluster that has them. A restore creates another one, whose levels may be lower.</param>
/// <param name="Machines">Null until a node of that cluster has reported its levels.</param>
internal sealed record KnownLevels(ClusterIdentity Cluster = default, IReadOnlyList<StateMachineLevel>? Machines = null)
{
    /// <summary>Returns the level of a state machine; null while no node has reported. One that no node has named has level 1.</summary>
    public int? Find(string name) => Machines is null ? null : Math.Max(1, StateMachineLevel.GetLevel(Machines, name));

    /// <param name="own">The client's cluster.</param>
    /// <param name="links">The links to its nodes.</param>
    public KnownLevels Update(ClusterIdentity own, Seq<OpenLink> links)
    {
        var valid = own == Cluster ? this : new(own);
        return links.Fold(valid, (known, link) => known.Add(link.Status));
    }

    private KnownLevels Add(ServerStatus node)
    {
        if (node.FeatureLevels is not { } reported) return this;

        // Each report is of one committed entry, so the later one includes the earlier one.
        var isLater = Machines is null || toSeq(reported).Exists(machine => machine.FeatureLevel > Find(machine.Name));
        return isLater ? this with { Machines = reported } : this;
    }
}
