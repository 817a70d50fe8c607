using System.Linq;

namespace RxRaft.Testing;

/// <summary>A rolling upgrade to a program with a higher feature level, as the operator's guide describes it.</summary>
/// <remarks>
/// First the level is held back, and nodes change between both programs. Then the hold is lifted, and nodes are only upgraded.
/// The level must rise in the end, but only when all members allow it.
/// </remarks>
internal sealed class FeatureUpgrade
{
    private readonly SimulatedCluster cluster;
    private readonly IProgramVersions versions;
    private readonly SeededRandom random;
    private readonly NodeIds holdingNodes;
    private NodeIds readyNodes = [];        // they run the new program and hold no upgrades
    private bool isHeldBack;
    private bool hasCommitted;

    /// <param name="cluster">A cluster that has not started. It has the old program.</param>
    /// <param name="versions">The two programs.</param>
    /// <param name="mayLoseMembers">If so, all nodes hold upgrades. Otherwise one member is enough.</param>
    /// <param name="random">Chooses the nodes, and when the hold is lifted.</param>
    public FeatureUpgrade(SimulatedCluster cluster, IProgramVersions versions, bool mayLoseMembers, SeededRandom random)
    {
        (this.cluster, this.versions, this.random) = (cluster, versions, random);
        isHeldBack = random.NextBool(0.6);
        holdingNodes = NodeSet.From(mayLoseMembers ? cluster.Nodes : cluster.Options.Configuration.Members.Take(1));
        cluster.Events.Subscribe(simulationEvent =>
        {
            if (simulationEvent is SimulationEvent.Stepped(_, _, var before, var step)) OnStep(before, step.State);
        });
    }

    /// <summary>Whether <see cref="Finish"/> was called, so that the level must rise. A shortened plan may leave that out.</summary>
    public bool IsFinished { get; private set; }

    /// <summary>Restarts some nodes with another program or hold.</summary>
    public void Continue()
    {
        foreach (var node in cluster.Nodes.Where(node => (isHeldBack || !readyNodes.Contains(node)) && random.NextBool(0.7)).ToList())
        {
            // The first leader of a cluster may begin at the new level, by what it has last heard of the members.
            var isRollback = isHeldBack && hasCommitted && random.NextBool(0.3);
            Deploy(node, isNew: !isRollback, holds: isHeldBack && holdingNodes.Contains(node));
        }

        isHeldBack &= random.NextBool(0.4);
    }

    /// <summary>Upgrades the remaining nodes, and lifts all holds.</summary>
    public void Finish()
    {
        foreach (var node in cluster.Nodes.Where(node => !readyNodes.Contains(node)).ToList()) Deploy(node, isNew: true, holds: false);
        IsFinished = true;
    }

    /// <summary>Whether the leader has committed the new level.</summary>
    public bool IsComplete(SimulatedCluster current) =>
        current.Leader.Exists(leader =>
            current.GetState(leader).CommittedMetadata.GetFeatureLevel(versions.MachineName) == versions.NewLevel);

    private void Deploy(NodeId node, bool isNew, bool holds) => cluster.Redeploy(node, () =>
    {
        versions.Install(cluster, node, isNew);
        cluster.SetHoldUpgrades(node, holds);
        readyNodes = isNew && !holds ? readyNodes.TryAdd(node) : readyNodes.Remove(node);
    });

    private void OnStep(NodeState before, NodeState after)
    {
        hasCommitted |= after.CommitIndex > LogIndex.Zero;
        if (after.Role is not Role.Leader || !HasNewLevel(after) || HasNewLevel(before)) return;

        if (after.Configuration.MemberSet.Except(readyNodes) is { IsEmpty: false } unready)
            versions.Fail($"{after.Self} has raised the level, although {TextFormat.Nodes(unready)} had the old program or a hold");
    }

    private bool HasNewLevel(NodeState state) => state.Configuration.Metadata.GetFeatureLevel(versions.MachineName) == versions.NewLevel;
}
