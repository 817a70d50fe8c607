using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>What a node checks without the simulator: with mutable types, and in the environment Development.</summary>
public sealed class SampledStateMachineTests
{
    private readonly RestartableNode production = new(), development = new(checksDeterminism: true);

    [Fact]
    public void Change_in_place_stops_the_node_and_a_corrected_program_has_every_command()
    {
        var node = production.Start(CreateSum(changesInPlaceAt: 2));
        production.Await(node.ProposeAsync(1));

        Assert.Throws<RaftRequestException>(() => production.Await(node.ProposeAsync(2)));
        Assert.Matches(@"\(no name\) changes the state that it gets", production.FindAlarm(AlarmKind.ApplyStopped));
        Assert.Equal(3, production.Start(CreateSum(changesInPlaceAt: 0)).LatestState.State[0]);
    }

    [Fact]
    public void Change_in_place_by_the_lookahead_of_a_timer_stops_the_node()
    {
        production.Start(new DelegateStateMachine<Queue<TimeSpan>, int>(() => new([TimeSpan.Zero]), Dequeue)
        {
            IsMutable = true,
            NextTimer = due => due.TryPeek(out var time) ? (time, 0) : null,
        });

        Assert.Matches("changes the state that it gets", production.FindAlarm(AlarmKind.ApplyStopped));
    }

    [Fact]
    public void Snapshot_is_discarded_if_its_state_changes_before_it_is_written()
    {
        var (stateMachine, scheduler) = (CreateSum(0), new System.Reactive.Concurrency.HistoricalScheduler());
        var state = ReplicatedState.CreateInitial(stateMachine) with { LastApplied = new(1) };
        var worker = new SnapshotWorker(new InMemoryStorage(), scheduler);
        Input? result = null;
        var copy = new StateCopy<int[]>(stateMachine, state, maxVerifiedBytes: null);
        worker.Take([copy], new(new(1), new(1)), ClusterConfiguration.Of(1)).Subscribe(input => result = input);

        state.State[0]++;
        scheduler.Start();

        Assert.Matches("changed in place", $"{Assert.IsType<Input.SnapshotFailed>(result).Problem}");
    }

    [Fact]
    public void New_guid_stops_a_single_node_with_the_message_of_the_simulator()
    {
        var node = development.Start(new DelegateStateMachine<Guid, int>(() => default, (_, _) => Guid.NewGuid()));

        Assert.Throws<RaftRequestException>(() => development.Await(node.ProposeAsync(1)));
        Assert.Matches("gives a different state when it is applied to the same state again", development.FindAlarm(AlarmKind.ApplyStopped));
    }

    [Fact]
    public void Order_of_a_hash_set_stops_a_single_node()
    {
        var node = development.Start(new DelegateStateMachine<ImmutableHashSet<string>, int>(() => ["a", "b"], (all, _) => [all.First()]));

        Assert.Throws<RaftRequestException>(() => development.Await(node.ProposeAsync(1)));
        Assert.Matches("enumerate in another order", development.FindAlarm(AlarmKind.ApplyStopped));
    }

    [Fact]
    public void Apply_may_change_its_command()
    {
        var node = development.Start(new DelegateStateMachine<int, Queue<int>>(() => 0, (_, command) => command.Dequeue()));

        development.Await(node.ProposeAsync(new([1, 2])));

        Assert.Equal(1, node.LatestState.State);
    }

    [Fact]
    public void Checks_take_two_percent_of_the_time_under_steady_traffic()
    {
        const int Commands = 200_000;
        var calls = 0;
        var stateMachine = new DelegateStateMachine<int, int>(() => 0, (state, _) => ++calls > 0 ? state : 1);
        var sampled = new SampledStateMachine<int>(
            stateMachine, CheckDepth.SmallStates, now: () => MonotonicTime.Zero + TimeSpan.FromMilliseconds(calls), finding: new());

        for (var i = 0; i < Commands; i++) sampled.Apply(0, (ICommand<int>)stateMachine.Wrap(0), default);

        Assert.InRange((calls - Commands) / (double)calls, 0.01, 0.02);
    }

    [Fact]
    public void Check_reads_only_the_beginning_of_a_large_state()
    {
        var readCount = 0;

        var sample = ValueDigest.Sample(Enumerable.Range(0, 1_000_000).Select(_ => ++readCount));

        Assert.Equal((100_000, false), (readCount, sample.IsComplete));
    }

    [Fact]
    public void Large_collection_does_not_hide_a_change_in_a_later_one()
    {
        var state = (Large: new int[300_000], Small: new int[1]);
        var before = ValueDigest.Sample(state);

        state.Small[0]++;

        Assert.NotEqual(before, ValueDigest.Sample(state));
    }

    private static Queue<TimeSpan> Dequeue(Queue<TimeSpan> due, int command)
    {
        due.TryDequeue(out _);
        return due;
    }

    private static DelegateStateMachine<int[], int> CreateSum(int changesInPlaceAt) =>
        new(() => [0], (sum, amount) => [amount == changesInPlaceAt ? sum[0] += amount : sum[0] + amount]) { IsMutable = true };
}
