using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Coordination;

/// <summary>Attempts that fail or are interrupted, and their tokens.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class JobAttemptTests : JobScenario
{
    [Theory]
    [InlineData("kill"), InlineData("stop"), InlineData("pause"), InlineData("isolate")]
    public void Interrupted_run_is_repeated_with_its_occurrence_and_a_higher_token(string fault)
    {
        Work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(20), time, stop);
        Configure = job => job.GracePeriod = TimeSpan.Zero;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);

        if (fault == "kill") Cluster.KillProcess(Owner);
        else if (fault == "stop") Cluster.Stop(Owner);
        else if (fault == "pause") Cluster.Pause(Owner, TimeSpan.FromSeconds(18));
        else Cluster.Isolate(Owner);
        Fleet.Advance(45);

        Assert.Equal("1.3#1, 1.3#2", Runs);
        Assert.True(Starts[1].Run.FencingToken > Starts[0].Run.FencingToken);
    }

    [Fact]
    public void Run_that_swallows_its_progress_timeout_has_failed()
    {
        Work = (_, time, stop) => Task.WhenAny(Task.Delay(Timeout.InfiniteTimeSpan, time, stop));
        Configure = job => (job.ProgressTimeout, job.MaxAttempts) = (TimeSpan.FromSeconds(5), 1);
        AddReplicas("a");

        Skip(hours: 3, seconds: 15);

        Assert.Equal(("1 given up (no attempts left)", "a progress timeout"), (History, Status.History[0].Error));
    }

    [Fact]
    public void Callbacks_of_a_completed_attempt_are_never_called()
    {
        var calls = 0;
        Work = (_, _, stop) => Task.FromResult(stop.Register(() => calls++));
        AddReplicas("a");
        Skip(hours: 3, seconds: 5);

        Cluster.Stop(Owner);
        Fleet.Advance(5);

        Assert.Equal(("1 completed", 0), (History, calls));
    }

    [Fact]
    public void Failure_cancels_only_the_token_of_its_own_attempt()
    {
        List<CancellationToken> tokens = [];
        Work = (_, time, stop) =>
        {
            tokens.Add(stop);
            return tokens.Count == 1 ? throw new FormatException() : Task.Delay(Timeout.InfiniteTimeSpan, time, stop);
        };
        AddReplicas("a");

        Skip(hours: 3, seconds: 20);

        Assert.Equal([true, false], tokens.Select(token => token.IsCancellationRequested));
    }

    [Fact]
    public void Run_that_completes_in_an_outage_of_the_cluster_is_not_repeated()
    {
        AddReplicas("a");
        Skip(hours: 3, seconds: 6);
        Fleet.InterruptCluster(seconds: 30);

        Assert.Equal("1.3#1", Runs);
    }

    [Fact]
    public void Each_retry_goes_to_the_next_process()
    {
        Work = (_, _, _) => Starts.Count < 4 ? throw new TimeoutException() : Task.CompletedTask;
        AddReplicas("a", "b", "c");
        Skip(hours: 3, seconds: 80);

        Assert.Equal((3, Starts[0].Process), (Starts.DistinctBy(start => start.Process).Count(), Starts[3].Process));
        Assert.Equal(("1 completed", 4, "TimeoutException"), (History, Status.History[0].Attempts, Status.History[0].Error));
    }

    [Fact]
    public void Nightly_job_outlasts_an_hour_without_its_database()
    {
        Work = (_, time, _) => time.GetUtcNow().Hour < 4 ? throw new TimeoutException() : Task.CompletedTask;
        AddReplicas("a");
        Skip(hours: 3, seconds: 75);
        Assert.Contains("last with TimeoutException", FailureAlarm);

        while (Status is { RetryAt: { } retry }) SkipTo(retry);

        Assert.Equal(("1 completed", 10, ""), (History, Starts.Count, FailureAlarm));
    }

    [Fact]
    public void Occurrence_is_given_up_after_its_last_attempt_and_later_ones_run()
    {
        Work = (_, _, _) => Starts[^1].Run.Occurrence.Day == 1 ? throw new FormatException() : Task.CompletedTask;
        Configure = job => job.MaxAttempts = 2;
        AddReplicas("a");
        Skip(hours: 3, seconds: 60);
        Assert.Contains("has given up an occurrence", FailureAlarm);

        Skip(hours: 24, seconds: 10);
        Assert.Equal(("1.3#1, 1.3#2, 2.3#1", "1 given up (no attempts left), 2 completed", ""), (Runs, History, FailureAlarm));
    }

    [Fact]
    public void Short_outage_of_a_store_raises_no_alarm_for_a_frequent_job()
    {
        Work = (_, _, _) => Starts.Count <= 4 ? throw new TimeoutException() : Task.CompletedTask;
        Add("a", raft => raft.AddJob<Report>("report", "*/5 * * * * *"));

        Assert.False(Cluster.TryRunUntil(_ => FailureAlarm != "", TimeSpan.FromSeconds(40)));
        Assert.Equal(4, Status.History.Count(record => record.Reason == JobReason.Superseded));
    }

    [Theory]
    [InlineData("stop"), InlineData("outage")]
    public void Planned_stop_or_outage_uses_up_no_attempt(string fault)
    {
        Work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(40), time, stop);
        Configure = job => job.MaxAttempts = 1;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);

        if (fault == "stop") Cluster.Stop(Owner);
        else Fleet.InterruptCluster(seconds: 30);
        Fleet.Advance(70);

        Assert.Equal(("1.3#1, 1.3#2", "1 completed"), (Runs, History));
    }

    [Fact]
    public void End_of_its_process_in_an_outage_of_the_voters_uses_up_no_attempt()
    {
        Work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(40), time, stop);
        Configure = job => job.MaxAttempts = 1;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);

        var owner = Owner;
        Cluster.Schedule(TimeSpan.FromSeconds(7), () => Cluster.KillProcess(owner));       // as the exit of a singleton service does
        Fleet.InterruptCluster(seconds: 30);
        Fleet.Advance(70);

        Assert.Equal(("1.3#1, 1.3#2", "1 completed"), (Runs, History));
    }

    [Fact]
    public void Crash_of_its_process_uses_up_an_attempt()
    {
        Configure = job => job.MaxAttempts = 1;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 5);
        Cluster.KillProcess(Owner);
        Fleet.Advance(20);

        Assert.Equal(("1.3#1", "1 given up (no attempts left)", CrashLoop.Error), (Runs, History, Status.History[0].Error));
    }

    [Fact]
    public void Job_that_makes_its_health_check_fail_uses_up_its_attempts()
    {
        Task run = Task.CompletedTask;
        Work = (_, time, stop) => run = Task.Delay(TimeSpan.FromSeconds(60), time, stop);
        Add("a", raft => raft.AddJob<Report>("report", "0 3 * * *", configure: job => (job.HealthCheck, job.MaxAttempts) = ("db", 2))
            .Services.AddHealthChecks().AddCheck("db", () => run.IsCompleted ? new(HealthStatus.Healthy) : new(HealthStatus.Unhealthy)));
        Skip(hours: 3, seconds: 60);

        Assert.Equal(("1.3#1, 1.3#2", "1 given up (no attempts left)"), (Runs, History));
    }

    [Fact]
    public void Each_run_has_a_higher_token_also_in_the_same_process()
    {
        AddReplicas("a");

        Skip(hours: 3, seconds: 20);
        Skip(hours: 24, seconds: 20);

        Assert.True(Starts[1].Run.FencingToken > Starts[0].Run.FencingToken);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Pause_of_all_voters_uses_up_no_attempt()
    {
        Work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(20), time, stop);
        Configure = job => job.MaxAttempts = 1;
        AddReplicas("a", "b");
        int[] pauses = [9, 13, 17, 26, 11, 15, 21, 30];
        foreach (var seconds in pauses)
        {
            SkipTo(Status.Occurrence!.Value);
            foreach (var node in Cluster.Nodes) Cluster.Pause(node, TimeSpan.FromSeconds(seconds));
            Fleet.Advance(seconds + 40);
        }

        Assert.Equal(pauses.Select(_ => JobOutcome.Completed), Status.History.Select(record => record.Outcome));
    }
}
