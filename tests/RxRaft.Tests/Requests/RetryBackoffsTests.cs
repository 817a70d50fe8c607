using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>Clients do not back off longer than the cluster needs for a new leader.</summary>
public sealed class RetryBackoffsTests
{
    [Fact]
    public void Commands_are_applied_within_milliseconds_after_the_leader_refuses_connections()
    {
        var cluster = ListNodes.StartWithLeader();
        foreach (var node in cluster.FollowerNodes) cluster.Await(node.ProposeAsync("before"));
        cluster.Advance(1);
        cluster.Isolate(cluster.LeaderNode.Node);
        var results = cluster.FollowerNodes.Select(node => node.ProposeAsync("lost")).ToList();
        cluster.Advance(0.001);

        cluster.RefuseConnections(cluster.LeaderNode.Node);

        cluster.RunUntil(() => results.ForAll(result => result.IsCompletedSuccessfully), "both answers", seconds: 0.005);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(7, 8)]
    [InlineData(1_000, 50)]
    public void Backoff_is_short_only_while_the_leader_is_new(int leaderKnownFor, int expected)
    {
        var clock = new HistoricalScheduler();
        var watch = clock.StartStopwatch();
        var backoffs = new RetryBackoffs(
            TimeSpan.FromMilliseconds(50), () =>
                MonotonicTime.Zero + watch.Elapsed, clock, new TestContinuations(backoff => backoff.Execute()));
        backoffs.OnStep(ListNodes.StartWithLeader().FollowerNode.Node.State);
        clock.AdvanceBy(TimeSpan.FromMilliseconds(leaderKnownFor));

        var backoff = backoffs.Wait(default);
        clock.Start();

        Assert.Equal((true, leaderKnownFor + expected), (backoff.IsCompleted, watch.Elapsed.TotalMilliseconds));
    }
}
