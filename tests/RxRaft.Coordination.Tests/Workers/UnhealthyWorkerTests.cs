using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Coordination;

/// <summary>Work that fails or hangs, and workers that die. All options have their defaults.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class UnhealthyWorkerTests : IDisposable
{
    private readonly WorkerFleet fleet = new();

    public void Dispose() => fleet.Dispose();

    [Fact]
    public void Partitions_of_a_member_whose_work_throws_go_to_healthy_members()
    {
        StartWithUnhealthyMember();

        fleet.Advance(7);
        Assert.Equal("a6 b6", fleet.Shares);

        fleet.Advance(40);
        var owners = fleet.Operate(operations => operations.GetTablesAsync(maxRows: 12, default))[1].Rows;
        Assert.Equal((4, ""), (owners.Count(row => row[3] == "working, away from c"), fleet.Alarm));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Member_that_stays_unhealthy_gets_one_try_with_its_share_after_one_minute_and_after_two_more()
    {
        StartWithUnhealthyMember();
        fleet.Advance(10);
        fleet.Starts.Clear();

        Assert.Equal(8, fleet.CountFewestServed(seconds: 300));

        Assert.Equal((2 * 4, 4 * 4), (fleet.Starts.Count(run => run.Worker == "c"), fleet.Starts.Count));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    [Trait(Category.Name, Category.Slow)]
    public void Member_that_has_recovered_gets_its_share_back_a_minute_after_the_progress_elsewhere(bool reportsProgress)
    {
        fleet.ReportsProgress = reportsProgress;
        var unhealthy = StartWithUnhealthyMember();
        fleet.Advance(reportsProgress ? 30 : 210);

        fleet.Behave = _ => null;
        fleet.Advance(reportsProgress ? 38 : 38 + 9);       // the clock that measures the 3 minutes may drift

        Assert.Equal(("a4 b4 c4", HealthStatus.Healthy), (fleet.Shares, fleet.GetHealth(unhealthy).Status));
        Assert.Empty(fleet.Overlaps);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Tries_at_the_preferred_owner_raise_no_alarm_for_work_that_reports_nothing_and_runs_well_at_its_owner()
    {
        fleet.ReportsProgress = false;
        fleet.Behave = run => run.Worker == "a" ? null : throw new IOException();
        fleet.Add("a", partitions: 2);
        fleet.Add("b", partitions: 2);
        fleet.Advance(240);

        for (var sample = 0; sample < 60; sample++, fleet.Advance(10)) Assert.Equal("", fleet.Alarm);
    }

    [Fact]
    public void Failures_of_work_that_was_cancelled_do_not_count_against_the_other_work_of_its_member()
    {
        using var cancel = new System.Threading.CancellationTokenSource();
        var client = fleet.Cluster.AddClient("a", services => services.AddRaftClient(_ => { }).AddWorkers());
        fleet.Advance(1);
        fleet.Cluster.Invoke(client, services =>
        {
            var group = services.GetRequiredService<RaftWorkers>().Join("jobs", partitions: 2);
            _ = group.RunWhileOwnerAsync((_, stop) => new TaskCompletionSource().Task.WaitAsync(stop));
            _ = group.RunWhileOwnerAsync((_, _) => throw new IOException(), cancel.Token);
        });
        fleet.Advance(40);
        Assert.NotEqual("", fleet.Alarm);

        fleet.Cluster.Invoke(client, _ => cancel.Cancel());
        fleet.Advance(3);

        Assert.Equal("", fleet.Alarm);
    }

    [Fact]
    public void Partition_passes_all_unhealthy_members_until_it_finds_the_healthy_one()
    {
        foreach (var name in "abcde") fleet.Add($"{name}", partitions: 1);

        fleet.Behave = run => run.Worker == "e" ? null : throw new IOException();
        fleet.Interrupt();
        fleet.Advance(7 + 3 * 10);

        Assert.Equal("e1", fleet.Shares);
    }

    [Theory]
    [InlineData("abcde", 16), InlineData("abcdefghij", 32)]
    [Trait(Category.Name, Category.Slow)]
    public void Each_partition_finds_the_one_healthy_member_among_many(string members, int partitions)
    {
        fleet.Behave = run => run.Worker == "a" ? null : throw new IOException();
        foreach (var name in members) fleet.Add($"{name}", partitions);

        fleet.Starts.RemoveAll(run => !fleet.Running.Contains(run));

        fleet.Advance(7 + 10 * (members.Length - 1));

        Assert.Equal(partitions, fleet.Starts.Where(run => run.Worker == "a").DistinctBy(run => run.Partition).Count());
    }

    [Theory]
    [InlineData(0), InlineData(2), InlineData(4)]
    public void Alarm_follows_35_to_38_seconds_after_the_first_of_quick_failures(int delay)
    {
        fleet.Advance(delay);
        fleet.Behave = _ => throw new IOException();
        fleet.Add("a", partitions: 1);

        fleet.Advance(33.9);
        Assert.Equal("", fleet.Alarm);

        fleet.Advance(4);
        Assert.Contains("keeps failing", fleet.Alarm, StringComparison.Ordinal);
    }

    [Fact]
    public void Failing_since_survives_a_move_and_ends_only_with_progress()
    {
        fleet.Behave = run => run is { Worker: "a", Partition: 0 } ? FailLaterAsync(run.Time) : null;
        fleet.ReportsProgress = false;
        fleet.Add("a");
        fleet.Add("b");

        fleet.Advance(200);
        Assert.Matches(@"0 \(the work keeps failing since .* 00:01:0\dZ, last with IOException", fleet.Alarm);
        fleet.Advance(175);

        Assert.Equal("", fleet.Alarm);
        Assert.Contains(fleet.Running, run => run is { Worker: "b", Partition: 0 });
        static async Task FailLaterAsync(TimeProvider time)
        {
            await Task.Delay(TimeSpan.FromSeconds(60), time);
            throw new IOException();
        }
    }

    [Theory]
    [InlineData(12), InlineData(13), InlineData(14)]
    [Trait(Category.Name, Category.Slow)]
    public void Partition_that_fails_everywhere_moves_no_other_and_raises_the_alarm(int partitions)
    {
        fleet.Behave = run => run.Partition == 5 ? throw new FormatException() : null;
        foreach (var name in "abc") fleet.Add($"{name}", partitions);
        fleet.Starts.Clear();

        fleet.Advance(100);

        Assert.All(fleet.Starts, run => Assert.Equal(5, run.Partition));
        Assert.Equal(partitions - 1, fleet.Running.Count);
        Assert.StartsWith("In the group 'jobs', these partitions are not served: 5 (the work keeps failing", fleet.Alarm);
    }

    [Theory]
    [InlineData(10), InlineData(20), InlineData(100)]
    [Trait(Category.Name, Category.Slow)]
    public void All_work_continues_and_fails_back_after_an_outage_of_its_store(int seconds)
    {
        SimulatedClient[] workers = [.. "abc".Select(name => fleet.Add($"{name}"))];
        var homes = fleet.Running.ToDictionary(run => run.Partition, run => run.Worker);
        fleet.Behave = _ => throw new IOException();
        fleet.Interrupt();
        fleet.Advance(seconds);

        fleet.Behave = _ => null;
        fleet.Advance(13);

        Assert.All(workers, worker => Assert.Equal(HealthStatus.Healthy, fleet.GetHealth(worker).Status));
        Assert.Equal((12, ""), (fleet.Running.Count, fleet.Alarm));
        fleet.Advance(60);
        Assert.Equal(homes, fleet.Running.ToDictionary(run => run.Partition, run => run.Worker));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Worker_in_a_crash_loop_gets_a_share_at_each_start_and_leaves_no_trace()
    {
        SimulatedClient[] workers = [.. "abc".Select(name => fleet.Add($"{name}"))];
        for (var round = 0; round < 8; round++)
        {
            fleet.Kill(workers[2]);
            fleet.Advance(11);
            Assert.Equal("a6 b6", fleet.Shares);

            fleet.Cluster.Restart(workers[2]);
            fleet.Advance(3);
            Assert.Equal("a4 b4 c4", fleet.Shares);
        }
    }

    [Fact]
    public void Alarm_ends_after_a_rollback_to_work_that_reports_nothing()
    {
        var bad = fleet.Cluster.AddClient("bad", services => services.AddRaftClient(_ => { }).AddWorkers());
        fleet.Advance(1);
        fleet.Cluster.Invoke(bad, services => services.GetRequiredService<RaftWorkers>()
            .Join("jobs", partitions: 1, configure: work => work.ProgressTimeout = TimeSpan.FromMinutes(1))
            .RunWhileOwnerAsync((_, _) => throw new IOException()));
        fleet.Advance(60);
        Assert.NotEqual("", fleet.Alarm);

        fleet.ReportsProgress = false;
        fleet.Add("good", partitions: 1);
        fleet.Cluster.Stop(bad);
        fleet.Advance(195);

        Assert.Equal("", fleet.Alarm);
    }

    [Fact]
    public void Log_is_idle_again_when_a_group_without_members_has_got_one()
    {
        var worker = fleet.Add("a");
        fleet.Kill(worker);
        fleet.Advance(15);
        fleet.Cluster.Restart(worker);
        fleet.Advance(15);
        var before = fleet.Cluster.GetState(new(1)).Log.LastIndex;

        fleet.Advance(70);

        Assert.Equal(before, fleet.Cluster.GetState(new(1)).Log.LastIndex);
    }

    [Fact]
    public void Group_whose_workers_have_all_died_raises_the_alarm_and_shows_in_the_metric()
    {
        var worker = fleet.Add("a");

        fleet.Kill(worker);
        fleet.Advance(46);

        Assert.EndsWith("0, 1, 2, 3, 4 and 7 more (no owner: start a worker)", fleet.Alarm);
        Assert.Equal(["jobs unowned 12"], MeasurePartitions());
        fleet.Cluster.Restart(worker);
        fleet.Advance(6);
        Assert.Equal("", fleet.Alarm);
        Assert.Equal(["jobs working 12"], MeasurePartitions());
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Group_whose_workers_have_all_left_raises_no_alarm(bool hasRouter)
    {
        var worker = fleet.Add("a");
        if (hasRouter)
        {
            var router = fleet.Add("router", groups: "other");
            fleet.Cluster.Invoke(router, services => services.GetRequiredService<RaftWorkers>().Join("jobs"));
            fleet.Advance(1);
        }

        fleet.Cluster.Stop(worker);

        fleet.Advance(60);

        Assert.Equal("", fleet.Alarm);
    }

    [Fact]
    public void Work_that_hangs_costs_only_its_own_partition_and_starts_nowhere_else()
    {
        StartWithHangingPartition();

        fleet.InterruptCluster(seconds: 15);
        fleet.InterruptCluster(seconds: 15);
        fleet.Advance(35);

        Assert.Equal(12, fleet.Running.Count);
        Assert.Single(fleet.Starts, run => run.Partition == 0);
        Assert.EndsWith("0 (the work ignores its cancellation: restart a)", fleet.Alarm);
    }

    [Fact]
    public void Revoked_lease_frees_a_hanging_partition_when_it_has_expired()
    {
        StartWithHangingPartition();
        fleet.InterruptCluster(seconds: 15);
        var owner = fleet.Operate(operations => operations.GetTablesAsync(maxRows: 1, default))[1].Rows[0];
        Assert.Equal(["0", "stuck", "a"], [owner[1], owner[3], owner[5]]);
        Assert.True(LeaseId.TryParse(owner[7], out var lease));

        fleet.Operate(operations => operations.RevokeLeaseAsync("workers", lease));
        fleet.Advance(6);
        Assert.Empty(fleet.Overlaps);

        fleet.Advance(60);
        Assert.Contains(fleet.Running, run => run is { Partition: 0, Worker: "b" });
        Assert.Equal((13, ""), (fleet.Running.Count, fleet.Alarm));
    }

    private SimulatedClient StartWithUnhealthyMember()
    {
        fleet.Behave = run => run.Worker == "c" ? throw new IOException() : null;
        fleet.Add("a");
        fleet.Add("b");
        return fleet.Add("c");
    }

    private void StartWithHangingPartition()
    {
        fleet.Behave = run => run is { Partition: 0, Worker: "a" } ? new TaskCompletionSource().Task : null;
        fleet.Add("a");
        fleet.Add("b");
    }

    /// <returns>The group, the state and the number, for each number above 0 at any node.</returns>
    private List<string> MeasurePartitions()
    {
        List<object?> scopes = [.. fleet.Cluster.Nodes.Select(node => fleet.Cluster.Invoke(node, own => own.GetService<IMeterFactory>()))];
        var values = new List<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "rxraft.workers.partitions" && scopes.Contains(instrument.Meter.Scope))
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((_, count, tags, _) =>
        {
            if (count > 0) values.Add($"{tags[0].Value} {tags[1].Value} {count}");
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }
}
