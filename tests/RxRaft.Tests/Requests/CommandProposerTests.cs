using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Commands that a client proposes at a node: forwarding, retries, limits, cancellation and shutdown.</summary>
public sealed class CommandProposerTests
{
    [Fact]
    public void Command_at_the_leader_returns_the_result_of_the_state_machine()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();

        Assert.Equal(1, cluster.GetResult(cluster.Leader.ProposeAsync("a")));
        Assert.Equal(new RequestOutcome<int>.Applied(2), cluster.GetResult(cluster.Leader.TryProposeAsync("b")));
    }

    [Fact]
    public Task Commands_that_wait_for_the_session_stay_in_virtual_time_without_a_context() => Task.Run(() =>
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        string[] commands = [.. Enumerable.Range(0, 200).Select(number => $"{number}")];

        Task<int>[] results = [.. commands.Select(command => cluster.Leader.ProposeAsync(command))];
        cluster.RunUntil(() => results[0].IsCompleted, "the first command is applied");

        Assert.Equal(commands, ThreeNodeCluster.GetLoggedCommands(cluster.GetStorage(cluster.Leader.Id)));
    });

    [Fact]
    public void Command_at_a_follower_is_forwarded_and_answered_there()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();

        Assert.Equal(1, cluster.GetResult(cluster.Follower.ProposeAsync("a")));
        Assert.Equal(new RequestOutcome<int>.Applied(2), cluster.GetResult(cluster.Follower.TryProposeAsync("b")));
        Assert.Equal(["a", "b"], ThreeNodeCluster.GetAppliedCommands(cluster.Follower));
    }

    [Fact]
    public void TryProposeAsync_returns_the_leader_if_forwarding_is_off()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(settings => settings with { ForwardProposals = false });

        var outcome = cluster.GetResult(cluster.Follower.TryProposeAsync("a"));
        cluster.AdvanceBy(1_000);

        Assert.Equal(new RequestOutcome<int>.NotLeader(cluster.Leader.Id), outcome);
        Assert.Empty(ThreeNodeCluster.GetAppliedCommands(cluster.Leader));
    }

    [Fact]
    public void ProposeAsync_waits_until_its_node_is_leader_if_forwarding_is_off()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(settings => settings with { ForwardProposals = false });
        var follower = cluster.Follower;

        var result = follower.ProposeAsync("a");
        cluster.AdvanceBy(1_000);
        Assert.False(result.IsCompleted);

        Assert.Equal(new RequestOutcome.Done(), cluster.GetResult(cluster.Leader.Operators.TryTransferLeadership(follower.Id)));
        Assert.Equal(1, cluster.GetResult(result));
    }

    [Fact]
    public void TryProposeAsync_returns_NotLeader_and_ProposeAsync_waits_without_a_leader()
    {
        var cluster = new ThreeNodeCluster();

        Assert.Equal(new RequestOutcome<int>.NotLeader(None), cluster.GetResult(cluster[1].TryProposeAsync("a"), seconds: 0.01));
        Assert.Equal(1, cluster.GetResult(cluster[1].ProposeAsync("b")));
    }

    [Fact]
    public void Command_is_applied_once_although_its_node_retries_with_a_new_leader()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (oldLeader, clientNode) = (cluster.Leader, cluster.Follower);
        cluster.GetResult(clientNode.ProposeAsync("before"));
        cluster.Isolate(oldLeader);

        var result = clientNode.ProposeAsync("a");
        cluster.RunUntil(() => cluster.Leader != oldLeader, "another leader");
        cluster.Reconnect(oldLeader);

        Assert.Equal(2, cluster.GetResult(result));
        cluster.RunUntil(() => cluster.Followers.ForAll(node => ThreeNodeCluster.GetAppliedCommands(node).Length == 2), "agreement");
        Assert.Equal(["before", "a"], ThreeNodeCluster.GetAppliedCommands(oldLeader));
    }

    [Fact]
    public void Retry_of_an_applied_command_returns_the_first_result()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var clientNode = cluster.Follower;
        cluster.GetResult(clientNode.ProposeAsync("before"));
        var result = clientNode.ProposeAsync("a");
        var lastIndex = cluster.Leader.State.Log.LastIndex;
        while (cluster.Leader.State.Log.LastIndex == lastIndex) cluster.Scheduler.AdvanceBy(1);
        cluster.Isolate(clientNode);             // the leader has the command, but its answer is lost
        cluster.AdvanceBy(1_000);
        Assert.Equal(2, ThreeNodeCluster.GetAppliedCommands(cluster.Leader).Length);
        Assert.False(result.IsCompleted);

        cluster.Reconnect(clientNode);

        Assert.Equal(2, cluster.GetResult(result));
        cluster.AdvanceBy(1_000);
        Assert.Equal(["before", "a"], ThreeNodeCluster.GetAppliedCommands(clientNode));
    }

    [Fact]
    public void Concurrent_commands_of_one_caller_are_each_applied_once()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();

        var commands = Enumerable.Range(0, 100).Select(n => cluster.Follower.ProposeAsync($"{n}")).ToArray();
        var results = cluster.GetResult(Task.WhenAll(commands));

        Assert.Equal(Enumerable.Range(1, 100), results.Order());
        Assert.Equal(100, ThreeNodeCluster.GetAppliedCommands(cluster.Leader).Distinct().Count());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Command_above_the_size_limit_is_rejected_with_the_limit(bool atLeader)
    {
        var cluster = ThreeNodeCluster.StartWithLeader(settings => settings with { Limits = new() { MaxCommandBytes = 10 } });
        var node = atLeader ? cluster.Leader : cluster.Follower;

        var failure = cluster.GetException<RaftRequestException>(node.ProposeAsync("12345678901"));
        var outcome = Assert.IsType<RequestOutcome<int>.Rejected>(cluster.GetResult(node.TryProposeAsync("12345678901")));

        Assert.Equal(RequestFailure.Rejected, failure.Failure);
        Assert.All(new[] { failure.Message, outcome.Reason }, message =>
            Assert.Contains("the command has 11 bytes, and MaxCommandBytes is 10", message, StringComparison.Ordinal));
        Assert.Equal(1, cluster.GetResult(node.ProposeAsync("1234567890")));           // the limit is inclusive
    }

    [Fact]
    public void TryProposeAsync_returns_the_exceeded_proposal_limit_and_ProposeAsync_waits()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(settings => settings with { Limits = new() { MaxPendingProposals = 2 } });
        cluster.GetResult(cluster.Leader.ProposeAsync("first"));

        var singleAttempts = Enumerable.Range(0, 5).Select(n => cluster.Leader.TryProposeAsync($"{n}")).ToArray();
        var commands = Enumerable.Range(0, 5).Select(n => cluster.Leader.ProposeAsync($"more {n}")).ToArray();

        Assert.Contains(new RequestOutcome<int>.Busy("MaxPendingProposals is 2"), cluster.GetResult(Task.WhenAll(singleAttempts)));
        Assert.Equal(5, cluster.GetResult(Task.WhenAll(commands)).Distinct().Count());
    }

    /// <remarks>Takes a second in real time. It would take minutes if each waiting command made every step slower.</remarks>
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Burst_of_four_times_the_proposal_limit_is_applied_completely()
    {
        var configuration = ClusterConfiguration.Of(1, 2, 3);
        var network = new InMemoryNetwork(configuration);
        var nodes = toSeq(configuration.Members).Map(id => RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = configuration,
            Transport = network.Connect(id),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper,
        }, new SumStateMachine())).Strict();
        var count = 4 * Limits.Default.MaxPendingProposals;

        try
        {
            var results = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => nodes[0].ProposeAsync(1)))
                .WaitAsync(TimeSpan.FromSeconds(60));

            Assert.Equal(Enumerable.Range(1, count), results.Order());
        }
        finally
        {
            foreach (var node in nodes) await node.DisposeAsync();
        }
    }

    [Fact]
    public void Null_arguments_are_rejected()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();

        Assert.Throws<ArgumentNullException>("command", () => { _ = cluster.Leader.ProposeAsync(null!); });
        Assert.Throws<ArgumentNullException>("command", () => { _ = cluster.Leader.TryProposeAsync(null!); });
        Assert.Throws<ArgumentNullException>("read", () => { _ = cluster.Leader.ReadAsync<int>(read: null!); });
        Assert.Throws<ArgumentNullException>("change", () => { _ = cluster.Leader.ChangeMembershipAsync(null!); });
        Assert.Throws<ArgumentNullException>("work", () => { _ = cluster.Leader.RunWhileLeaderAsync(null!, CancellationToken.None); });
    }

    [Fact]
    public void Command_that_cannot_be_serialized_fails_only_its_caller_and_at_once()
    {
        var cluster = new ThreeNodeCluster();           // has no leader yet

        var command = cluster[1].ProposeAsync(ListStateMachine.UnserializableCommand);
        var singleAttempt = cluster[1].TryProposeAsync(ListStateMachine.UnserializableCommand);

        Assert.All(new Task[] { command, singleAttempt }, task =>
        {
            var exception = Assert.IsType<ArgumentException>(task.Exception?.InnerException);
            Assert.Equal(ListStateMachine.UnserializableCommand, exception.InnerException!.Message);
        });
        Assert.Equal(1, cluster.GetResult(cluster[1].ProposeAsync("a")));
    }

    [Fact]
    public void Node_opens_a_new_session_after_the_cluster_has_dropped_the_old_one()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(settings => settings with { Limits = new() { MaxSessions = 1 } });
        cluster.GetResult(cluster[1].ProposeAsync("a"));
        cluster.GetResult(cluster[2].ProposeAsync("b"));           // the session of S2 replaces that of S1

        Assert.IsType<RequestOutcome<int>.SessionExpired>(cluster.GetResult(cluster[1].TryProposeAsync("c")));
        Assert.Equal(3, cluster.GetResult(cluster[1].ProposeAsync("d")));
        Assert.Equal(4, cluster.GetResult(cluster[2].ProposeAsync("e")));
        Assert.Equal(["a", "b", "d", "e"], ThreeNodeCluster.GetAppliedCommands(cluster[2]));
    }

    [Fact]
    public void Outcome_is_unknown_if_the_session_expires_between_two_attempts()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(settings => settings with { Limits = new() { MaxSessions = 1 } });
        var (clientNode, otherFollowers) = (cluster.Follower, cluster.Followers.Tail);
        cluster.GetResult(clientNode.ProposeAsync("a"));
        cluster.Isolate(clientNode);
        var result = clientNode.ProposeAsync("b");
        cluster.AdvanceBy(1_000);                                    // the first attempts get no answer
        cluster.GetResult(otherFollowers[0].ProposeAsync("c"));
        cluster.Reconnect(clientNode);

        var failure = cluster.GetException<RaftRequestException>(result);

        Assert.Equal(RequestFailure.Unknown, failure.Failure);
        Assert.Contains("dropped the session", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Outcome_is_unknown_if_a_new_leader_with_other_limits_rejects_a_retry()
    {
        var cluster    = ThreeNodeCluster.StartWithLeader();
        var clientNode = cluster.Follower;
        cluster.GetResult(clientNode.ProposeAsync("a"));
        var result = clientNode.ProposeAsync("12345");
        cluster.Isolate(clientNode);
        cluster.AdvanceBy(1_000);                                    // the first attempts get no answer
        foreach (var other in cluster.Nodes.Filter(node => node != clientNode))
        {
            var disposal = other.DisposeAsync().AsTask();
            cluster.RunUntil(() => disposal.IsCompleted, "a node has stopped");
            cluster.Start(other.Id, configure: settings => settings with { Limits = new() { MaxCommandBytes = 4 } });
        }

        cluster.Reconnect(clientNode);

        Assert.Equal(RequestFailure.Unknown, cluster.GetException<RaftRequestException>(result).Failure);
    }

    [Fact]
    public void Cancellation_ends_the_wait_but_the_command_may_still_be_applied()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Follower.ProposeAsync("first"));
        using var cancellation = new CancellationTokenSource();

        var result = cluster.Follower.ProposeAsync("a", cancellation.Token);
        cancellation.Cancel();

        Assert.True(result.IsCanceled);
        cluster.RunUntil(() => ThreeNodeCluster.GetAppliedCommands(cluster.Leader).Contains("a"), "the command is applied");
        Assert.Equal(3, cluster.GetResult(cluster.Follower.ProposeAsync("next")));
    }

    [Fact]
    public void Cancellation_ends_the_wait_for_a_leader_and_for_a_session()
    {
        var cluster = new ThreeNodeCluster();
        using var cancellation = new CancellationTokenSource();
        var result = cluster[1].ProposeAsync("a", cancellation.Token);
        cluster.AdvanceBy(1);

        cancellation.Cancel();

        Assert.True(result.IsCanceled);
    }

    [Fact]
    public void Requests_with_a_cancelled_token_have_no_effect()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));
        var cancelled = new CancellationToken(canceled: true);

        Task[] requests =
        [
            cluster.Leader.ProposeAsync("b", cancelled), cluster.Leader.TryProposeAsync("c", cancelled),
            cluster.Leader.ReadAsync(_ => 1, cancelled), cluster.Leader.Operators.TryAddMember(new NodeId(2), cancelled),
            cluster.Leader.Operators.TryTransferLeadership(cluster.Follower.Id, cancelled),
        ];
        cluster.AdvanceBy(1_000);

        Assert.All(requests, request => Assert.True(request.IsCanceled));
        Assert.Equal(["a"], ThreeNodeCluster.GetAppliedCommands(cluster.Leader));
        Assert.Equal("a", Assert.Single(cluster.GetResult(cluster.Leader.ReadAsync(state => state))));
    }

    [Fact]
    public void Pending_requests_are_completed_when_the_node_stops()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Follower.ProposeAsync("a"));
        var node = cluster.Follower;
        cluster.Isolate(node);
        var singleAttempt = node.TryProposeAsync("b");
        Task[] requests = [node.ProposeAsync("c"), node.ReadAsync(state => state.Count)];
        cluster.AdvanceBy(1);

        node.StopImmediately();

        Assert.Equal(new RequestOutcome<int>.Unknown(), cluster.GetResult(singleAttempt));
        Assert.All(requests, request => Assert.Equal(
            $"Node {node.Id} has stopped", cluster.GetException<ObjectDisposedException>(request).Message));
    }

    [Fact]
    public async Task Disposed_node_rejects_every_request()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var node = cluster.Leader;
        cluster.GetResult(node.ProposeAsync("a"));
        await node.DisposeAsync();

        List<Task> requests =
        [
            node.ProposeAsync("b"), node.TryProposeAsync("b"), node.ReadAsync(_ => 1), node.Operators.TryAddMember(new NodeId(4)),
            node.Operators.TryRemoveMember(new NodeId(2)), node.Operators.TryTransferLeadership(new NodeId(2)),
            node.Operators.TryChangeMembership(new MembershipChange.AddLearner(new NodeId(99))),        // S99 is not known to the transport
        ];

        Assert.All(requests, request => Assert.IsType<ObjectDisposedException>(request.Exception?.InnerException));
    }

    private sealed class SumStateMachine : JsonStateMachine<int, int, int>
    {
        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) =>
            (state + command, state + command);
    }
}
