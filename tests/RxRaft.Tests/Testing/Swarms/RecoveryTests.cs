using System.Reactive.Concurrency;

namespace RxRaft.Tests;

public sealed class RecoveryTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait(Category.Name, Category.Slow)]
    public void Cluster_has_recovered_only_when_all_nodes_run_and_agree(bool hasCrashedNode)
    {
        using var store = new StateMachineCluster<StringMap>(
            SimulatedClusterOptions.Create(3, 1), KeyValueStateMachine.Instance, new HistoricalScheduler());
        store.Cluster.Start();
        var workload = new WorkloadClients<StringMap>(
            store, Workloads.KeyValue, new SeededRandom(1)).StartClients(2);
        store.Cluster.RunFor(TimeSpan.FromSeconds(1));
        if (hasCrashedNode) store.Cluster.Leader.IfSome(store.Cluster.PowerOff);

        var exception = Record.Exception(() => FinalChecks.RequireRecovery(
            TimeSpan.FromSeconds(5), store, workload));

        Assert.Equal(hasCrashedNode, exception is LivenessException);
        Assert.Equal(hasCrashedNode, exception?.Message.StartsWith("no agreement after the last fault", StringComparison.Ordinal) ?? false);
    }
}
