using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft.Coordination;
using RxRaft.Testing;

namespace RxRaft.Hosting.Work;

public sealed class RunWhileLeaderTests : TaskContract
{
    protected override Task RunAsync(IServiceProvider services, CancellationToken end) =>
        services.GetNode().RunWhileLeaderAsync(
            (context, stop) => WorkAsync(services, context.ReportProgress, stop), ProgressTimeout, end);
}

public sealed class RunWhileOwnerTests : TaskContract
{
    protected override Task RunAsync(IServiceProvider services, CancellationToken end) =>
        Join(services).RunWhileOwnerAsync((context, stop) => WorkAsync(services, context.ReportProgress, stop), end);
}

public sealed class LeaderServiceTests : TaskContract
{
    [Fact]
    public void Service_that_ignores_its_token_does_not_use_up_the_shutdown_timeout()
    {
        Start(_ => new TaskCompletionSource().Task);
        Advance(1);

        Cluster.Stop(Node);
        Advance(8);

        Assert.False(Cluster.IsRunning(Node));
    }

    protected override void Register(RaftBuilder raft) =>
        raft.AddLeaderService<Service>(ProgressTimeout).Services.AddScoped(CreateService);

    protected override Task RunAsync(IServiceProvider services, CancellationToken end) => Task.CompletedTask;
}

public sealed class SingletonServiceTests : TaskContract
{
    protected override void Register(RaftBuilder raft) =>
        raft.AddSingletonService<Service>(OnLeaseLost.Restart, "s", work => work.ProgressTimeout = ProgressTimeout)
            .Services.AddScoped(CreateService);

    protected override Task RunAsync(IServiceProvider services, CancellationToken end) => Task.CompletedTask;
}

public sealed class WhileLeaderTests : WorkContract
{
    protected override Task RunAsync(IServiceProvider services, CancellationToken end) =>
        services.GetNode().WhileLeader(_ => Observe(services)).ForEachAsync(_ => { }, end);
}

[Trait(Category.Name, Category.Integration)]
public sealed class WhileOwnerTests : WorkContract
{
    [Fact]
    public void Progress_timeout_continues_after_the_work_has_completed()
    {
        ProgressTimeout = TimeSpan.FromSeconds(20);
        Start(_ => Task.CompletedTask);

        Advance(22);

        Assert.Equal(2, Starts.Count);
    }

    protected override Task RunAsync(IServiceProvider services, CancellationToken end) =>
        Join(services).WhileOwner(_ => Observe(services)).ForEachAsync(_ => { }, end);
}

/// <summary>The further rules for work that is a task. A subscription cannot ignore its end.</summary>
public abstract class TaskContract : WorkContract
{
    [Fact]
    public void Run_that_ignores_its_cancellation_is_reported_and_never_overlaps_with_the_next()
    {
        var call = new TaskCompletionSource();
        Start(_ => Starts.Count == 1 ? call.Task : null);

        LoseAndRegainLease();
        Advance(40);

        Assert.Single(Starts);
        Assert.Contains("cancellation", Alarms, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Unhealthy, Check("raft-live"));

        Cluster.Invoke(Node, _ => call.SetResult());
        Advance(6);
        Assert.Equal((2, "", HealthStatus.Healthy), (Starts.Count, Alarms, Check("raft-live")));
    }

    [Fact]
    public void Failure_cancels_only_the_token_of_its_own_run()
    {
        Start(_ => Starts.Count == 1 ? throw new FormatException() : null);

        Advance(2);

        Assert.Equal([true, false], Tokens.Select(token => token.IsCancellationRequested));
    }

    [Fact]
    public void Token_of_a_run_that_has_returned_is_cancelled_with_the_lease()
    {
        Start(_ => Task.CompletedTask);
        Advance(1);
        Assert.False(Tokens[0].IsCancellationRequested);

        LoseAndRegainLease();

        Assert.True(Tokens[0].IsCancellationRequested);
    }

    [Fact]
    public void Progress_timeout_restarts_only_work_that_has_stopped_reporting()
    {
        ProgressTimeout = TimeSpan.FromSeconds(20);
        Start(_ => null);
        for (var round = 0; round < 4; round++)
        {
            Advance(19);
            ReportProgress();
        }

        Assert.Single(Starts);
        Advance(20 + 1 + 20 + 2 + 20 + 4.5);
        Assert.Equal(4, Starts.Count);
        Assert.Contains("with a progress timeout", Alarms, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Progress_timeout_continues_after_the_work_has_returned()
    {
        ProgressTimeout = TimeSpan.FromSeconds(20);
        Start(_ => Task.CompletedTask);

        Advance(70);

        Assert.Equal([0, 21, 43, 67], Starts.Select(start => Math.Round((start - Starts[0]).TotalSeconds)));
        Assert.Contains("with a progress timeout", Alarms, StringComparison.Ordinal);
    }

    [Fact]
    public void Host_does_not_wait_for_the_progress_timeout_of_work_that_has_returned()
    {
        ProgressTimeout = TimeSpan.FromSeconds(20);
        Start(_ => Task.CompletedTask);

        Cluster.Stop(Node);
        Advance(1);

        Assert.False(Cluster.IsRunning(Node));
    }

    protected Service CreateService(IServiceProvider services) =>
        new(stop => WorkAsync(services, services.GetRequiredService<WorkContext>().ReportProgress, stop));

    protected sealed class Service(Func<CancellationToken, Task> work) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work(stoppingToken);
    }
}

/// <summary>The rules that hold for all work under a lease. One node runs it, as the leader or on the only partition.</summary>
public abstract class WorkContract : IDisposable
{
    protected static readonly NodeId Node = new(1);

    private readonly List<SimulationEvent.Logged> lines = [];
    private Action reportProgress = () => { };
    private Func<TimeProvider, Task?> behave = _ => null;
    private SimulatedCluster? cluster;
    private int running;

    protected SimulatedCluster Cluster => cluster!;

    /// <summary>The times of the starts.</summary>
    protected List<TimeSpan> Starts { get; } = [];

    /// <summary>The cancellation token of each run.</summary>
    protected List<CancellationToken> Tokens { get; } = [];

    protected string Alarms => string.Concat(Cluster[Node].Status.Alarms.Select(alarm => alarm.Message));

    protected TimeSpan? ProgressTimeout { get; set; }

    private IEnumerable<SimulationEvent.Logged> Errors => lines.Where(line => line.Level == "Error");

    public void Dispose()
    {
        cluster?.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Run_that_fails_is_logged_and_starts_again_after_growing_backoffs()
    {
        Start(_ => throw new FormatException());

        Advance(36);

        Assert.Equal([0, 1, 3, 7, 15, 25, 35], Starts.Select(start => Math.Round((start - Starts[0]).TotalSeconds)));
        Assert.Equal(7, Errors.Count(error => error.Exception is FormatException));
        Assert.True(Cluster.IsRunning(Node));
    }

    [Fact]
    public void Timeout_within_the_work_is_a_failure_like_any_other()
    {
        Start(_ => Starts.Count == 1 ? throw new TaskCanceledException() : null);

        Advance(2);

        Assert.Equal((2, 1), (Starts.Count, running));
    }

    [Theory]
    [InlineData(0, false), InlineData(100, false), InlineData(0, true)]
    [Trait(Category.Name, Category.Slow)]
    public void Work_that_keeps_failing_has_an_alarm_until_it_makes_progress(int secondsPerRun, bool reportsProgress)
    {
        var isBroken = true;
        Start(time => isBroken ? FailAfterAsync(secondsPerRun, time) : null);

        Advance(34);
        Assert.Equal("", Alarms);
        Advance(5 + 3 * secondsPerRun);
        Assert.Contains("keeps failing", Alarms, StringComparison.Ordinal);
        Assert.Equal((HealthStatus.Degraded, HealthStatus.Healthy), (Check("raft-ready"), Check("raft-live")));

        isBroken = false;
        var earlierStarts = Starts.Count;
        Cluster.RunUntil(_ => Starts.Count > earlierStarts, TimeSpan.FromSeconds(11 + secondsPerRun));
        Advance(reportsProgress ? 1 : 179);
        Assert.NotEqual("", Alarms);
        if (reportsProgress) ReportProgress();
        Advance(4);
        Assert.Equal(("", 1), (Alarms, running));
    }

    /// <remarks>As when a proxy ends its connection each minute.</remarks>
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Work_that_makes_progress_between_its_failures_is_healthy()
    {
        Start(async time =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), time);
            reportProgress();
            await FailAfterAsync(59, time);
        });

        Assert.False(Cluster.TryRunUntil(_ => Alarms != "", TimeSpan.FromMinutes(6)));
        Assert.Equal([0, 61, 122, 183, 244, 305], Starts.Select(start => Math.Round((start - Starts[0]).TotalSeconds)));
    }

    [Fact]
    public void Log_says_where_work_starts_and_why_it_ends()
    {
        Start(_ => null);

        LoseAndRegainLease();

        Assert.Collection(
            lines.Select(line => line.Message).Where(line => line.StartsWith("The work of", StringComparison.Ordinal)),
            line => Assert.Matches(@"starts in this process with the token \d+, because (this node leads|the cluster has assigned)", line),
            line => Assert.Matches("has ended in this process, because this (node|process) has lost (its|the leader's) lease", line),
            line => Assert.Contains("starts in this process", line, StringComparison.Ordinal));
    }

    [Fact]
    public void Run_that_returns_is_not_started_again_under_the_same_lease()
    {
        Start(_ => Task.CompletedTask);

        Advance(60);

        Assert.Equal((1, ""), (Starts.Count, Alarms));
    }

    [Fact]
    public void Run_ends_with_the_lease_and_starts_again_with_the_next()
    {
        Start(_ => null);

        LoseAndRegainLease();

        Assert.Equal((2, 1), (Starts.Count, running));
        Assert.Empty(Errors);
    }

    [Fact]
    public void Host_does_not_wait_for_the_end_of_a_backoff()
    {
        Start(_ => throw new FormatException());
        Advance(16);

        Cluster.Stop(Node);
        Advance(1);

        Assert.Equal((false, 5), (Cluster.IsRunning(Node), Starts.Count));
    }

    protected WorkerGroup Join(IServiceProvider services) =>
        services.GetRequiredService<RaftWorkers>().Join("g", partitions: 1, configure: work => work.ProgressTimeout = ProgressTimeout);

    protected void ReportProgress() => Cluster.Invoke(Node, _ => reportProgress());

    protected virtual void Register(RaftBuilder raft) { }

    /// <summary>Runs the work from a hosted service.</summary>
    protected abstract Task RunAsync(IServiceProvider services, CancellationToken end);

    protected async Task WorkAsync(IServiceProvider services, Action report, CancellationToken stop)
    {
        reportProgress = report;
        var time = services.GetRequiredService<TimeProvider>();
        Starts.Add(Cluster.Now);
        Tokens.Add(stop);
        running++;
        try
        {
            await (behave(time) ?? Task.Delay(Timeout.InfiniteTimeSpan, time, stop));
        }
        finally
        {
            running--;
        }
    }

    protected IObservable<Unit> Observe(IServiceProvider services) => Observable.Create<Unit>(observer => Observable
        .FromAsync(stop => WorkAsync(services, () => observer.OnNext(Unit.Default), stop), Scheduler.Immediate)
        .Subscribe(_ => { }, observer.OnError, observer.OnCompleted));

    /// <param name="run">Returns what a run does; null to work until it is cancelled.</param>
    protected void Start(Func<TimeProvider, Task?> run)
    {
        behave = run;
        cluster = new(SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithServices(Add, failOnExceptions: false), new TestScheduler());
        cluster.Events.OfType<SimulationEvent.Logged>().Subscribe(lines.Add);
        Assert.True(cluster.Start().TryRunUntil(_ => Starts.Count > 0, TimeSpan.FromSeconds(10)));

        void Add(NodeId node, IServiceCollection services)
        {
            Register(services.AddRaft(_ => { }).AddWorkers());
            services.AddHostedService(provider => new Job(end => RunAsync(provider, end)));
            services.AddHealthChecks().AddRaftReadiness().AddRaftLiveness(maxStoppingTime: TimeSpan.FromSeconds(30));
        }
    }

    protected void LoseAndRegainLease()
    {
        Cluster.Pause(Node, TimeSpan.FromSeconds(9.5));
        Advance(14);
    }

    protected void Advance(double seconds) => Cluster.RunFor(TimeSpan.FromSeconds(seconds));

    protected HealthStatus Check(string name) => Cluster
        .Await(Cluster.Invoke(Node, services => services.GetRequiredService<HealthCheckService>().CheckHealthAsync())).Entries[name].Status;

    private static async Task FailAfterAsync(int seconds, TimeProvider time)
    {
        await Task.Delay(TimeSpan.FromSeconds(seconds), time);
        throw new TimeoutException();
    }

    private sealed class Job(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }
}
