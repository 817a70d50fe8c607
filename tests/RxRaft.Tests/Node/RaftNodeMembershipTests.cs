using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.ListNodes;

namespace RxRaft.Tests;

/// <summary>Adding and removing the members of a running cluster.</summary>
public sealed class RaftNodeMembershipTests
{
    private static readonly RequestOutcome Done = new RequestOutcome.Done();

    private static readonly Func<ProtocolOptions, ProtocolOptions> FrequentSnapshots =
        settings => settings with { Snapshots = new() { Entries = 10, TrailingEntries = 2 } };

    [Fact]
    public void Joining_node_stays_a_passive_follower_until_it_is_added()
    {
        var cluster = StartWithLeader();
        var leader = cluster.LeaderNode;

        var newMember = cluster.Start(S4);
        cluster.Advance(5);

        Assert.IsType<Role.Follower>(newMember.Node.State.Role);
        Assert.Equal(Term.Zero, newMember.Node.State.CurrentTerm);
        Assert.Same(leader.Node, cluster.LeaderNode.Node);
        Assert.Equal(new RequestOutcome<int>.NotLeader(None), cluster.Await(newMember.TryProposeAsync("a")));
    }

    [Fact]
    public void Added_node_catches_up_and_becomes_a_voter()
    {
        var cluster = StartWithLeader();
        ProposeFifty(cluster);
        var newMember = cluster.Start(S4);

        Assert.Equal(Done, cluster.Await(cluster.LeaderNode.Node.Operators.TryAddMember(S4)));

        cluster.RunUntil(() => newMember.AppliedCommands.Length == 50, "the new member has all commands");
        Assert.Equal(cluster.LeaderNode.AppliedCommands, newMember.AppliedCommands);
        Assert.True(newMember.Node.State.IsVoter);
        Assert.Equal(51, cluster.Await(newMember.ProposeAsync("from the new member")));
        Assert.Equal(51, cluster.Await(newMember.ReadAsync(state => state.Count)));
    }

    [Fact]
    public void Node_that_lists_itself_and_the_members_joins_without_a_request()
    {
        var cluster = StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));

        cluster.Cluster.SetListedMembers(S4, ClusterConfiguration.Of(1, 2, 3, 4));
        var node = cluster.Start(S4);

        Assert.Equal(2, cluster.Await(node.ProposeAsync("b")));
        cluster.RunUntil(() => node.Node.State.IsVoter, "the new node is a voter");
    }

    [Fact]
    public void Added_node_catches_up_with_a_snapshot_if_the_log_is_compacted()
    {
        var cluster = StartWithLeader(FrequentSnapshots);
        ProposeFifty(cluster);
        cluster.RunUntil(() => cluster.LeaderNode.Node.State.Log.Base.Index > new LogIndex(20), "the log is compacted");
        var newMember = cluster.Start(S4);
        var states = new List<(LogIndex Index, int Count)>();
        using var subscription = newMember.Node.Machines.Get<Arr<string>>().LocalStates
            .Subscribe(applied => states.Add((applied.Index, applied.State.Count)));

        Assert.Equal(Done, cluster.Await(cluster.LeaderNode.Node.Operators.TryAddMember(S4)));
        cluster.RunUntil(() => newMember.AppliedCommands.Length == 50, "the new member has all commands");

        Assert.Equal(cluster.LeaderNode.AppliedCommands, newMember.AppliedCommands);
        Assert.Equal((LogIndex.Zero, 0), states[0]);
        Assert.True(states[1].Index > new LogIndex(20), "the second state is that of the snapshot");
        Assert.Equal(51, cluster.Await(newMember.ProposeAsync("from the new member")));
    }

    [Fact]
    public void Added_node_can_restart_with_Join_and_recovers_its_snapshot()
    {
        var cluster = StartWithLeader(FrequentSnapshots);
        ProposeFifty(cluster);
        var newMember = cluster.Start(S4);
        cluster.Await(cluster.LeaderNode.Node.Operators.TryAddMember(S4));
        cluster.RunUntil(() => newMember.AppliedCommands.Length == 50, "the new member has all commands");

        newMember.Node.StopImmediately();
        cluster.Isolate(newMember.Node);
        var restarted = cluster.Start(S4);
        cluster.Advance(0.001);

        Assert.True(restarted.AppliedCommands.Length > 0);    // recovered without the other nodes
        cluster.Reconnect(restarted.Node);
        cluster.RunUntil(() => restarted.AppliedCommands.Length == 50, "the restarted node has all commands");
        Assert.True(restarted.Node.State.IsVoter);
    }

    [Fact]
    public void Membership_emits_each_configuration_of_an_addition_at_every_node()
    {
        var cluster = StartWithLeader();
        var newMember = cluster.Start(S4);
        var (atLeader, atFollower, atNewMember) =
            (Observe(cluster.LeaderNode.Node), Observe(cluster.FollowerNode.Node), Observe(newMember.Node));

        cluster.Await(cluster.LeaderNode.Node.Operators.TryAddMember(S4));
        cluster.Advance(0.2);

        string[] configurations =
        [
            "voters S1 S2 S3", "voters S1 S2 S3, learners S4", "voters S1 S2 S3 and S1 S2 S3 S4", "voters S1 S2 S3 S4",
        ];
        Assert.Equal(configurations, atLeader);
        Assert.Equal(configurations, atFollower);
        Assert.Equal(configurations[1..], atNewMember.Where(configuration => configuration.Contains("S4", StringComparison.Ordinal)));
        Assert.Equal(configurations[^1..], Observe(newMember.Node));                             // a late subscriber gets the current one
    }

    [Fact]
    public void Voter_counts_for_the_quorum_from_its_addition_until_its_removal()
    {
        var cluster = StartWithLeader();
        var newMember = cluster.Start(S4);
        cluster.Await(cluster.LeaderNode.Node.Operators.TryAddMember(S4));
        cluster.Isolate(newMember.Node);
        cluster.Isolate(cluster.FollowerNode.Node);
        var proposal = cluster.LeaderNode.ProposeAsync("two of four nodes are not a quorum");
        cluster.Advance(1);
        Assert.False(proposal.IsCompleted);

        cluster.Reconnect(newMember.Node);
        Assert.Equal(1, cluster.Await(proposal));
        foreach (var node in cluster.RunningNodes) cluster.Reconnect(node.Node);
        cluster.RunUntil(() => cluster.RunningNodes.All(node => node.Node.State.LeaderId == cluster.Leader), "all nodes follow one leader");
        if (cluster.LeaderNode == newMember) cluster.Await(newMember.Node.Operators.TryTransferLeadership(new NodeId(1)));

        cluster.RunUntil(
            () => cluster.LeaderNode.Node.State.CommitIndex == cluster.LeaderNode.Node.State.Log.LastIndex, "all entries are committed");
        Assert.Equal(Done, cluster.Await(cluster.LeaderNode.Node.Operators.TryRemoveMember(S4)));
        cluster.Isolate(newMember.Node);
        cluster.Isolate(cluster.FollowerNode.Node);
        Assert.Equal(2, cluster.Await(cluster.LeaderNode.ProposeAsync("two of three nodes are a quorum")));
        Assert.Equal("voters S1 S2 S3", Assert.Single(Observe(cluster.LeaderNode.Node)));
    }

    [Fact]
    public void Removed_node_that_keeps_running_does_not_disrupt_the_cluster()
    {
        var cluster = StartWithLeader();
        var (removed, leader) = (cluster.FollowerNode, cluster.LeaderNode);
        Assert.Equal(Done, cluster.Await(leader.Node.Operators.TryRemoveMember(removed.Id)));
        var term = leader.Node.State.CurrentTerm;

        cluster.Advance(5);

        Assert.Equal((leader.Id, term), (cluster.Leader, leader.Node.State.CurrentTerm));
        Assert.Equal(1, cluster.Await(leader.ProposeAsync("a")));
    }

    [Fact]
    public void Leader_can_remove_itself_and_another_node_becomes_leader()
    {
        var cluster = StartWithLeader();
        var removed = cluster.LeaderNode;
        cluster.Await(removed.ProposeAsync("a"));

        Assert.Equal(Done, cluster.Await(removed.Node.Operators.TryRemoveMember(removed.Id)));

        cluster.RunUntil(() => cluster.Cluster.NodesInLeaderRole.Any(node => node != removed.Id), "another node is leader");
        Assert.IsNotType<Role.Leader>(removed.Node.State.Role);
        var newLeader = cluster.RunningNodes.First(node => node != removed && node.Node.State.Role is Role.Leader);
        Assert.Equal(2, cluster.Await(newLeader.ProposeAsync("b")));
        Assert.False(newLeader.Node.State.Configuration.MemberSet.Contains(removed.Id));
    }

    [Fact]
    public void Removed_node_rejects_requests_at_once()
    {
        var cluster = StartWithLeader();
        var removed = cluster.LeaderNode;
        cluster.Await(removed.ProposeAsync("a"));
        cluster.Await(removed.Node.Operators.TryRemoveMember(removed.Id));
        var message = $"Rejected: {removed.Id} is no longer a member of the cluster ({removed.Node.State.Configuration})";

        Assert.Equal(message, cluster.AwaitFailure<RaftRequestException>(removed.ProposeAsync("b")).Message);
        Assert.Equal(message, cluster.AwaitFailure<RaftRequestException>(removed.ReadAsync(state => state.Count)).Message);
        cluster.RunUntil(() => cluster.RunningNodes.Any(node => node.Node.State.Role is Role.Leader), "another node is leader");
        Assert.Equal(
            ["a"], cluster.RunningNodes.First(node => node.Node.State.Role is Role.Leader).AppliedCommands);
    }

    [Fact]
    public void Membership_change_continues_after_the_caller_cancels_its_wait()
    {
        var cluster = StartWithLeader();
        var newMember = cluster.Start(S4);
        using var cancellation = new CancellationTokenSource();

        var request = cluster.LeaderNode.Node.Operators.TryAddMember(S4, cancellation.Token);
        cancellation.Cancel();

        Assert.True(request.IsCanceled);
        cluster.RunUntil(() => newMember.Node.State.IsVoter, "the new member is a voter");
    }

    private static void ProposeFifty(VirtualCluster<Arr<string>, string, int> cluster) =>
        cluster.Await(Task.WhenAll(Enumerable.Range(0, 50).Select(n => cluster.LeaderNode.ProposeAsync($"{n}"))));

    /// <summary>Returns a list of all configurations from now on, which grows with each change.</summary>
    private static List<string> Observe(RaftNode node)
    {
        var configurations = new List<string>();
        node.Membership.Subscribe(configuration => configurations.Add($"{configuration}"));
        return configurations;
    }

    [Fact]
    public void Node_with_a_fixed_seed_does_not_get_old_results_after_it_lost_its_storage()
    {
        var cluster = StartWithLeader();

        // The simulator would give each start another seed, and an id that it derives from the storage.
        cluster.ConfigureNode = node => node with
        {
            Protocol = NodeHarness.SeededSettings,
            Scheduler = cluster.Scheduler,
            Simulation = node.Simulation with { StartId = null },
        };

        for (var run = 1; run <= 2; run++)
        {
            cluster.Cluster.WipeStorage(S4);
            var node = cluster.Start(S4);

            // The request for a session is pending while the node applies the one from its first run.
            var added = cluster.LeaderNode.Node.Operators.TryAddMember(S4);
            while (node.Node.State.LeaderId.IsNone) cluster.Scheduler.AdvanceBy(1);

            Assert.Equal(run, cluster.Await(node.ProposeAsync($"run {run}")));
            cluster.Await(added);
            cluster.Await(cluster.LeaderNode.Node.Operators.TryRemoveMember(S4));
            node.Node.StopImmediately();
        }
    }
}
