using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Coordination;

/// <summary>Which occurrences run after a delay, or after a change of the schedule or the clock.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class JobOccurrenceTests : JobScenario
{
    [Fact]
    public void Only_the_latest_of_the_missed_occurrences_runs()
    {
        AddReplicas("a");
        Skip(hours: 3, seconds: 15);
        Cluster.Stop(Owner);
        Fleet.Advance(1);
        Skip(hours: 80, seconds: 5);
        AddReplicas("b");
        Fleet.Advance(20);

        Assert.Equal(("1.3#1, 4.3#1", Starts[0].Run.Occurrence), (Runs, Starts[1].Run.LastCompleted));
        Assert.Equal(("1 completed, 2 skipped (missed), 4 completed", 2), (History, Status.History[1].Count));
    }

    [Fact]
    public void Long_run_delays_the_next_one_and_is_overdue()
    {
        var end = new TaskCompletionSource();
        Work = (_, _, _) => end.Task;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 70);
        Assert.Equal("", Alarm);

        Skip(hours: 24, seconds: 6);
        Assert.Equal("1.3#1", Runs);
        Assert.Matches("'report' was due at .*-01 03:00:00Z, and has not completed", Alarm);

        Cluster.Invoke(Owner, _ => end.SetResult());
        Fleet.Advance(5);
        Assert.Equal(("1.3#1, 2.3#1", ""), (Runs, Alarm));
    }

    [Fact]
    public void Occurrence_after_its_starting_deadline_is_skipped()
    {
        Configure = job => job.StartingDeadline = TimeSpan.FromHours(3);
        AddReplicas("a");
        Cluster.Stop(Clients["a"]);
        Fleet.Advance(1);
        Skip(hours: 12, seconds: 5);
        AddReplicas("b");
        Skip(hours: 15, seconds: 15);

        Assert.Equal("1 skipped (after the starting deadline), 2 completed", History);
    }

    [Theory]
    [InlineData("next night"), InlineData("run"), InlineData("skip")]
    public void Occurrence_that_was_too_late_raises_an_alarm_until_it_is_covered_or_accepted(string remedy)
    {
        Configure = job => job.StartingDeadline = TimeSpan.FromHours(3);
        AddReplicas("a");
        var night = Status.Occurrence!.Value;
        Cluster.WallClockOffset = TimeSpan.FromHours(12);
        Fleet.Advance(15);
        Assert.Contains("StartingDeadline", FailureAlarm);

        if (remedy == "run") Fleet.Operate(operations => operations.RunJobAsync("report", "ada"));
        else if (remedy == "skip") Fleet.Operate(operations => operations.SkipJobAsync("report", night, "ada"));
        else SkipTo(night.AddDays(1));
        Fleet.Advance(15);

        Assert.Empty(FailureAlarm);
    }

    [Fact]
    public void Night_runs_once_if_the_next_owner_has_other_rules_for_the_zone()
    {
        AddWithOffset("a", hours: 2);
        Skip(hours: 1, seconds: 15);
        Cluster.Stop(Owner);
        AddWithOffset("b", hours: 1);
        foreach (var hours in new[] { 1, 23, 1, 23, 1 }) Skip(hours, seconds: 15);

        Assert.Equal("1.1#1, 2.1#1, 3.2#1", Runs);

        void AddWithOffset(string name, int hours) => Add(name, raft =>
            raft.AddJob<Report>("report", "0 3 * * *", TimeZoneInfo.CreateCustomTimeZone("Town", TimeSpan.FromHours(hours), "", "")));
    }

    [Fact]
    public void Late_occurrence_runs_just_before_its_starting_deadline()
    {
        Configure = job => job.StartingDeadline = TimeSpan.FromHours(3) + TimeSpan.FromMinutes(1);
        AddReplicas("a");
        Cluster.Stop(Clients["a"]);
        Fleet.Advance(1);
        Skip(hours: 6, seconds: 5);

        AddReplicas("b");
        Fleet.Advance(15);

        Assert.Equal("1 completed", History);
    }

    [Fact]
    public void First_run_of_a_new_job_survives_an_outage()
    {
        foreach (var node in Cluster.Nodes) Cluster.PowerOff(node);
        AddReplicas("a");
        Skip(hours: 4, seconds: 5);
        foreach (var node in Cluster.Nodes) Cluster.Restart(node);
        Fleet.Advance(25);

        Assert.Equal("1 completed", History);
    }

    [Fact]
    public void New_schedule_does_not_count_backwards()
    {
        Work = (process, time, stop) => process == "old" ? Task.Delay(Timeout.InfiniteTimeSpan, time, stop) : Task.CompletedTask;
        AddReplicas("old");
        Skip(hours: 3, seconds: 5);
        Skip(hours: 2, seconds: 5);
        Add("new", raft => raft.AddJob<Report>("report", "0 4 * * *"));
        Cluster.Stop(Owner);
        Fleet.Advance(30);

        Assert.Equal(("1.3#1, 1.3#2", "0 4 * * *"), (Runs, Status.Cron));
    }

    [Fact]
    public void Occurrences_without_an_owner_follow_the_old_schedule()
    {
        AddReplicas("old");
        Cluster.Stop(Clients["old"]);
        Fleet.Advance(1);
        Skip(hours: 54, seconds: 5);
        Add("new", raft => raft.AddJob<Report>("report", "0 4 * * *"));
        Fleet.Advance(15);

        Assert.Equal(("3.3#1", "1 skipped (missed), 3 completed"), (Runs, History));
    }

    [Fact]
    public void Job_continues_after_a_wrong_wall_clock_was_corrected()
    {
        AddReplicas("a");
        foreach (var days in new[] { 365, 0 })
        {
            foreach (var node in Cluster.Nodes) Cluster.SetWallClockOffset(node, TimeSpan.FromDays(days));
            Fleet.Advance(20);
        }

        Cluster.Stop(Owner);        // or wait for an hour
        AddReplicas("b");
        Skip(hours: 3, seconds: 15);

        Assert.Equal(("31.3#1, 1.3#1", null), (Runs, Starts[1].Run.LastCompleted));
    }

    [Fact]
    public void New_schedule_counts_from_its_deployment()
    {
        AddReplicas("old");
        Skip(hours: 12, seconds: 15);
        Add("new", raft => raft.AddJob<Report>("report", "0 4 * * *"));
        Cluster.Stop(Owner);
        Fleet.Advance(5);
        Skip(hours: 15, seconds: 15);
        Assert.Equal("1.3#1", Runs);

        Skip(hours: 1, seconds: 15);
        Assert.Equal("1.3#1, 2.4#1", Runs);
    }
}
