using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Tests;

/// <summary>The MIT 6.824 Raft lab allows three nodes 30 RPCs for their first election. That holds for whole nodes, too.</summary>
/// <remarks>These begin with blank disks, and have state machines, so they also find each other and compare their clocks.</remarks>
public sealed class StartTrafficTests
{
    private const int MaxRpcs = 30;

    private static IEnumerable<int> Seeds => Enumerable.Range(1, 25);

    /// <remarks>The lab allows ten heartbeats a second, and counts when it looks for the leader, after at most 550 ms.</remarks>
    [Fact]
    public void First_election_with_the_timing_of_the_lab_needs_at_most_30_RPCs() => AssertFewRpcs(
        ProtocolOptions.Paper with { HeartbeatInterval = TimeSpan.FromMilliseconds(100) },
        cluster => cluster.RunFor(TimeSpan.FromMilliseconds(550)));

    [Fact]
    public void First_election_with_the_default_settings_needs_at_most_30_RPCs() =>
        AssertFewRpcs(ProtocolOptions.Default, cluster => cluster.TryRunUntil(DoAllKnowALeader, TimeSpan.FromSeconds(10)));

    private static void AssertFewRpcs(ProtocolOptions settings, Action<SimulatedCluster> run) => Assert.All(Seeds, seed =>
    {
        var options = SimulatedClusterOptions.Create(3, (ulong)seed).WithStateMachine(Texts.Instance);
        using var cluster = new SimulatedCluster(
            options with { Origin = ClusterOrigin.Blank, Protocol = settings }, new HistoricalScheduler());
        var sent = new List<string>();
        cluster.Events.OfType<SimulationEvent.Sent>().Subscribe(send => sent.Add(send.Message.Name));

        run(cluster.Start());

        var count = cluster.Network.Traffic.RpcCount;
        Assert.True(DoAllKnowALeader(cluster));
        Assert.Equal(sent.Count(name => !name.EndsWith(" reply", StringComparison.Ordinal)), count);
        Assert.True(count <= MaxRpcs, $"{count} RPCs: {string.Join(", ", sent.CountBy(name => name))}");
    });

    private static bool DoAllKnowALeader(SimulatedCluster cluster) => cluster.Nodes.All(node => cluster.GetState(node).LeaderId.IsSome);
}
