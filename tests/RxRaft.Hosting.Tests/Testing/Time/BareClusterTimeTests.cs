using System.IO;
using System.Linq;
using System.Reactive.Concurrency;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;

namespace RxRaft.Hosting.Time;

/// <summary>What skips mean for nodes without hosts.</summary>
public sealed class BareClusterTimeTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1), Day = TimeSpan.FromDays(1);

    [Fact]
    public void Simulation_without_a_date_begins_in_2025()
    {
        using var cluster = Start();

        Assert.Equal(new DateTime(2025, 1, 1), Propose(cluster, new ReadClocks()).WallClock.Date);
    }

    [Fact]
    public void Simulation_keeps_the_date_of_its_scheduler()
    {
        using var cluster = Start(scheduler: new HistoricalScheduler(new DateTimeOffset(1999, 12, 31, 0, 0, 0, TimeSpan.Zero)));

        Assert.Equal(1999, Propose(cluster, new ReadClocks()).WallClock.Year);
    }

    [Theory]
    [InlineData(1), InlineData(3)]
    public void Timers_on_both_clocks_fire_on_time(int nodes)
    {
        using var cluster = Start(nodes);
        Propose(cluster, new StartDelay(1, 14 * Day));
        Propose(cluster, new SetDate(2, 30 * Day));

        AssertNextLineAt(cluster, 14 * Day, tolerance: 3 * Second);
        AssertNextLineAt(cluster, 30 * Day, tolerance: 3 * Second);
    }

    [Theory]
    [InlineData(1), InlineData(3)]
    public void Restart_of_all_nodes_loses_no_skipped_time_of_a_timer(int nodes)
    {
        using var cluster = Start(nodes);
        Propose(cluster, new StartDelay(1, 30 * Day));
        cluster.RunFor(20 * Day);

        Restart(cluster);

        AssertNextLineAt(cluster, 30 * Day, tolerance: 2 * Minute);
    }

    [Fact]
    public void Entry_that_a_power_loss_drops_takes_no_skipped_time_with_it()
    {
        using var cluster = Start(nodes: 1);
        Propose(cluster, new StartDelay(1, 30 * Day));
        cluster.RunFor(20 * Day);
        cluster.SlowDownStorage(S1, Second);
        _ = cluster.GetClient<Diary>(S1).ProposeAsync(new ReadClocks());
        cluster.RunFor(Second / 10);

        cluster.SlowDownStorage(S1, TimeSpan.Zero);
        Restart(cluster);

        AssertNextLineAt(cluster, 30 * Day, tolerance: 2 * Minute);
    }

    [Fact]
    public void Backup_of_the_storage_includes_the_skipped_time_of_a_timer()
    {
        using var cluster = Start(nodes: 1);
        Propose(cluster, new StartDelay(1, 30 * Day));
        cluster.RunFor(20 * Day);
        var backup = cluster.BackUpStorage(S1);

        cluster.Redeploy(S1, () => cluster.RestoreStorage(S1, backup));

        AssertNextLineAt(cluster, 30 * Day, tolerance: 2 * Minute);
    }

    /// <remarks>Real nodes lose it too, because their leader records the time only while a timer waits.</remarks>
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Restart_of_all_nodes_loses_the_idle_time_if_no_timer_waits()
    {
        using var cluster = Start();
        cluster.RunFor(20 * Day);

        Restart(cluster);

        Assert.InRange(Propose(cluster, new ReadClocks()).ElapsedTime, TimeSpan.Zero, Minute);
    }

    [Fact]
    public void Short_test_sees_every_heartbeat()
    {
        using var skipping = Start();
        using var complete = Start(skips: false);

        skipping.RunFor(Minute);
        complete.RunFor(Minute);

        Assert.Equal(complete.Network.Traffic, skipping.Network.Traffic);
    }

    [Fact]
    public void Skipping_can_be_turned_off()
    {
        using var cluster = Start(skips: false);

        cluster.RunFor(10 * Minute);

        Assert.Equal(cluster.Now, cluster.ProtocolTime);
    }

    [Fact]
    public void Frozen_state_machine_continues_on_time()
    {
        using var cluster = Start();
        var leader = cluster.AwaitLeader();
        cluster.FreezeStateMachine(leader, 5 * Minute);

        cluster.RunFor(6 * Minute);

        cluster.Await(cluster.GetClient<Diary>(leader).ProposeAsync(new Write("line")), limit: Second);
    }

    [Fact]
    public void Timer_that_is_never_due_does_not_overflow_the_scheduler()
    {
        using var cluster = Start();
        Propose(cluster, new StartDelay(1, TimeSpan.MaxValue - Day));

        cluster.RunFor(365 * Day);

        Assert.InRange(cluster.ProtocolTime, TimeSpan.Zero, 5 * Minute);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Journal_of_a_run_with_skips_replays()
    {
        var directory = Directory.CreateTempSubdirectory("journal-");
        using (var journal = Journal.Open(directory.FullName))
        using (var cluster = Start(journal: journal))
        {
            Propose(cluster, new StartDelay(1, Day));
            cluster.RunFor(2 * Day);
        }

        var events = JournalReplay.Run(directory.FullName).ToList();
        directory.Delete(recursive: true);

        Assert.Empty(events.OfType<ReplayEvent.Diverged>());
        Assert.Contains(events.OfType<ReplayEvent.Stepped>(), step => step.Input.ClockOffset > Day / 2);
    }

    private static SimulatedCluster Start(int nodes = 3, bool skips = true, IScheduler? scheduler = null, Journal? journal = null)
    {
        var options = SimulatedClusterOptions.Create(nodes, seed: 1).WithStateMachine(new DiaryMachine()) with
        {
            SkipIdleTime = skips,
            JournalFor = node => node == S1 ? journal : null,
        };
        return new SimulatedCluster(options, scheduler ?? new TestScheduler()).Start();
    }

    private static T Propose<T>(SimulatedCluster cluster, ICommand<Diary, T> command) =>
        cluster.Await(cluster.GetClient<Diary>(S1).ProposeAsync(command));

    private static void Restart(SimulatedCluster cluster)
    {
        foreach (var node in cluster.Nodes) cluster.PowerOff(node);
        cluster.Start();
    }

    private static void AssertNextLineAt(SimulatedCluster cluster, TimeSpan time, TimeSpan tolerance)
    {
        var count = CountLines(cluster);
        cluster.RunFor(time - tolerance - cluster.Now);
        Assert.Equal(count, CountLines(cluster));
        cluster.RunUntil(_ => CountLines(cluster) > count, limit: 2 * tolerance);
    }

    /// <remarks>A call would wake the cluster, and so hide a timer that the simulation has overlooked.</remarks>
    private static int CountLines(SimulatedCluster cluster) => cluster.GetStateMachine<Diary>(S1).LatestState.State.Lines.Count;
}
