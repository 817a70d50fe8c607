using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

public sealed class FaultInjectorTests
{
    [Fact]
    public void Paused_node_with_a_pending_crash_restarts_after_the_last_fault()
    {
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 1), new HistoricalScheduler()).Start();
        var (node, hasCrashed) = (cluster.Nodes[0], false);
        cluster.Pause(node, TimeSpan.FromSeconds(1));
        cluster.GetStorage(node).CrashOnNextWrite(completed: false, () =>
        {
            hasCrashed = true;
            cluster.PowerOff(node);
        });

        new FaultInjector(cluster, new(1), FaultSet.Basic).StopFaults();
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.True(hasCrashed);
        Assert.True(cluster.IsRunning(node));
    }

    [Fact]
    public void Faults_that_are_left_out_do_not_change_the_rest_of_the_plan()
    {
        var all = Inject(_ => true);

        var fewer = Inject(IsEven);

        Assert.Equal(all.Plan.Where(IsEven), fewer.Plan);
        Assert.NotEmpty(fewer.Begun);
        Assert.All(fewer.Begun, planned => Assert.Contains(planned, fewer.Plan));

        static bool IsEven(PlannedFault planned) => planned.Number % 2 == 0;

        static FaultInjector Inject(Predicate<PlannedFault> isKept)
        {
            using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 1), new HistoricalScheduler()).Start();
            var injector = new FaultInjector(cluster, new(1), FaultSet.Basic) { IsKept = isKept };
            injector.Inject(stepCount: 20);
            return injector;
        }
    }
}
