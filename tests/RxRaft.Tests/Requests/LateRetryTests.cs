using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>Days of steady traffic, with the limits of a container of 512 MiB.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class LateRetryTests
{
    /// <summary>.NET gives its heap three quarters of a container.</summary>
    private const long HeapBytes = 384 << 20;

    [Fact]
    public void At_one_key_a_second_a_retry_after_six_days_gets_the_first_result()
    {
        // One node with rare heartbeats, because the days then cost little more than their commands.
        var (node, second) = (new NodeId(1), TimeSpan.FromSeconds(1));
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new Counter()) with
        {
            CheckDeterminism = false,
            Protocol = ProtocolOptions.Default with
            {
                HeartbeatInterval = 5 * second,
                MinElectionTimeout = 20 * second,
                MaxElectionTimeout = 40 * second,
                Limits = Limits.Default.FitInto(HeapBytes),
            },
        };
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        cluster.AwaitLeader(60 * second);
        var counter = cluster.GetPlainNode<int, int, int>(node);
        var first = cluster.Await(counter.ProposeAsync(1, "first"));

        for (var key = 0; key < TimeSpan.FromDays(6).TotalSeconds; key++)
        {
            _ = counter.ProposeAsync(1, $"{key}");
            cluster.RunFor(second);
        }

        Assert.Equal(first, cluster.Await(counter.ProposeAsync(1, "first")));
        Assert.Equal(1 + 6 * 86_400, cluster.Await(counter.ReadAsync(count => count)));
    }
}
