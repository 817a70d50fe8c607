using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>Two right clocks of three give every command the true time. In virtual time.</summary>
public sealed class WallClockTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SimulatedCluster cluster = new(
        SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Calendar()) with { MaxClockDrift = 0 },
        new HistoricalScheduler(Noon));

    private NodeId Leader => cluster.Leader!.Value;

    private NodeId Follower => cluster.RunningNodes.First(node => node != Leader);

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(5)]
    [InlineData(7_200)]
    [InlineData(-7_200)]
    [Trait(Category.Name, Category.Slow)]
    public void Every_command_has_the_true_time_when_the_clock_of_the_leader_jumps(int seconds)
    {
        cluster.Start().RunFor(Second);

        cluster.SetWallClockOffset(Leader, seconds * Second);

        while (cluster.Now < 8 * Second) AssertTrueWallClock(Leader);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void First_command_after_a_start_has_the_true_time_whichever_clock_is_wrong(ulong wrong)
    {
        cluster.SetWallClockOffset(new(wrong), TimeSpan.FromHours(-2));
        cluster.Start();

        AssertTrueWallClock(new(wrong));
    }

    [Fact]
    public void First_command_waits_for_the_clock_that_decides()
    {
        cluster.Start().RunFor(Second);
        foreach (var node in cluster.Nodes) cluster.PowerOff(node);
        cluster.SetWallClockOffset(new(1), TimeSpan.FromHours(-2));
        cluster.Restart(new(1));
        cluster.Restart(new(2));
        cluster.TryRunUntil(_ => cluster.Leader is not null, 5 * Second);

        cluster.Schedule(0.1 * Second, () => cluster.Restart(new(3)));

        AssertTrueWallClock(Leader);
    }

    [Fact]
    public void Wrong_clock_stays_outvoted_after_the_failure_of_a_right_one()
    {
        cluster.Start().RunFor(Second);
        var wrong = Follower;
        cluster.SetWallClockOffset(wrong, TimeSpan.FromHours(-2));
        cluster.RunFor(6 * Second);

        cluster.PowerOff(Leader);
        AssertTrueWallClock(wrong);
        cluster.RunFor(60 * Second);
        _ = cluster[Leader].Operators.TryTransferLeadership(wrong);
        cluster.RunFor(Second);

        Assert.Equal(wrong, Leader);
        AssertTrueWallClock(wrong);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_node_with_the_wrong_clock_has_the_alarm_until_it_is_corrected(bool isLeader)
    {
        cluster.Start().RunFor(Second);
        var wrong = isLeader ? Leader : Follower;

        cluster.SetWallClockOffset(wrong, 5 * Second);
        cluster.RunFor(12 * Second);
        Assert.Equal([wrong], cluster.Nodes.Where(HasAlarm));
        Assert.Contains($"of {wrong} is more than 2 s ahead", Assert.Single(cluster[wrong].Status.Alarms).Message);

        cluster.SetWallClockOffset(wrong, TimeSpan.Zero);
        cluster.RunFor(2 * Second);
        Assert.DoesNotContain(cluster.Nodes, HasAlarm);
    }

    [Fact]
    public void Time_follows_when_all_clocks_are_corrected()
    {
        foreach (var node in cluster.Nodes) cluster.SetWallClockOffset(node, TimeSpan.FromHours(2));
        cluster.Start().RunFor(Second);

        foreach (var node in cluster.Nodes) cluster.SetWallClockOffset(node, TimeSpan.Zero);
        cluster.RunFor(2 * Second);

        AssertTrueWallClock(Leader);
    }

    [Fact]
    public void Two_clocks_that_have_never_agreed_give_the_earlier_time_and_alarms()
    {
        cluster.Start().RunFor(Second);
        foreach (var node in cluster.Nodes) cluster.PowerOff(node);
        cluster.SetWallClockOffset(new(1), TimeSpan.FromHours(2));

        cluster.Restart(new(1));
        cluster.Restart(new(2));

        AssertTrueWallClock(new(1));
        Assert.Equal(2, cluster.RunningNodes.Count(HasAlarm));
    }

    [Fact]
    public void Clock_that_gains_slowly_does_not_drag_the_time_along_while_a_right_one_is_down()
    {
        cluster.Start().RunFor(Second);
        cluster.PowerOff(Follower);

        for (var i = 1; i <= 120; i++)
        {
            cluster.SetWallClockOffset(Leader, i * 0.08 * Second);
            cluster.RunFor(Second);
        }

        AssertTrueWallClock(Leader, toleranceSeconds: 2.2);
    }

    [Fact]
    public void Restarted_leader_does_not_use_a_clock_that_was_outvoted()
    {
        cluster.Start().RunFor(Second);
        var (right, wrong) = (Leader, Follower);
        cluster.SetWallClockOffset(wrong, TimeSpan.FromHours(-2));
        cluster.RunFor(7 * Second);

        foreach (var node in cluster.Nodes.Where(node => node != wrong)) cluster.PowerOff(node);
        cluster.Restart(right);
        cluster.RunFor(3 * Second);
        _ = cluster[Leader].Operators.TryTransferLeadership(right);
        cluster.RunFor(Second);

        Assert.Equal(right, Leader);
        AssertTrueWallClock(right);
    }

    [Fact]
    public void Time_is_true_two_seconds_after_all_machines_have_slept()
    {
        cluster.Start().RunFor(Second);

        foreach (var node in cluster.Nodes) cluster.Suspend(node, 3_600 * Second, stopsClock: true);
        cluster.RunFor(3_602 * Second);

        AssertTrueWallClock(Leader);
    }

    private bool HasAlarm(NodeId node) => cluster[node].Status.Alarms.Any(alarm => alarm.Kind == AlarmKind.WallClockDisagrees);

    private void AssertTrueWallClock(NodeId node, double toleranceSeconds = 0.2)
    {
        var before = Noon + cluster.Now;
        var time = cluster.Await(cluster.GetPlainNode<int, int, DateTimeOffset>(node).ProposeAsync(0), 5 * Second);

        // A reading of another clock includes the delay of a message.
        Assert.InRange(time, before - toleranceSeconds * Second, Noon + cluster.Now + toleranceSeconds * Second);
    }

    private sealed class Calendar : PlainStateMachine<int, int, DateTimeOffset>
    {
        public override int InitialState => 0;

        public override (int State, DateTimeOffset Result) Apply(int state, int command, ApplyContext context) =>
            (state, context.WallClock);
    }
}
