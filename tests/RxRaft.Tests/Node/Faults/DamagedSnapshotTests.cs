using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>A damaged snapshot raises an alarm, and is replaced from the node's memory or from the leader (§5.1).</summary>
public sealed class DamagedSnapshotTests : IDisposable
{
    private static readonly NodeId S4 = new(4);

    private readonly SimulatedCluster cluster;
    private readonly List<(NodeId Node, Reason Reason)> reasons = [];
    private readonly NodeId leader, follower, other;

    /// <summary>The cluster is idle, and each node has nothing but its snapshot: the most difficult case.</summary>
    public DamagedSnapshotTests()
    {
        var options = SimulatedClusterOptions.Create(3, seed: 1).WithStateMachine(Texts.Instance) with
        {
            NewMembers = [S4],
            Protocol = ProtocolOptions.Paper with { Snapshots = new() { TrailingEntries = 0 } },
        };
        cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        cluster.Await(GetNode(new(1)).ProposeAsync("a"));
        RunForASecond();

        leader = cluster.Leader!.Value;
        var followers = options.Configuration.Members.Where(node => node != leader).ToList();
        (follower, other) = (followers[0], followers[1]);
        foreach (var node in options.Configuration.Members) cluster.Await(cluster[node].Operators.TryTakeSnapshot());
        cluster.Events.Subscribe(simulationEvent =>
        {
            if (simulationEvent is SimulationEvent.Stepped step)
                reasons.AddRange(step.Transition.Reasons.Select(each => (step.Node, each)));
        });
    }

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Running_node_repairs_its_snapshot_from_memory(bool isLeader)
    {
        var node = isLeader ? leader : follower;

        DamageAndCheck(node);
        RunForASecond();

        AssertRepaired(node, isFromLeader: false);
    }

    [Fact]
    public void Leader_that_finds_the_damage_while_it_sends_the_snapshot_continues_with_a_new_one()
    {
        cluster.GetStorage(leader).DamageSnapshot();

        Assert.IsType<RequestOutcome.Done>(cluster.Await(cluster[leader].Operators.TryAddMember(S4)));

        AssertRepaired(leader, isFromLeader: false);
        Assert.Equal("a", cluster.Await(GetNode(S4).ReadAsync(text => text)));
    }

    [Fact]
    public void Node_that_starts_with_a_damaged_snapshot_gets_that_of_the_leader()
    {
        RestartDamaged(follower);
        RunForASecond();

        AssertRepaired(follower, isFromLeader: true);
    }

    [Fact]
    public void Node_that_waits_for_a_repair_keeps_its_entries_and_counts_in_the_quorum()
    {
        cluster.PowerOff(other);
        cluster.Await(GetNode(leader).ProposeAsync("b"));
        cluster.PowerOff(leader);

        RestartDamaged(follower);
        cluster.Restart(other);         // only the damaged node has "b"
        cluster.RunFor(TimeSpan.FromSeconds(5));

        AssertRepaired(follower, isFromLeader: true, state: "ab");
    }

    [Fact]
    public void Node_whose_state_differs_does_not_repair_from_memory()
    {
        Diverge(follower);

        DamageAndCheck(follower);
        RunForASecond();

        Assert.Contains(reasons, each => each.Node == follower && each.Reason is Reason.SnapshotInstalled);
        Assert.DoesNotContain(reasons, each => each.Node == follower && each.Reason is Reason.SnapshotStarted);
        Assert.Equal("a", cluster.Await(GetNode(follower).ReadAsync(text => text)));
    }

    [Fact]
    public void Leader_whose_state_differs_from_the_majority_repairs_no_other_node()
    {
        Diverge(leader);

        DamageAndCheck(follower);
        RunForASecond();
        Assert.True(cluster.GetStorage(follower).IsSnapshotDamaged);

        cluster.Await(cluster[leader].Operators.TryTransferLeadership(other));      // as the alarm says
        RunForASecond();
        Assert.Equal("a", cluster.Await(GetNode(follower).ReadAsync(text => text)));
        Assert.False(cluster.GetStorage(follower).IsSnapshotDamaged);
    }

    private PlainNode<string, string, string?> GetNode(NodeId node) => cluster.GetPlainNode<string, string, string?>(node);

    private void RunForASecond() => cluster.RunFor(TimeSpan.FromSeconds(1));

    private void DamageAndCheck(NodeId node)
    {
        cluster.GetStorage(node).DamageSnapshot();
        cluster.GetStorage(node).CheckFiles();
    }

    private void RestartDamaged(NodeId node)
    {
        cluster.PowerOff(node);
        cluster.GetStorage(node).DamageSnapshot();
        cluster.Restart(node);
    }

    /// <summary>Gives all nodes digests at a far index, so that no real check replaces them. That of one node differs.</summary>
    private void Diverge(NodeId different)
    {
        foreach (var node in new[] { leader, follower, other })
            cluster[node].Runtime.Report(new Input.DigestComputed(
                new(new(new(1), new(1_000)), Seq1(new StateMachineDigest("", 0, Schema: 1, Value: node == different ? 1u : 2u, Data: 0)))));
        RunForASecond();
    }

    private void AssertRepaired(NodeId node, bool isFromLeader, string state = "a")
    {
        var own = reasons.Where(each => each.Node == node).Select(each => each.Reason).ToList();
        Assert.Contains(own, reason => reason is Reason.AlarmRaised { Alarm.Kind.Name: nameof(AlarmKind.SnapshotDamaged) });
        Assert.Equal(isFromLeader, own.Exists(reason => reason is Reason.SnapshotInstalled));
        Assert.False(cluster.GetStorage(node).IsSnapshotDamaged);
        Assert.Empty(cluster.GetState(node).Alarms);
        Assert.Equal(state, cluster.Await(GetNode(node).ReadAsync(text => text)));
    }
}
