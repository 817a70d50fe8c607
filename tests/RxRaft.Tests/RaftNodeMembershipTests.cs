using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Adding and removing the members of a running cluster.</summary>
public sealed class RaftNodeMembershipTests
{
    private static readonly NodeId S4 = new(4);
    private static readonly RequestOutcome Done = new RequestOutcome.Done();

    private static readonly Func<ProtocolOptions, ProtocolOptions> FrequentSnapshots =
        settings => settings with { Snapshots = new() { Entries = 10, TrailingEntries = 2 } };

    [Fact]
    public void Joining_node_stays_a_passive_follower_until_it_is_added()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var leader = cluster.Leader;

        var newMember = cluster.Join(4);
        cluster.AdvanceBy(5_000);

        Assert.IsType<Role.Follower>(newMember.State.Role);
        Assert.Equal(Term.Zero, newMember.State.CurrentTerm);
        Assert.Same(leader, cluster.Leader);
        Assert.Equal(new RequestOutcome<int>.NotLeader(None), cluster.GetResult(newMember.TryProposeAsync("a")));
    }

    [Fact]
    public void Added_node_catches_up_and_becomes_a_voter()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        ProposeFifty(cluster);
        var newMember = cluster.Join(4);

        Assert.Equal(Done, cluster.GetResult(cluster.Leader.Operators.TryAddMember(S4)));

        cluster.RunUntil(() => ThreeNodeCluster.GetAppliedCommands(newMember).Length == 50, "the new member has all commands");
        Assert.Equal(ThreeNodeCluster.GetAppliedCommands(cluster.Leader), ThreeNodeCluster.GetAppliedCommands(newMember));
        Assert.True(newMember.State.IsVoter);
        Assert.Equal(51, cluster.GetResult(newMember.ProposeAsync("from the new member")));
        Assert.Equal(51, cluster.GetResult(newMember.ReadAsync(state => state.Count)));
    }

    [Fact]
    public void Node_that_lists_itself_and_the_members_joins_without_a_request()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));

        var node = RaftNode.Start(new()
        {
            Id = S4,
            InitialConfiguration = ClusterConfiguration.Of(1, 2, 3, 4),
            Transport = cluster.Network.Connect(S4),
            Storage = new InMemoryStorage(),
            Scheduler = cluster.Scheduler,
        }, ListStateMachine.Instance);

        Assert.Equal(2, cluster.GetResult(node.ProposeAsync("b")));
        cluster.RunUntil(() => node.State.IsVoter, "the new node is a voter");
    }

    [Fact]
    public void Added_node_catches_up_with_a_snapshot_if_the_log_is_compacted()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(FrequentSnapshots);
        ProposeFifty(cluster);
        cluster.RunUntil(() => cluster.Leader.State.Log.Base.Index > new LogIndex(20), "the log is compacted");
        var newMember = cluster.Join(4);
        var states = new List<(LogIndex Index, int Count)>();
        using var subscription = newMember.LocalStates.Subscribe(applied => states.Add((applied.Index, applied.State.Count)));

        Assert.Equal(Done, cluster.GetResult(cluster.Leader.Operators.TryAddMember(S4)));
        cluster.RunUntil(() => ThreeNodeCluster.GetAppliedCommands(newMember).Length == 50, "the new member has all commands");

        Assert.Equal(ThreeNodeCluster.GetAppliedCommands(cluster.Leader), ThreeNodeCluster.GetAppliedCommands(newMember));
        Assert.Equal((LogIndex.Zero, 0), states[0]);
        Assert.True(states[1].Index > new LogIndex(20), "the second state is that of the snapshot");
        Assert.Equal(51, cluster.GetResult(newMember.ProposeAsync("from the new member")));
    }

    [Fact]
    public void Added_node_can_restart_with_Join_and_recovers_its_snapshot()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(FrequentSnapshots);
        ProposeFifty(cluster);
        var newMember = cluster.Join(4);
        cluster.GetResult(cluster.Leader.Operators.TryAddMember(S4));
        cluster.RunUntil(() => ThreeNodeCluster.GetAppliedCommands(newMember).Length == 50, "the new member has all commands");

        newMember.StopImmediately();
        cluster.Isolate(newMember);
        var restarted = cluster.Join(4);
        cluster.AdvanceBy(1);

        Assert.True(ThreeNodeCluster.GetAppliedCommands(restarted).Length > 0);    // recovered without the other nodes
        cluster.Reconnect(restarted);
        cluster.RunUntil(() => ThreeNodeCluster.GetAppliedCommands(restarted).Length == 50, "the restarted node has all commands");
        Assert.True(restarted.State.IsVoter);
    }

    [Fact]
    public void Membership_emits_each_configuration_of_an_addition_at_every_node()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var newMember = cluster.Join(4);
        var (atLeader, atFollower, atNewMember) = (Observe(cluster.Leader), Observe(cluster.Follower), Observe(newMember));

        cluster.GetResult(cluster.Leader.Operators.TryAddMember(S4));
        cluster.AdvanceBy(200);

        string[] configurations =
        [
            "voters S1 S2 S3", "voters S1 S2 S3, learners S4", "voters S1 S2 S3 and S1 S2 S3 S4", "voters S1 S2 S3 S4",
        ];
        Assert.Equal(configurations, atLeader);
        Assert.Equal(configurations, atFollower);
        Assert.Equal(configurations[1..], atNewMember.Where(configuration => configuration.Contains("S4", StringComparison.Ordinal)));
        Assert.Equal(configurations[^1..], Observe(newMember));                             // a late subscriber gets the current one
    }

    [Fact]
    public void Voter_counts_for_the_quorum_from_its_addition_until_its_removal()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var newMember = cluster.Join(4);
        cluster.GetResult(cluster.Leader.Operators.TryAddMember(S4));
        cluster.Isolate(newMember);
        cluster.Isolate(cluster.Follower);
        var proposal = cluster.Leader.ProposeAsync("two of four nodes are not a quorum");
        cluster.AdvanceBy(1_000);
        Assert.False(proposal.IsCompleted);

        cluster.Reconnect(newMember);
        Assert.Equal(1, cluster.GetResult(proposal));
        foreach (var node in cluster.Nodes) cluster.Reconnect(node);
        cluster.RunUntil(() => cluster.Nodes.ForAll(node => node.State.LeaderId == cluster.Leader.Id), "all nodes follow one leader");
        if (cluster.Leader == newMember) cluster.GetResult(newMember.Operators.TryTransferLeadership(new NodeId(1)));

        cluster.RunUntil(() => cluster.Leader.State.CommitIndex == cluster.Leader.State.Log.LastIndex, "all entries are committed");
        Assert.Equal(Done, cluster.GetResult(cluster.Leader.Operators.TryRemoveMember(S4)));
        cluster.Isolate(newMember);
        cluster.Isolate(cluster.Follower);
        Assert.Equal(2, cluster.GetResult(cluster.Leader.ProposeAsync("two of three nodes are a quorum")));
        Assert.Equal("voters S1 S2 S3", Assert.Single(Observe(cluster.Leader)));
    }

    [Fact]
    public void Removed_node_that_keeps_running_does_not_disrupt_the_cluster()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (removed, leader) = (cluster.Follower, cluster.Leader);
        Assert.Equal(Done, cluster.GetResult(leader.Operators.TryRemoveMember(removed.Id)));
        var term = leader.State.CurrentTerm;

        cluster.AdvanceBy(5_000);

        Assert.Equal((leader.Id, term), (cluster.Leader.Id, leader.State.CurrentTerm));
        Assert.Equal(1, cluster.GetResult(leader.ProposeAsync("a")));
    }

    [Fact]
    public void Leader_can_remove_itself_and_another_node_becomes_leader()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var removed = cluster.Leader;
        cluster.GetResult(removed.ProposeAsync("a"));

        Assert.Equal(Done, cluster.GetResult(removed.Operators.TryRemoveMember(removed.Id)));

        cluster.RunUntil(() => cluster.Nodes.Exists(node => node != removed && node.State.Role is Role.Leader), "another node is leader");
        Assert.IsNotType<Role.Leader>(removed.State.Role);
        var newLeader = cluster.Nodes.Find(node => node != removed && node.State.Role is Role.Leader).IfNone(removed);
        Assert.Equal(2, cluster.GetResult(newLeader.ProposeAsync("b")));
        Assert.False(newLeader.State.Configuration.MemberSet.Contains(removed.Id));
    }

    [Fact]
    public void Removed_node_rejects_requests_at_once()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var removed = cluster.Leader;
        cluster.GetResult(removed.ProposeAsync("a"));
        cluster.GetResult(removed.Operators.TryRemoveMember(removed.Id));
        var message = $"Rejected: {removed.Id} is no longer a member of the cluster ({removed.State.Configuration})";

        Assert.Equal(message, cluster.GetException<RaftRequestException>(removed.ProposeAsync("b")).Message);
        Assert.Equal(message, cluster.GetException<RaftRequestException>(removed.ReadAsync(state => state.Count)).Message);
        cluster.RunUntil(() => cluster.Nodes.Exists(node => node.State.Role is Role.Leader), "another node is leader");
        Assert.Equal(
            ["a"], ThreeNodeCluster.GetAppliedCommands(cluster.Nodes.Find(node => node.State.Role is Role.Leader).IfNone(removed)));
    }

    [Fact]
    public void Membership_change_continues_after_the_caller_cancels_its_wait()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var newMember = cluster.Join(4);
        using var cancellation = new CancellationTokenSource();

        var request = cluster.Leader.Operators.TryAddMember(S4, cancellation.Token);
        cancellation.Cancel();

        Assert.True(request.IsCanceled);
        cluster.RunUntil(() => newMember.State.IsVoter, "the new member is a voter");
    }

    private static void ProposeFifty(ThreeNodeCluster cluster) =>
        cluster.GetResult(Task.WhenAll(Enumerable.Range(0, 50).Select(n => cluster.Leader.ProposeAsync($"{n}"))));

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
        var cluster = ThreeNodeCluster.StartWithLeader();
        var id = new NodeId(4);

        for (var run = 1; run <= 2; run++)
        {
            var node = RaftNode.Join(new()
            {
                Id = id,
                Transport = cluster.Network.Connect(id),
                Storage = new InMemoryStorage(),
                Protocol = NodeHarness.SeededSettings,
                Scheduler = cluster.Scheduler,
            }, ListStateMachine.Instance);

            // The request for a session is pending while the node applies the one from its first run.
            var added = cluster.Leader.Operators.TryAddMember(id);
            while (node.State.LeaderId.IsNone) cluster.Scheduler.AdvanceBy(1);

            Assert.Equal(run, cluster.GetResult(node.ProposeAsync($"run {run}")));
            cluster.GetResult(added);
            cluster.GetResult(cluster.Leader.Operators.TryRemoveMember(id));
            node.StopImmediately();
        }
    }
}
