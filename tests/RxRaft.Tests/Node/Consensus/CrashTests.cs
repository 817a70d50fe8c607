using System.Linq;

namespace RxRaft.Tests;

public sealed class CrashTests
{
    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Acknowledged_commands_survive_a_crash_of_all_nodes(string network) => Campaign.RunEachSeed(network, (store, random) =>
    {
        store.StartAndAwaitLeader();
        for (var run = 0; run < 4; run++)
        {
            store.Cluster.Await(store.Append(store.ChooseRunningNode(random), "all", $"{run} "));
            var pending = store.Append(store.ChooseRunningNode(random), "maybe", $"{run} ");        // committed in some runs only
            store.RunForMilliseconds(random.NextInt(8));
            store.Cluster.RunningNodes.Iter(store.Cluster.PowerOff);
            store.RunForMilliseconds(random.NextInt(100));
            store.StartAndAwaitLeader();
            Assert.True(pending.IsCompleted, "a crash did not complete a pending request");
        }

        Assert.Equal("0 1 2 3 ", store.Cluster.Await(store.Get(store.ChooseRunningNode(random), "all")));
        var maybe = store.Cluster.Await(store.Get(store.ChooseRunningNode(random), "maybe")).IfNone("");
        var runs = maybe.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(runs.Distinct(), runs);
        store.WaitUntilCaughtUp();
    });

    /// <summary>Random variants of §3.6.2, Figure 3.7 (Figure 8 of the paper): leaders crash soon after they append an entry.</summary>
    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Committed_entries_survive_leaders_that_crash_during_replication(string network) => Campaign.RunEachSeed(
        network,
        (store, random) =>
        {
            store.Cluster.Start();
            for (var round = 0; round < 12; round++)
            {
                foreach (var node in store.Cluster.NodesInLeaderRole) _ = store.Append(node, "all", $"{round} ");
                store.RunForMilliseconds(random.NextBool(0.1) ? random.NextInt(150) : random.NextInt(13));
                if (store.Cluster.Leader is { } leader && random.NextBool(0.8)) store.Cluster.PowerOff(leader);
                while (store.Cluster.RunningNodes.Count <= store.Cluster.Nodes.Count / 2) RestartRandomNode(store, random);
                store.Cluster.TryRunUntil(cluster => cluster.Leader is not null, TimeSpan.FromSeconds(1));
            }

            store.StartAndAwaitLeader();
            store.Cluster.Await(store.Append(store.Leader, "all", "end"), TimeSpan.FromSeconds(10));
            store.WaitUntilCaughtUp(seconds: 10);
        },
        options => options with { Storage = StorageFaults.Slow with { MaxLatency = TimeSpan.FromMilliseconds(10) } });

    private static void RestartRandomNode(KeyValueCluster store, SeededRandom random)
    {
        var crashed = toSeq(store.Cluster.Nodes).Filter(node => !store.Cluster.IsRunning(node)).Strict();
        store.Cluster.Restart(crashed[random.NextInt(crashed.Count)]);
    }
}
