using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The states that a node publishes, and what happens if their observers throw.</summary>
public sealed class NodeStatesTests
{
    [Fact]
    public void Initial_state_has_index_0()
    {
        var cluster = ListNodes.Start();

        Assert.Equal((LogIndex.Zero, ListStateMachine.Instance.InitialState), cluster[1].LatestState);
    }

    [Fact]
    public void Every_node_publishes_every_committed_state_in_order_with_its_index()
    {
        var cluster = ListNodes.Start();
        var statesPerNode = cluster.RunningNodes.Select(ObserveStates).ToList();
        cluster.RunUntil(() => statesPerNode.ForAll(states => states.Count > 0), "all nodes are current");

        cluster.Await(Task.WhenAll(Enumerable.Range(0, 20).Select(n => cluster[1].ProposeAsync($"{n}"))));
        cluster.Advance(0.1);

        var commitIndex = (int)cluster.LeaderNode.Node.State.CommitIndex.Value;
        Assert.All(statesPerNode, states =>
        {
            Assert.Equal(Enumerable.Range(commitIndex - 19, 20), states.Skip(1).Select(state => (int)state.Index.Value));
            Assert.All(states.Zip(states.Skip(1)), pair =>
                Assert.Equal(pair.Item1.State, pair.Item2.State.Take(pair.Item1.State.Count)));
        });
        Assert.Equal(statesPerNode[0][1..], statesPerNode[1][1..]);
        Assert.Equal(statesPerNode[0][1..], statesPerNode[2][1..]);
    }

    [Fact]
    public void Late_subscriber_gets_the_current_state_and_then_every_later_one()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        cluster.Await(cluster.LeaderNode.ProposeAsync("b"));
        var lastApplied = cluster.LeaderNode.Node.State.LastApplied;

        var states = ObserveStates(cluster.LeaderNode);
        cluster.Advance(0.001);
        Assert.Equal((lastApplied, Array("a", "b")), Assert.Single(states));

        cluster.Await(cluster.LeaderNode.ProposeAsync("c"));
        Assert.Equal((lastApplied.Next, Array("a", "b", "c")), states[1]);
    }

    [Fact]
    public async Task Restarted_node_does_not_replay_its_history()
    {
        var cluster = ListNodes.StartWithLeader();
        var node = cluster.FollowerNode;
        cluster.Await(node.ProposeAsync("a"));
        await node.DisposeAsync();
        cluster.Await(cluster.LeaderNode.ProposeAsync("b"));

        var states = ObserveStates(cluster.Start(node.Id));
        cluster.Advance(1);

        Assert.Equal(Array("a", "b"), Assert.Single(states).State);
    }

    [Fact]
    public void Node_that_is_cut_off_delivers_nothing_and_waits_longer_than_a_request()
    {
        var cluster = ListNodes.StartWithLeader(requestTimeout: TimeSpan.FromMilliseconds(200));
        var node = cluster.FollowerNode;
        cluster.Isolate(node.Node);
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));

        var states = ObserveStates(node);
        cluster.Advance(1);
        Assert.Empty(states);

        cluster.Reconnect(node.Node);
        cluster.Advance(1);
        Assert.Equal(Array("a"), Assert.Single(states).State);
    }

    [Fact]
    public void Observation_at_a_removed_node_is_rejected()
    {
        var cluster = ListNodes.StartWithLeader();
        var (node, error) = (cluster.LeaderNode, default(Exception));
        cluster.Await(node.Node.Operators.TryRemoveMember(node.Id));

        node.States.Subscribe(_ => { }, failure => error = failure);
        cluster.Advance(1);

        Assert.Contains("no longer a member", Assert.IsType<RaftRequestException>(error).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void State_is_published_before_its_client_is_answered()
    {
        var cluster = ListNodes.StartWithLeader();
        var result = cluster.LeaderNode.ProposeAsync("a");

        var seen = result.ContinueWith(
            _ => cluster.LeaderNode.AppliedCommands, TaskContinuationOptions.ExecuteSynchronously);

        Assert.Equal(["a"], cluster.Await(seen));
    }

    [Fact]
    public async Task States_complete_when_the_node_is_disposed_also_before_the_first_value()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        var (node, completed) = (cluster.LeaderNode, false);
        using var subscription = node.States.Subscribe(_ => { }, () => completed = true);

        await node.DisposeAsync();

        Assert.True(completed);
    }

    [Fact]
    public async Task Observer_of_a_disposed_node_gets_only_the_end()
    {
        var cluster = ListNodes.StartWithLeader();
        var node = cluster.LeaderNode;
        cluster.Await(node.ProposeAsync("a"));
        await node.DisposeAsync();

        var events = new List<string>();
        node.States.Subscribe(state => events.AddRange(state), () => events.Add("completed"));

        Assert.Equal(["completed"], events);
    }

    [Fact]
    public void Observer_that_throws_is_unsubscribed_and_affects_no_client_or_observer()
    {
        var cluster = ListNodes.StartWithLeader();
        var (node, calls) = (cluster.FollowerNode, 0);
        using var faulty = node.States.Where(state => state.Count > 0)
            .Subscribe(_ => throw new InvalidOperationException($"call {++calls}"));
        var states = ObserveStates(node);

        Assert.Equal(1, cluster.Await(node.ProposeAsync("a")));
        Assert.Equal(2, cluster.Await(node.ProposeAsync("b")));

        Assert.Equal(1, calls);
        Assert.Equal([1, 2], states[^2..].Select(applied => applied.State.Count));
    }

    [Theory]
    [InlineData(0, "Alarms Leadership Membership Role States StatusChanges Transitions")]
    [InlineData(1, "Leadership Role States StatusChanges Transitions")]
    public void Exception_of_each_observer_is_reported_once(int acceptedValues, string observables)
    {
        var cluster = ListNodes.StartWithLeader();
        var (node, failures) = (cluster.FollowerNode, new List<Reason.ObserverFailed>());
        ThrowIn(node.Node.ObserveTransitions());
        ThrowIn(node.Node.StatusChanges);
        ThrowIn(node.Node.Leadership);
        ThrowIn(node.Node.Role);
        ThrowIn(node.Node.Membership);
        ThrowIn(node.Node.Alarms);
        ThrowIn(node.States);
        using var log = node.Node.Transitions.Subscribe(step => failures.AddRange(step.Reasons.OfType<Reason.ObserverFailed>()));

        cluster.Await(cluster.LeaderNode.Node.Operators.TryTransferLeadership(node.Id));
        cluster.Await(node.ProposeAsync("a"));

        Assert.Equal(observables.Split(' '), failures.Select(failure => failure.Observable).Order());
        Assert.All(failures, failure => Assert.Contains("InvalidOperationException: faulty", failure.Exception, StringComparison.Ordinal));

        void ThrowIn<T>(IObservable<T> values) => values.Skip(acceptedValues).Subscribe(_ => throw new InvalidOperationException("faulty"));
    }

    [Fact]
    public void Halt_is_reported_to_all_observers_even_if_one_has_no_error_handler()
    {
        var cluster = ListNodes.StartWithLeader();
        var (node, notified, shouldThrow) = (cluster.FollowerNode, new List<string>(), false);
        using var faulty = node.Node.UnguardedTransitions.Subscribe(
            _ =>
            {
                if (shouldThrow) throw new InvalidOperationException("observer");
            },
            _ => { });
        using var withoutErrorHandler = node.Node.Transitions.Subscribe(_ => { });
        using var transitions = node.Node.Transitions.Subscribe(_ => { }, _ => notified.Add("transitions"));
        using var roles = node.Node.Role.Subscribe(_ => { }, _ => notified.Add("roles"));
        cluster.Isolate(node.Node);
        cluster.RunUntil(() => node.Node.State.Role is Role.PreCandidate, "the node has no leader");
        var read = node.ReadAsync(state => state.Count);            // waits for the next attempt, because there is no leader
        cluster.Advance(0.01);

        shouldThrow = true;
        cluster.AdvanceThroughHalt(seconds: 10);

        Assert.True(node.Node.Completion.IsFaulted);
        Assert.Equal(["transitions", "roles"], notified);
        cluster.AwaitFailure<ObjectDisposedException>(read);
    }

    [Fact]
    public void Failure_of_the_state_machine_reaches_all_observers_of_its_states()
    {
        var cluster = ListNodes.StartWithLeader();
        var error = default(Exception);
        using var withoutErrorHandler = cluster.LeaderNode.States.Subscribe(_ => { });
        using var withErrorHandler = cluster.LeaderNode.States.Subscribe(_ => { }, failure => error = failure);

        _ = cluster.LeaderNode.ProposeAsync(ListStateMachine.HaltingCommand);
        cluster.AdvanceThroughHalt(seconds: 0.1);

        Assert.EndsWith(ListStateMachine.HaltingCommand, error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Observer_that_throws_on_completion_does_not_keep_others_from_being_completed()
    {
        var cluster = ListNodes.StartWithLeader();
        var (node, completed) = (cluster.FollowerNode, 0);
        using var faultyTransitions = node.Node.Transitions.Subscribe(_ => { }, () => throw new InvalidOperationException("observer"));
        using var faultyStates = node.States.Subscribe(_ => { }, () => throw new InvalidOperationException("observer"));
        using var transitions = node.Node.Transitions.Subscribe(_ => { }, () => completed++);
        using var states = node.States.Subscribe(_ => { }, () => completed++);

        await node.DisposeAsync();

        Assert.Equal(2, completed);
        Assert.True(node.Node.Completion.IsCompletedSuccessfully);
    }

    private static List<(LogIndex Index, Arr<string> State)> ObserveStates(PlainNode<Arr<string>, string, int> node)
    {
        var states = new List<(LogIndex, Arr<string>)>();
        node.States.WithIndex().Subscribe(states.Add, _ => { });
        return states;
    }
}
