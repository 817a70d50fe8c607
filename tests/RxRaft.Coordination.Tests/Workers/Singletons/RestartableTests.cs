using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>A hosted service with <see cref="OnLeaseLost.Restart"/> has a new instance for each run, in one process at a time.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class RestartableTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly WorkerFleet fleet = new();
    private readonly List<string> rounds = [], events = [];
    private string? brokenStep;

    public static TheoryData<string> Kinds => [nameof(Poller), nameof(Ticker), nameof(Subscriber)];

    public void Dispose() => fleet.Dispose();

    [Theory, MemberData(nameof(Kinds))]
    public void Service_works_only_in_its_owner_also_after_a_lost_lease(string kind)
    {
        var first = Add("a", kind);
        Add("b", kind);
        Assert.Equal("a", FindWorkers());

        fleet.Cluster.Isolate(first);
        fleet.Advance(20);
        fleet.Cluster.Reconnect(first);

        Assert.Equal("b", FindWorkers());
    }

    [Fact]
    public void Each_ownership_has_a_new_instance_with_a_higher_token()
    {
        var only = Add("a", nameof(Poller));
        fleet.Cluster.Isolate(only);
        fleet.Advance(20);
        fleet.Cluster.Reconnect(only);
        fleet.Advance(20);

        Assert.Equal(["created", "disposed", "created"], events.Select(one => one.Split(' ')[0]));
        Assert.True(string.CompareOrdinal(events[0], events[2]) < 0, string.Join(", ", events));
    }

    [Fact]
    public void Exception_in_ExecuteAsync_restarts_the_service_and_raises_the_alarm_but_does_not_stop_the_host()
    {
        brokenStep = "round";
        var only = Add("a", nameof(Poller));

        fleet.Advance(90);
        Assert.Contains(nameof(FormatException), fleet.Alarm, StringComparison.Ordinal);
        Assert.True(fleet.Cluster.IsRunning(only));

        brokenStep = null;
        fleet.Advance(30);
        Assert.Equal(("a", ""), (FindWorkers(), fleet.Alarm));
    }

    [Theory]
    [InlineData(null), InlineData("stopping"), InlineData("stop")]
    public void All_phases_run_in_the_order_of_the_host_although_one_throws(string? broken)
    {
        brokenStep = broken;
        var only = Add("a", nameof(Phases));

        fleet.Cluster.Stop(only);
        fleet.Advance(5);

        Assert.Equal("starting start started stopping stop stopped", string.Join(' ', events));
    }

    [Fact]
    public void Service_whose_start_has_failed_is_stopped()
    {
        brokenStep = "start";

        Add("a", nameof(Phases));

        Assert.Equal("starting start stopping stop stopped", string.Join(' ', events.Take(5)));
    }

    [Fact]
    public void Failed_start_is_reported_although_StopAsync_never_returns()
    {
        brokenStep = "start";

        Add("a", nameof(Drainer));
        fleet.Advance(60);

        Assert.NotEqual("", fleet.Alarm);
        Assert.Equal(["start", "stop"], events);
    }

    [Theory]
    [InlineData(false, "start stop drained bus"), InlineData(true, "start stop")]
    public void Service_drains_before_earlier_services_stop_but_not_without_its_lease(bool losesLease, string expected)
    {
        var only = Add("a", nameof(Drainer));

        if (losesLease) fleet.Cluster.Isolate(only);
        else fleet.Cluster.Stop(only);
        fleet.Advance(20);

        Assert.Equal(expected, string.Join(' ', events));
    }

    [Fact]
    public void Work_that_outlasts_its_StopAsync_is_not_started_again()
    {
        Add("a", nameof(Deaf), progressTimeout: 5 * Second);

        fleet.Advance(90);
        Assert.Equal(["start", "stop has returned"], events);

        fleet.Advance(30);
        Assert.Equal(["start", "stop has returned", "end", "start"], events);
    }

    [Theory]
    [InlineData("type"), InlineData("factory"), InlineData("opaque factory"), InlineData("decorated")]
    public void Type_that_is_also_hosted_fails_the_start(string registration)
    {
        var builder = CreateBuilder();
        _ = registration switch
        {
            "type" => builder.Services.AddHostedService<Idle>(),
            "factory" => builder.Services.AddHostedService(_ => new Idle()),
            "opaque factory" => builder.Services.AddSingleton<IHostedService>(_ => new Idle()),
            _ => builder.Services.AddKeyedSingleton<IHostedService, Idle>("original"),
        };
        using var host = builder.Build();

        Assert.Contains("remove AddHostedService<Idle>", Assert.Throws<InvalidOperationException>(host.Start).Message);
    }

    [Fact]
    public void Type_with_one_instance_for_the_process_fails_the_start()
    {
        var builder = CreateBuilder();
        builder.Services.AddSingleton<Idle>();
        using var host = builder.Build();

        Assert.Contains("remove AddSingleton<Idle>", Assert.Throws<InvalidOperationException>(host.Start).Message);
    }

    private static HostApplicationBuilder CreateBuilder()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaftClient(options => (options.Cluster, options.Addresses) = ("a", ["127.0.0.1:1"]))
            .AddSingletonService<Idle>(OnLeaseLost.Restart, "idle");
        return builder;
    }

    /// <summary>Returns the processes that work in the next seconds.</summary>
    private string FindWorkers()
    {
        fleet.Advance(20);
        rounds.Clear();
        fleet.Advance(5);
        return string.Concat(rounds.Distinct().Order());
    }

    private SimulatedClient Add(string name, string kind, TimeSpan? progressTimeout = null)
    {
        Action<WorkOptions> configure = work => work.ProgressTimeout = progressTimeout;
        var client = fleet.Cluster.AddClient(name, services =>
        {
            var raft = services.AddSingleton(new Replica(this, name)).AddRaftClient(_ => { }).AddWorkers();
            if (kind == nameof(Drainer)) services.AddHostedService<Bus>();
            _ = kind switch
            {
                nameof(Poller) => raft.AddSingletonService<Poller>(OnLeaseLost.Restart, "orders", configure),
                nameof(Ticker) => raft.AddSingletonService<Ticker>(OnLeaseLost.Restart, "orders", configure),
                nameof(Subscriber) => raft.AddSingletonService<Subscriber>(OnLeaseLost.Restart, "orders", configure),
                nameof(Drainer) => raft.AddSingletonService<Drainer>(OnLeaseLost.Restart, "orders", configure),
                nameof(Phases) => raft.AddSingletonService<Phases>(OnLeaseLost.Restart, "orders", configure),
                _ => raft.AddSingletonService<Deaf>(OnLeaseLost.Restart, "orders", configure),
            };
        });
        fleet.Advance(3);
        return client;
    }

    private sealed class Replica(RestartableTests test, string name)
    {
        public void Work()
        {
            if (test.brokenStep == "round") throw new FormatException();
            test.rounds.Add(name);
        }

        public Task Record(string step)
        {
            test.events.Add(step);
            return test.brokenStep == step ? throw new FormatException() : Task.CompletedTask;
        }
    }

    private sealed class Poller(Replica replica, TimeProvider time, WorkContext work) : BackgroundService
    {
        public override void Dispose()
        {
            replica.Record("disposed");
            base.Dispose();
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await replica.Record($"created {work.FencingToken:D20}");
            while (true)
            {
                await Task.Delay(Second, time, stoppingToken);
                replica.Work();
                work.ReportProgress();
            }
        }
    }

    private sealed class Ticker(Replica replica, TimeProvider time) : IHostedService
    {
        private ITimer? timer;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            timer = time.CreateTimer(_ => replica.Work(), state: null, Second, Second);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => timer!.DisposeAsync().AsTask();
    }

    /// <summary>Returns at once, as the consumers of most message queues do.</summary>
    private sealed class Subscriber(Replica replica, TimeProvider time) : BackgroundService
    {
        private ITimer? timer;

        public override void Dispose()
        {
            timer?.Dispose();
            base.Dispose();
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            timer = time.CreateTimer(_ => replica.Work(), state: null, Second, Second);
            return Task.CompletedTask;
        }
    }

    /// <summary>Ignores its token for 100 s.</summary>
    private sealed class Deaf(Replica replica, TimeProvider time) : BackgroundService
    {
        public override async Task StopAsync(CancellationToken cancellationToken)
        {
            await base.StopAsync(cancellationToken);
            await replica.Record("stop has returned");
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await replica.Record("start");
            await Task.Delay(100 * Second, time, CancellationToken.None);
            await replica.Record("end");
        }
    }

    /// <summary>Finishes its queue in <c>StopAsync</c>, before it lets the base class cancel the work.</summary>
    private sealed class Drainer(Replica replica, TimeProvider time) : BackgroundService
    {
        private readonly TaskCompletionSource closed = new(), never = new();

        public override async Task StartAsync(CancellationToken cancellationToken)
        {
            await replica.Record("start");
            await base.StartAsync(cancellationToken);
        }

        public override async Task StopAsync(CancellationToken cancellationToken)
        {
            await replica.Record("stop");
            closed.SetResult();
            await (ExecuteTask ?? never.Task);
            await base.StopAsync(cancellationToken);
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await closed.Task;
            await Task.Delay(3 * Second, time, stoppingToken);
            await replica.Record("drained");
        }
    }

    private sealed class Bus(Replica replica) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => replica.Record("bus");
    }

    private sealed class Phases(Replica replica) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => replica.Record("starting");

        public Task StartAsync(CancellationToken cancellationToken) => replica.Record("start");

        public Task StartedAsync(CancellationToken cancellationToken) => replica.Record("started");

        public Task StoppingAsync(CancellationToken cancellationToken) => replica.Record("stopping");

        public Task StopAsync(CancellationToken cancellationToken) => replica.Record("stop");

        public Task StoppedAsync(CancellationToken cancellationToken) => replica.Record("stopped");
    }

    private sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
