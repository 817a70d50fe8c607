using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The states that a node publishes, and what happens if their observers throw.</summary>
public sealed class AppliedStatesTests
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
        cluster.RunUntil(() => cluster.Followers.Count == 2, "a leader");

        cluster.GetResult(Task.WhenAll(Enumerable.Range(0, 20).Select(n => cluster[1].ProposeAsync($"{n}"))));
        cluster.AdvanceBy(100);

        var commitIndex = (int)cluster.Leader.State.CommitIndex.Value;
        Assert.All(statesPerNode, states =>
        {
            Assert.Equal(Enumerable.Range(0, commitIndex + 1).Select(index => (ulong)index), states.Select(state => state.Index.Value));
            Assert.All(states.Zip(states.Skip(1)), pair =>
                Assert.Equal(pair.Item1.State, pair.Item2.State.Take(pair.Item1.State.Count)));
        });
        Assert.Equal(statesPerNode[0], statesPerNode[1]);
        Assert.Equal(statesPerNode[0], statesPerNode[2]);
    }

    [Fact]
    public void Late_subscriber_gets_the_current_state_and_then_every_later_one()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));
        cluster.GetResult(cluster.Leader.ProposeAsync("b"));
        var lastApplied = cluster.Leader.State.LastApplied;

        var states = ObserveStates(cluster.Leader);
        Assert.Equal((lastApplied, Array("a", "b")), Assert.Single(states));

        cluster.GetResult(cluster.Leader.ProposeAsync("c"));
        Assert.Equal((lastApplied.Next, Array("a", "b", "c")), states[1]);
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
    public async Task States_complete_when_the_node_is_disposed_and_later_subscribers_get_the_last()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));
        var (node, completed) = (cluster.Leader, false);
        using var subscription = node.AppliedStates.Subscribe(_ => { }, () => completed = true);

        await node.DisposeAsync();

        Assert.True(completed);
        Assert.Equal(["a"], await node.AppliedStates.Select(applied => string.Join(' ', applied.State)).ToList());
    }

    [Fact]
    public async Task First_observer_of_a_disposed_node_gets_the_last_state_and_the_end()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var node = cluster.Leader;
        cluster.GetResult(node.ProposeAsync("a"));
        await node.DisposeAsync();

        var events = new List<string>();
        node.AppliedStates.Subscribe(applied => events.AddRange(applied.State), () => events.Add("completed"));

        Assert.Equal(["a", "completed"], events);
    }

    [Fact]
    public void Observer_that_throws_is_unsubscribed_and_affects_no_client_or_observer()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (node, calls) = (cluster.Follower, 0);
        using var faulty = node.AppliedStates.Where(applied => applied.State.Count > 0)
            .Subscribe(_ => throw new InvalidOperationException($"call {++calls}"));
        var states = ObserveStates(node);

        Assert.Equal(1, cluster.GetResult(node.ProposeAsync("a")));
        Assert.Equal(2, cluster.GetResult(node.ProposeAsync("b")));

        Assert.Equal(1, calls);
        Assert.Equal([1, 2], states[^2..].Select(applied => applied.State.Count));
    }

    [Theory]
    [InlineData(0, "Alarms AppliedStates Leadership Membership Role StatusChanges Transitions")]
    [InlineData(1, "AppliedStates Leadership Role StatusChanges Transitions")]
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
        ThrowIn(node.AppliedStates);
        using var log = node.Transitions.Subscribe(step => failures.AddRange(step.Reasons.OfType<Reason.ObserverFailed>()));

        cluster.GetResult(cluster.Leader.TransferLeadershipAsync(node.Id));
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
        using var withoutErrorHandler = cluster.Leader.AppliedStates.Subscribe(_ => { });
        using var withErrorHandler = cluster.Leader.AppliedStates.Subscribe(_ => { }, failure => error = failure);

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
        using var faultyStates = node.AppliedStates.Subscribe(_ => { }, () => throw new InvalidOperationException("observer"));
        using var transitions = node.Transitions.Subscribe(_ => { }, () => completed++);
        using var states = node.AppliedStates.Subscribe(_ => { }, () => completed++);

        await node.DisposeAsync();

        Assert.Equal(2, completed);
        Assert.True(node.Completion.IsCompletedSuccessfully);
    }

    private static List<(LogIndex Index, Arr<string> State)> ObserveStates(RaftNode<Arr<string>, string, int> node)
    {
        var states = new List<(LogIndex, Arr<string>)>();
        node.AppliedStates.Subscribe(states.Add, _ => { });
        return states;
    }
}
