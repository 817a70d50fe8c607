using System.Collections.Generic;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>A job for 3 o'clock, and a singleton service. The simulation begins at midnight on the first of a month.</summary>
public sealed class JobTests : IDisposable
{
    private readonly WorkerFleet fleet = new();
    private readonly List<(string Process, JobRun Run)> starts = [];
    private readonly Dictionary<string, SimulatedClient> clients = [];
    private Action<JobOptions>? configure;
    private Func<string, TimeProvider, CancellationToken, Task> work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(8), time, stop);

    private SimulatedCluster Cluster => fleet.Cluster;

    /// <summary>The day, the hour and the attempt of each start.</summary>
    private string Runs => string.Join(", ", starts.Select(one => $"{one.Run.Occurrence.Day}.{one.Run.Occurrence.Hour}#{one.Run.Attempt}"));

    private DateTimeOffset Now => Cluster.Invoke(fleet.Leader, services => services.GetRequiredService<TimeProvider>().GetUtcNow());

    private SimulatedClient Owner => clients[starts[^1].Process];

    private string Alarm => Cluster[fleet.Leader].Status.Alarms.SingleOrDefault(one => one.Kind == WorkerAlarms.JobOverdue)?.Message ?? "";

    private string FailureAlarm =>
        Cluster[fleet.Leader].Status.Alarms.SingleOrDefault(one => one.Kind == WorkerAlarms.JobFailing)?.Message ?? "";

    private JobStatus Status => fleet.Operate(operations => operations.GetJobsAsync()).Single(job => job.Name == "report");

    /// <summary>The day and the outcome of each record.</summary>
    private string History => string.Join(", ", Status.History.Select(record => $"{record.Occurrence.Day} {record.Describe()}"));

    public void Dispose() => fleet.Dispose();

    [Fact]
    public void Each_occurrence_runs_once()
    {
        AddReplicas("a", "b", "c");
        foreach (var hours in new[] { 3, 24, 24 }) Skip(hours, seconds: 15);

        Assert.Equal("1.3#1, 2.3#1, 3.3#1", Runs);
        Assert.Equal("1 completed, 2 completed, 3 completed", History);
        Assert.Equal((JobPhase.Waiting, 4), (Status.Phase, Status.Occurrence!.Value.Day));
        Assert.Equal((starts[^1].Process, 1, 8), Status.History.Select(one => (one.Process, one.Attempts, one.Duration.Seconds)).Last());
    }

    [Fact]
    public void Run_takes_three_log_entries()
    {
        work = (_, _, _) => Task.CompletedTask;
        Add("a", raft => raft.AddJob<Report>("report", "*/10 * * * * *"));
        fleet.Advance(15);
        var before = Cluster[fleet.Leader].Status.CommitIndex.Value;

        fleet.Advance(100);

        Assert.InRange(Cluster[fleet.Leader].Status.CommitIndex.Value - before, 30UL, 31UL);       // the clock may need one more
    }

    [Theory]
    [InlineData("kill"), InlineData("stop"), InlineData("pause"), InlineData("isolate")]
    public void Interrupted_run_is_repeated_with_its_occurrence_and_a_higher_token(string fault)
    {
        work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(20), time, stop);
        configure = job => job.GracePeriod = TimeSpan.Zero;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);

        if (fault == "kill") Cluster.Kill(Owner);
        else if (fault == "stop") Cluster.Stop(Owner);
        else if (fault == "pause") Cluster.Pause(Owner, TimeSpan.FromSeconds(18));
        else Cluster.Isolate(Owner);
        fleet.Advance(45);

        Assert.Equal("1.3#1, 1.3#2", Runs);
        Assert.True(starts[1].Run.FencingToken > starts[0].Run.FencingToken);
    }

    [Fact]
    public void Run_that_returns_because_of_its_token_is_not_complete()
    {
        work = (_, time, stop) => Task.WhenAny(Task.Delay(TimeSpan.FromSeconds(8), time, stop));
        configure = job => job.GracePeriod = TimeSpan.Zero;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        Cluster.Stop(Owner);
        fleet.Advance(15);

        Assert.Equal("1.3#1, 1.3#2", Runs);
    }

    [Fact]
    public void Run_that_swallows_its_progress_timeout_has_failed()
    {
        work = (_, time, stop) => Task.WhenAny(Task.Delay(Timeout.InfiniteTimeSpan, time, stop));
        configure = job => (job.ProgressTimeout, job.MaxAttempts) = (TimeSpan.FromSeconds(5), 1);
        AddReplicas("a");

        Skip(hours: 3, seconds: 15);

        Assert.Equal(("1 given up (no attempts left)", "a progress timeout"), (History, Status.History[0].Error));
    }

    [Fact]
    public void Callbacks_of_a_completed_attempt_are_never_called()
    {
        var calls = 0;
        work = (_, _, stop) => Task.FromResult(stop.Register(() => calls++));
        AddReplicas("a");
        Skip(hours: 3, seconds: 5);

        Cluster.Stop(Owner);
        fleet.Advance(5);

        Assert.Equal(("1 completed", 0), (History, calls));
    }

    [Fact]
    public void Failure_cancels_only_the_token_of_its_own_attempt()
    {
        List<CancellationToken> tokens = [];
        work = (_, time, stop) =>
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
        fleet.InterruptCluster(seconds: 30);

        Assert.Equal("1.3#1", Runs);
    }

    [Fact]
    public void Only_the_latest_of_the_missed_occurrences_runs()
    {
        AddReplicas("a");
        Skip(hours: 3, seconds: 15);
        Cluster.Stop(Owner);
        fleet.Advance(1);
        Skip(hours: 80, seconds: 5);
        AddReplicas("b");
        fleet.Advance(20);

        Assert.Equal(("1.3#1, 4.3#1", starts[0].Run.Occurrence), (Runs, starts[1].Run.LastCompleted));
        Assert.Equal(("1 completed, 2 skipped (missed), 4 completed", 2), (History, Status.History[1].Count));
    }

    [Fact]
    public void Long_run_delays_the_next_one_and_is_overdue()
    {
        var end = new TaskCompletionSource();
        work = (_, _, _) => end.Task;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 70);
        Assert.Equal("", Alarm);

        Skip(hours: 24, seconds: 6);
        Assert.Equal("1.3#1", Runs);
        Assert.Matches("'report' was due at .*-01 03:00:00Z, and has not completed", Alarm);

        Cluster.Invoke(Owner, _ => end.SetResult());
        fleet.Advance(5);
        Assert.Equal(("1.3#1, 2.3#1", ""), (Runs, Alarm));
    }

    [Fact]
    public void Each_retry_goes_to_the_next_process()
    {
        work = (_, _, _) => starts.Count < 4 ? throw new TimeoutException() : Task.CompletedTask;
        AddReplicas("a", "b", "c");
        Skip(hours: 3, seconds: 80);

        Assert.Equal((3, starts[0].Process), (starts.DistinctBy(start => start.Process).Count(), starts[3].Process));
        Assert.Equal(("1 completed", 4, "TimeoutException"), (History, Status.History[0].Attempts, Status.History[0].Error));
    }

    [Fact]
    public void Nightly_job_outlasts_an_hour_without_its_database()
    {
        work = (_, time, _) => time.GetUtcNow().Hour < 4 ? throw new TimeoutException() : Task.CompletedTask;
        AddReplicas("a");
        Skip(hours: 3, seconds: 75);
        Assert.Contains("last with TimeoutException", FailureAlarm);

        while (Status is { RetryAt: { } retry }) SkipTo(retry);

        Assert.Equal(("1 completed", 10, ""), (History, starts.Count, FailureAlarm));
    }

    [Fact]
    public void Occurrence_is_given_up_after_its_last_attempt_and_later_ones_run()
    {
        work = (_, _, _) => starts[^1].Run.Occurrence.Day == 1 ? throw new FormatException() : Task.CompletedTask;
        configure = job => job.MaxAttempts = 2;
        AddReplicas("a");
        Skip(hours: 3, seconds: 60);
        Assert.Contains("has given up an occurrence", FailureAlarm);

        Skip(hours: 24, seconds: 10);
        Assert.Equal(("1.3#1, 1.3#2, 2.3#1", "1 given up (no attempts left), 2 completed", ""), (Runs, History, FailureAlarm));
    }

    [Fact]
    public void Short_outage_of_a_store_raises_no_alarm_for_a_frequent_job()
    {
        work = (_, _, _) => starts.Count <= 4 ? throw new TimeoutException() : Task.CompletedTask;
        Add("a", raft => raft.AddJob<Report>("report", "*/5 * * * * *"));

        Assert.False(Cluster.TryRunUntil(_ => FailureAlarm != "", TimeSpan.FromSeconds(40)));
        Assert.Equal(4, Status.History.Count(record => record.Reason == JobReason.Superseded));
    }

    [Theory]
    [InlineData("stop"), InlineData("outage")]
    public void Planned_stop_or_outage_uses_up_no_attempt(string fault)
    {
        work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(40), time, stop);
        configure = job => job.MaxAttempts = 1;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);

        if (fault == "stop") Cluster.Stop(Owner);
        else fleet.InterruptCluster(seconds: 30);
        fleet.Advance(70);

        Assert.Equal(("1.3#1, 1.3#2", "1 completed"), (Runs, History));
    }

    [Fact]
    public void Death_of_its_process_uses_up_an_attempt()
    {
        configure = job => job.MaxAttempts = 1;
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 5);
        Cluster.Kill(Owner);
        fleet.Advance(20);

        Assert.Equal(("1.3#1", "1 given up (no attempts left)", CrashLoop.Error), (Runs, History, Status.History[0].Error));
    }

    [Fact]
    public void Job_that_makes_its_health_check_fail_uses_up_its_attempts()
    {
        Task run = Task.CompletedTask;
        work = (_, time, stop) => run = Task.Delay(TimeSpan.FromSeconds(60), time, stop);
        Add("a", raft => raft.AddJob<Report>("report", "0 3 * * *", configure: job => (job.HealthCheck, job.MaxAttempts) = ("db", 2))
            .Services.AddHealthChecks().AddCheck("db", () => run.IsCompleted ? new(HealthStatus.Healthy) : new(HealthStatus.Unhealthy)));
        Skip(hours: 3, seconds: 60);

        Assert.Equal(("1.3#1, 1.3#2", "1 given up (no attempts left)"), (Runs, History));
    }

    [Fact]
    public void Run_may_finish_within_the_grace_period_of_a_shutdown()
    {
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        var owner = Owner;
        Cluster.Stop(owner);
        fleet.Advance(9);

        Assert.Equal(("1.3#1", "1 completed", false), (Runs, History, Cluster.IsRunning(owner)));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Hosted_service_runs_until_the_attempt_has_ended(bool isAddedFirst)
    {
        var (sender, sent) = (new Sender(), 0);
        work = async (_, time, stop) =>
        {
            for (var mail = 0; mail < 10; mail++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
                if (!sender.Stopped.Task.IsCompleted) sent++;
            }
        };
        Add("a", raft =>
        {
            if (isAddedFirst) raft.Services.AddHostedService(_ => sender);
            raft.AddJob<Report>("report", "0 3 * * *");
            if (!isAddedFirst) raft.Services.AddHostedService(_ => sender);
        });
        Skip(hours: 3, seconds: 3);

        Cluster.Stop(Owner);
        fleet.Advance(11);

        Assert.Equal((10, "1 completed", false), (sent, History, Cluster.IsRunning(Owner)));
    }

    [Fact]
    public void Attempt_that_outlasts_its_grace_period_neither_delays_hosted_services_nor_completes()
    {
        var sender = new Sender();
        work = (_, _, _) => sender.Stopped.Task;
        Add("a", raft => raft.AddJob<Report>("report", "0 3 * * *").Services.AddHostedService(_ => sender));
        Skip(hours: 3, seconds: 3);

        Cluster.Stop(Owner);
        fleet.Advance(21);

        Assert.Equal(("", false), (History, Cluster.IsRunning(Owner)));
    }

    [Fact]
    public void Grace_period_ends_when_the_host_no_longer_waits()
    {
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);

        Cluster.Invoke(Owner, services => services.GetRequiredService<IHost>().StopAsync(new CancellationToken(canceled: true)));
        fleet.Advance(15);

        Assert.Equal("1.3#1, 1.3#2", Runs);
    }

    [Theory]
    [InlineData("cut"), InlineData("revocation")]
    public void Lost_lease_cancels_an_attempt_in_its_grace_period_before_the_next_one_starts(string fault)
    {
        List<string> events = [];
        work = (process, time, stop) =>
        {
            events.Add($"{process} starts");
            stop.Register(() => events.Add($"{process} is cancelled"));
            return Task.Delay(Timeout.InfiniteTimeSpan, time, stop);
        };
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        var holder = Cluster.Invoke(Owner, services => services.GetRequiredKeyedService<LeaseKeeper>("workers").Holder);
        Cluster.Stop(Owner);
        fleet.Advance(1);

        if (fault == "cut") Cluster.Isolate(Owner);
        else fleet.Operate(operations => operations.RevokeLeaseAsync("workers", new(holder, 1)));
        fleet.Advance(15);

        Assert.Equal(["a starts", "a is cancelled", "b starts"], events);
    }

    [Fact]
    public void Transfer_of_leadership_does_not_wait_for_a_job()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices(AddJob);
        using var voters = new SimulatedCluster(options, new TestScheduler());
        voters.Start().RunUntil(_ => starts.Count > 0, TimeSpan.FromMinutes(2));
        var owner = voters.Nodes.Single(node => $"{node}" == starts[0].Process);
        if ((NodeId)voters.Leader != owner) voters.Await(voters[(NodeId)voters.Leader].TransferLeadershipAsync(owner));

        voters.Stop(owner);
        voters.RunFor(TimeSpan.FromSeconds(2));

        Assert.True(voters.IsRunning(owner));
        Assert.NotEqual(owner, (NodeId)voters.Leader);

        void AddJob(NodeId node, IServiceCollection services) => services
            .AddScoped(own => new Report(this, $"{node}", own.GetRequiredService<TimeProvider>()))
            .AddRaft(_ => { }).AddJob<Report>("report", "* * * * *");
    }

    [Fact]
    public void Grace_period_ends_within_the_timeout_of_the_host()
    {
        work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(60), time, stop);
        foreach (var name in new[] { "a", "b" })
            Add(name, raft => raft.AddJob<Report>("report", "0 3 * * *")
                .Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(6)));
        Skip(hours: 3, seconds: 3);
        Cluster.Stop(Owner);
        fleet.Advance(5);

        Assert.Equal("1.3#1, 1.3#2", Runs);
    }

    [Fact]
    public void Run_that_is_marked_as_completed_counts_after_its_cancellation()
    {
        work = async (_, time, _) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(26), time, CancellationToken.None);
            starts[^1].Run.MarkCompleted();
        };
        AddReplicas("a", "b");
        Skip(hours: 3, seconds: 3);
        Cluster.Stop(Owner);
        fleet.Advance(40);

        Assert.Equal(("1.3#1", "1 completed"), (Runs, History));
    }

    [Fact]
    public void Occurrence_after_its_starting_deadline_is_skipped()
    {
        configure = job => job.StartingDeadline = TimeSpan.FromHours(3);
        AddReplicas("a");
        Cluster.Stop(clients["a"]);
        fleet.Advance(1);
        Skip(hours: 12, seconds: 5);
        AddReplicas("b");
        Skip(hours: 15, seconds: 15);

        Assert.Equal("1 skipped (after the starting deadline), 2 completed", History);
    }

    [Theory]
    [InlineData("next night"), InlineData("run"), InlineData("skip")]
    public void Occurrence_that_was_too_late_raises_an_alarm_until_it_is_covered_or_accepted(string remedy)
    {
        configure = job => job.StartingDeadline = TimeSpan.FromHours(3);
        AddReplicas("a");
        var night = Status.Occurrence!.Value;
        Skip(hours: 12, seconds: 15);
        Assert.Contains("StartingDeadline", FailureAlarm);

        if (remedy == "run") fleet.Operate(operations => operations.RunJobAsync("report", "ada"));
        else if (remedy == "skip") fleet.Operate(operations => operations.SkipJobAsync("report", night, "ada"));
        else SkipTo(night.AddDays(1));
        fleet.Advance(15);

        Assert.Empty(FailureAlarm);
    }

    [Fact]
    public void Pause_of_all_voters_uses_up_no_attempt()
    {
        work = (_, time, stop) => Task.Delay(TimeSpan.FromSeconds(20), time, stop);
        configure = job => job.MaxAttempts = 1;
        AddReplicas("a", "b");
        int[] pauses = [9, 13, 17, 26, 11, 15, 21, 30];
        foreach (var seconds in pauses)
        {
            SkipTo(Status.Occurrence!.Value);
            foreach (var node in Cluster.Nodes) Cluster.Pause(node, TimeSpan.FromSeconds(seconds));
            fleet.Advance(seconds + 40);
        }

        Assert.Equal(pauses.Select(_ => JobOutcome.Completed), Status.History.Select(record => record.Outcome));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Coming_night_can_be_skipped_in_or_after_a_long_pause_without_a_replica(bool isResumed)
    {
        AddReplicas("a");
        var third = Status.Occurrence!.Value.AddDays(2);
        fleet.Operate(operations => operations.PauseJobAsync("report", "ada"));
        Cluster.Stop(clients["a"]);
        Skip(hours: 48, seconds: 10);
        if (isResumed) fleet.Operate(operations => operations.ResumeJobAsync("report", "ada"));

        fleet.Operate(operations => operations.SkipJobAsync("report", third, "bob"));

        fleet.Operate(operations => operations.ResumeJobAsync("report", "ada"));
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
        fleet.Operate(operations => operations.PauseJobAsync("report", "ada"));
        Skip(hours: 48, seconds: 10);

        Assert.Throws<RaftRequestException>(() => fleet.Operate(operations => operations.SkipJobAsync("report", wrong, "bob")));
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
        configure = job => job.StartingDeadline = TimeSpan.FromHours(3) + TimeSpan.FromMinutes(1);
        AddReplicas("a");
        Cluster.Stop(clients["a"]);
        fleet.Advance(1);
        Skip(hours: 6, seconds: 5);

        AddReplicas("b");
        fleet.Advance(15);

        Assert.Equal("1 completed", History);
    }

    [Fact]
    public void First_run_of_a_new_job_survives_an_outage()
    {
        foreach (var node in Cluster.Nodes) Cluster.Crash(node);
        AddReplicas("a");
        Skip(hours: 4, seconds: 5);
        foreach (var node in Cluster.Nodes) Cluster.Restart(node);
        fleet.Advance(25);

        Assert.Equal("1 completed", History);
    }

    [Fact]
    public void New_schedule_does_not_count_backwards()
    {
        work = (process, time, stop) => process == "old" ? Task.Delay(Timeout.InfiniteTimeSpan, time, stop) : Task.CompletedTask;
        AddReplicas("old");
        Skip(hours: 3, seconds: 5);
        Skip(hours: 2, seconds: 5);
        Add("new", raft => raft.AddJob<Report>("report", "0 4 * * *"));
        Cluster.Stop(Owner);
        fleet.Advance(30);

        Assert.Equal(("1.3#1, 1.3#2", "0 4 * * *"), (Runs, Status.Cron));
    }

    [Fact]
    public void Occurrences_without_an_owner_follow_the_old_schedule()
    {
        AddReplicas("old");
        Cluster.Stop(clients["old"]);
        fleet.Advance(1);
        Skip(hours: 54, seconds: 5);
        Add("new", raft => raft.AddJob<Report>("report", "0 4 * * *"));
        fleet.Advance(15);

        Assert.Equal(("3.3#1", "1 skipped (missed), 3 completed"), (Runs, History));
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
        Assert.True(starts[3].Run.FencingToken > starts[2].Run.FencingToken);
    }

    [Fact]
    public void Clone_runs_no_job_until_it_is_resumed()
    {
        AddReplicas("a");
        Skip(hours: 3, seconds: 15);
        Cluster.Kill(Owner);

        Restore(Cluster.BackUpStorage(new(1)), isClone: true);
        AddReplicas("b");
        Skip(hours: 24, seconds: 15);
        fleet.Operate(operations => operations.ResumeJobAsync("report", "ada"));
        Skip(hours: 24, seconds: 15);

        Assert.Equal("1.3#1, 3.3#1", Runs);
        Assert.Equal("1 completed, 2 skipped (paused by a restore under another name), 3 completed", History);
    }

    [Fact]
    public void Paused_job_skips_its_occurrences_without_an_alarm()
    {
        AddReplicas("a");
        fleet.Operate(operations => operations.PauseJobAsync("report", "ada"));
        Skip(hours: 28, seconds: 70);
        Assert.Equal(("paused by ada", ""), (Status.Describe(), Alarm));

        fleet.Operate(operations => operations.ResumeJobAsync("report", "ada"));
        fleet.Advance(2);
        Skip(hours: 23, seconds: 15);
        Assert.Equal(("1 skipped (paused by ada), 3 completed", 2), (History, Status.History[0].Count));
    }

    [Fact]
    public void Operator_runs_a_job_outside_of_its_schedule_but_not_twice_at_a_time()
    {
        AddReplicas("a");
        fleet.Operate(operations => operations.RunJobAsync("report", "ada"));
        fleet.Advance(1);
        Assert.Throws<RaftRequestException>(() => fleet.Operate(operations => operations.RunJobAsync("report", "bob")));

        fleet.Advance(10);
        Skip(hours: 3, seconds: 15);
        Assert.Equal([true, false], starts.Select(start => start.Run.IsManual));
        Assert.Equal(["ada", null], Status.History.Select(record => record.Author));
    }

    [Fact]
    public void Observer_gets_the_history_and_then_each_new_record_once()
    {
        List<int> days = [];
        AddReplicas("a");
        Skip(hours: 3, seconds: 15);
        Add("observer", raft => raft.AddWorkers());
        Cluster.Invoke(clients["observer"], services =>
            services.GetRequiredService<RaftWorkers>().ObserveJobHistory("report").Subscribe(record => days.Add(record.Occurrence.Day)));
        Skip(hours: 24, seconds: 15);
        fleet.InterruptCluster(seconds: 15);
        Skip(hours: 24, seconds: 15);

        Assert.Equal([1, 2, 3], days);
    }

    [Fact]
    public void Each_attempt_has_a_trace_and_a_measurement()
    {
        List<string> spans = [], measurements = [];
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "RxRaft",
            Sample = (ref options) => options.Name == "job traced" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = span => spans.AddRange(span.OperationName == "job traced" ? [$"{span.Status}"] : []),
        };
        ActivitySource.AddActivityListener(traces);
        work = (_, _, _) => starts.Count == 1 ? throw new FormatException() : Task.CompletedTask;
        Add("a", raft => raft.AddJob<Report>("traced", "0 3 * * *"));
        var meters = Cluster.Invoke(clients["a"], services => services.GetRequiredService<IMeterFactory>());
        using var metrics = new MeterListener();
        metrics.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Scope == meters && instrument.Name == "rxraft.jobs.attempt.duration")
                listener.EnableMeasurementEvents(instrument);
        };
        metrics.SetMeasurementEventCallback<double>((_, _, tags, _) =>
            measurements.Add(string.Join(' ', tags.ToArray().Select(tag => tag.Value))));
        metrics.Start();

        Skip(hours: 3, seconds: 20);

        Assert.Equal(["Error", "Unset"], spans);
        Assert.Equal(["traced failed FormatException", "traced completed"], measurements);
    }

    [Fact]
    public void Log_shows_the_next_runs_at_the_start()
    {
        List<string> lines = [];
        Cluster.Events.OfType<SimulationEvent.Logged>().Subscribe(line => lines.Add(line.Message));

        AddReplicas("a");

        Assert.Matches(@"in UTC. Its next runs are: \w{3} \S+-01 03:00:00 \+00:00, .*-02 .*-03 ", string.Join('\n', lines));
    }

    [Fact]
    public void Job_continues_after_a_wrong_wall_clock_was_corrected()
    {
        AddReplicas("a");
        foreach (var days in new[] { 366, 0 })
        {
            foreach (var node in Cluster.Nodes) Cluster.SetWallClockOffset(node, TimeSpan.FromDays(days));
            fleet.Advance(20);
        }

        Cluster.Stop(Owner);        // or wait for an hour
        AddReplicas("b");
        Skip(hours: 3, seconds: 15);

        Assert.Equal(("31.3#1, 1.3#1", null), (Runs, starts[1].Run.LastCompleted));
    }

    [Fact]
    public void Job_with_a_missing_dependency_fails_at_the_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaftClient(options => (options.Cluster, options.Addresses) = ("a", ["127.0.0.1:1"]))
            .AddJob<Report>("a", "@daily");
        using var host = builder.Build();

        Assert.Contains("Report needs a RxRaft.Hosting.JobTests", Assert.Throws<InvalidOperationException>(host.Start).Message);
    }

    [Fact]
    public void New_replica_does_not_interrupt_a_run()
    {
        Add("busy", raft => raft.AddJob<Report>("report", "0 3 * * *").AddJob<Report>("other", "0 0 1 6 *"));
        Skip(hours: 3, seconds: 3);
        AddReplicas("idle");
        fleet.Advance(15);

        Assert.Equal("1.3#1", Runs);
    }

    [Fact]
    public void New_schedule_counts_from_its_deployment()
    {
        AddReplicas("old");
        Skip(hours: 12, seconds: 15);
        Add("new", raft => raft.AddJob<Report>("report", "0 4 * * *"));
        Cluster.Stop(Owner);
        fleet.Advance(5);
        Skip(hours: 15, seconds: 15);
        Assert.Equal("1.3#1", Runs);

        Skip(hours: 1, seconds: 15);
        Assert.Equal("1.3#1, 2.4#1", Runs);
    }

    [Fact]
    public void Job_without_a_process_is_overdue_until_it_is_removed()
    {
        AddReplicas("a");
        var refusal = Assert.Throws<RaftRequestException>(() => fleet.Operate(operations => operations.RemoveJobAsync("report")));
        Assert.Contains("a still has the job", refusal.Message);

        Cluster.Stop(clients["a"]);
        fleet.Advance(1);
        Skip(hours: 3, seconds: 70);
        Assert.Contains("has not started", Alarm);

        fleet.Operate(operations => operations.RemoveJobAsync("report"));
        fleet.Advance(3);
        Assert.Equal("", Alarm);
        Assert.Throws<RaftRequestException>(() => fleet.Operate(operations => operations.RemoveJobAsync("report")));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Skip_ends_only_the_occurrence_that_hangs_or_fails(bool hangs)
    {
        work = (_, time, stop) => starts[^1].Run.Occurrence.Day != 2 ? Task.CompletedTask
            : hangs ? Task.Delay(Timeout.InfiniteTimeSpan, time, stop)
            : throw new FormatException();
        AddReplicas("a");
        foreach (var hours in new[] { 3, 24, 30 }) Skip(hours, seconds: 8);

        for (var repeats = 0; repeats < 2; repeats++)
            fleet.Operate(operations => operations.SkipJobAsync("report", starts[1].Run.Occurrence, "ada"));
        fleet.Advance(15);
        Skip(hours: 18, seconds: 5);

        Assert.Equal([1, 3, 4], Status.History.Where(one => one.Outcome == JobOutcome.Completed).Select(one => one.Occurrence.Day));
        Assert.Equal(starts[0].Run.Occurrence, starts[^2].Run.LastCompleted);
    }

    [Fact]
    public void Singleton_service_runs_in_one_live_process()
    {
        foreach (var name in new[] { "a", "b" }) Add(name, raft => raft.AddSingletonService<Report>("report"));
        Assert.Single(starts);

        Cluster.Kill(Owner);
        fleet.Advance(12);
        Assert.Equal(["a", "b"], starts.Select(start => start.Process));
        Assert.True(starts[1].Run.FencingToken > starts[0].Run.FencingToken);
    }

    [Fact]
    public void Mistakes_fail_at_the_registration()
    {
        var raft = new ServiceCollection().AddRaftClient(_ => { }).AddJob<Report>("report", "@daily").AddWorkers();

        Assert.Throws<ArgumentException>("name", () => raft.AddJob<Report>("report", "@hourly"));
        Assert.Throws<ArgumentException>("name", () => raft.AddSingletonService<Report>("a/b"));
        Assert.Throws<ArgumentException>("cron", () => raft.AddJob<Report>("0 3 * * *", "swapped"));
        Assert.Throws<ArgumentException>("configure", () => raft.AddJob<Report>("b", "@daily", configure: job => job.MaxAttempts = 0));
        Assert.Contains("before any job", Assert.Throws<InvalidOperationException>(() => raft.AddWorkers(new())).Message);
    }

    [Fact]
    public void Client_cannot_act_on_the_lease_or_the_job_of_another()
    {
        AddReplicas("a");
        Add("stranger", raft => raft.AddWorkers());
        var table = Cluster[fleet.Leader].GetPart(WorkersPart.Instance).LatestState.State;
        var (id, member) = table.Groups["job:report"].Members.Single();
        var (key, lease) = (new MemberKey("job:report", id), table.GetLease(member));
        var owner = new JobOwner(key, lease.Holder, table.Groups[key.Group].Records[0].Assignment!.Token);
        var renew = new LeaseCommand.Renew(lease, KnownToken: 0, Released: default, SeenToken: 0);
        WorkerCommand[] commands =
        [
            new WorkerCommand.Report(lease, Sequence: 99, Node: 0, default, default), new WorkerCommand.Drain(0),
            new WorkerCommand.ForLeases(new LeaseCommand.Open(lease with { Number = 9 }, TimeSpan.FromSeconds(1), "", 0)),
            new WorkerCommand.ForLeases(new LeaseCommand.Close(lease)),
            new WorkerCommand.ForLeases(new LeaseCommand.Release(lease, default)),
            new WorkerCommand.ForLeases(new LeaseCommand.Revoke(lease)), new WorkerCommand.ForLeases(renew),
            new WorkerCommand.AdvanceJob(owner, table.Jobs[key.Group].Definition, default, Calendar: null),
            new WorkerCommand.EndAttempt(key.Group, lease.Holder, new(Token: 0, AttemptOutcome.Completed, default)),
            new WorkerCommand.ControlJob(key.Group, new JobAction.Pause(), "ada"), new WorkerCommand.RemoveJob(key.Group),
        ];

        foreach (var command in commands)
            Assert.Equal(RejectionCause.NotAllowed, Assert.Throws<RaftRequestException>(() => Propose(command)).Cause);
        Assert.Contains("its own leases", $"{Call(one => one.TryRenewAsync(RenewalFormat.WriteRequest(renew), default))}");

        WorkerResult Propose(WorkerCommand command) => Call(client => client.ProposeAsync(command));

        T Call<T>(Func<RaftClient<WorkerTable, WorkerCommand, WorkerResult>, Task<T>> request) =>
            Cluster.Await(Cluster.Invoke(clients["stranger"], services =>
                request((RaftClient<WorkerTable, WorkerCommand, WorkerResult>)
                    services.GetRequiredService<IRaftClient<WorkerTable, WorkerCommand, WorkerResult>>())));
    }

    private sealed class Sender : IHostedService
    {
        public TaskCompletionSource Stopped { get; } = new();

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            Stopped.SetResult();
            return Task.CompletedTask;
        }
    }

    private void AddReplicas(params string[] names)
    {
        foreach (var name in names) Add(name, raft => raft.AddJob<Report>("report", "0 3 * * *", configure: configure));
    }

    private void Add(string name, Action<RaftClusterBuilder> register)
    {
        clients[name] = Cluster.AddClient(name, services =>
            register(services.AddScoped(own => new Report(this, name, own.GetRequiredService<TimeProvider>())).AddRaftClient(_ => { })));
        fleet.Advance(1);
    }

    private void Restore(StorageBackup backup, bool isClone)
    {
        var state = NewCluster.Create(backup.State.Log, backup.State.CurrentTerm, new(1), Now, isClone, new SeededRandom(1).NextUInt64);
        foreach (var node in Cluster.Nodes) Cluster.Crash(node);
        Cluster.ReplaceCluster(new(1), backup with { State = state });
        foreach (var node in Cluster.Nodes) Cluster.Restart(node);
        fleet.Advance(60);
    }

    private void SkipTo(DateTimeOffset date)
    {
        Cluster.AdvanceWallClock(Durations.Max(date - Now, TimeSpan.Zero));
        fleet.Advance(7);
    }

    private void Skip(int hours, int seconds)
    {
        Cluster.AdvanceWallClock(TimeSpan.FromHours(hours));
        fleet.Advance(seconds);
    }

    private sealed class Report(JobTests test, string process, TimeProvider time) : IScheduledJob, ISingletonService
    {
        public Task ExecuteAsync(JobRun run, CancellationToken cancellationToken)
        {
            test.starts.Add((process, run));
            return test.work(process, time, cancellationToken);
        }

        public Task ExecuteAsync(long fencingToken, CancellationToken cancellationToken) =>
            ExecuteAsync(new JobRun(default, fencingToken), cancellationToken);
    }
}
