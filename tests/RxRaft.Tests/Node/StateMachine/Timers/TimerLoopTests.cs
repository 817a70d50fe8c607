using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>Timers that are always due, beside ordinary ones. Three nodes in virtual time.</summary>
public sealed class TimerLoopTests : IDisposable
{
    private const int Endless = int.MaxValue, Ordinary = 1_000_000;

    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SimulatedCluster cluster;

    public TimerLoopTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Jobs()) with { CheckDeterminism = false };
        cluster = new SimulatedCluster(options, new HistoricalScheduler(Noon)).Start();
        cluster.RunFor(Second);
        cluster.Network.Faults = NetworkFaults.None with { MinLatency = 0.01 * Second, MaxLatency = 0.01 * Second };
    }

    public enum Clock { Elapsed, Wall }

    private PlainNode<Table, Command, int> Leader => cluster.GetPlainNode<Table, Command, int>(cluster.Leader!.Value);

    private Table State => Leader.LatestState.State;

    private IEnumerable<Alarm> Alarms => Leader.Status.Alarms;

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Leader_that_is_cut_off_with_a_pending_timer_loses_its_alarm()
    {
        Propose(new(Clock.Elapsed, Id: 1, Add: 1, Repeats: Endless));
        cluster.RunUntil(_ => Alarms.Any(), 10 * Second);
        var (former, lastIndex) = (Leader, Leader.Node.State.Log.LastIndex);
        cluster.RunUntil(_ => former.Node.State.Log.LastIndex > lastIndex, 2 * Second);

        cluster.Network.IsolateNode(former.Id);
        cluster.RunFor(5 * Second);

        Assert.Empty(former.Status.Alarms);
    }

    [Theory]
    [InlineData(Clock.Elapsed, 1, 0)]
    [InlineData(Clock.Wall, 1, 0)]
    [InlineData(Clock.Elapsed, 300, 0)]
    [InlineData(Clock.Wall, 1, -2)]
    public void Timer_that_sets_itself_to_now_fires_once_a_second(Clock clock, int count, int offsetSeconds)
    {
        Propose(new(clock, Id: 1, Add: count, Repeats: Endless, Offset: offsetSeconds * Second));
        cluster.RunFor(Second);
        var before = State.Runs;

        cluster.RunFor(10 * Second);

        Assert.InRange(before, 1, 2_000);
        Assert.InRange(State.Runs - before, 9 * count, 11 * count);
    }

    [Fact]
    public void Loop_has_an_alarm_that_names_its_command_until_it_is_removed()
    {
        Propose(new(Clock.Elapsed, Id: 77, Add: 1, Repeats: Endless));

        cluster.RunFor(7 * Second);
        var alarm = Assert.Single(Alarms);
        Assert.Equal(AlarmKind.TimerStuck, alarm.Kind);
        Assert.Matches("is in a loop: its command 'Clock' .* Correct Apply", alarm.Message);

        Propose(new(Clock.Elapsed, Id: 77, Cancels: true));
        cluster.RunFor(0.1 * Second);
        Assert.Empty(Alarms);
    }

    [Theory]
    [InlineData(Clock.Elapsed, 1.1)]
    [InlineData(Clock.Wall, 0.1)]
    public void Other_timer_fires_beside_a_loop(Clock clock, double maxDelaySeconds)
    {
        Propose(new(Clock.Elapsed, Id: 1, Add: 1, Repeats: Endless));
        Propose(new(clock, Ordinary, Add: 1, After: 2 * Second));

        cluster.RunFor((2 + maxDelaySeconds) * Second);

        Assert.Equal(1, State.Done);
    }

    [Theory]
    [InlineData(Clock.Elapsed, Clock.Wall)]
    [InlineData(Clock.Wall, Clock.Elapsed)]
    public void Backlog_on_one_clock_does_not_hold_up_the_other(Clock busy, Clock other)
    {
        Propose(new(busy, Id: 1, Add: 10_000));
        Propose(new(other, Ordinary, Add: 1));

        cluster.RunFor(0.1 * Second);

        Assert.Empty(State.Get(other));
        Assert.NotEmpty(State.Get(busy));
    }

    [Fact]
    public void Backlog_drains_at_full_speed_beside_a_loop()
    {
        Propose(new(Clock.Elapsed, Id: 1, Add: 1, Repeats: Endless));
        Propose(new(Clock.Elapsed, Ordinary, Add: 3_000, After: Second, Spacing: TimeSpan.FromTicks(1)));

        cluster.RunFor(2.5 * Second);

        Assert.Equal(3_000, State.Done);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Backlog_is_no_loop_even_with_follow_ups_that_are_due_at_once(int followUps)
    {
        Propose(new(Clock.Elapsed, Id: 1, Add: 2_000, Repeats: followUps, Spacing: TimeSpan.FromTicks(1)));

        cluster.RunFor(0.9 * Second);

        Assert.Equal(2_000, State.Done);
    }

    [Fact]
    public void Loop_that_ends_soon_is_not_delayed()
    {
        Propose(new(Clock.Elapsed, Id: 1, Add: 1, Repeats: 500));

        cluster.RunFor(0.2 * Second);

        Assert.Equal(1, State.Done);
    }

    [Fact]
    public void Alarm_ends_with_the_loop_although_other_timers_are_always_due()
    {
        Propose(new(Clock.Elapsed, Id: 1, Add: 1, Repeats: Endless));
        Propose(new(Clock.Elapsed, Ordinary, Add: 200, Spacing: 0.1 * Second));
        cluster.RunFor(7 * Second);
        Assert.False(cluster.TryRunUntil(_ => !Alarms.Any(), 6 * Second));

        Propose(new(Clock.Elapsed, Id: 1, Cancels: true));
        cluster.RunFor(5.5 * Second);

        Assert.Empty(Alarms);
    }

    private void Propose(Command command) => cluster.Await(Leader.ProposeAsync(command), Second);

    /// <summary>Adds jobs, cancels one, or else runs one. A job that repeats sets its timer to "now" plus its offset.</summary>
    private sealed record Command(
        Clock Clock, int Id, int Add = 0, TimeSpan After = default, TimeSpan Spacing = default, int Repeats = 0, TimeSpan Offset = default,
        bool Cancels = false);

    private sealed record Job(long Due, int Id, int Repeats, TimeSpan Offset) : IComparable<Job>
    {
        public int CompareTo(Job? other) => (Due, Id).CompareTo((other!.Due, other.Id));
    }

    private sealed record Table(ImmutableSortedSet<Job> Durations, ImmutableSortedSet<Job> Dates, int Runs, int Done)
    {
        public ImmutableSortedSet<Job> Get(Clock clock) => clock == Clock.Wall ? Dates : Durations;

        public Table Set(Clock clock, ImmutableSortedSet<Job> jobs) =>
            clock == Clock.Wall ? this with { Dates = jobs } : this with { Durations = jobs };
    }

    private sealed class Jobs : PlainStateMachine<Table, Command, int>
    {
        public override Table InitialState => new([], [], Runs: 0, Done: 0);

        public override RaftTimer<Table>? GetNextTimer(Table table) => Earliest(
            table.Durations.Min is { } first ? At(new TimeSpan(first.Due), new(Clock.Elapsed, first.Id)) : null,
            table.Dates.Min is { } dated ? At(new DateTimeOffset(dated.Due, TimeSpan.Zero), new(Clock.Wall, dated.Id)) : null);

        public override (Table State, int Result) Apply(Table table, Command command, ApplyContext context)
        {
            var (clock, jobs) = (command.Clock, table.Get(command.Clock));
            var now = clock == Clock.Wall ? context.WallClock.UtcTicks : context.ElapsedTime.Ticks;
            if (command.Cancels) return (table.Set(clock, [.. jobs.Where(job => job.Id != command.Id)]), 0);
            if (command.Add > 0) return (table.Set(clock, jobs.Union(Enumerable.Range(0, command.Add).Select(CreateJob))), 0);
            if (jobs.Min is not { } job || job.Due > now) return (table, 0);

            var rest = jobs.Remove(job);
            var counted = table with { Runs = table.Runs + 1 };
            return job.Repeats == 0
                ? (counted.Set(clock, rest) with { Done = table.Done + 1 }, 0)
                : (counted.Set(clock, rest.Add(job with { Due = now + job.Offset.Ticks, Repeats = job.Repeats - 1 })), 0);

            Job CreateJob(int number) =>
                new(now + command.After.Ticks + command.Spacing.Ticks * number, command.Id + number, command.Repeats, command.Offset);
        }
    }
}
