using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Pauses, skips, manual runs, removals and restores.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class JobOperatorTests : JobScenario
{
    [Theory]
    [InlineData(false), InlineData(true)]
    public void Coming_night_can_be_skipped_in_or_after_a_long_pause_without_a_replica(bool isResumed)
    {
        AddReplicas("a");
        var third = Status.Occurrence!.Value.AddDays(2);
        Fleet.Operate(operations => operations.PauseJobAsync("report", "ada"));
        Cluster.Stop(Clients["a"]);
        Skip(hours: 48, seconds: 10);
        if (isResumed) Fleet.Operate(operations => operations.ResumeJobAsync("report", "ada"));

        Fleet.Operate(operations => operations.SkipJobAsync("report", third, "bob"));

        Fleet.Operate(operations => operations.ResumeJobAsync("report", "ada"));
        AddReplicas("b");
        Skip(hours: 3, seconds: 15);
        Skip(hours: 24, seconds: 15);
        Assert.Equal("1 skipped (paused by ada), 3 skipped (by bob), 4 completed", History);
    }

    [Theory]
    [InlineData(-1), InlineData(1), InlineData(24), InlineData(2_000_000)]
    public void Paused_job_refuses_to_skip_another_time_than_the_coming_night(int hoursOff)
    {
        AddReplicas("a");
        var wrong = Status.Occurrence!.Value.AddHours(48 + hoursOff);
        Fleet.Operate(operations => operations.PauseJobAsync("report", "ada"));
        Skip(hours: 48, seconds: 10);

        Assert.Throws<RaftRequestException>(() => Fleet.Operate(operations => operations.SkipJobAsync("report", wrong, "bob")));
    }

    [Fact]
    public void Restored_job_has_the_history_of_its_backup_and_repeats_only_the_latest_occurrence()
    {
        AddReplicas("a");
        Skip(hours: 3, seconds: 15);
        var backup = Cluster.BackUpStorage(new(1));
        foreach (var hours in new[] { 24, 24 }) Skip(hours, seconds: 15);

        Restore(backup, isClone: false);

        Assert.Equal("1.3#1, 2.3#1, 3.3#1, 3.3#1", Runs);
        Assert.Equal("1 completed, 2 skipped (missed), 3 completed", History);
        Assert.True(Starts[3].Run.FencingToken > Starts[2].Run.FencingToken);
    }

    [Fact]
    public void Clone_runs_no_job_until_it_is_resumed()
    {
        AddReplicas("a");
        Skip(hours: 3, seconds: 15);
        Cluster.KillProcess(Owner);

        Restore(Cluster.BackUpStorage(new(1)), isClone: true);
        AddReplicas("b");
        Skip(hours: 24, seconds: 15);
        Fleet.Operate(operations => operations.ResumeJobAsync("report", "ada"));
        Skip(hours: 24, seconds: 15);

        Assert.Equal("1.3#1, 3.3#1", Runs);
        Assert.Equal("1 completed, 2 skipped (paused by a restore under another name), 3 completed", History);
    }

    [Fact]
    public void Paused_job_skips_its_occurrences_without_an_alarm()
    {
        AddReplicas("a");
        Fleet.Operate(operations => operations.PauseJobAsync("report", "ada"));
        Skip(hours: 28, seconds: 70);
        Assert.Equal(("paused by ada", ""), (Status.Describe(), Alarm));

        Fleet.Operate(operations => operations.ResumeJobAsync("report", "ada"));
        Fleet.Advance(2);
        Skip(hours: 23, seconds: 15);
        Assert.Equal(("1 skipped (paused by ada), 3 completed", 2), (History, Status.History[0].Count));
    }

    [Fact]
    public void Operator_runs_a_job_outside_of_its_schedule_but_not_twice_at_a_time()
    {
        AddReplicas("a");
        Fleet.Operate(operations => operations.RunJobAsync("report", "ada"));
        Fleet.Advance(1);
        Assert.Throws<RaftRequestException>(() => Fleet.Operate(operations => operations.RunJobAsync("report", "bob")));

        Fleet.Advance(10);
        Skip(hours: 3, seconds: 15);
        Assert.Equal([true, false], Starts.Select(start => start.Run.IsManual));
        Assert.Equal(["ada", null], Status.History.Select(record => record.Author));
    }

    [Fact]
    public void Job_without_a_process_is_overdue_until_it_is_removed()
    {
        AddReplicas("a");
        var refusal = Assert.Throws<RaftRequestException>(() => Fleet.Operate(operations => operations.RemoveJobAsync("report")));
        Assert.Contains("a still has the job", refusal.Message);

        Cluster.Stop(Clients["a"]);
        Fleet.Advance(1);
        Skip(hours: 3, seconds: 70);
        Assert.Contains("has not started", Alarm);

        Fleet.Operate(operations => operations.RemoveJobAsync("report"));
        Fleet.Advance(3);
        Assert.Equal("", Alarm);
        Assert.Throws<RaftRequestException>(() => Fleet.Operate(operations => operations.RemoveJobAsync("report")));
    }

    [Fact]
    public void Job_can_be_removed_after_its_only_process_has_crashed()
    {
        AddReplicas("a");
        Cluster.KillProcess(Clients["a"]);
        Fleet.Advance(15);

        Fleet.Operate(operations => operations.RemoveJobAsync("report"));

        Assert.Empty(Fleet.Operate(operations => operations.GetJobsAsync()));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Skip_ends_only_the_occurrence_that_hangs_or_fails(bool hangs)
    {
        Work = (_, time, stop) => Starts[^1].Run.Occurrence.Day != 2 ? Task.CompletedTask
            : hangs ? Task.Delay(Timeout.InfiniteTimeSpan, time, stop)
            : throw new FormatException();
        AddReplicas("a");
        foreach (var hours in new[] { 3, 24, 30 }) Skip(hours, seconds: 8);

        for (var repeats = 0; repeats < 2; repeats++)
            Fleet.Operate(operations => operations.SkipJobAsync("report", Starts[1].Run.Occurrence, "ada"));
        Fleet.Advance(15);
        Skip(hours: 18, seconds: 5);

        Assert.Equal([1, 3, 4], Status.History.Where(one => one.Outcome == JobOutcome.Completed).Select(one => one.Occurrence.Day));
        Assert.Equal(Starts[0].Run.Occurrence, Starts[^2].Run.LastCompleted);
    }

    private void Restore(StorageBackup backup, bool isClone)
    {
        Fleet.ReplaceCluster(Fleet.Restore(backup, Now, isClone));
        Fleet.Advance(50);
    }
}
