using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace Examples;

public sealed class SimulationExample
{
    [Fact]
    public void Another_node_leads_after_a_crash()
    {
        // begin-snippet: rxraft-testing
        var scheduler = new TestScheduler();
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 42), scheduler).Start();
        var seen = new List<string>();
        cluster.LeaderChanges.Subscribe(leadership => seen.Add($"{leadership}"));

        scheduler.AdvanceBy(TimeSpan.FromSeconds(1).Ticks);
        cluster.PowerOff(cluster.AwaitLeader());
        scheduler.AdvanceBy(TimeSpan.FromSeconds(1).Ticks);
        Assert.Equal(["no leader in T0", "S1 leads T1", "no leader in T1", "S3 leads T2"], seen);
        // end-snippet
    }
}
