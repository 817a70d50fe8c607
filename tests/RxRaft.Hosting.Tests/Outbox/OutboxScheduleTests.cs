using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The reducer with the default settings, and receivers that the values of the items describe.</summary>
public sealed class OutboxScheduleTests
{
    private static readonly Work Healthy = new(0.1), Down = new(5, int.MaxValue), Hanging = new(60, int.MaxValue);
    private static readonly Work Refusing = new(0, int.MaxValue);

    private readonly PriorityQueue<OutboxAttempt<Work>, TimeSpan> running = new();
    private readonly List<(OutboxItem<Work> Item, double At)> starts = [];
    private OutboxSchedule<Work> schedule = new(new OutboxOptions());
    private Outbox<Work> outbox = new("test");
    private DateTimeOffset startDate = DateTimeOffset.UnixEpoch;
    private TimeSpan now;
    private ulong index;
    private int maxRunning;
    private Option<string> alarm, problem;
    private bool isWorking;

    public OutboxScheduleTests() => Step(new OutboxEvent.LeaseBegan());

    [Fact]
    public void Hand_over_starts_nothing_and_waits_only_for_running_attempts()
    {
        Add(new(1));
        Step(new OutboxEvent.HandOverChanged(true));
        var key = Add(Healthy);
        Assert.True(isWorking);

        Run(2);
        Assert.False(isWorking);
        Step(new OutboxEvent.HandOverChanged(false));

        Assert.True(isWorking);
        Assert.Equal([2], GetStartTimes(key));
    }

    [Fact]
    public void Closed_outbox_starts_nothing_in_a_later_lease()
    {
        Step(new OutboxEvent.Closed());
        Step(new OutboxEvent.LeaseEnded());
        Step(new OutboxEvent.LeaseBegan());

        Add(Healthy);

        Assert.Equal((0, false), (starts.Count, isWorking));
    }

    [Fact]
    public void End_of_the_lease_ends_the_retries_and_the_alarm()
    {
        Add(Refusing);
        Run(61);
        Assert.True(alarm.IsSome);
        starts.Clear();

        Step(new OutboxEvent.LeaseEnded());
        Run(120);

        Assert.Equal((0, true, false), (starts.Count, alarm.IsNone, isWorking));
    }

    [Fact]
    public void Outbox_that_cannot_be_found_has_an_alarm_and_continues_when_it_is_back()
    {
        problem = "KeyNotFoundException";
        var key = Add(Healthy);
        Assert.Equal("An outbox cannot be found in the state: KeyNotFoundException", alarm.IfNone(""));

        Run(1);
        problem = None;
        Step();

        Assert.Equal([1], GetStartTimes(key));
        Assert.True(alarm.IsNone);
    }

    [Theory]
    [InlineData(5, int.MaxValue)]
    [InlineData(1000, 0)]
    public void Alarm_comes_when_the_oldest_item_is_a_minute_old_with_or_without_failures(double seconds, int failures)
    {
        EachSecond(59, () => Add(new(seconds, failures), "a"));
        Assert.True(alarm.IsNone);

        Run(1);
        Assert.StartsWith($"The outbox item {outbox.Items[0].Key} has waited for more than 00:01:00", alarm.IfNone(""));
    }

    [Fact]
    public void Receiver_that_works_but_cannot_keep_up_has_the_alarm_until_it_has_caught_up()
    {
        EachSecond(130, () => Add(new(8), "a", count: 4));
        Assert.True(alarm.IsSome);

        Run(140);
        Assert.True(alarm.IsNone);
    }

    [Fact]
    public void Outbox_that_is_never_empty_but_on_time_has_no_alarm() => EachSecond(200, () =>
    {
        Add(new(1, Failures: 5), "a");
        Assert.True(alarm.IsNone);
    });

    [Theory]
    [InlineData(0, 10)]
    [InlineData(-2, 60)]
    public void Next_leader_counts_the_earlier_wait_and_a_wall_clock_that_is_behind_cannot_prevent_its_alarm(int hours, int seconds)
    {
        Add(Refusing);
        Run(50);
        (schedule, startDate) = (new(new OutboxOptions()), startDate.AddHours(hours));
        Step(new OutboxEvent.LeaseBegan());

        Run(seconds - 1);
        Assert.True(alarm.IsNone);
        Run(1);
        Assert.True(alarm.IsSome);
    }

    [Theory]
    [InlineData("down", "restarting")]
    [InlineData(null, null)]
    public void Retries_come_when_they_are_due_while_another_receiver_is_down(string? down, string? restarting)
    {
        EachSecond(100, () => Add(Down, down));
        var key = Add(new(0, Failures: 3), restarting);
        EachSecond(10, () => Add(Down, down));

        Assert.Equal([100, 101, 103, 107], GetStartTimes(key));
    }

    [Fact]
    public void Retries_are_not_overtaken_for_ever_by_new_items_of_their_receiver()
    {
        var key = Add(new(0, Failures: 3), "a");
        EachSecond(120, () => Add(Down, "a", count: 4));

        Assert.False(outbox.Contains(key));
    }

    [Theory]
    [InlineData("dead", "healthy")]
    [InlineData(null, null)]
    public void Item_that_hangs_each_second_delays_no_other(string? dead, string? healthy) => EachSecond(600, () =>
    {
        Add(Hanging, dead, group: $"{index}");
        for (var i = 0; i < 4; i++) Assert.Equal(Add(Healthy, healthy, group: $"{index}"), starts[^1].Item.Key);
    });

    [Fact]
    public void Fifteen_named_receivers_that_hang_with_backlogs_do_not_delay_another()
    {
        for (var dead = 0; dead < 15; dead++) Add(Hanging, $"{dead}", count: 50);

        EachSecond(200, () => Assert.Equal(Add(Healthy, "healthy"), starts[^1].Item.Key));
    }

    [Fact]
    public void Hundred_named_receivers_that_hang_delay_another_only_until_their_first_timeout()
    {
        for (var dead = 0; dead < 100; dead++) Add(Hanging, $"{dead}", count: 20);
        Run(60);

        EachSecond(200, () => Assert.Equal(Add(Healthy, "healthy"), starts[^1].Item.Key));
    }

    [Fact]
    public void Without_names_quick_failures_are_retried_on_time_while_an_item_hangs_each_second()
    {
        EachSecond(900, () => Add(Hanging));
        var key = Add(new(0, Failures: 3));
        EachSecond(10, () => Add(Hanging));

        Assert.Equal([900, 901, 903, 907], GetStartTimes(key));
    }

    [Theory]
    [InlineData(20, 60)]
    [InlineData(30, 60)]
    [InlineData(30, 10)]
    public void Receivers_that_time_out_leave_another_its_throughput(int receivers, int timeout)
    {
        for (var dead = 0; dead < receivers; dead++, Run(7)) Add(Hanging with { Seconds = timeout }, $"{dead}", count: 50);
        Run(120);
        EachSecond(120, () => Add(new(0.4), "healthy", count: 30));

        Assert.DoesNotContain(outbox.Items, item => item.Receiver == "healthy");
    }

    [Fact]
    public void Thousand_dead_receivers_with_one_item_each_share_half_of_the_slots()
    {
        for (var dead = 0; dead < 1000; dead++, Run(1)) Add(Hanging, $"{dead}");
        Run(120);
        maxRunning = 0;
        Run(600);

        Assert.Equal(128, maxRunning);
        Assert.Equal(1000, starts.Where(start => start.At > 1120).DistinctBy(start => start.Item.Key).Count());
        Assert.Equal(Add(Healthy, "healthy"), starts[^1].Item.Key);
    }

    [Fact]
    public void Receiver_that_recovers_no_longer_shares_the_slots_of_those_that_hang()
    {
        for (var dead = 0; dead < 100; dead++) Add(Hanging, $"{dead}", count: 20);
        Run(130);
        Add(Hanging, "recovering", count: 16);
        Add(Healthy, "recovering", count: 1000);
        Run(130);

        Assert.DoesNotContain(outbox.Items, item => item.Value == Healthy);
    }

    [Fact]
    public void Without_names_an_item_waits_a_second_for_each_16_that_hang_before_it()
    {
        Add(Hanging, count: 100);
        var key = Add(Healthy);
        Run(10);

        Assert.Equal([6], GetStartTimes(key));
    }

    [Theory]
    [InlineData(1, 16)]
    [InlineData(1000, 256)]
    public void Calls_reach_their_limit_and_never_exceed_it(ulong receivers, int limit)
    {
        EachSecond(130, () => Enumerable.Range(0, 10).Iter(_ => Add(Hanging, $"{index % receivers}")));

        Assert.Equal(limit, maxRunning);
    }

    [Fact]
    public void Backlog_without_names_reaches_a_quick_receiver_16_at_a_time()
    {
        Add(Healthy, count: 500);
        Run(4);

        Assert.Equal((16, 0), (maxRunning, outbox.Items.Count));
    }

    [Fact]
    public void Receiver_that_refuses_at_once_gets_160_retries_per_second()
    {
        Add(Refusing, "a", count: 1000);
        Run(5);

        Assert.Equal(160, starts.Count(start => start.At is >= 3 and < 4));
    }

    [Fact]
    public void Items_that_other_commands_remove_are_skipped_and_their_group_keeps_its_order()
    {
        Add(new(1), group: "group", count: 100);
        var keys = outbox.Items.Select(item => item.Key).ToList();
        string[] kept = [keys[7], keys[8], keys[60]];
        outbox = keys.Except(kept).Aggregate(outbox, (rest, key) => rest.Remove(key));
        Step();
        Run(10);

        Assert.Equal([keys[0], .. kept], starts.Select(start => start.Item.Key));
        Assert.Equal(1, maxRunning);
    }

    [Fact]
    public void Removal_of_other_items_does_not_end_a_backoff()
    {
        Add(Refusing, count: 20);
        Run(0.5);
        outbox = outbox.Items.Where((_, i) => i is 0 or 5 or 6 or 19).Aggregate(outbox, (rest, item) => rest.Remove(item.Key));
        Step();
        Run(1);

        Assert.All(outbox.Items, item => Assert.Equal([0, 1], GetStartTimes(item.Key)));
        Assert.Equal(36, starts.Count);
    }

    [Fact]
    public void Items_of_an_older_outbox_that_replaces_the_current_one_are_found()
    {
        var key = Add(Healthy);
        var older = outbox;
        Add(Refusing);
        Run(2);
        outbox = older;
        Step();

        Assert.Equal([0, 2], GetStartTimes(key));
    }

    /// <remarks>Looking at each item after each command would be a billion steps, which takes minutes.</remarks>
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Backlog_costs_no_time_per_command()
    {
        Add(Hanging, "dead", count: 50_000);
        Add(Hanging, group: "blocked", count: 50_000);

        var start = Environment.TickCount64;
        for (var i = 0; i < 10_000; i++)
        {
            Add(new(0));
            Run(0);
            Assert.InRange(Environment.TickCount64 - start, 0, 20_000);
        }

        Assert.Equal(100_000, outbox.Items.Count);
    }

    private IEnumerable<double> GetStartTimes(string key) => starts.Where(start => start.Item.Key == key).Select(start => start.At);

    private string Add(Work work, string? receiver = null, string? group = null, int count = 1)
    {
        var context = new ApplyContext { Term = new(1), Index = new(++index), WallClock = startDate + now };
        for (var i = 0; i < count; i++) outbox = outbox.Add(work, context, group, receiver);
        Step();
        return outbox.Items[^1].Key;
    }

    private void EachSecond(int seconds, Action action)
    {
        for (var i = 0; i < seconds; i++, Run(1)) action();
    }

    /// <summary>Takes a step only when an attempt ends, or the schedule has asked for one.</summary>
    private void Run(double seconds)
    {
        var end = now + TimeSpan.FromSeconds(seconds);
        while (true)
        {
            var endsAttempt = running.TryPeek(out _, out var time) && time <= schedule.Deadline.SinceStart;
            now = endsAttempt ? time : schedule.Deadline.SinceStart;
            if (now > end) break;

            Step(endsAttempt ? End(running.Dequeue()) : null);
        }

        now = end;
    }

    private OutboxEvent.AttemptEnded End(OutboxAttempt<Work> attempt)
    {
        if (attempt.Number <= attempt.Item.Value.Failures) return new(attempt.Item.Key, IsHandled: false, "IOException");

        outbox = outbox.Remove(attempt.Item.Key);
        return new(attempt.Item.Key, IsHandled: true, None);
    }

    private void Step(OutboxEvent? cause = null)
    {
        var view = new OutboxView<Work>(startDate + now, problem.IsNone ? Some(outbox) : None, problem);
        (schedule, var effects) = schedule.Step(new(cause ?? new OutboxEvent.Tick(), view), new(now));
        foreach (var effect in effects) Execute(effect);
        maxRunning = Math.Max(maxRunning, running.Count);
    }

    private void Execute(OutboxEffect<Work> effect)
    {
        switch (effect)
        {
            case OutboxEffect<Work>.Start(var attempt):
                Assert.True(isWorking, "The node learns of the work before it starts");
                starts.Add((attempt.Item, now.TotalSeconds));
                running.Enqueue(attempt, now + TimeSpan.FromSeconds(attempt.Item.Value.Seconds));
                break;
            case OutboxEffect<Work>.SetWorking(var value): isWorking = value; break;
            case OutboxEffect<Work>.SetAlarm(var message): alarm = message; break;
        }
    }

    /// <param name="Seconds">The duration of each attempt.</param>
    /// <param name="Failures">The number of attempts that fail.</param>
    private sealed record Work(double Seconds, int Failures = 0);
}
