using System.Linq;

namespace RxRaft.Testing;

/// <summary>Checks elections on disks that are so slow that two writes do not fit into an election timeout.</summary>
internal sealed class SlowDiskCheck(SimulatedCluster cluster)
{
    /// <summary>Requires that a cluster without other faults replaces its leader although all disks are slow.</summary>
    /// <exception cref="LivenessException">No leader commits an entry in time. For that, it must outlast a write.</exception>
    public void RequireProgress()
    {
        if (cluster.Leader is not { } oldLeader) return;

        var old = cluster.GetState(oldLeader);
        var latency = 1.5 * old.Options.MaxElectionTimeout;
        cluster.Nodes.Iter(node => cluster.SlowDownStorage(node, latency));
        cluster.PowerOff(oldLeader);
        if (!CanElectWithout(old)) cluster.Restart(oldLeader);

        var limit = 100 * latency;
        if (!cluster.TryRunUntil(current => current.Leader is { } leader && HasCommitted(current.GetState(leader)), limit))
            throw new LivenessException(TextFormat.Invariant(
                $"no leader within {limit.TotalSeconds:0} s, while each write takes {latency.TotalSeconds:0.0} s, seed {cluster.Seed}"));
    }

    private static bool HasCommitted(NodeState state) => state.Role is Role.Leader leader && state.CommitIndex >= leader.TermStartIndex;

    private bool CanElectWithout(NodeState leader)
    {
        var others = cluster.RunningNodes.Where(node => cluster.GetState(node).IsVoter).Select(node => (node, true));
        return leader.Configuration.CountVotes(NodeMap.From(others)) is VoteResult.Won;
    }
}
