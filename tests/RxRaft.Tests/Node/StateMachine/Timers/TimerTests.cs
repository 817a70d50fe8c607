using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>Three nodes whose state machine has deadlines, in virtual time.</summary>
public sealed class TimerTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Deadlines stateMachine = new();
    private SimulatedCluster cluster;

    public TimerTests() => cluster = StartCluster(holdsUpgrades: false);

    private NodeId Leader => cluster.Leader!.Value;

    private Book State => cluster.GetPlainNode<Book, Command, int>(Leader).LatestState.State;

    private IEnumerable<AlarmKind> Alarms =>
        cluster.RunningNodes.SelectMany(node => cluster[node].Status.Alarms).Select(alarm => alarm.Kind);

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Timer_fires_once_at_its_time_without_any_other_command()
    {
        Propose(new(Add: 1, After: 5 * Second));

        cluster.RunFor(4.9 * Second);
        Assert.Empty(State.Fired);
        cluster.RunFor(10 * Second);

        Assert.InRange(Assert.Single(State.Fired).Delay, TimeSpan.Zero, TimeSpan.FromMilliseconds(1));
        Assert.Equal(0, State.IdleCommands);
    }

    [Fact]
    public void Leader_with_priority_0_fires_timers()
    {
        var options = cluster.Options with { Protocol = ProtocolOptions.Paper with { LeaderPriority = 0 } };
        using var other = new SimulatedCluster(options, new HistoricalScheduler(Noon)).Start();
        var node = other.GetPlainNode<Book, Command, int>(new(1));
        _ = node.ProposeAsync(new(Add: 1, After: Second));

        other.RunFor(3 * Second);

        Assert.Single(node.LatestState.State.Fired);
    }

    [Fact]
    public void Cluster_without_timers_writes_nothing_while_it_is_idle()
    {
        Propose(new(Add: 1, After: Second));
        cluster.RunFor(2 * Second);
        var index = cluster.GetState(Leader).LastLog;

        cluster.RunFor(20 * Second);

        Assert.Equal(index, cluster.GetState(Leader).LastLog);
    }

    [Fact]
    public void Next_leader_fires_the_timer_and_not_early()
    {
        Propose(new(Add: 1, After: 5 * Second));
        cluster.RunFor(Second);

        cluster.PowerOff(Leader);
        cluster.RunFor(3.9 * Second);
        Assert.Empty(State.Fired);
        cluster.RunFor(0.3 * Second);

        Assert.Single(State.Fired);
    }

    [Fact]
    public void Timer_survives_a_snapshot_and_a_restart_of_all_nodes()
    {
        Propose(new(Add: 1, After: 5 * Second));
        foreach (var node in cluster.Nodes) _ = cluster[node].Operators.TryTakeSnapshot();
        cluster.RunFor(3 * Second);

        RestartAll(outage: TimeSpan.Zero);
        cluster.RunFor(2.7 * Second);

        Assert.Single(State.Fired);
    }

    [Fact]
    public void Repeated_restarts_do_not_postpone_a_distant_timer_without_end()
    {
        Propose(new(Add: 1, After: 6 * Second));

        for (var i = 0; i < 40; i++)
        {
            RestartAll(outage: TimeSpan.Zero);
            cluster.TryRunUntil(_ => cluster.Leader is not null, 10 * Second);
            cluster.RunFor(0.2 * Second);
        }

        Assert.Single(State.Fired);
    }

    [Fact]
    public void After_an_outage_a_wall_clock_timer_is_due_at_once_but_a_duration_continues()
    {
        Propose(new(Add: 1, After: 5 * Second));
        Propose(new(Add: 2, On: Noon + 5 * Second));

        RestartAll(outage: TimeSpan.FromHours(1));
        Assert.False(cluster.TryRunUntil(_ => Alarms.Any(), Second));

        Assert.Equal(2, Assert.Single(State.Fired).Id);
        Assert.InRange(State.LastWallClock, Noon.AddHours(1), Noon.AddHours(1) + 3 * Second);
    }

    [Fact]
    public void Wall_clock_timer_fires_within_milliseconds_after_its_time()
    {
        Propose(new(Add: 1, On: Noon + 5 * Second + TimeSpan.FromTicks(1)));

        cluster.RunFor(10 * Second);

        Assert.InRange(Assert.Single(State.Fired).Delay, TimeSpan.Zero, TimeSpan.FromMilliseconds(2));
        Assert.Equal(0, State.IdleCommands);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(7_200)]
    [InlineData(-7_200)]
    public void Leader_whose_clock_jumps_fires_a_wall_clock_timer_at_the_true_time(int seconds)
    {
        Propose(new(Add: 1, On: Noon + 8 * Second));

        cluster.SetWallClockOffset(Leader, seconds * Second);
        cluster.RunFor(7.99 * Second - cluster.Now);
        Assert.Empty(State.Fired);
        cluster.RunFor(0.1 * Second);

        Assert.Single(State.Fired);
    }

    [Fact]
    public void Wall_clock_timer_waits_with_an_alarm_while_no_majority_of_clocks_has_agreed()
    {
        Propose(new(Add: 1, On: Noon + 3 * Second));
        foreach (var node in cluster.Nodes) cluster.SetWallClockOffset(node, TimeSpan.FromHours(node.Value));
        RestartAll(outage: TimeSpan.Zero);

        cluster.RunFor(8 * Second);
        Assert.Empty(State.Fired);
        Assert.Contains(AlarmKind.TimerStuck, Alarms);

        foreach (var node in cluster.Nodes) cluster.SetWallClockOffset(node, TimeSpan.Zero);
        cluster.RunFor(3 * Second);
        Assert.Single(State.Fired);
        Assert.Empty(Alarms);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Timers_that_all_succeed_but_are_late_have_an_alarm_until_they_have_caught_up()
    {
        Propose(new(Add: 1, After: Second, Count: 25_000));
        cluster.Network.Faults = NetworkFaults.None with { MinLatency = 0.04 * Second, MaxLatency = 0.04 * Second };

        cluster.RunFor(5.9 * Second);
        Assert.DoesNotContain(AlarmKind.TimerStuck, Alarms);
        cluster.RunFor(0.5 * Second);
        Assert.Contains(AlarmKind.TimerStuck, Alarms);
        cluster.RunFor(4 * Second);

        Assert.Equal(25_000, State.Fired.Count);
        Assert.DoesNotContain(AlarmKind.TimerStuck, Alarms);
    }

    [Fact]
    public void Stuck_timer_has_its_alarm_under_steady_traffic()
    {
        stateMachine.Fault = Fault.Throws;

        for (var id = 1; id <= 65; id++)
        {
            Propose(new(Add: id, After: Second));
            cluster.RunFor(0.1 * Second);
        }

        Assert.Equal([AlarmKind.TimerStuck], Alarms);
    }

    [Fact]
    public void Many_timers_that_are_due_together_fire_in_order_and_in_bounded_batches()
    {
        Propose(new(Add: 1, After: Second, Count: 2_000));
        var batches = new List<int>();
        using var steps = cluster.Events.Subscribe(step =>
        {
            if (step is SimulationEvent.Stepped { Transition: var transition })
                batches.AddRange(transition.Effects.OfType<Effect.Persist>().Select(write => write.Entries.Count));
        });

        cluster.RunFor(1.3 * Second);

        Assert.Equal(Enumerable.Range(1, 2_000), State.Fired.Select(fired => fired.Id));
        Assert.Equal(0, State.IdleCommands);
        Assert.InRange(batches.Max(), 2, 512);
    }

    [Theory]
    [InlineData(Fault.Throws, "throws InvalidOperationException: broken")]
    [InlineData(Fault.ChangesNothing, "changes nothing")]
    [InlineData(Fault.NextTimerThrows, "GetNextTimer throws")]
    public void Stuck_timer_backs_off_and_has_an_alarm_until_it_is_gone(Fault fault, string cause)
    {
        stateMachine.Fault = fault;
        Propose(new(Add: 1, After: Second));
        var before = cluster.GetState(Leader).LastLog.Index;

        cluster.RunFor(30 * Second);
        Assert.InRange(cluster.GetState(Leader).LastLog.Index.Value - before.Value, 0UL, 20UL);
        Assert.Contains(cause, Assert.Single(cluster[Leader].Status.Alarms).Message, StringComparison.Ordinal);

        Propose(new(Cancel: 1));
        Assert.Empty(Alarms);
    }

    [Fact]
    public void Timer_whose_command_returns_a_copy_of_the_state_backs_off_too()
    {
        stateMachine.Fault = Fault.CopiesState;
        Propose(new(Add: 1, After: Second));

        cluster.RunFor(8 * Second);
        Assert.Contains("changes nothing", Assert.Single(cluster[Leader].Status.Alarms).Message, StringComparison.Ordinal);
        var before = cluster.GetState(Leader).LastLog.Index;

        cluster.RunFor(10 * Second);
        Assert.InRange(cluster.GetState(Leader).LastLog.Index.Value - before.Value, 0UL, 10UL);
    }

    [Fact]
    public void Timer_whose_command_works_only_before_it_is_serialized_backs_off_too()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Jobs()) with { CheckDeterminism = false };
        using var jobs = new SimulatedCluster(options, new HistoricalScheduler(Noon)).Start();

        jobs.RunFor(8 * Second);

        var leader = jobs.Leader!.Value;
        Assert.InRange(jobs.GetState(leader).LastLog.Index.Value, 0UL, 20UL);
        Assert.Contains("changes nothing", Assert.Single(jobs[leader].Status.Alarms).Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(3), InlineData(8)]
    public void Slow_timer_fires_and_moves_no_leadership(int seconds)
    {
        var term = cluster.GetState(Leader).CurrentTerm;
        Propose(new(Add: 1, After: Second));
        cluster.SlowDownTimers(_ => seconds * Second);

        for (var second = 0; second < 2 * seconds + 3; second++)
        {
            _ = cluster.GetPlainNode<Book, Command, int>(Leader).ProposeAsync(new(Cancel: 99));
            cluster.RunFor(Second);
        }

        Assert.Single(State.Fired);
        Assert.Equal(term, cluster.GetState(Leader).CurrentTerm);
    }

    [Fact]
    public void Timer_that_hangs_only_at_the_leader_fires_at_the_next_one()
    {
        var former = Leader;
        Propose(new(Add: 1, After: Second));
        cluster.SlowDownTimers(_ => Leader == former ? TimeSpan.FromDays(1) : TimeSpan.Zero);

        cluster.RunFor(14 * Second);

        Assert.Single(State.Fired);
        Assert.Equal(AlarmKind.TimerHangs, Assert.Single(cluster[former].Status.Alarms).Kind);
    }

    [Fact]
    public void Timer_that_hangs_everywhere_stops_no_command_and_tries_each_node_once()
    {
        var term = cluster.GetState(Leader).CurrentTerm;
        Propose(new(Add: 1, After: Second));
        cluster.SlowDownTimers(_ => TimeSpan.FromDays(1));

        cluster.RunFor(120 * Second);
        Propose(new(Cancel: 1));

        Assert.Equal(term.Value + 2, cluster.GetState(Leader).CurrentTerm.Value);
        Assert.Equal(Enumerable.Repeat(AlarmKind.TimerHangs, 3), Alarms.Where(kind => kind != AlarmKind.TimerStuck));
    }

    [Fact]
    public void Alarm_ends_with_the_leadership()
    {
        stateMachine.Fault = Fault.Throws;
        Propose(new(Add: 1, After: Second));
        cluster.RunFor(8 * Second);
        Assert.NotEmpty(Alarms);
        var former = Leader;

        foreach (var node in cluster.Nodes.Where(node => node != former)) cluster.PowerOff(node);
        cluster.RunFor(3 * Second);

        Assert.Empty(Alarms);
    }

    /// <remarks>At library level 1 only the leader checks a timer, so the rule must hold without the check of all nodes.</remarks>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void New_leader_fires_no_timer_that_an_entry_cancels_which_it_has_not_applied_yet(bool isAtLevel1)
    {
        cluster.Dispose();
        cluster = StartCluster(holdsUpgrades: isAtLevel1);
        Propose(new(Add: 1, After: Second));
        cluster.RunFor(0.3 * Second);
        foreach (var follower in cluster.Nodes.Where(node => node != Leader)) cluster.FreezeStateMachine(follower, 4 * Second);
        Propose(new(Cancel: 2));        // a batch of its own, after which the state still has the timer
        cluster.RunFor(0.2 * Second);
        Propose(new(Cancel: 1));

        cluster.PowerOff(Leader);
        cluster.RunFor(8 * Second);

        Assert.Equal((0, 0), (State.Fired.Count, State.IdleCommands));
    }

    [Fact]
    public void Deposed_leader_forwards_no_timer()
    {
        Propose(new(Add: 1, After: 2 * Second));
        cluster.Pause(Leader, 3 * Second);
        cluster.RunFor(Second);
        Propose(new(Cancel: 1));

        cluster.RunFor(5 * Second);

        Assert.Equal((0, 0), (State.Fired.Count, State.IdleCommands));
    }

    private SimulatedCluster StartCluster(bool holdsUpgrades)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(stateMachine);
        options = options with { CheckDeterminism = false, Protocol = options.Protocol with { HoldUpgrades = holdsUpgrades } };
        var started = new SimulatedCluster(options, new HistoricalScheduler(Noon)).Start();
        started.RunFor(Second);
        return started;
    }

    private void Propose(Command command) => cluster.Await(cluster.GetPlainNode<Book, Command, int>(Leader).ProposeAsync(command), Second);

    private void RestartAll(TimeSpan outage)
    {
        foreach (var node in cluster.Nodes) cluster.PowerOff(node);
        cluster.RunFor(outage);
        foreach (var node in cluster.Nodes) cluster.Restart(node);
    }

    public enum Fault { None, Throws, ChangesNothing, CopiesState, NextTimerThrows }

    private sealed record Command(
        int Add = 0, TimeSpan? After = null, DateTimeOffset? On = null, int Count = 1, int Cancel = 0, int Fire = 0);

    /// <param name="IdleCommands">The commands of timers that found nothing to do.</param>
    private sealed record Book(
        ImmutableSortedSet<(TimeSpan Due, int Id)> Durations, ImmutableSortedSet<(DateTimeOffset Due, int Id)> Dates,
        ImmutableList<(int Id, TimeSpan Delay)> Fired, int IdleCommands, DateTimeOffset LastWallClock);

    /// <summary>Arrays are compared by reference, so a job from the log is equal to none in the state.</summary>
    private sealed record Job(ImmutableArray<string> Tags);

    private sealed class Jobs : PlainStateMachine<ImmutableList<Job>, Job, int>
    {
        public override ImmutableList<Job> InitialState => [new(["mail"])];

        public override RaftTimer<ImmutableList<Job>>? GetNextTimer(ImmutableList<Job> jobs) => jobs.IsEmpty ? null : At(Second, jobs[0]);

        public override (ImmutableList<Job> State, int Result) Apply(ImmutableList<Job> jobs, Job job, ApplyContext context) =>
            (jobs.Remove(job), 0);
    }

    private sealed class Deadlines : PlainStateMachine<Book, Command, int>
    {
        public Fault Fault { get; set; }

        public override Book InitialState => new([], [], [], 0, default);

        public override RaftTimer<Book>? GetNextTimer(Book book) => Fault == Fault.NextTimerThrows && !book.Durations.IsEmpty
            ? throw new InvalidOperationException("broken")
            : Earliest(
                book.Durations.IsEmpty ? null : At(book.Durations.Min.Due, new(Fire: book.Durations.Min.Id)),
                book.Dates.IsEmpty ? null : At(book.Dates.Min.Due, new(Fire: book.Dates.Min.Id)));

        public override (Book State, int Result) Apply(Book book, Command command, ApplyContext context) => (command switch
        {
            { After: { } after } => book with
            {
                Durations = book.Durations.Union(
                    Enumerable.Range(command.Add, command.Count).Select(id => (context.ElapsedTime + after, id))),
            },
            { On: { } date } => book with { Dates = book.Dates.Add((date, command.Add)) },
            { Cancel: > 0 } => book with { Durations = [.. book.Durations.Where(item => item.Id != command.Cancel)] },
            _ when Fault == Fault.Throws => throw new InvalidOperationException("broken"),
            _ when Fault == Fault.ChangesNothing => book,
            _ when Fault == Fault.CopiesState => book with { Durations = [.. book.Durations] },
            _ => Fire(book, command.Fire, context) with { LastWallClock = context.WallClock },
        }, 0);

        private static Book Fire(Book book, int id, ApplyContext context) =>
            book.Durations.Min is var first && first.Id == id
                ? book with { Durations = book.Durations.Remove(first), Fired = book.Fired.Add((id, context.ElapsedTime - first.Due)) }
            : book.Dates.Min is var date && date.Id == id
                ? book with { Dates = book.Dates.Remove(date), Fired = book.Fired.Add((id, context.WallClock - date.Due)) }
            : book with { IdleCommands = book.IdleCommands + 1 };
    }
}
