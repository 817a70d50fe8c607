using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>With <see cref="OnLeaseLost.Exit"/>, a service keeps the contract of a hosted one, and ends with its process.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class StartOnceTests : IDisposable
{
    private readonly WorkerFleet fleet = new();
    private readonly List<string> events = [], unhealthy = [], hanging = [];
    private readonly List<SimulationEvent.Logged> log = [];
    private readonly List<long> tokens = [];
    private string? brokenStep;

    public StartOnceTests() => Cluster.Events.OfType<SimulationEvent.Logged>().Subscribe(log.Add);

    private SimulatedCluster Cluster => fleet.Cluster;

    /// <summary>The replicas in which <see cref="First"/> has started, in that order.</summary>
    private string Starts => string.Concat(events.Where(one => one[2..] == "start First").Select(one => one[0]));

    public void Dispose() => fleet.Dispose();

    [Fact]
    public void Standby_constructs_and_disposes_its_service_but_neither_starts_nor_stops_it()
    {
        Add("a");
        Cluster.Stop(Add("b"));
        fleet.Advance(1);

        Assert.Equal(["b create First", "b dispose First"], events.Where(one => one[0] == 'b'));
    }

    [Fact]
    public void Services_stop_in_the_order_of_the_host_and_their_successors_start_after_its_disposal()
    {
        var active = Add("a", raft =>
        {
            raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop").Services.AddHostedService<Plain>();
            raft.AddSingletonService<Second>(OnLeaseLost.Exit, "shop");
        });
        Add("b", raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop").AddSingletonService<Second>(OnLeaseLost.Exit, "shop"));
        events.Clear();

        Cluster.Stop(active);
        fleet.Advance(6.5);

        Assert.Equal(
            "a stop Second, a stop Plain, a stop First, a dispose Second, a dispose Plain, a dispose First, b start First, b start Second",
            string.Join(", ", events));
    }

    [Theory, InlineData("cut"), InlineData("revoke"), InlineData("stop, cut"), InlineData("stop, revoke")]
    public void Process_without_its_lease_exits_before_the_successor_starts(string faults)
    {
        var active = Add("a", raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop").Services
            .AddHostedService(own => new Slow(own.GetRequiredService<TimeProvider>(), stopSeconds: 25)));
        Add("b");
        if (faults.StartsWith("stop", StringComparison.Ordinal)) Cluster.Stop(active);
        if (faults.EndsWith("cut", StringComparison.Ordinal)) Cluster.Isolate(active);
        else fleet.Revoke(active);

        Assert.True(Cluster.TryRunUntil(_ => Starts == "ab", TimeSpan.FromSeconds(11)));

        Assert.False(Cluster.IsRunning(active));
        Assert.StartsWith("This process exits", Assert.Single(log, line => line.Level is "Critical" or "Error").Message);
    }

    [Fact]
    public void Successor_of_a_killed_process_has_a_higher_token()
    {
        var active = Add("a");
        Add("b");

        Cluster.KillProcess(active);
        fleet.Advance(12);

        Assert.Equal("ab", Starts);
        Assert.True(tokens[1] > tokens[0]);
    }

    [Theory, InlineData(50, false), InlineData(1000, true)]
    [Trait(Category.Name, Category.Slow)]
    public void Successor_waits_for_a_slow_disposal_but_not_for_one_that_hangs(int seconds, bool exits)
    {
        var active = Add("a", raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop").Services
            .AddHostedService(own => new Slow(own.GetRequiredService<TimeProvider>(), disposalSeconds: seconds)));
        Add("b");

        Cluster.Stop(active);
        Assert.True(Cluster.TryRunUntil(_ => Starts == "ab", TimeSpan.FromSeconds(73)));

        Assert.False(Cluster.IsRunning(active));
        Assert.Equal(exits, log.Exists(line => line.Level == "Critical"));
    }

    [Fact]
    public void Slow_start_is_logged_and_does_not_use_up_the_progress_timeout_of_the_next_service()
    {
        var only = Add("a", raft => raft.AddSingletonService<Slow>(OnLeaseLost.Exit, "shop")
            .AddSingletonService<First>(OnLeaseLost.Exit, "shop", work => work.ProgressTimeout = TimeSpan.FromSeconds(3)).Services
            .AddScoped(own => new Slow(own.GetRequiredService<TimeProvider>(), startSeconds: 35)));

        fleet.Advance(45);

        Assert.Equal(("a", true), (Starts, Cluster.IsRunning(only)));
        Assert.Single(log, line => line.Message.StartsWith("The start of Slow", StringComparison.Ordinal));
    }

    [Fact]
    public void Outage_ends_only_the_active_replica_and_only_once()
    {
        var (active, standby) = (Add("a"), Add("b"));
        Cluster.Schedule(TimeSpan.FromSeconds(12), () => Cluster.Restart(active));

        fleet.InterruptCluster(seconds: 60);
        fleet.Advance(15);

        Assert.True(Cluster.IsRunning(active) && Cluster.IsRunning(standby));
        Assert.Equal(2, Starts.Length);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Exits_in_repeated_outages_are_no_crash_loop()
    {
        var only = Add("a");
        for (var outage = 1; outage <= 9; outage++)
        {
            fleet.InterruptCluster(seconds: 12);
            Cluster.Restart(only);
            fleet.Advance(6);

            Assert.Equal((1 + outage, ""), (Starts.Length, fleet.Alarm));
        }
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Exits_after_network_partitions_get_no_crash_loop_backoff_but_raise_the_alarm()
    {
        var only = Add("a", raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop")
            .AddSingletonService<Second>(OnLeaseLost.Exit, "shop"));
        for (var exit = 1; exit <= 9; exit++)
        {
            Cluster.Isolate(only);
            fleet.Advance(15);
            Cluster.Reconnect(only);
            Cluster.Restart(only);
            fleet.Advance(4);

            Assert.Equal(1 + exit, Starts.Length);
        }

        Assert.Contains(CrashLoop.Error, fleet.Alarm, StringComparison.Ordinal);
    }

    [Fact]
    public void Successor_waits_for_what_the_container_disposes_of_last()
    {
        var active = Add("a", raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop").Services
            .AddSingleton(own => new Slow(own.GetRequiredService<TimeProvider>(), disposalSeconds: 20))
            .Insert(0, ServiceDescriptor.Singleton<IHostedService>(own => own.GetRequiredService<Slow>())));
        Add("b");

        Cluster.Stop(active);
        Assert.True(Cluster.TryRunUntil(_ => Starts == "ab" || !Cluster.IsRunning(active), TimeSpan.FromSeconds(60)));
        Assert.Equal("a", Starts);

        fleet.Advance(0.5);
        Assert.Equal("ab", Starts);
        Assert.DoesNotContain(log, line => line.Level is "Critical" or "Error");
    }

    [Fact]
    public void New_leader_or_replica_changes_nothing()
    {
        void Register(RaftBuilder raft) =>
            raft.AddSingletonService<First>(OnLeaseLost.Exit, "x").AddSingletonService<First>(OnLeaseLost.Exit, "y");
        var active = Add("a", Register);

        Add("b", Register);
        Cluster.PowerOff(fleet.Leader);
        fleet.Advance(30);

        Assert.Equal(("aa", true), (Starts, Cluster.IsRunning(active)));
    }

    [Theory, InlineData("create"), InlineData("start"), InlineData("round")]
    public void Exception_ends_the_host(string step)
    {
        brokenStep = step;

        var only = Add("a");
        fleet.Advance(5);

        Assert.False(Cluster.IsRunning(only));
        Assert.Contains(log, line => line.Exception is FormatException);
    }

    [Fact]
    public void Host_that_ignores_exceptions_continues()
    {
        brokenStep = "round";

        var only = Add("a", raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop").Services
            .Configure<HostOptions>(host => host.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore));
        fleet.Advance(20);

        Assert.Equal(("a", true), (Starts, Cluster.IsRunning(only)));
        Assert.Single(log, line => line.Exception is FormatException);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Service_that_ends_one_host_after_the_other_raises_the_alarm()
    {
        brokenStep = "round";
        SimulatedClient[] replicas = [Add("a"), Add("b")];
        for (var second = 0; second < 70; second++)
        {
            foreach (var ended in replicas.Where(replica => !Cluster.IsRunning(replica))) Cluster.Restart(ended);
            fleet.Advance(1);
        }

        Assert.Contains(nameof(FormatException), fleet.Alarm, StringComparison.Ordinal);
    }

    [Fact]
    public void Progress_timeout_stops_the_host_although_another_service_makes_progress()
    {
        var only = Add("a", raft => raft
            .AddSingletonService<First>(OnLeaseLost.Exit, "shop", work => work.ProgressTimeout = TimeSpan.FromSeconds(3))
            .AddSingletonService<Second>(OnLeaseLost.Exit, "shop", work => work.ProgressTimeout = TimeSpan.FromSeconds(20)));

        fleet.Advance(15);
        Assert.True(Cluster.IsRunning(only));

        fleet.Advance(10);
        Assert.False(Cluster.IsRunning(only));
    }

    [Fact]
    public void Unhealthy_replica_stops_for_a_standby_that_stays_healthy()
    {
        var active = Add("a", AddChecked);
        Add("b", AddChecked);

        unhealthy.Add("a");
        fleet.Advance(55);

        Assert.Equal(("ab", false), (Starts, Cluster.IsRunning(active)));
        Assert.Contains("a stop First", events);
    }

    [Theory, InlineData("a", "b"), InlineData("b", "a")]
    [Trait(Category.Name, Category.Slow)]
    public void Health_check_that_fails_everywhere_only_raises_the_alarm(string quick, string slow)
    {
        var active = Add("a", AddChecked);
        Add("b", AddChecked);

        unhealthy.Add(quick);
        hanging.Add(slow);
        fleet.Advance(90);
        Assert.Contains("'self or database' is unhealthy in all replicas", fleet.Alarm, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Degraded, FindStatus());

        unhealthy.Clear();
        hanging.Clear();
        fleet.Advance(60);
        Assert.Equal(("a", "", HealthStatus.Healthy), (Starts, fleet.Alarm, FindStatus()));

        HealthStatus FindStatus() => Cluster.Await(Cluster.Invoke(active, own =>
            own.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == "raft-workers"))).Status;
    }

    [Fact]
    public void Standby_reports_its_services_that_the_active_replica_lacks_until_they_run()
    {
        var active = Add("a");
        var standby = Add("b", raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop")
            .AddSingletonService<Second>(OnLeaseLost.Exit, "shop"));

        var warning = Assert.Single(log, line => line.Message.Contains("run nowhere", StringComparison.Ordinal));
        Assert.StartsWith("These singleton services run nowhere: Second.", warning.Message, StringComparison.Ordinal);
        Assert.Equal(warning.Message, fleet.GetHealth(standby).Description);

        Cluster.Stop(active);
        fleet.Advance(4);
        Assert.Equal(HealthStatus.Healthy, fleet.GetHealth(standby).Status);
    }

    [Fact]
    public void Standby_with_fewer_services_reports_nothing()
    {
        Add("a", raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop").AddSingletonService<Second>(OnLeaseLost.Exit, "shop"));

        Assert.Equal(HealthStatus.Healthy, fleet.GetHealth(Add("b")).Status);
    }

    [Theory, InlineData(3, true), InlineData(30, true), InlineData(100, false)]
    public void Label_of_many_services_denies_none_of_them(int count, bool showsMissingOnes)
    {
        var services = Enumerable.Range(0, count).Select(number => $"ConsumerOfQueue{number}").ToList();

        var label = ProgramLabel.Create("Shop", services);

        Assert.DoesNotContain(services, service => ProgramLabel.Lacks(label, service));
        Assert.Equal(showsMissingOnes, ProgramLabel.Lacks(label, "Mailer"));
    }

    [Fact]
    public void Modules_share_the_client_of_one_section()
    {
        var configuration = new ConfigurationBuilder().Build();
        Cluster.AddClient("a", services =>
        {
            services.AddSingleton(new Replica(this, "a"));
            services.AddRaftClient(configuration.GetSection("Raft")).AddSingletonService<First>(OnLeaseLost.Exit, "shop");
            services.AddRaftClient(configuration.GetSection("Raft"))
                .AddSingletonService<Second>(OnLeaseLost.Exit, "shop").AddSingletonService<First>(OnLeaseLost.Exit, "shop");
        });
        var other = new ServiceCollection().AddRaftClient(configuration.GetSection("Raft")).AddWorkers().Services
            .AddRaftClient(configuration.GetSection("Other"));
        Assert.Throws<InvalidOperationException>(() => other.AddSingletonService<First>(OnLeaseLost.Exit, "shop"));
        fleet.Advance(2);

        Assert.Equal(["a create First", "a create Second", "a start First", "a start Second"], events);
    }

    [Fact]
    public void All_hosted_services_that_a_function_registers_are_taken_over_and_no_others()
    {
        foreach (var name in new[] { "a", "b" })
            Add(name, raft =>
            {
                raft.Services.AddHostedService<Plain>();
                raft.AddSingletonServices(OnLeaseLost.Exit, name: "shop", register: services => services
                    .AddHostedService<First>()
                    .AddSingleton<IHostedService>(own => ActivatorUtilities.CreateInstance<Second>(own)));
            });

        Assert.Equal(
            ["a start Plain", "a start First", "a start Second", "b start Plain"],
            events.Where(one => one.Contains("start", StringComparison.Ordinal)));
    }

    [Fact]
    public void Class_that_a_function_registers_twice_runs_twice()
    {
        Add("a", raft => raft.AddSingletonServices(
            OnLeaseLost.Exit, services => services.AddSingleton<IHostedService, First>().AddSingleton<IHostedService, First>(), "shop"));

        Assert.Equal(2, events.Count(one => one == "a start First"));
    }

    [Fact]
    public void Label_tells_generic_services_apart_by_their_type_arguments()
    {
        var label = ProgramLabel.Create("Shop", [SingletonRegistration.FormatClass(typeof(Tuple<int, First>))]);

        Assert.False(ProgramLabel.Lacks(label, SingletonRegistration.FormatClass(typeof(Tuple<int, First>))));
        Assert.True(ProgramLabel.Lacks(label, SingletonRegistration.FormatClass(typeof(Tuple<int, Second>))));
    }

    private static void AddChecked(RaftBuilder raft) => raft
        .AddSingletonService<Second>(OnLeaseLost.Exit, "shop", work => work.HealthCheck = "self")
        .AddSingletonService<First>(OnLeaseLost.Exit, "shop", work => work.HealthCheck = "database");

    private SimulatedClient Add(string name, Action<RaftBuilder>? register = null)
    {
        register ??= raft => raft.AddSingletonService<First>(OnLeaseLost.Exit, "shop");
        var client = Cluster.AddClient(name, services =>
        {
            services.AddHealthChecks().AddCheck("self", () => HealthCheckResult.Healthy()).AddAsyncCheck("database", CheckDatabaseAsync);
            register(services.AddSingleton(new Replica(this, name)).AddRaftClient(_ => { }));
        });
        fleet.Advance(2);
        return client;

        Task<HealthCheckResult> CheckDatabaseAsync() => hanging.Contains(name)
            ? new TaskCompletionSource<HealthCheckResult>().Task
            : Task.FromResult(new HealthCheckResult(unhealthy.Contains(name) ? HealthStatus.Unhealthy : HealthStatus.Healthy));
    }

    private sealed class Replica(StartOnceTests test, string name)
    {
        public List<long> Tokens => test.tokens;

        public void Record(string step, object service)
        {
            if (step != "round") test.events.Add($"{name} {step} {service.GetType().Name}");
            if (step == test.brokenStep) throw new FormatException();
        }
    }

    /// <summary>Needs a second to stop, and another one for its disposal.</summary>
    private abstract class Recorder : BackgroundService, IAsyncDisposable
    {
        private readonly Replica replica;
        private readonly TimeProvider time;
        private readonly WorkContext? work;

        protected Recorder(Replica replica, TimeProvider time, WorkContext? work = null)
        {
            (this.replica, this.time, this.work) = (replica, time, work);
            replica.Record("create", this);
        }

        public override Task StartAsync(CancellationToken cancellationToken)
        {
            replica.Record("start", this);
            if (work is not null) replica.Tokens.Add(work.FencingToken);
            return base.StartAsync(cancellationToken);
        }

        public override async Task StopAsync(CancellationToken cancellationToken)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), time, cancellationToken);
            await base.StopAsync(cancellationToken);
            replica.Record("stop", this);
        }

        public async ValueTask DisposeAsync()
        {
            if (ExecuteTask is not null) await Task.Delay(TimeSpan.FromSeconds(1), time);
            replica.Record("dispose", this);
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            while (true)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, stoppingToken);
                replica.Record("round", this);
                work?.ReportProgress();
            }
        }
    }

    private sealed class First(Replica replica, TimeProvider time, WorkContext work) : Recorder(replica, time, work);

    private sealed class Second(Replica replica, TimeProvider time) : Recorder(replica, time);

    private sealed class Plain(Replica replica, TimeProvider time) : Recorder(replica, time);

    private sealed class Slow(TimeProvider time, int startSeconds = 0, int stopSeconds = 0, int disposalSeconds = 0)
        : IHostedService, IAsyncDisposable
    {
        public Task StartAsync(CancellationToken cancellationToken) => WaitAsync(startSeconds, cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => WaitAsync(stopSeconds, cancellationToken);

        public ValueTask DisposeAsync() => new(WaitAsync(disposalSeconds, CancellationToken.None));

        private Task WaitAsync(int seconds, CancellationToken stop) => Task.Delay(TimeSpan.FromSeconds(seconds), time, stop);
    }
}
