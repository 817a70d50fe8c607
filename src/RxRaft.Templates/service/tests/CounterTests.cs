using System.Reactive.Concurrency;
using Microsoft.Extensions.DependencyInjection;
using RxRaft;
using RxRaft.Testing;
using Xunit;

namespace Service._1.Tests;

public sealed class CounterTests(ITestOutputHelper output)
{
    [Fact]
    public void Count_survives_a_crash_of_the_leader()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 42)
            .WithServices((node, services) => services.AddRaft(_ => { }).AddStateMachine(new CounterStateMachine()));
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        Assert.Equal(1, IncrementAt(cluster, cluster.Nodes[0]));

        var leader = cluster.AwaitLeader();
        cluster.PowerOff(leader);

        var survivor = cluster.Nodes.First(node => node != leader);
        Assert.Equal(2, IncrementAt(cluster, survivor));
    }

    // Each seed has other crashes, pauses, cut links and restarts. A failure tells which of them matter.
    [Fact]
    public void Counter_works_whatever_fails()
    {
        var report = Swarm.Run([1, 2, 3], swarm =>
        {
            var counts = new List<long>();
            swarm.WithNodes(services => services.AddRaft(_ => { }).AddStateMachine(new CounterStateMachine()))
                .WithRequests(async services => counts.Add(await IncrementAsync(services)))
                .Always("no count is given out twice", () => counts.Distinct().Count() == counts.Count)
                .Eventually("100 visits are counted", () => counts.Count >= 100, within: TimeSpan.FromMinutes(2));
        });
        output.WriteLine($"{report}");      // which work has run, and which faults have hit it
    }

    // Replays the files in releases/ with today's code, so it finds a change that would alter stored data. Commit these files.
    // To record a level that is not released yet: dotnet test -e RXRAFT_RECORD=main.level-1
    [Fact]
    public void Releases_stay_compatible()
    {
        // Later releases are checked only against these commands, so include large, refused and barely accepted ones.
        var workload = new Workload<CounterState>(new CounterStateMachine(), (random, _, _) => new Increment($"page{random.NextInt(3)}"));
        var untested = UpgradeTest.Run(workload).UntestedCommands;
        Assert.True(untested.Count == 0, $"Let the workload generate {string.Join(" and ", untested)}, and record the level again");
    }

    private static Task<long> IncrementAsync(IServiceProvider services) =>
        services.GetRequiredService<IRaftClient<CounterState>>().ProposeAsync(new Increment("visits"));

    private static long IncrementAt(SimulatedCluster cluster, NodeId node)
    {
        var count = cluster.Invoke(node, IncrementAsync);

        // The time is virtual: it passes only here, and as fast as the nodes can compute.
        return cluster.Await(count);
    }
}
