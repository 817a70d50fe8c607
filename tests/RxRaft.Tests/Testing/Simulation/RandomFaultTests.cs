namespace RxRaft.Tests;

public sealed class RandomFaultTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Cluster_stays_safe_during_random_faults_and_elects_a_leader_afterwards()
    {
        var elections = 0UL;
        for (var seed = 1UL; seed <= 200; seed++)
        {
            using var cluster = Campaign.CreateUnreliableCluster(Raft.Step, seed);
            var injector = Campaign.InjectFaults(cluster);
            if (cluster.Violation is { } violation) throw violation;
            elections += toSeq(cluster.Nodes).Map(node => cluster.GetState(node).CurrentTerm.Value).Max();

            injector.StopFaults();
            Assert.True(cluster.TryRunUntil(HaveAllNodesSameLeader, TimeSpan.FromSeconds(5)), $"no leader after the faults, seed {seed}");
        }

        Assert.True(elections > 400, $"too few faults: only {elections} elections");
    }

    private static bool HaveAllNodesSameLeader(SimulatedCluster cluster) =>
        cluster.Leader.Exists(leader => cluster.Nodes.ForAll(node => cluster.GetState(node).LeaderId.Exists(known => known == leader)));
}
