using System.Reactive.Concurrency;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples;

public sealed class MarbleExample
{
    [Fact]
    public void Another_node_leads_after_a_crash()
    {
        // begin-snippet: simulation-marble-test
        var scheduler = new TestScheduler();
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 42), scheduler).Start();
        const long Second = TimeSpan.TicksPerSecond;
        scheduler.ScheduleAbsolute(1 * Second, () => cluster.PowerOff(new NodeId(1)));
        scheduler.ScheduleAbsolute(3 * Second, cluster.Dispose);

        var leaders = scheduler.Start(
            () => cluster.LeaderChanges.Sample(TimeSpan.FromSeconds(0.4), scheduler).Select(leadership => $"{leadership}"),
            created: 0, subscribed: Second / 10, disposed: 2 * Second);

        leaders.Messages.AssertEqual(ReactiveTest.OnNext(Second / 2, "S1 leads T1"), ReactiveTest.OnNext(Second * 13 / 10, "S3 leads T2"));
        // end-snippet
    }
}
