using LanguageExt;
using RxRaft.Protocol;
using static LanguageExt.Prelude;

namespace RxRaft.Testing;

/// <summary>Simulates deployments, and the mistakes that operators make in them. Each one restarts nodes with something changed.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="random">Chooses nodes and settings.</param>
internal sealed class DeploymentFaults(SimulatedCluster cluster, SeededRandom random)
{
    /// <summary>New timeouts are at most this multiple of those in the options.</summary>
    public const int MaxTimeoutFactor = 4;

    private Map<Ascending<NodeId>, NodeId, StorageBackup> detachedDisks = [];
    private Seq<NodeId> nodesWithOldTimeouts = [];
    private Seq<NodeId> nodesWithOldVersion = toSeq(cluster.Nodes);
    private int timeoutFactor = 1;

    /// <summary>Returns the actions of the enabled kinds.</summary>
    public Seq<Action<NodeId>> CreateActions(FaultSet kinds) => Seq<(bool IsEnabled, Action<NodeId> Action)>(
            (kinds.Has(Faults.TimeoutChange), _ => RollOutTimeouts()), (kinds.Has(Faults.TimeoutChange), _ => RollOutTimeouts()),
            (kinds.Has(Faults.ScaleUp), ScaleUp),
            (kinds.Has(Faults.DetachedDisks), _ => DetachDisks()), (kinds.Has(Faults.DetachedDisks), _ => AttachDisks()),
            (kinds.Has(Faults.LibraryUpgrade), _ => Upgrade(ChooseSome(nodesWithOldVersion))))
        .Filter(kind => kind.IsEnabled).Map(kind => kind.Action).Strict();

    /// <summary>Gives each node its own disk back, and completes an upgrade.</summary>
    public void Finish(FaultSet kinds)
    {
        AttachDisks();
        if (kinds.Has(Faults.LibraryUpgrade)) Upgrade(nodesWithOldVersion);
    }

    private void AttachDisks()
    {
        foreach (var (node, disk) in detachedDisks) cluster.Redeploy(node, () => cluster.RestoreStorage(node, disk));
        detachedDisks = [];
    }

    /// <summary>Starts first members on blank storage, often a majority. Never all: they would be a new cluster.</summary>
    private void DetachDisks()
    {
        var members = cluster.Options.Configuration.Members;
        if (!detachedDisks.IsEmpty || !cluster.HasBootstrapped) return;

        foreach (var node in ChooseSome(toSeq(members)).Take(members.Count - 1))
            cluster.Redeploy(node, () =>
            {
                detachedDisks = detachedDisks.Add(node, cluster.BackUpStorage(node));
                cluster.RestoreStorage(node, StorageBackup.Blank);
            });
    }

    /// <summary>Restarts some more nodes with new timeouts. When all have them, the next change begins.</summary>
    private void RollOutTimeouts()
    {
        if (nodesWithOldTimeouts.IsEmpty)
            (nodesWithOldTimeouts, timeoutFactor) =
            (toSeq(cluster.Nodes), timeoutFactor == 1 ? 2 + random.NextInt(MaxTimeoutFactor - 1) : 1);

        var (min, max, heartbeat, drift) = Timeouts.From(cluster.Options.Protocol);
        var timeouts = new Timeouts(min * timeoutFactor, max * timeoutFactor, heartbeat * timeoutFactor, drift);
        var chosen = ChooseSome(nodesWithOldTimeouts);
        foreach (var node in chosen) cluster.Redeploy(node, () => cluster.SetTimeouts(node, timeouts));
        nodesWithOldTimeouts = nodesWithOldTimeouts.Filter(node => !chosen.Exists(node.Equals)).Strict();
    }

    /// <summary>Lists all nodes as members: at the new ones, and at one more, as the template of a StatefulSet does.</summary>
    private void ScaleUp(NodeId other)
    {
        // Before the bootstrap, different lists would only prevent it.
        if (cluster.Nodes.ForAll(node => cluster.GetDurableState(node).Log.LastIndex == LogIndex.Zero)) return;

        foreach (var node in NodeSet.From(cluster.Options.NewMembers).Filter(node => cluster.GetState(node).IsBlank).TryAdd(other))
            cluster.Redeploy(node, () => cluster.SetListedMembers(node, ClusterConfiguration.OfNodes(cluster.Nodes)));
    }

    private void Upgrade(Seq<NodeId> nodes)
    {
        foreach (var node in nodes) cluster.Redeploy(node, () => cluster.Upgrade(node));
        nodesWithOldVersion = nodesWithOldVersion.Filter(node => !nodes.Exists(node.Equals)).Strict();
    }

    private Seq<NodeId> ChooseSome(Seq<NodeId> nodes) => nodes.Filter(_ => random.NextBool(0.7)).Strict();
}
