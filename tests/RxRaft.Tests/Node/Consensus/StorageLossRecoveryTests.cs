using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

public sealed class StorageLossRecoveryTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Node_with_a_lost_disk_is_excluded_and_added_again()
    {
        var seeds = Enumerable.Range(1, 200).Select(seed => (ulong)seed)
            .Where(seed => SwarmPlan.FromSeed(seed).Kinds.Has(Faults.LostDisk)).Take(12);
        var reasons = new ReasonCounts();
        foreach (var seed in seeds) Assert.Null(KeyValueSwarm.Test.Run(seed, reasons.Attach).Failure);

        Assert.Contains("VoteRejectionCause.NeverJoined", reasons.Occurred.Map(reason => reason.Name));
        Assert.Contains("Reason.NodeRejected", reasons.Occurred.Map(reason => reason.Name));
    }

    /// <summary>The node is a voter before its removal and after its return, so the members alone do not show the progress.</summary>
    [Fact]
    public void Node_with_a_lost_disk_is_not_recovered_before_its_removal_has_succeeded()
    {
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 1), new HistoricalScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        var followers = cluster.Nodes.Except(cluster.NodesInLeaderRole).ToList();
        var recovery = new StorageLossRecovery(cluster);
        recovery.LoseStorage(followers[0]);

        cluster.Network.IsolateNode(followers[1]);
        ContinueForFiveSeconds();
        Assert.False(recovery.IsRecovered);

        cluster.Network.HealAll();
        ContinueForFiveSeconds();
        Assert.True(recovery.IsRecovered);
        Assert.Equal(cluster.GetState(followers[1]).LastLog, cluster.GetState(followers[0]).LastLog);

        void ContinueForFiveSeconds()
        {
            for (var i = 0; i < 100; i++)
            {
                recovery.ContinueRecovery();
                cluster.RunFor(TimeSpan.FromMilliseconds(50));
            }
        }
    }
}
