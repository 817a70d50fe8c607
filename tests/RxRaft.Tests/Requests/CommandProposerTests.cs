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
        var cluster = ListNodes.StartWithLeader();

        Assert.Equal(1, cluster.Await(cluster.LeaderNode.ProposeAsync("a")));
        Assert.Equal(new RequestOutcome<int>.Applied(2), cluster.Await(cluster.LeaderNode.TryProposeAsync("b")));
    }

    [Fact]
    public Task Commands_that_wait_for_the_session_stay_in_virtual_time_without_a_context() => Task.Run(() =>
    {
        var cluster = ListNodes.StartWithLeader();
        string[] commands = [.. Enumerable.Range(0, 200).Select(number => $"{number}")];

        Task<int>[] results = [.. commands.Select(command => cluster.LeaderNode.ProposeAsync(command))];
        cluster.RunUntil(() => results[0].IsCompleted, "the first command is applied");

        Assert.Equal(commands, cluster.GetLoggedCommands(cluster.Leader));
    });

    [Fact]
    public void Command_at_a_follower_is_forwarded_and_answered_there()
    {
        var cluster = ListNodes.StartWithLeader();

        Assert.Equal(1, cluster.Await(cluster.FollowerNode.ProposeAsync("a")));
        Assert.Equal(new RequestOutcome<int>.Applied(2), cluster.Await(cluster.FollowerNode.TryProposeAsync("b")));
        Assert.Equal(["a", "b"], cluster.FollowerNode.AppliedCommands);
    }

    [Fact]
    public void TryProposeAsync_returns_the_leader_if_forwarding_is_off()
    {
        var cluster = ListNodes.StartWithLeader(settings => settings with { ForwardProposals = false });

        var outcome = cluster.Await(cluster.FollowerNode.TryProposeAsync("a"));
        cluster.Advance(1);

        Assert.Equal(new RequestOutcome<int>.NotLeader(cluster.Leader), outcome);
        Assert.Empty(cluster.LeaderNode.AppliedCommands);
    }

    [Fact]
    public void ProposeAsync_waits_until_its_node_is_leader_if_forwarding_is_off()
    {
        var cluster = ListNodes.StartWithLeader(settings => settings with { ForwardProposals = false });
        var follower = cluster.FollowerNode;

        var result = follower.ProposeAsync("a");
        cluster.Advance(1);
        Assert.False(result.IsCompleted);

        Assert.Equal(new RequestOutcome.Done(), cluster.Await(cluster.LeaderNode.Node.Operators.TryTransferLeadership(follower.Id)));
        Assert.Equal(1, cluster.Await(result));
    }

    [Fact]
    public void TryProposeAsync_returns_NotLeader_and_ProposeAsync_waits_without_a_leader()
    {
        var cluster = ListNodes.Start();

        Assert.Equal(new RequestOutcome<int>.NotLeader(None), cluster.Await(cluster[1].TryProposeAsync("a"), seconds: 0.01));
        Assert.Equal(1, cluster.Await(cluster[1].ProposeAsync("b")));
    }

    [Fact]
    public void Command_is_applied_once_although_its_node_retries_with_a_new_leader()
    {
        var cluster = ListNodes.StartWithLeader();
        var (oldLeader, clientNode) = (cluster.LeaderNode, cluster.FollowerNode);
        cluster.Await(clientNode.ProposeAsync("before"));
        cluster.Isolate(oldLeader.Node);

        var result = clientNode.ProposeAsync("a");
        cluster.RunUntil(() => cluster.Cluster.Leader.Exists(leader => leader != oldLeader.Id), "another leader");
        cluster.Reconnect(oldLeader.Node);

        Assert.Equal(2, cluster.Await(result));
        cluster.RunUntil(() => cluster.FollowerNodes.All(node => node.AppliedCommands.Length == 2), "agreement");
        Assert.Equal(["before", "a"], oldLeader.AppliedCommands);
    }

    [Fact]
    public void Retry_of_an_applied_command_returns_the_first_result()
    {
        var cluster = ListNodes.StartWithLeader();
        var clientNode = cluster.FollowerNode;
        cluster.Await(clientNode.ProposeAsync("before"));
        var result = clientNode.ProposeAsync("a");
        var lastIndex = cluster.LeaderNode.Node.State.Log.LastIndex;
        while (cluster.LeaderNode.Node.State.Log.LastIndex == lastIndex) cluster.Scheduler.AdvanceBy(1);
        cluster.Isolate(clientNode.Node);             // the leader has the command, but its answer is lost
        cluster.Advance(1);
        Assert.Equal(2, cluster.LeaderNode.AppliedCommands.Length);
        Assert.False(result.IsCompleted);

        cluster.Reconnect(clientNode.Node);

        Assert.Equal(2, cluster.Await(result));
        cluster.Advance(1);
        Assert.Equal(["before", "a"], clientNode.AppliedCommands);
    }

    [Fact]
    public void Concurrent_commands_of_one_caller_are_each_applied_once()
    {
        var cluster = ListNodes.StartWithLeader();

        var commands = Enumerable.Range(0, 100).Select(n => cluster.FollowerNode.ProposeAsync($"{n}")).ToArray();
        var results = cluster.Await(Task.WhenAll(commands));

        Assert.Equal(Enumerable.Range(1, 100), results.Order());
        Assert.Equal(100, cluster.LeaderNode.AppliedCommands.Distinct().Count());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Command_above_the_size_limit_is_rejected_with_the_limit(bool atLeader)
    {
        var cluster = ListNodes.StartWithLeader(settings => settings with { Limits = new() { MaxCommandBytes = 10 } });
        var node = atLeader ? cluster.LeaderNode : cluster.FollowerNode;

        var failure = cluster.AwaitFailure<RaftRequestException>(node.ProposeAsync("12345678901"));
        var outcome = Assert.IsType<RequestOutcome<int>.Rejected>(cluster.Await(node.TryProposeAsync("12345678901")));

        Assert.Equal(RequestFailure.Rejected, failure.Failure);
        Assert.All(new[] { failure.Message, outcome.Reason }, message =>
            Assert.Contains("the command has 11 bytes, and MaxCommandBytes is 10", message, StringComparison.Ordinal));
        Assert.Equal(1, cluster.Await(node.ProposeAsync("1234567890")));           // the limit is inclusive
    }

    [Fact]
    public void TryProposeAsync_returns_the_exceeded_proposal_limit_and_ProposeAsync_waits()
    {
        var cluster = ListNodes.StartWithLeader(settings => settings with { Limits = new() { MaxPendingProposals = 2 } });
        cluster.Await(cluster.LeaderNode.ProposeAsync("first"));

        var singleAttempts = Enumerable.Range(0, 5).Select(n => cluster.LeaderNode.TryProposeAsync($"{n}")).ToArray();
        var commands = Enumerable.Range(0, 5).Select(n => cluster.LeaderNode.ProposeAsync($"more {n}")).ToArray();

        Assert.Contains(new RequestOutcome<int>.Busy("MaxPendingProposals is 2"), cluster.Await(Task.WhenAll(singleAttempts)));
        Assert.Equal(5, cluster.Await(Task.WhenAll(commands)).Distinct().Count());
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
        var first = new PlainNode<int, int, int>(nodes[0]);
        var count = 4 * Limits.Default.MaxPendingProposals;

        try
        {
            var results = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => first.ProposeAsync(1)))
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
        var cluster = ListNodes.StartWithLeader();

        Assert.Throws<ArgumentNullException>("command", () => { _ = cluster.LeaderNode.ProposeAsync(null!); });
        Assert.Throws<ArgumentNullException>(
            "command", () => { _ = cluster.LeaderNode.Client.ProposeAsync((ICommand<Arr<string>>)null!); });
        Assert.Throws<ArgumentNullException>("view", () => { _ = cluster.LeaderNode.ReadAsync<int>(view: null!); });
        Assert.Throws<ArgumentNullException>("change", () => { _ = cluster.LeaderNode.Node.ChangeMembershipAsync(null!); });
        Assert.Throws<ArgumentNullException>("work", () => { _ = cluster.LeaderNode.Node.RunWhileLeaderAsync(null!); });
    }

    [Fact]
    public void Command_that_cannot_be_serialized_fails_only_its_caller_and_at_once()
    {
        var cluster = ListNodes.Start();           // has no leader yet

        var command = cluster[1].ProposeAsync(ListStateMachine.UnserializableCommand);
        var singleAttempt = cluster[1].TryProposeAsync(ListStateMachine.UnserializableCommand);

        Assert.All(new Task[] { command, singleAttempt }, task =>
        {
            var exception = Assert.IsType<ArgumentException>(task.Exception?.InnerException);
            Assert.Equal(ListStateMachine.UnserializableCommand, exception.InnerException!.Message);
        });
        Assert.Equal(1, cluster.Await(cluster[1].ProposeAsync("a")));
    }

    [Fact]
    public void Node_opens_a_new_session_after_the_cluster_has_dropped_the_old_one()
    {
        var cluster = ListNodes.StartWithLeader(settings => settings with { Limits = new() { MaxSessions = 1 } });
        cluster.Await(cluster[1].ProposeAsync("a"));
        cluster.Await(cluster[2].ProposeAsync("b"));           // the session of S2 replaces that of S1

        Assert.IsType<RequestOutcome<int>.SessionExpired>(cluster.Await(cluster[1].TryProposeAsync("c")));
        Assert.Equal(3, cluster.Await(cluster[1].ProposeAsync("d")));
        Assert.Equal(4, cluster.Await(cluster[2].ProposeAsync("e")));
        Assert.Equal(["a", "b", "d", "e"], cluster[2].AppliedCommands);
    }

    [Fact]
    public void Outcome_is_unknown_if_the_session_expires_between_two_attempts()
    {
        var cluster = ListNodes.StartWithLeader(settings => settings with { Limits = new() { MaxSessions = 1 } });
        var (clientNode, otherFollower) = (cluster.FollowerNodes[0], cluster.FollowerNodes[1]);
        cluster.Await(clientNode.ProposeAsync("a"));
        cluster.Isolate(clientNode.Node);
        var result = clientNode.ProposeAsync("b");
        cluster.Advance(1);                                    // the first attempts get no answer
        cluster.Await(otherFollower.ProposeAsync("c"));
        cluster.Reconnect(clientNode.Node);

        var failure = cluster.AwaitFailure<RaftRequestException>(result);

        Assert.Equal(RequestFailure.Unknown, failure.Failure);
        Assert.Contains("dropped the session", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Outcome_is_unknown_if_a_new_leader_with_other_limits_rejects_a_retry()
    {
        var cluster    = ListNodes.StartWithLeader();
        var clientNode = cluster.FollowerNode;
        cluster.Await(clientNode.ProposeAsync("a"));
        var result = clientNode.ProposeAsync("12345");
        cluster.Isolate(clientNode.Node);
        cluster.Advance(1);                                    // the first attempts get no answer
        cluster.ConfigureNode = node => node with { Protocol = node.Protocol with { Limits = new() { MaxCommandBytes = 4 } } };
        foreach (var other in cluster.RunningNodes.Where(node => node != clientNode))
        {
            var disposal = other.DisposeAsync().AsTask();
            cluster.RunUntil(() => disposal.IsCompleted, "a node has stopped");
            cluster.Start(other.Id);
        }

        cluster.Reconnect(clientNode.Node);

        Assert.Equal(RequestFailure.Unknown, cluster.AwaitFailure<RaftRequestException>(result).Failure);
    }

    [Fact]
    public void Cancellation_ends_the_wait_but_the_command_may_still_be_applied()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.FollowerNode.ProposeAsync("first"));
        using var cancellation = new CancellationTokenSource();

        var result = cluster.FollowerNode.ProposeAsync("a", cancellation.Token);
        cancellation.Cancel();

        Assert.True(result.IsCanceled);
        cluster.RunUntil(() => cluster.LeaderNode.AppliedCommands.Contains("a"), "the command is applied");
        Assert.Equal(3, cluster.Await(cluster.FollowerNode.ProposeAsync("next")));
    }

    [Fact]
    public void Cancellation_ends_the_wait_for_a_leader_and_for_a_session()
    {
        var cluster = ListNodes.Start();
        using var cancellation = new CancellationTokenSource();
        var result = cluster[1].ProposeAsync("a", cancellation.Token);
        cluster.Advance(0.001);

        cancellation.Cancel();

        Assert.True(result.IsCanceled);
    }

    [Fact]
    public void Requests_with_a_cancelled_token_have_no_effect()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        var cancelled = new CancellationToken(canceled: true);

        Task[] requests =
        [
            cluster.LeaderNode.ProposeAsync("b", cancelled), cluster.LeaderNode.TryProposeAsync("c", cancelled),
            cluster.LeaderNode.ReadAsync(_ => 1, cancelled), cluster.LeaderNode.Node.Operators.TryAddMember(new NodeId(2), cancelled),
            cluster.LeaderNode.Node.Operators.TryTransferLeadership(cluster.Follower, cancelled),
        ];
        cluster.Advance(1);

        Assert.All(requests, request => Assert.True(request.IsCanceled));
        Assert.Equal(["a"], cluster.LeaderNode.AppliedCommands);
        Assert.Equal("a", Assert.Single(cluster.Await(cluster.LeaderNode.ReadAsync(state => state))));
    }

    [Fact]
    public void Pending_requests_are_completed_when_the_node_stops()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.FollowerNode.ProposeAsync("a"));
        var node = cluster.FollowerNode;
        cluster.Isolate(node.Node);
        var singleAttempt = node.TryProposeAsync("b");
        Task[] requests = [node.ProposeAsync("c"), node.ReadAsync(state => state.Count)];
        cluster.Advance(0.001);

        node.Node.StopImmediately();

        Assert.Equal(new RequestOutcome<int>.Unknown(), cluster.Await(singleAttempt));
        Assert.All(requests, request => Assert.Equal(
            $"Node {node.Id} has stopped", cluster.AwaitFailure<ObjectDisposedException>(request).Message));
    }

    [Fact]
    public async Task Disposed_node_rejects_every_request()
    {
        var cluster = ListNodes.StartWithLeader();
        var node = cluster.LeaderNode;
        cluster.Await(node.ProposeAsync("a"));
        await node.DisposeAsync();

        List<Task> requests =
        [
            node.ProposeAsync("b"), node.TryProposeAsync("b"), node.ReadAsync(_ => 1), node.Node.Operators.TryAddMember(new NodeId(4)),
            node.Node.Operators.TryRemoveMember(new NodeId(2)), node.Node.Operators.TryTransferLeadership(new NodeId(2)),
            node.Node.Operators.TryChangeMembership(new MembershipChange.AddLearner(new NodeId(99))),     // the transport lacks S99
        ];

        Assert.All(requests, request => Assert.IsType<ObjectDisposedException>(request.Exception?.InnerException));
    }

    private sealed class SumStateMachine : PlainStateMachine<int, int, int>
    {
        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) =>
            (state + command, state + command);
    }
}
