using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A node keeps in the log only what it applies in half a second. In virtual time.</summary>
public sealed class BacklogTests : IDisposable
{
    /// <summary>Three quarters of a second of slow commands.</summary>
    private const ulong ShortBacklog = 150;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), SlowCommand = TimeSpan.FromMilliseconds(5);

    private readonly HistoricalScheduler scheduler = new();
    private SimulatedCluster cluster = null!;
    private ulong maxBacklog;

    private PlainNode<int, int, int> Leader => GetNode(cluster.Leader!.Value);

    private PlainNode<int, int, int> Follower => GetNode(cluster.RunningNodes.First(node => node != Leader.Id));

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Burst_of_slow_commands_waits_outside_the_log_and_keeps_the_state_machine_busy(bool isAtLeader)
    {
        Start();
        SlowDown(SlowCommand);

        var results = Propose(isAtLeader ? Leader : Follower, count: 1_000);

        Assert.Equal(1_000, Await(results, 1_100 * SlowCommand).Max());
        Assert.InRange(maxBacklog, 1UL, ShortBacklog);
    }

    [Fact]
    public void Backlog_shrinks_until_it_fits_very_slow_commands()
    {
        Start();
        SlowDown(Second / 10);
        Propose(Leader, count: 90);

        cluster.RunFor(7 * Second);

        Assert.InRange(Leader.Node.State.Log.LastIndex.Value - Leader.Node.State.LastApplied.Value, 0UL, 8UL);
    }

    [Fact]
    public void Earlier_quick_commands_do_not_let_a_later_burst_into_the_log()
    {
        Start();
        Await(Propose(Leader, count: 2_000), Second);
        cluster.RunFor(10 * Second);
        SlowDown(SlowCommand);
        maxBacklog = 0;

        Await(Propose(Leader, count: 500), 3 * Second);

        Assert.InRange(maxBacklog, 1UL, ShortBacklog);
    }

    [Fact]
    public void Slow_disks_do_not_count_as_a_slow_state_machine()
    {
        Start();
        foreach (var node in cluster.Nodes) cluster.SlowDownStorage(node, Second / 2);

        Assert.Equal(2_000, Await(Propose(Leader, count: 2_000), 5 * Second).Max());
    }

    [Fact]
    public void Commands_in_the_log_count_although_their_callers_have_given_up()
    {
        Start();
        SlowDown(SlowCommand);

        for (var round = 0; round < 30; round++)
        {
            using var impatience = new CancellationTokenSource();
            Propose(Leader, count: 200, impatience.Token);
            RunUntil(() => false, Second / 20);
            impatience.Cancel();
        }

        Assert.InRange(maxBacklog, 1UL, ShortBacklog);
    }

    [Fact]
    public void Command_that_is_cancelled_while_it_waits_is_never_applied()
    {
        Start();
        SlowDown(SlowCommand);
        using var cancellation = new CancellationTokenSource();
        Propose(Leader, count: 500, cancellation.Token);

        cancellation.Cancel();
        cluster.RunFor(5 * Second);

        Assert.Equal(ApplyCapacity.InitialCommands, Leader.LatestState.State);
    }

    [Fact]
    public void Stream_does_not_wait_for_the_burst_of_another_session()
    {
        Start();
        SlowDown(SlowCommand);
        Propose(Leader, count: 1_000);

        var result = Leader.ProposeInOrder(Observable.Return(1)).ToTask();

        Assert.InRange(Await(result, 2 * Second), 1, 2 * (int)ShortBacklog);
    }

    [Fact]
    public void Session_with_too_many_waiting_commands_is_told_that_the_node_is_busy()
    {
        Start(new() { MaxPendingProposals = 100 });
        SlowDown(SlowCommand);
        Propose(Leader, ApplyCapacity.InitialCommands + 99);

        var (last, excess) = (Leader.TryProposeAsync(1), Leader.TryProposeAsync(1));

        Assert.Equal(new RequestOutcome<int>.Busy("MaxPendingProposals is 100"), Await(excess, SlowCommand));
        Assert.True(Await(last, 2 * Second).IsApplied);
    }

    [Fact]
    public void Commands_that_a_former_leader_cannot_commit_keep_no_other_waiting()
    {
        Start();
        var leader = Leader;
        cluster.Network.IsolateNode(leader.Id);

        var outcomes = Task.WhenAll([.. Enumerable.Range(0, 300).Select(_ => leader.TryProposeAsync(1))]);

        Assert.IsType<RequestOutcome<int>.NotLeader>(Await(outcomes, 3 * Second)[^1]);
    }

    private static Task<int[]> Propose(PlainNode<int, int, int> node, int count, CancellationToken cancellationToken = default)
    {
        List<Task<int>> results = [.. Enumerable.Range(0, count).Select(_ => node.ProposeAsync(1, cancellationToken))];
        return Task.WhenAll(results);
    }

    private void Start(Limits? limits = null)
    {
        var options = SimulatedClusterOptions.Create(3, seed: 1).WithStateMachine(new Counter());
        options = options with { Protocol = options.Protocol with { Limits = limits ?? new() } };
        cluster = new SimulatedCluster(options, scheduler).Start();
        cluster.RunFor(2 * Second);
        foreach (var node in cluster.Nodes) cluster.Await(GetNode(node).ProposeAsync(0));      // opens its session
        cluster.RunFor(10 * Second);
    }

    private PlainNode<int, int, int> GetNode(NodeId id) => cluster.GetPlainNode<int, int, int>(id);

    private void SlowDown(TimeSpan timePerCommand)
    {
        foreach (var node in cluster.Nodes) cluster.SlowDownStateMachine(node, timePerCommand);
    }

    private T Await<T>(Task<T> task, TimeSpan limit)
    {
        Assert.True(RunUntil(() => task.IsCompleted, limit));
        return cluster.Await(task);
    }

    private bool RunUntil(Func<bool> condition, TimeSpan limit) => cluster.TryRunUntil(_ =>
    {
        var backlogs = cluster.Nodes.Select(cluster.GetState).Select(state => state.Log.LastIndex.Value - state.LastApplied.Value);
        maxBacklog = Math.Max(maxBacklog, backlogs.Max());
        return condition();
    }, limit);

    private sealed class Counter : PlainStateMachine<int, int, int>
    {
        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) => (state + command, state + command);
    }
}
