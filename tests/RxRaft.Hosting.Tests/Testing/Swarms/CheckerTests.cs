using System.IO;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RxRaft.Testing;
using static RxRaft.Hosting.Swarms.CounterSwarm;

namespace RxRaft.Hosting.Swarms;

/// <summary>Each rule of the checkers can fail.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class CheckerTests
{
    private static readonly Fault Leak = MakeLasting(new("leak", _ => { }));

    [Fact]
    public void Always_fails_as_soon_as_it_is_false() => Assert.Equal(
        7 * Second,
        AssertBreaks(RuleKind.Safety, "early", swarm => swarm.WithCounter().Always("early", () => swarm.Now < 7 * Second)).At);

    [Fact]
    public void Condition_that_throws_breaks_its_rule() =>
        AssertBreaks(RuleKind.Safety, "reads", swarm => swarm.WithCounter().Always("reads", () => throw new IOException()));

    [Fact]
    public void Assertion_of_a_request_ends_the_run() => AssertBreaks(RuleKind.Safety, "small", swarm =>
        swarm.WithCounter().WithRequests(async services => swarm.Assert("small", await IncrementAsync(services) < 3)));

    [Fact]
    public void Assertion_of_the_test_framework_is_no_failed_request() =>
        AssertBreaks(RuleKind.Safety, "the assertions of requests hold", swarm =>
            swarm.WithCounter().With(Leak).WithRequests(async services => Assert.NotEqual(55, await IncrementAsync(services))));

    [Fact]
    public void Request_must_not_throw_without_a_fault() =>
        AssertBreaks(RuleKind.Liveness, "requests succeed while nothing fails", swarm =>
            swarm.WithCounter().WithRequests(async services => _ = 1 / (await IncrementAsync(services) - 9)));

    [Fact]
    public void Fault_that_throws_is_a_failure() => AssertBreaks(RuleKind.Safety, "the code of the test does not throw", swarm =>
        swarm.WithCounter().With(new Fault("clumsy", _ => throw new IOException())));

    [Fact]
    public void Description_that_throws_does_not_hide_its_rule() =>
        AssertBreaks(RuleKind.Safety, "never", swarm => swarm.WithCounter().Always("never", () => false, () => throw new IOException()));

    [Fact]
    public void Leader_work_that_always_fails_keeps_its_alarm() =>
        AssertBreaks(RuleKind.Monitoring, "the remedy for LeaderWorkFailing works", swarm =>
            swarm.WithCounter(register: raft => raft.AddLeaderService<FailingLeader>()).AllowErrors(nameof(IOException)));

    [Fact]
    public void Eventually_may_be_false_during_the_faults_and_within_its_limit() =>
        Swarm.Run(seed: 1, swarm => swarm.WithCounter().Eventually("late", () => swarm.Now > 100 * Second, within: 45 * Second));

    [Fact]
    public void Work_that_waits_for_the_end_of_all_faults_is_no_progress() => AssertBreaks(RuleKind.Liveness, "dry", swarm =>
        swarm.WithCounter().With(Leak).Eventually("dry", () => IsCalm(swarm), within: 200 * Second));

    [Fact]
    public void Promptly_applies_from_the_start() => AssertBreaks(RuleKind.Liveness, "soon", swarm =>
        swarm.WithCounter().Promptly("soon", () => swarm.Now > 20 * Second, within: 5 * Second));

    [Fact]
    public void Promptly_does_not_count_an_outage() =>
        Swarm.Run(seed: 1, swarm => swarm.WithCounter().With(Faults.Outage).Promptly("calm", () => IsCalm(swarm), within: Second));

    [Fact]
    public void Eventually_must_keep_holding() => AssertBreaks(RuleKind.Liveness, "goes on", swarm =>
        swarm.WithCounter().Eventually("goes on", () => swarm.Now < 70 * Second, within: 30 * Second));

    [Fact]
    public void Request_that_hangs_is_no_progress() => AssertBreaks(RuleKind.Liveness, "requests are answered", swarm =>
        swarm.WithCounter().WithRequests(_ => new TaskCompletionSource().Task));

    [Fact]
    public void Host_that_cannot_start_is_reported_with_its_error()
    {
        var failure = AssertBreaks(RuleKind.Liveness, "the application starts", swarm =>
            swarm.WithCounter(register: raft => raft.Services.AddHostedService<Failing>(_ => throw new IOException("no database"))));

        Assert.Equal("S1 has ended after IOException: no database", failure.Detail);
    }

    [Fact]
    public void Slow_crash_loop_is_reported_with_its_error()
    {
        var failure = AssertBreaks(RuleKind.Liveness, "healthy processes keep running", swarm =>
            swarm.WithCounter(register: raft => raft.Services.AddHostedService<Failing>()));

        Assert.EndsWith("S1 has ended after IOException: broken", failure.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Log_stops_growing_without_requests() =>
        Swarm.Run(seed: 1, swarm => swarm.WithCounter().WithRequests(IncrementAsync).WithIdleEnd(() => { }));

    [Fact]
    public void Idle_log_must_not_grow() => AssertBreaks(RuleKind.Liveness, "an idle log stops growing", swarm =>
        swarm.WithCounter(register: raft => raft.Services.AddHostedService<Restless>()).WithIdleEnd(() => { }));

    [Theory]
    [InlineData("The Roof leaks", 0)]
    [InlineData("It is not waterproof", 1)]
    public void Broken_promise_needs_a_report_that_names_its_subject(string report, int failures)
    {
        var result = Swarm.Evaluate(seed: 1, swarm => swarm
            .WithCounter(register: raft => AddCheck(raft, () => IsCalm(swarm) ? null : report))
            .With(Leak)
            .HoldsOrIsReported("dry", () => IsCalm(swarm), subject: "roof"));

        Assert.Equal(Enumerable.Repeat((RuleKind.Monitoring, "dry"), failures), result.Failures.Select(one => (one.Kind, one.Rule)));
    }

    [Fact]
    public void Report_must_not_outlast_its_fault() =>
        AssertBreaks(RuleKind.Monitoring, "nothing is reported when nothing is wrong", swarm =>
            swarm.WithCounter(register: raft => AddCheck(raft, () => swarm.Incidents is [] ? null : "It has leaked")).With(Leak));

    [Fact]
    public void Unhealthy_voter_must_be_reported() => AssertBreaks(RuleKind.Monitoring, "an unhealthy voter is reported", swarm =>
        swarm.WithCounter(nodes: 3).With(MakeLasting(new("secret", incident => incident.MustBeReported = true) { Targets = _ => true })));

    [Fact]
    public void Process_whose_commands_fail_must_not_be_healthy()
    {
        var result = Swarm.Evaluate(seed: 1, swarm =>
            swarm.WithCounter().WithRequests(_ => throw new RaftRequestException(RequestFailure.Unknown, "timed out")));

        Assert.Contains("a process that the cluster does not serve says so", result.Failures.Select(failure => failure.Rule));
    }

    [Fact]
    public void Remedy_ends_an_alarm()
    {
        var result = Swarm.Evaluate(seed: 1, swarm => swarm.WithCounter(nodes: 3).With(MakeLasting(Faults.WrongClock)));

        Assert.Contains(AlarmKind.WallClockDisagrees, result.Alarms);
        Assert.Empty(result.Failures);
    }

    [Fact]
    public void Remedy_that_misses_the_cause_is_reported() =>
        AssertBreaks(RuleKind.Monitoring, "the remedy for WallClockDisagrees works", swarm =>
            swarm.WithCounter(nodes: 3).With(MakeLasting(Faults.WrongClock with { Alarms = [] })));

    [Fact]
    public void Alarm_needs_its_cause() => AssertBreaks(RuleKind.Monitoring, "LowDiskSpace has a cause", swarm =>
        swarm.WithCounter().With(MakeLasting(new("false alarm", incident =>
        {
            SetDiskAlarm(incident, "The disk is full");
            incident.OnEnd(() => SetDiskAlarm(incident, null));
        })
        {
            Alarms = [AlarmKind.LowDiskSpace],
        })));

    [Fact]
    public void Any_fault_that_blocks_the_state_machine_is_a_cause_of_its_alarm()
    {
        var result = Swarm.Evaluate(seed: 1, swarm => swarm.WithCounter(nodes: 3).WithRequests(IncrementAsync)
            .With(MakeLasting(new("slow command", MachineFaults.StallApply) { Targets = process => process.IsNode })));

        Assert.Contains(AlarmKind.StateMachineStalled, result.Alarms);
        Assert.DoesNotContain("StateMachineStalled has a cause", result.Failures.Select(failure => failure.Rule));
    }

    [Fact]
    public void Other_reports_do_not_stand_in_for_an_alarm() => AssertBreaks(RuleKind.Monitoring, "LowDiskSpace is raised", swarm =>
        swarm.WithCounter(nodes: 3).With(MakeLasting(new("silent shortage", incident =>
        {
            MachineFaults.FillDisk(incident, DiskSpace.Low);
            incident.OnTick = () => SetDiskAlarm(incident, null);
        })
        {
            Targets = process => process.Name == "S1",
        })));

    [Theory]
    [InlineData(true), InlineData(false)]
    [Trait(Category.Name, Category.Slow)]
    public void Readiness_status_and_can_stop_must_agree_with_the_faults(bool areTooGood)
    {
        // The checker knows a partition by its name.
        Fault pretended = new(Faults.Partition.Name, _ => { }) { Targets = process => process.Name == "S1" };
        Fault secret = new("secret", incident => incident.Cluster.Network.IsolateNode(new(1)));

        var result = Swarm.Evaluate(seed: 1, swarm => swarm.WithCounter(nodes: 3).With(areTooGood ? MakeLasting(pretended) : secret));

        var rules = result.Failures.Select(failure => failure.Rule);
        Assert.All(["readiness is correct", "the status is correct", "can-stop is correct"], rule => Assert.Contains(rule, rules));
    }

    [Fact]
    public void Shutdown_must_not_need_its_timeout() => AssertBreaks(RuleKind.Liveness, "a shutdown ends", swarm =>
        swarm.WithCounter(register: raft => raft.Services.AddHostedService<Endless>()).With(Faults.FullRestart));

    private static void SetDiskAlarm(Incident incident, string? message) =>
        incident.Cluster[new(1)].Runtime.Report(new Input.AlarmChanged(AlarmKind.LowDiskSpace, Optional(message)));

    private static bool IsCalm(Swarm swarm) => !swarm.Incidents.Any(incident => incident.IsActive);

    private static void AddCheck(RaftBuilder raft, Func<string?> findProblem) => raft.Services.AddHealthChecks()
        .AddCheck("house", () => findProblem() is { } problem ? HealthCheckResult.Degraded(problem) : HealthCheckResult.Healthy());

    private sealed class Failing(TimeProvider time) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Delay(25 * Second, time, stoppingToken);
            throw new IOException("broken");
        }
    }

    private sealed class Endless : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => new TaskCompletionSource().Task;
    }

    private sealed class FailingLeader : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => throw new IOException();
    }

    private sealed class Restless(IScheduler scheduler, IServiceProvider services) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            scheduler.SchedulePeriodic(10 * Second, () => IncrementAsync(services));
            return Task.CompletedTask;
        }
    }
}
