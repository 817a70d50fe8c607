using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

public sealed class SimulatedClusterTests
{
    private static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3);

    [Fact]
    public void Same_seed_gives_the_same_transcript()
    {
        Assert.Equal(GetTranscript(seed: 3), GetTranscript(seed: 3));
        Assert.NotEqual(GetTranscript(seed: 3), GetTranscript(seed: 4));
    }

    [Fact]
    public void Violation_fails_a_test_that_advances_the_scheduler_itself()
    {
        var scheduler = new TestScheduler();
        var options = SimulatedClusterOptions.Create(3, seed: 1) with { Step = (_, _) => throw new FormatException("a defect") };
        using var cluster = new SimulatedCluster(options, scheduler).Start();

        Assert.Contains("a defect", Assert.Throws<PropertyViolationException>(() => scheduler.AdvanceBy(TimeSpan.TicksPerSecond)).Message);
    }

    [Fact]
    public async Task Disposed_leader_no_longer_runs_and_can_be_restarted()
    {
        using var cluster = StartWithLeader(SimulatedClusterOptions.Create(3, seed: 1));
        var leader = cluster.Leader!.Value;

        await cluster[leader].DisposeAsync();

        Assert.Null(cluster.Leader);
        cluster.Restart(leader);
        cluster.RunUntil(view => view.Leader is not null, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void Awaiting_a_leader_takes_time_only_without_one_and_fails_without_a_majority()
    {
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(2, seed: 1), new TestScheduler()).Start();
        var (leader, electedAt) = (cluster.AwaitLeader(), cluster.Now);
        Assert.Equal((leader, electedAt), (cluster.AwaitLeader(), cluster.Now));

        cluster.PowerOff(leader);

        Assert.Throws<LivenessException>(() => cluster.AwaitLeader(TimeSpan.FromSeconds(2)));
    }

    [Fact]
    public void Cut_link_delivers_messages_only_in_the_other_direction()
    {
        using var cluster = StartWithLeader(SimulatedClusterOptions.Create(2, seed: 1));
        var deliveries = RecordDeliveries(cluster);

        cluster.Network.BlockLink(S1, S2);
        deliveries.Clear();
        cluster.RunFor(TimeSpan.FromSeconds(2));
        Assert.DoesNotContain((S1, S2), deliveries);
        Assert.Contains((S2, S1), deliveries);

        cluster.Network.HealLink(S1, S2);
        deliveries.Clear();
        cluster.RunFor(TimeSpan.FromSeconds(2));
        Assert.Contains((S1, S2), deliveries);
    }

    [Fact]
    public void Isolated_node_receives_no_messages_until_it_is_reconnected()
    {
        using var cluster = StartWithLeader(SimulatedClusterOptions.Create(3, seed: 1));
        var deliveries = RecordDeliveries(cluster);

        cluster.Network.IsolateNode(S3);
        deliveries.Clear();
        cluster.RunFor(TimeSpan.FromSeconds(2));
        Assert.DoesNotContain(deliveries, link => link.From == S3 || link.To == S3);

        cluster.Network.ReconnectNode(S3);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        Assert.Contains(deliveries, link => link.To == S3);
        Assert.Contains(deliveries, link => link.From == S3);
    }

    [Fact]
    public void Leader_that_receives_no_messages_is_replaced()
    {
        for (var seed = 1UL; seed <= 20; seed++)
        {
            using var cluster = StartWithLeader(SimulatedClusterOptions.Create(3, seed));
            var leader = cluster.Leader ?? S1;
            foreach (var other in toSeq(cluster.Nodes).Filter(node => node != leader)) cluster.Network.BlockLink(other, leader);

            Assert.True(cluster.TryRunUntil(current => current.Leader.Exists(known => known != leader), TimeSpan.FromSeconds(3)),
                $"{leader} receives no messages and is still leader, seed {seed}");
        }
    }

    [Theory]
    [InlineData(0.0)]
    [InlineData(0.3)]
    [InlineData(1.0)]
    public void Network_loses_the_configured_fraction_of_messages(double lossProbability)
    {
        using var cluster = StartWithLeader(SimulatedClusterOptions.Create(3, seed: 5));
        cluster.Network.Faults = NetworkFaults.None with { LossProbability = lossProbability };
        var before = cluster.Network.Traffic;

        cluster.RunFor(TimeSpan.FromSeconds(60));

        var traffic = cluster.Network.Traffic - before;
        Assert.InRange(traffic.LostMessageCount / (double)traffic.MessageCount, lossProbability - 0.05, lossProbability + 0.05);
    }

    [Fact]
    public void Messages_of_a_link_keep_their_order_unless_reordering_is_configured()
    {
        Assert.Equal(0, CountReorderedMessages(NetworkFaults.None with { MaxLatency = TimeSpan.FromMilliseconds(90) }));
        Assert.NotEqual(0, CountReorderedMessages(NetworkFaults.None with
        {
            ReorderingProbability = 0.2,
            MaxReorderingDelay = TimeSpan.FromMilliseconds(200),
        }));
    }

    [Fact]
    public void Duplicated_message_is_delivered_twice()
    {
        using var cluster = StartWithLeader(SimulatedClusterOptions.Create(3, seed: 5));
        cluster.Network.Faults = NetworkFaults.None with { DuplicationProbability = 1 };
        var deliveries = RecordDeliveries(cluster);
        var before = cluster.Network.Traffic.MessageCount;

        cluster.RunFor(TimeSpan.FromSeconds(1));

        var sent = cluster.Network.Traffic.MessageCount - before;
        Assert.InRange(deliveries.Count, 2 * sent - 8, 2 * sent + 8);               // some are on their way at the start or the end
    }

    [Fact]
    public void Request_and_reply_count_as_one_RPC()
    {
        using var cluster = StartWithLeader(SimulatedClusterOptions.Create(3, seed: 1));
        var before = cluster.Network.Traffic;

        cluster.RunFor(TimeSpan.FromSeconds(10));                                   // only heartbeats, every 50 ms

        var traffic = cluster.Network.Traffic - before;
        Assert.InRange(traffic.RpcCount, 2 * 10_000 / 51, 2 * 10_000 / 49);
        Assert.InRange(traffic.MessageCount, 2 * traffic.RpcCount - 2, 2 * traffic.RpcCount + 2);
        Assert.InRange(traffic.ByteCount, traffic.RpcCount * (65 + 46) - 200, traffic.RpcCount * (65 + 46) + 200);
    }

    [Fact]
    public void Write_in_progress_is_lost_or_completed_by_a_crash()
    {
        var outcomes = new List<(Term, Option<NodeId>)>();
        for (var seed = 1UL; seed <= 40; seed++)
        {
            var options = SimulatedClusterOptions.Create(1, seed) with
            {
                Storage = new StorageFaults { MinLatency = TimeSpan.FromMilliseconds(100), MaxLatency = TimeSpan.FromMilliseconds(100) },
                MaxClockDrift = 0,
            };
            using var cluster = new SimulatedCluster(options, new TestScheduler());
            cluster.Start();
            cluster.RunUntil(current => current.GetState(S1).Role is Role.Candidate, TimeSpan.FromSeconds(1));
            cluster.RunFor(TimeSpan.FromMilliseconds(50));                          // half of the write
            cluster.PowerOff(S1);
            cluster.Restart(S1);

            outcomes.Add((cluster.GetState(S1).CurrentTerm, cluster.GetState(S1).VotedFor));
        }

        Assert.Equal([(new Term(0), None), (new Term(1), Some(S1))], outcomes.Distinct().Order());
    }

    [Fact]
    public void Clocks_drift_apart_up_to_the_configured_bound()
    {
        var drifts = new List<double>();
        for (var seed = 1UL; seed <= 100; seed++)
        {
            var options = SimulatedClusterOptions.Create(5, seed) with { MaxClockDrift = 0.1 };
            using var cluster = new SimulatedCluster(options, new TestScheduler());
            cluster.Start();
            cluster.RunFor(TimeSpan.FromSeconds(1));
            var elapsed = toSeq(cluster.Nodes).Map(node => -cluster.GetRemainingTime(node, MonotonicTime.Zero).TotalSeconds).Strict();
            drifts.Add(elapsed.Max() / elapsed.Min() - 1);
        }

        Assert.InRange(drifts.Max(), 0.09, 0.106);
    }

    [Fact]
    public void Cluster_in_real_time_cannot_advance_time()
    {
        using var cluster = new SimulatedCluster(new SimulatedClusterOptions(), new EventLoopScheduler());

        Assert.Contains("EventLoopScheduler", Assert.Throws<InvalidOperationException>(
            () => cluster.RunFor(TimeSpan.FromSeconds(1))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Violation_reports_the_cause_the_time_and_the_seed()
    {
        var options = SimulatedClusterOptions.Create(1, seed: 77) with { Step = (_, _) => throw new InvalidOperationException("broken") };
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        cluster.Start();

        var violation = Assert.Throws<PropertyViolationException>(() => cluster.RunFor(TimeSpan.FromSeconds(1)));

        Assert.Equal(77UL, violation.Seed);
        Assert.Contains("broken", violation.Message, StringComparison.Ordinal);
        Assert.Contains("seed 77", violation.Message, StringComparison.Ordinal);
        Assert.True(violation.At > TimeSpan.Zero);
    }

    private static SimulatedCluster StartWithLeader(SimulatedClusterOptions options)
    {
        var cluster = new SimulatedCluster(options, new TestScheduler());
        cluster.Start();
        cluster.RunUntil(current => current.Leader is not null, TimeSpan.FromSeconds(5));
        cluster.RunFor(TimeSpan.FromMilliseconds(100));
        return cluster;
    }

    private static List<(NodeId From, NodeId To)> RecordDeliveries(SimulatedCluster cluster)
    {
        var deliveries = new List<(NodeId, NodeId)>();
        cluster.Events.Subscribe(currentEvent =>
        {
            if (currentEvent is SimulationEvent.Delivered message) deliveries.Add((message.From, message.To));
        });
        return deliveries;
    }

    private static int CountReorderedMessages(NetworkFaults faults)
    {
        using var cluster = StartWithLeader(SimulatedClusterOptions.Create(3, seed: 9));
        cluster.Network.Faults = faults;
        var latestRounds = new Dictionary<NodeId, Round>();
        var count = 0;
        cluster.Events.Subscribe(currentEvent =>
        {
            if (currentEvent is not SimulationEvent.Delivered { Message: RaftMessage.AppendEntries append } delivered) return;

            if (append.Round < latestRounds.GetValueOrDefault(delivered.To)) count++;
            latestRounds[delivered.To] = append.Round;
        });
        cluster.RunFor(TimeSpan.FromSeconds(20));
        return count;
    }

    private static string GetTranscript(ulong seed)
    {
        var lines = new List<string>();
        var options = SimulatedClusterOptions.Create(5, seed) with { Network = NetworkFaults.Unreliable };
        using var cluster = new SimulatedCluster(options, new TestScheduler());
        using var subscription = Transcript.Describe(cluster, messages: true).Subscribe(lines.Add);

        cluster.Start();
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Leader.IfSome(cluster.PowerOff);
        cluster.Network.IsolateNode(S2);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Start();
        cluster.Network.HealAll();
        cluster.RunFor(TimeSpan.FromSeconds(2));

        Assert.True(lines.Count > 500);
        return string.Join('\n', lines);
    }
}
