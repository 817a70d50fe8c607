using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Clusters that begin with a restored backup, in virtual time.</summary>
public sealed class RestoredClusterTests : IDisposable
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(2);
    private static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3);

    private SimulatedCluster cluster = Create(nodes: 1);
    private StorageBackup backup;
    private ulong lastRandom;

    public RestoredClusterTests()
    {
        cluster.Start().RunFor(Long);
        cluster.Await(GetNode(S1).ProposeAsync("a", idempotencyKey: "key"));
        cluster.Await(GetNode(S1).ProposeAsync(Diary.SetTimer));
        backup = cluster.BackUpStorage(S1);
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Restored_node_alone_serves_nothing_also_after_a_restart()
    {
        Restore(nodes: 3, S1);
        cluster.Restart(S1);
        cluster.RunFor(Long);
        AssertWaits(S1, "start S2 S3 with empty directories");

        cluster.PowerOff(S1);
        cluster.Restart(S1);
        cluster.RunFor(Long);
        AssertWaits(S1, "'rxraft confirm'");
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 2)]
    [InlineData(5, 3)]
    public void Service_begins_when_a_majority_of_the_peers_has_joined(int nodes, int majority)
    {
        Restore(nodes, S1);
        foreach (var node in cluster.Nodes.Take(majority))
        {
            if (node != S1) AssertWaits(S1, $"start {node} ");
            cluster.Restart(node);
            cluster.RunFor(Long);
        }

        AssertServes(cluster.Nodes[majority - 1]);
    }

    [Fact]
    public void Follower_of_a_minority_serves_nothing_either()
    {
        Restore(nodes: 5, S1);
        cluster.Restart(S1);
        cluster.Restart(S2);
        cluster.RunFor(Long);

        var requests = new List<Task>();
        for (var i = 0; i < 40; i++)
        {
            requests.AddRange(GetNode(S2).ReadAsync(state => state), GetNode(S2).ProposeAsync("b"));
            cluster.RunFor(Long / 20);
            Assert.True(cluster.GetState(S2).HasAlarm(AlarmKind.RestoreUnconfirmed));
        }

        Assert.DoesNotContain(requests, request => request.IsCompletedSuccessfully);
    }

    [Fact]
    public void Operator_confirms_a_node_without_its_peers_once()
    {
        Restore(nodes: 3, S1);
        cluster.Restart(S1);
        cluster.RunFor(Long);

        Assert.IsType<RequestOutcome.Done>(cluster.Await(cluster[S1].Operators.TryEndPause(ClusterPauses.Service)));
        cluster.PowerOff(S1);
        cluster.Restart(S1);
        cluster.RunFor(Long);

        AssertServes(S1);
    }

    [Fact]
    public void Node_without_listed_members_waits_for_an_operator()
    {
        Restore(nodes: 1, S2);
        cluster.Restart(S2);
        cluster.RunFor(Long);

        AssertWaits(S2, "was started with Join");
    }

    [Fact]
    public void Node_that_was_started_once_with_only_itself_in_its_peers_keeps_serving()
    {
        Restore(nodes: 3, S1);
        cluster.SetListedMembers(S1, ClusterConfiguration.Of(1));
        cluster.Restart(S1);
        cluster.RunFor(Long);
        cluster.PowerOff(S1);

        cluster.SetListedMembers(S1, ClusterConfiguration.Of(1, 2, 3));
        cluster.Restart(S1);
        cluster.RunFor(Long);

        AssertServes(S1);
    }

    [Fact]
    public void Operator_adds_a_node_with_Join_while_the_service_waits()
    {
        Restore(nodes: 3, S1);
        cluster.WipeStorage(S2);        // it then starts without a list of members
        cluster.Restart(S1);
        cluster.Restart(S2);
        cluster.RunFor(Long);
        AssertWaits(S1, "start S2 S3");

        Assert.IsType<RequestOutcome.Done>(cluster.Await(cluster[S1].Operators.TryAddMember(S2)));
        cluster.RunFor(Long);

        AssertServes(S2);
    }

    [Fact]
    public void Nodes_that_join_later_raise_no_alarm()
    {
        Restore(nodes: 3, S1);
        var alarms = new List<Alarm>();
        cluster.Restart(S1);
        cluster.Restart(S2);
        cluster.RunFor(Long);

        cluster.Restart(S3);
        cluster[S3].Alarms.Subscribe(alarms.AddRange);
        cluster.RunFor(Long);

        AssertServes(S3);
        Assert.Empty(alarms);
    }

    [Fact]
    public void Each_restore_is_applied_once_by_every_node_and_only_a_new_name_makes_a_clone()
    {
        foreach (var isClone in new[] { false, true, false })
        {
            Restore(nodes: 3, S1, isClone);
            cluster.Start().RunFor(Long);
            backup = cluster.BackUpStorage(S2);
        }

        Assert.All(cluster.Nodes, node => Assert.Equal("a restored fired cloned restored", GetNode(node).LatestState.State));
    }

    [Fact]
    public void Clone_without_a_quorum_does_not_show_the_snapshot_of_its_original()
    {
        cluster.Await(cluster[S1].Operators.TryTakeSnapshot());
        backup = cluster.BackUpStorage(S1);
        Restore(nodes: 3, S1, isClone: true);
        cluster.Start().RunFor(Long);
        foreach (var node in cluster.Nodes) cluster.PowerOff(node);

        cluster.Restart(S1);
        cluster.RunFor(Long);

        Assert.Equal("a timer cloned", GetNode(S1).LatestState.State);
    }

    [Fact]
    public void No_level_rises_before_all_peers_have_joined()
    {
        Restore(nodes: 3, S1);
        var levels = new List<int>();

        foreach (var node in cluster.Nodes)
        {
            cluster.SetStateMachine(node, new Diary(level: 2));
            cluster.Restart(node);
            cluster.RunFor(2 * Long);
            levels.Add(cluster.GetState(S1).Configuration.Metadata.FeatureLevel);
        }

        Assert.Equal([1, 1, 2], levels);
    }

    [Theory]
    [InlineData(2), InlineData(3)]
    public void Service_begins_in_a_term_of_the_others_time_if_the_clock_of_the_first_node_is_behind(int runningNodes)
    {
        Restore(nodes: 3, S1, minTerm: 1);
        cluster.SetWallClockOffset(S1, TimeSpan.FromMinutes(-5));
        var date = (ulong)cluster.GetWallClock(S2).ToUnixTimeMilliseconds();

        foreach (var node in cluster.Nodes.Take(runningNodes)) cluster.Restart(node);

        cluster.RunUntil(_ => !cluster.GetState(S1).IsServicePaused, 5 * Long);
        Assert.InRange(cluster.GetState(S1).CurrentTerm.Value, date, date + 10_000);
        Assert.Equal(cluster.GetState(S1).CurrentTerm, cluster.GetState(S1).Configuration.Metadata.RestoreTerm);
    }

    [Fact]
    public void Feed_shows_the_change_of_a_restore_as_a_reset()
    {
        Restore(nodes: 1, S1);
        cluster.Restart(S1);
        var resets = new List<string>();

        GetNode(S1).ObserveFeed()
            .Subscribe(item => resets.AddRange(item is FeedItem<string>.Reset reset ? [reset.State] : []));
        cluster.RunFor(Long);

        Assert.Equal(["", "a timer restored"], resets);
    }

    [Fact]
    public void Named_stream_continues_after_the_commands_in_the_backup()
    {
        Import("x");
        backup = cluster.BackUpStorage(S1);
        Import("x", "y");
        Restore(nodes: 1, S1);
        cluster.Restart(S1);

        Import("x", "y", "z");

        Assert.Equal("a timer x restored y z", GetNode(S1).LatestState.State);

        void Import(params string[] rows) =>
            cluster.Await(GetNode(S1).ProposeResumable("rows", applied => rows[(int)applied..].ToObservable()).ToTask());
    }

    private static SimulatedCluster Create(
        int nodes, ClusterOrigin origin = ClusterOrigin.Bootstrapped, ulong? minTerm = null, params NodeId[] joining)
    {
        var options = SimulatedClusterOptions.Create(nodes, seed: 1).WithStateMachine(new Diary());
        var settings = options.Protocol with { MinTerm = minTerm };
        return new(options with { Origin = origin, NewMembers = joining, Protocol = settings }, new HistoricalScheduler());
    }

    private PlainNode<string, string, int> GetNode(NodeId node) => cluster.GetPlainNode<string, string, int>(node);

    /// <summary>Replaces the cluster by blank nodes, of which one has the backup. None is started.</summary>
    private void Restore(int nodes, NodeId node, bool isClone = false, ulong? minTerm = null)
    {
        cluster.Dispose();
        cluster = Create(nodes, ClusterOrigin.Blank, minTerm, joining: (int)node.Value > nodes ? [node] : []);
        var old = backup.State;
        var state = NewCluster.Create(old.Log, old.CurrentTerm, node, DateTimeOffset.UnixEpoch, isClone, () => ++lastRandom);
        cluster.RestoreStorage(node, backup with { State = state });
    }

    private void AssertWaits(NodeId node, string advice)
    {
        var read = GetNode(node).ReadAsync(state => state);
        Assert.IsType<RequestOutcome<int>.NotLeader>(cluster.Await(GetNode(node).TryProposeAsync("b")));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.False(read.IsCompleted);
        Assert.Equal(NodeRole.Leader, cluster[node].Status.Role);
        Assert.True(cluster.GetState(node).LeaseEnd.IsNone);
        Assert.Equal("a timer restored", GetNode(node).LatestState.State);
        Assert.Contains(advice, Assert.Single(cluster[node].Status.Alarms).Message);
    }

    private void AssertServes(NodeId node)
    {
        Assert.Equal(1, cluster.Await(GetNode(node).ProposeAsync("a", idempotencyKey: "key")));
        Assert.Equal("a restored fired", cluster.Await(GetNode(node).ReadAsync(state => state)));
        Assert.True(cluster.GetState(cluster.Leader!.Value).LeaseEnd.IsSome);
        Assert.All(cluster.RunningNodes, running => Assert.Empty(cluster[running].Status.Alarms));
    }

    /// <summary>Notes all that happens. Its timer is due as soon as the state is restored.</summary>
    private sealed class Diary(int level = 1) : PlainStateMachine<string, string, int>
    {
        public const string SetTimer = "timer", Fire = "fired";

        public override string InitialState => "";

        public override int MaxFeatureLevel => level;

        public override (string State, int Result) Apply(string state, string command, ApplyContext context)
        {
            var next = $"{(command == Fire ? state.Replace($" {SetTimer}", "") : state)} {command}".Trim();
            return (next, next.Length);
        }

        public override string ApplyRestore(string state, bool isClone, ApplyContext context) =>
            $"{state} {(isClone ? "cloned" : "restored")}";

        public override RaftTimer<string>? GetNextTimer(string state) => state == "a timer restored" ? At(TimeSpan.Zero, Fire) : null;
    }
}
