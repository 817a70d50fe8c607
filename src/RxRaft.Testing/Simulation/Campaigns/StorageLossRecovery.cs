using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>
/// Simulates the loss of a node's storage, and the recovery by an operator: the node starts with blank storage, is removed from
/// the cluster, and is added again.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <remarks>
/// Only one node at a time loses its storage, and only if every configuration in any node's log still has a majority without
/// it. Raft does not survive more.
/// </remarks>
internal sealed class StorageLossRecovery(SimulatedCluster cluster)
{
    private Option<StorageLoss> currentLoss;

    /// <summary>Whether the recovery from the last loss is complete.</summary>
    public bool IsRecovered => currentLoss.IsNone;

    /// <summary>Whether a loss is safe at the moment.</summary>
    public bool CanLoseStorage => cluster.HasBootstrapped && currentLoss.IsNone && cluster.Nodes.ForAll(KnowsOnlySafeConfigurations);

    /// <summary>Replaces the storage of a node and restarts it. Does nothing unless <see cref="CanLoseStorage"/>.</summary>
    /// <param name="node">The node.</param>
    /// <param name="backup">An old backup that the other nodes can detect as such; by default the storage is blank.</param>
    public void LoseStorage(NodeId node, Option<StorageBackup> backup = default)
    {
        if (!CanLoseStorage) return;

        cluster.Redeploy(node, () => backup.Match(old => cluster.RestoreStorage(node, old), () => cluster.WipeStorage(node)));
        currentLoss = new StorageLoss(node);

        // Until a peer has answered, further restarts could raise the start count above the one that the peers remember.
        if (backup.Case is StorageBackup { State.Metadata.Info.Disk: var disk })
            cluster.TryRunUntil(_ => cluster.GetDurableState(node).Metadata?.Info.Disk != disk, TimeSpan.FromSeconds(5));
    }

    /// <summary>Requests the next step of the recovery from the leader. Does nothing without a leader.</summary>
    /// <remarks>
    /// That the node has log entries again does not prove that it was removed: a leader may have sent them before, and they
    /// arrived late.
    /// </remarks>
    public void ContinueRecovery()
    {
        if (currentLoss.Case is not StorageLoss loss || cluster.Leader is not { } leader) return;

        var configuration = cluster.GetState(leader).Configuration;
        if (!loss.IsRemoved) RemoveMember(loss, cluster[leader]);
        else if (!configuration.IsVoter(loss.Node)) cluster[leader].Operators.TryAddMember(loss.Node);
        else if (configuration is ClusterConfiguration.Simple) currentLoss = None;
    }

    private static void RemoveMember(StorageLoss loss, RaftNode leader) =>
        leader.Operators.TryRemoveMember(loss.Node).ContinueWith(
            removal => loss.IsRemoved |= removal is { IsCompletedSuccessfully: true, Result: RequestOutcome.Done },
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private bool KnowsOnlySafeConfigurations(NodeId node) =>
        SurvivesLossOfOneVoter(cluster.GetState(node).Configuration)
        && SurvivesLossOfOneVoter(cluster.GetDurableState(node).Log.Configuration);

    private static bool SurvivesLossOfOneVoter(ClusterConfiguration configuration) => configuration switch
    {
        ClusterConfiguration.Simple simple => simple.Voters.IsEmpty || simple.Voters.Count >= 3,
        ClusterConfiguration.Joint joint => joint.OldVoters.Count >= 3 && joint.NewVoters.Count >= 3,
    };

    private sealed class StorageLoss(NodeId node)
    {
        public NodeId Node => node;

        /// <summary>Whether the node was removed from the cluster since the loss.</summary>
        public bool IsRemoved { get; set; }
    }
}
