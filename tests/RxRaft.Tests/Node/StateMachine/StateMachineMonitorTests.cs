using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Tests;

/// <summary>How the monitor assesses a work item with the commands #1 to #9.</summary>
public sealed class StateMachineMonitorTests
{
    private readonly HistoricalScheduler clock = new();
    private readonly StateMachineProgress progress = new();
    private Option<StalledWork> firstStall;
    private bool wasSaturated;

    [Fact]
    public void Stall_names_the_command_within_the_batch()
    {
        Start();

        Work(StateMachineActivity.Applying, index: 5, seconds: 2.1);

        Assert.Equal(new StalledWork(new(5), "the command at #5 ('name-5')"), firstStall);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Work_on_the_whole_state_is_expected_for_minutes_but_not_for_ever(bool isSnapshot)
    {
        var (position, last) = (new LogPosition(new(1), new(5)), Option<StalledWork>.None);
        progress.OnQueued(isSnapshot
            ? new StateMachineWorkItem.Restore(new(position, ClusterConfiguration.Of(1), 1), System.IO.Stream.Null)
            : new StateMachineWorkItem.Apply(Seq1(new LogEntry(position, new Payload.Configure(ClusterConfiguration.Of(1))))));
        new StateMachineMonitor(progress).Run(clock)
            .Subscribe(input => last = ((Input.StateMachineMeasured)input).Status.Stall);

        clock.AdvanceBy(TimeSpan.FromMinutes(9));
        Assert.True(last.Exists(work => work.IsExpected));
        clock.AdvanceBy(TimeSpan.FromMinutes(1));
        Assert.True(last.Exists(work => !work.IsExpected));
    }

    [Fact]
    public void Restore_says_how_much_it_has_read_in_steps_of_a_tenth()
    {
        var (bytes, descriptions) = (new System.IO.MemoryStream(new byte[1_000]), new List<string>());
        progress.OnQueued(new StateMachineWorkItem.Restore(new(new(new(1), new(5)), ClusterConfiguration.Of(1), bytes.Length), bytes));
        new StateMachineMonitor(progress).Run(clock)
            .Subscribe(input => descriptions.AddRange(((Input.StateMachineMeasured)input).Status.Stall.Map(work => work.Description)));

        foreach (var position in (int[])[110, 190, 550])
        {
            bytes.Position = position;
            clock.AdvanceBy(TimeSpan.FromSeconds(3));
        }

        bytes.Dispose();
        clock.AdvanceBy(TimeSpan.FromSeconds(1));

        Assert.Equal(
            ["10 % of 1000 B read)", "50 % of 1000 B read)", "100 % of 1000 B read)"], descriptions.Select(text => text.Split('(')[^1]));
    }

    [Fact]
    public void Check_of_the_replay_is_named_as_such_and_saturates_nothing()
    {
        Start();

        Work(StateMachineActivity.CheckingReplay, index: 5, seconds: 5);
        for (var index = 6UL; index <= 9; index++) Work(StateMachineActivity.Applying, index, seconds: 0.2);

        Assert.True(firstStall.Exists(work => work is { IsReplayCheck: true, IsExpected: true }));
        Assert.False(wasSaturated);
    }

    [Fact]
    public void Long_batch_that_makes_progress_is_no_stall()
    {
        Start();

        foreach (var activity in Enum.GetValues<StateMachineActivity>())
            for (var index = 1UL; index <= 9; index++) Work(activity, index, seconds: 1.5);

        Assert.True(firstStall.IsNone);
    }

    [Fact]
    public void Idle_state_machine_is_sampled_about_twice_per_second()
    {
        var scheduler = new CountingScheduler();
        using var _ = new StateMachineMonitor(progress).Run(scheduler).Subscribe();

        scheduler.AdvanceBy(TimeSpan.FromSeconds(100));

        Assert.InRange(scheduler.Count, 200, 250);
    }

    private static byte[] CreateCommand(int index) => System.Text.Encoding.UTF8.GetBytes($$"""{"name-{{index}}":"private"}""");

    private void Start()
    {
        progress.OnQueued(new StateMachineWorkItem.Apply(toSeq(Range(1, 9)).Map(index =>
            new LogEntry(new(new(1), new((ulong)index)), new Payload.Command(default, 0, CreateCommand(index)))).Strict()));
        new StateMachineMonitor(progress).Run(clock)
            .Select(input => ((Input.StateMachineMeasured)input).Status)
            .Subscribe(status => (firstStall, wasSaturated) = (firstStall | status.Stall, wasSaturated || status.IsSaturated));
    }

    private void Work(StateMachineActivity activity, ulong index, double seconds)
    {
        progress.OnStarted(activity, new(index));
        clock.AdvanceBy(TimeSpan.FromSeconds(seconds));
    }

    private sealed class CountingScheduler : HistoricalScheduler
    {
        public int Count { get; private set; }

        public override IDisposable ScheduleAbsolute<T>(T state, DateTimeOffset dueTime, Func<IScheduler, T, IDisposable> action)
        {
            Count++;
            return base.ScheduleAbsolute(state, dueTime, action);
        }
    }
}
