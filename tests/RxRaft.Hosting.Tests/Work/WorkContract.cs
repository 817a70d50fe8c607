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
using RxRaft.Testing;

namespace RxRaft.Hosting.Work;

public sealed class RunWhileLeaderTests : TaskContract
{
    protected override Task RunAsync(IServiceProvider services, CancellationToken end) =>
        services.GetRequiredService<RaftNode>().RunWhileLeaderAsync((_, stop) => WorkAsync(services, stop), end);
}

public sealed class RunWhileOwnerTests : TaskContract
{
    protected override Task RunAsync(IServiceProvider services, CancellationToken end) =>
        Join(services).RunWhileOwnerAsync((_, stop) => WorkAsync(services, stop), end);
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
        raft.AddLeaderService<Service>().Services.AddScoped(services => new Service(stop => WorkAsync(services, stop)));

    protected override Task RunAsync(IServiceProvider services, CancellationToken end) => Task.CompletedTask;

    private sealed class Service(Func<CancellationToken, Task> work) : ILeaderService
    {
        public Task ExecuteAsync(long fencingToken, CancellationToken leadershipLost) => work(leadershipLost);
    }
}

public sealed class WhileLeaderTests : WorkContract
{
    protected override Task RunAsync(IServiceProvider services, CancellationToken end) =>
        services.GetRequiredService<RaftNode>().WhileLeader(_ => Observe(services)).ForEachAsync(_ => { }, end);
}

public sealed class WhileOwnerTests : WorkContract
{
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
}

/// <summary>The rules that hold for all work under a lease. One node runs it, as the leader or on the only partition.</summary>
public abstract class WorkContract : IDisposable
{
    protected static readonly NodeId Node = new(1);

    private readonly List<SimulationEvent.Logged> errors = [];
    private Func<TimeProvider, Task?> behave = _ => null;
    private SimulatedCluster? cluster;
    private int running;

    protected SimulatedCluster Cluster => cluster!;

    /// <summary>The times of the starts.</summary>
    protected List<TimeSpan> Starts { get; } = [];

    protected string Alarms => string.Concat(Cluster[Node].Status.Alarms.Select(alarm => alarm.Message));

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
        Assert.Equal(7, errors.Count(error => error.Exception is FormatException));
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
    [InlineData(0), InlineData(30)]
    public void Work_that_keeps_failing_raises_an_alarm_until_it_has_run_for_a_while(int secondsPerRun)
    {
        var isBroken = true;
        Start(time => isBroken ? FailAsync(time) : null);

        Advance(9);
        Assert.Equal("", Alarms);
        Advance(45 + 3 * secondsPerRun);
        Assert.Contains("keeps failing", Alarms, StringComparison.Ordinal);
        Assert.Equal((HealthStatus.Degraded, HealthStatus.Healthy), (Check("raft-ready"), Check("raft-live")));

        isBroken = false;
        Advance(26 + 2 * secondsPerRun);
        Assert.Equal(("", 1), (Alarms, running));

        async Task FailAsync(TimeProvider time)
        {
            await Task.Delay(TimeSpan.FromSeconds(secondsPerRun), time);
            throw new TimeoutException();
        }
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
        Assert.Empty(errors);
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

    protected static WorkerGroup Join(IServiceProvider services) => services.GetRequiredService<RaftWorkers>().Join("g", partitions: 1);

    protected virtual void Register(RaftBuilder raft) { }

    /// <summary>Runs the work from a hosted service.</summary>
    protected abstract Task RunAsync(IServiceProvider services, CancellationToken end);

    protected async Task WorkAsync(IServiceProvider services, CancellationToken stop)
    {
        var time = services.GetRequiredService<TimeProvider>();
        Starts.Add(Cluster.Now);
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

    protected IObservable<Unit> Observe(IServiceProvider services) =>
        Observable.FromAsync(stop => WorkAsync(services, stop), Scheduler.Immediate);

    /// <param name="run">Returns what a run does; null to work until it is cancelled.</param>
    protected void Start(Func<TimeProvider, Task?> run)
    {
        behave = run;
        cluster = new(SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithServices(Add, failOnExceptions: false), new TestScheduler());
        cluster.Events.OfType<SimulationEvent.Logged>().Where(line => line.Level == "Error").Subscribe(errors.Add);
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

    private sealed class Job(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }
}
