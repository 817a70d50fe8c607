using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Slow disks give a slow cluster, not a stopped one. The timeouts are the default ones: 1 to 2 s.</summary>
public sealed class SlowDiskTests
{
    private static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3), S4 = new(4);

    public static TheoryData<double, ulong> SlowRuns { get; } = new() { { 1.2, 1 }, { 1.2, 2 }, { 1.2, 3 }, { 3, 4 }, { 3, 5 }, { 3, 6 } };

    [Theory]
    [InlineData(0.6)]
    [InlineData(3)]
    public void Leader_work_is_never_cancelled_while_all_disks_are_slow(double seconds)
    {
        using var cluster = Start();
        var leases = ObserveLeases(cluster);

        SlowDown(cluster, seconds, cluster.Nodes);
        var commands = ProposeFor(cluster, cluster.Leader!.Value, seconds: 60);

        Assert.Single(leases);
        Assert.True(commands.Count(command => command.IsCompletedSuccessfully) > commands.Count / 2);
    }

    [Fact]
    public void One_stall_of_all_disks_neither_cancels_leader_work_nor_raises_an_alarm()
    {
        using var cluster = Start();
        var (leases, alarms) = (ObserveLeases(cluster), ObserveAlarms(cluster));

        SlowDown(cluster, 1, cluster.Nodes);
        ProposeFor(cluster, cluster.Leader!.Value, seconds: 0.5);
        SlowDown(cluster, 0, cluster.Nodes);
        ProposeFor(cluster, cluster.Leader!.Value, seconds: 5);

        Assert.Single(leases);
        Assert.Empty(alarms);
    }

    [Theory]
    [MemberData(nameof(SlowRuns))]
    public void Leader_is_replaced_with_one_voter_down(double seconds, ulong seed)
    {
        using var cluster = Start(seed);
        SlowDown(cluster, seconds, cluster.Nodes);

        cluster.PowerOff(cluster.Leader!.Value);

        cluster.RunUntil(HasLease, Seconds(60));
        Assert.Null(cluster.Await(GetNode(cluster, GetFollower(cluster)).ProposeAsync("a")));
    }

    [Theory]
    [MemberData(nameof(SlowRuns))]
    public void Cluster_starts_with_one_voter_down(double seconds, ulong seed)
    {
        using var cluster = Create(seed);
        SlowDown(cluster, seconds, cluster.Nodes);

        cluster.Restart(S1);
        cluster.Restart(S2);

        cluster.RunUntil(HasLease, Seconds(60));
    }

    [Fact]
    public void Fast_nodes_wait_for_the_one_slow_voter_that_they_need()
    {
        using var cluster = Create(options: options => options with { Configuration = ClusterConfiguration.Of(1, 2, 3, 4, 5) });
        SlowDown(cluster, 5, [S3]);

        foreach (var node in new[] { S1, S2, S3 }) cluster.Restart(node);

        cluster.RunUntil(HasLease, Seconds(60));
    }

    [Fact]
    public void Blank_nodes_found_a_cluster()
    {
        using var cluster = Create(options: options => options with { Origin = ClusterOrigin.Blank });
        SlowDown(cluster, 3, cluster.Nodes);

        Assert.True(cluster.Start().TryRunUntil(HasLease, Seconds(90)));
    }

    [Fact]
    public void Follower_serves_reads_without_waiting_for_the_disks()
    {
        using var cluster = StartSlow();
        ProposeFor(cluster, cluster.Leader!.Value, seconds: 5);
        var start = cluster.Now;

        cluster.Await(GetNode(cluster, GetFollower(cluster)).ReadAsync(text => text));

        Assert.InRange(cluster.Now - start, TimeSpan.Zero, Seconds(0.1));
    }

    [Fact]
    public void Leadership_is_transferred()
    {
        using var cluster = StartSlow();
        var target = GetFollower(cluster);

        var outcome = cluster.Await(cluster[cluster.Leader!.Value].Operators.TryTransferLeadership(target));

        Assert.IsType<RequestOutcome.Done>(outcome);
        Assert.Equal(target, cluster.Leader);
    }

    [Fact]
    public void Member_is_added_under_load()
    {
        using var cluster = StartSlow(options => options with { NewMembers = [S4] });

        var change = cluster[cluster.Leader!.Value].Operators.TryAddMember(S4);
        ProposeFor(cluster, cluster.Leader!.Value, seconds: 90, interval: 1);

        Assert.IsType<RequestOutcome.Done>(cluster.Await(change));
    }

    [Theory]
    [InlineData(1.2, 1)]
    [InlineData(3, 4)]
    public void Fast_node_with_priority_0_hands_over_to_a_slow_one(double seconds, ulong seed)
    {
        using var cluster = Create(seed, options => options with
        {
            CustomizeProtocol = (node, settings) => settings with { LeaderPriority = node == S1 ? 0 : 1 },
        });
        SlowDown(cluster, seconds, [S2, S3]);
        Assert.True(cluster.Start().TryRunUntil(HasLease, Seconds(60)));

        ProposeFor(cluster, S1, seconds: 60, interval: 1);
        var term = cluster.GetState(S1).CurrentTerm;
        ProposeFor(cluster, S1, seconds: 30, interval: 1);

        Assert.NotEqual(S1, cluster.Leader!.Value);
        Assert.Equal(term, cluster.GetState(S1).CurrentTerm);
    }

    [Fact]
    public void Fast_leader_transfers_to_a_slow_voter()
    {
        using var cluster = StartWithSlowFollowers();
        var target = GetFollower(cluster);

        var transfer = cluster[cluster.Leader!.Value].Operators.TryTransferLeadership(target);

        Assert.IsType<RequestOutcome.Done>(cluster.Await(transfer));
    }

    [Fact]
    public void Fast_leader_removes_a_voter_under_load_although_the_other_one_is_slow()
    {
        using var cluster = StartWithSlowFollowers();

        var change = cluster[cluster.Leader!.Value].Operators.TryRemoveMember(GetFollower(cluster));
        ProposeFor(cluster, cluster.Leader!.Value, seconds: 30, interval: 1);

        Assert.IsType<RequestOutcome.Done>(cluster.Await(change));
    }

    [Fact]
    public void Alarm_names_the_time_of_a_write_and_a_timeout_that_ends_it()
    {
        using var cluster = StartSlow();
        var alarm = GetAlarm(cluster, S1, AlarmKind.TimeoutsTooShort);
        Assert.StartsWith("A write to the disk of S1 takes 3 s", alarm);
        Assert.EndsWith("MinElectionTimeout of 1 s: use faster disks or a faster network, or set it to 00:00:13 at all voters", alarm);

        foreach (var node in cluster.Nodes)
        {
            cluster.PowerOff(node);
            cluster.SetTimeouts(node, Timeouts.From(ProtocolOptions.Default.WithElectionTimeout(Seconds(13))));
            cluster.Restart(node);
            cluster.RunFor(Seconds(40));
        }

        ProposeFor(cluster, S1, seconds: 60, interval: 5);
        Assert.True(HasLease(cluster));
        Assert.All(cluster.Nodes, node => Assert.Empty(cluster.GetState(node).Alarms));
    }

    [Fact]
    public void Alarm_and_longer_waits_end_in_an_idle_cluster_when_the_disks_are_fast_again()
    {
        using var cluster = StartSlow();

        SlowDown(cluster, 0, cluster.Nodes);
        cluster.RunFor(Seconds(40));

        Assert.All(cluster.Nodes, node => Assert.Empty(cluster.GetState(node).Alarms));
        Assert.All(cluster.Nodes, node => Assert.Equal(StorageStatus.Fast, cluster.GetState(node).Storage));
    }

    [Theory]
    [InlineData(0.45, "900 ms")]        // there is a leader, but its lease has gaps
    [InlineData(1.5, "3 s")]            // no pre-vote succeeds
    public void Alarm_names_the_time_of_a_slow_network(double latency, string roundTrip)
    {
        var network = NetworkFaults.None with { MinLatency = Seconds(latency), MaxLatency = Seconds(latency) };
        using var cluster = Create(options: options => options with { Network = network, MaxClockDrift = 0 }).Start();

        cluster.RunFor(Seconds(30));

        Assert.Contains($"other nodes answer after {roundTrip}", GetAlarm(cluster, cluster.Leader ?? S1, AlarmKind.TimeoutsTooShort));
    }

    [Fact]
    public void Quorum_that_answers_but_stores_nothing_raises_an_alarm_and_then_loses_its_leader()
    {
        using var cluster = Start();
        var leader = cluster.Leader!.Value;
        var followers = cluster.Nodes.Where(node => node != leader).ToList();
        SlowDown(cluster, 3600, followers);

        ProposeFor(cluster, leader, seconds: 12);
        Assert.Equal(
            $"A quorum answers {leader}, but has stored no entry for 10 s. Check the disks and the logs of {followers[0]} {followers[1]}",
            GetAlarm(cluster, leader, AlarmKind.WritesStalled));

        cluster.RunFor(Seconds(12));
        Assert.Empty(cluster.NodesInLeaderRole);
        Assert.All(followers, node => Assert.Contains("has not ended for 10 s", GetAlarm(cluster, node, AlarmKind.WritesStalled)));
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    private static SimulatedCluster Create(ulong seed = 1, Func<SimulatedClusterOptions, SimulatedClusterOptions>? options = null)
    {
        var defaults = SimulatedClusterOptions.Create(3, seed).WithStateMachine(Texts.Instance) with
        {
            Protocol = ProtocolOptions.Default,
            CustomizeNode = node => node with { RequestTimeout = Seconds(30) },
        };
        return new(options?.Invoke(defaults) ?? defaults, new HistoricalScheduler());
    }

    private static SimulatedCluster Start(ulong seed = 1, Func<SimulatedClusterOptions, SimulatedClusterOptions>? options = null)
    {
        var cluster = Create(seed, options).Start();
        cluster.RunUntil(HasLease, Seconds(10));
        cluster.RunFor(Seconds(1));
        return cluster;
    }

    /// <summary>Starts a cluster whose nodes have measured that a write takes 3 s.</summary>
    private static SimulatedCluster StartSlow(Func<SimulatedClusterOptions, SimulatedClusterOptions>? options = null)
    {
        var cluster = Start(options: options);
        SlowDown(cluster, 3, cluster.Nodes);
        ProposeFor(cluster, cluster.Leader!.Value, seconds: 15);
        return cluster;
    }

    private static SimulatedCluster StartWithSlowFollowers()
    {
        var cluster = Start();
        SlowDown(cluster, 3, cluster.Nodes.Where(node => node != cluster.Leader));
        ProposeFor(cluster, cluster.Leader!.Value, seconds: 15);
        return cluster;
    }

    private static void SlowDown(SimulatedCluster cluster, double seconds, IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes) cluster.SlowDownStorage(node, Seconds(seconds));
    }

    private static bool HasLease(SimulatedCluster cluster) => cluster.Leader.Exists(leader => cluster.GetState(leader).LeaseEnd.IsSome);

    private static NodeId GetFollower(SimulatedCluster cluster) => cluster.RunningNodes.First(node => node != cluster.Leader);

    private static PlainNode<string, string, string?> GetNode(SimulatedCluster cluster, NodeId node) =>
        cluster.GetPlainNode<string, string, string?>(node);

    private static string GetAlarm(SimulatedCluster cluster, NodeId node, AlarmKind kind) =>
        Assert.Single(cluster.GetState(node).Alarms.ToList(), alarm => alarm.Kind == kind).Message;

    private static List<Task> ProposeFor(SimulatedCluster cluster, NodeId node, double seconds, double interval = 0.25)
    {
        var commands = new List<Task>();
        for (var end = cluster.Now + Seconds(seconds); cluster.Now < end; cluster.RunFor(Seconds(interval)))
            commands.Add(GetNode(cluster, node).ProposeAsync("a"));
        return commands;
    }

    private static List<Term?> ObserveLeases(SimulatedCluster cluster)
    {
        var leases = new List<Term?>();
        cluster[cluster.Leader!.Value].Lease.Subscribe(leases.Add);
        return leases;
    }

    private static List<Alarm> ObserveAlarms(SimulatedCluster cluster)
    {
        var alarms = new List<Alarm>();
        foreach (var node in cluster.Nodes) cluster[node].Alarms.Subscribe(alarms.AddRange);
        return alarms;
    }
}
