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
        var cluster = new ThreeNodeCluster();

        Assert.Equal((LogIndex.Zero, ListStateMachine.Instance.InitialState), ThreeNodeCluster.GetLatestState(cluster[1]));
    }

    [Fact]
    public void Every_node_publishes_every_committed_state_in_order_with_its_index()
    {
        var cluster = new ThreeNodeCluster();
        var statesPerNode = cluster.Nodes.Map(ObserveStates).Strict();
        cluster.RunUntil(() => statesPerNode.ForAll(states => states.Count > 0), "all nodes are current");

        cluster.GetResult(Task.WhenAll(Enumerable.Range(0, 20).Select(n => cluster[1].ProposeAsync($"{n}"))));
        cluster.AdvanceBy(100);

        var commitIndex = (int)cluster.Leader.State.CommitIndex.Value;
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
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));
        cluster.GetResult(cluster.Leader.ProposeAsync("b"));
        var lastApplied = cluster.Leader.State.LastApplied;

        var states = ObserveStates(cluster.Leader);
        cluster.AdvanceBy(1);
        Assert.Equal((lastApplied, Array("a", "b")), Assert.Single(states));

        cluster.GetResult(cluster.Leader.ProposeAsync("c"));
        Assert.Equal((lastApplied.Next, Array("a", "b", "c")), states[1]);
    }

    [Fact]
    public async Task Restarted_node_does_not_replay_its_history()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var node = cluster.Follower;
        cluster.GetResult(node.ProposeAsync("a"));
        await node.DisposeAsync();
        cluster.GetResult(cluster.Leader.ProposeAsync("b"));

        var states = ObserveStates(cluster.Start(node.Id));
        cluster.AdvanceBy(1_000);

        Assert.Equal(Array("a", "b"), Assert.Single(states).State);
    }

    [Fact]
    public void Node_that_is_cut_off_delivers_nothing_and_waits_longer_than_a_request()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(requestTimeout: TimeSpan.FromMilliseconds(200));
        var node = cluster.Follower;
        cluster.Isolate(node);
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));

        var states = ObserveStates(node);
        cluster.AdvanceBy(1_000);
        Assert.Empty(states);

        cluster.Reconnect(node);
        cluster.AdvanceBy(1_000);
        Assert.Equal(Array("a"), Assert.Single(states).State);
    }

    [Fact]
    public void Observation_at_a_removed_node_is_rejected()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (node, error) = (cluster.Leader, default(Exception));
        cluster.GetResult(node.Operators.TryRemoveMember(node.Id));

        node.States.Subscribe(_ => { }, failure => error = failure);
        cluster.AdvanceBy(1_000);

        Assert.Contains("no longer a member", Assert.IsType<RaftRequestException>(error).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void State_is_published_before_its_client_is_answered()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var result = cluster.Leader.ProposeAsync("a");

        var seen = result.ContinueWith(
            _ => ThreeNodeCluster.GetAppliedCommands(cluster.Leader), TaskContinuationOptions.ExecuteSynchronously);

        Assert.Equal(["a"], cluster.GetResult(seen));
    }

    [Fact]
    public async Task States_complete_when_the_node_is_disposed_also_before_the_first_value()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));
        var (node, completed) = (cluster.Leader, false);
        using var subscription = node.States.Subscribe(_ => { }, () => completed = true);

        await node.DisposeAsync();

        Assert.True(completed);
    }

    [Fact]
    public async Task Observer_of_a_disposed_node_gets_only_the_end()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var node = cluster.Leader;
        cluster.GetResult(node.ProposeAsync("a"));
        await node.DisposeAsync();

        var events = new List<string>();
        node.States.Subscribe(state => events.AddRange(state), () => events.Add("completed"));

        Assert.Equal(["completed"], events);
    }

    [Fact]
    public void Observer_that_throws_is_unsubscribed_and_affects_no_client_or_observer()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (node, calls) = (cluster.Follower, 0);
        using var faulty = node.States.Where(state => state.Count > 0)
            .Subscribe(_ => throw new InvalidOperationException($"call {++calls}"));
        var states = ObserveStates(node);

        Assert.Equal(1, cluster.GetResult(node.ProposeAsync("a")));
        Assert.Equal(2, cluster.GetResult(node.ProposeAsync("b")));

        Assert.Equal(1, calls);
        Assert.Equal([1, 2], states[^2..].Select(applied => applied.State.Count));
    }

    [Theory]
    [InlineData(0, "Alarms Leadership Membership Role States StatusChanges Transitions")]
    [InlineData(1, "Leadership Role States StatusChanges Transitions")]
    public void Exception_of_each_observer_is_reported_once(int acceptedValues, string observables)
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (node, failures) = (cluster.Follower, new List<Reason.ObserverFailed>());
        ThrowIn(node.ObserveTransitions());
        ThrowIn(node.StatusChanges);
        ThrowIn(node.Leadership);
        ThrowIn(node.Role);
        ThrowIn(node.Membership);
        ThrowIn(node.Alarms);
        ThrowIn(node.States);
        using var log = node.Transitions.Subscribe(step => failures.AddRange(step.Reasons.OfType<Reason.ObserverFailed>()));

        cluster.GetResult(cluster.Leader.Operators.TryTransferLeadership(node.Id));
        cluster.GetResult(node.ProposeAsync("a"));

        Assert.Equal(observables.Split(' '), failures.Select(failure => failure.Observable).Order());
        Assert.All(failures, failure => Assert.Contains("InvalidOperationException: faulty", failure.Exception, StringComparison.Ordinal));

        void ThrowIn<T>(IObservable<T> values) => values.Skip(acceptedValues).Subscribe(_ => throw new InvalidOperationException("faulty"));
    }

    [Fact]
    public void Halt_is_reported_to_all_observers_even_if_one_has_no_error_handler()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (node, notified, shouldThrow) = (cluster.Follower, new List<string>(), false);
        using var faulty = node.UnguardedTransitions.Subscribe(
            _ =>
            {
                if (shouldThrow) throw new InvalidOperationException("observer");
            },
            _ => { });
        using var withoutErrorHandler = node.Transitions.Subscribe(_ => { });
        using var transitions = node.Transitions.Subscribe(_ => { }, _ => notified.Add("transitions"));
        using var roles = node.Role.Subscribe(_ => { }, _ => notified.Add("roles"));
        cluster.Isolate(node);
        cluster.RunUntil(() => node.State.Role is Role.PreCandidate, "the node has no leader");
        var read = node.ReadAsync(state => state.Count);            // waits for the next attempt, because there is no leader
        cluster.AdvanceBy(10);

        shouldThrow = true;
        cluster.RunUntil(() => node.Completion.IsFaulted, "the node halts");

        Assert.Equal(["transitions", "roles"], notified);
        cluster.GetException<ObjectDisposedException>(read);
    }

    [Fact]
    public void Failure_of_the_state_machine_reaches_all_observers_of_its_states()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var error = default(Exception);
        using var withoutErrorHandler = cluster.Leader.States.Subscribe(_ => { });
        using var withErrorHandler = cluster.Leader.States.Subscribe(_ => { }, failure => error = failure);

        _ = cluster.Leader.ProposeAsync(ListStateMachine.HaltingCommand);
        cluster.AdvanceBy(100);

        Assert.EndsWith(ListStateMachine.HaltingCommand, error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Observer_that_throws_on_completion_does_not_keep_others_from_being_completed()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (node, completed) = (cluster.Follower, 0);
        using var faultyTransitions = node.Transitions.Subscribe(_ => { }, () => throw new InvalidOperationException("observer"));
        using var faultyStates = node.States.Subscribe(_ => { }, () => throw new InvalidOperationException("observer"));
        using var transitions = node.Transitions.Subscribe(_ => { }, () => completed++);
        using var states = node.States.Subscribe(_ => { }, () => completed++);

        await node.DisposeAsync();

        Assert.Equal(2, completed);
        Assert.True(node.Completion.IsCompletedSuccessfully);
    }

    private static List<(LogIndex Index, Arr<string> State)> ObserveStates(RaftNode<Arr<string>, string, int> node)
    {
        var states = new List<(LogIndex, Arr<string>)>();
        node.States.WithIndex().Subscribe(states.Add, _ => { });
        return states;
    }
}
