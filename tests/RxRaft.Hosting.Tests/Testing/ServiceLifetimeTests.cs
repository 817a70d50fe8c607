using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;

namespace RxRaft.Hosting.Simulation;

/// <summary>Services in a simulated cluster start, pause, stop and die with their node.</summary>
public sealed class ServiceLifetimeTests
{
    [Fact]
    public void Leader_service_that_proposes_steadily_and_never_returns_delays_the_transfer_by_one_timeout()
    {
        using var test = new ServiceCluster(leader: async service =>
        {
            using var timer = new PeriodicTimer(Second / 20, service.Time);
            while (await timer.WaitForNextTickAsync(CancellationToken.None)) _ = ProposeAsync(service);
        }).Run(3);
        var leader = test.Cluster.Leader!.Value;
        test.Notes.Clear();

        test.Cluster.Stop(leader);
        test.Advance(new RaftOptions().LeadershipTransferTimeout.TotalSeconds - 0.1);
        Assert.Equal(leader, test.Cluster.Leader!.Value);
        Assert.InRange(test.Notes.Count, 95, 100);

        test.Advance(0.3);
        Assert.NotEqual(leader, test.Cluster.Leader!.Value);

        static async Task ProposeAsync(ServiceContext service)
        {
            await service.Node.ProposeAsync(1, CancellationToken.None);
            service.Note("applied");
        }
    }

    [Fact]
    public void Leader_service_moves_when_its_node_is_killed()
    {
        using var test = new ServiceCluster(leader: async service =>
        {
            for (; ; await service.Sleep(1)) service.Note($"{await service.Node.ProposeAsync(1, service.Stop)}");
        });
        var first = test.Run(5).Cluster.Leader!.Value;
        var countBefore = test.Notes.Count;

        test.Cluster.KillProcess(first);
        var second = test.Advance(5).Cluster.Leader!.Value;

        Assert.Equal([first], test.Notes.Take(countBefore).Select(note => note.Node).Distinct());
        Assert.Equal([second], test.Notes.Skip(countBefore).Select(note => note.Node).Distinct());
        Assert.Equal(Enumerable.Range(1, test.Notes.Count).Select(count => $"{count}"), test.Texts);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Nothing_of_a_dead_process_runs_again(bool isKilled)
    {
        var shared = new TaskCompletionSource();
        using var test = new ServiceCluster(RunEverything, RunEverything, nodes: 1);
        test.Run(2.5);
        var pending = test.Cluster.Invoke(S1, services => services.GetPlainNode<int, int, int>().ProposeAsync(1));
        Assert.Equal(["interval", "periodic", "state", "timer"], test.Texts.Distinct().Order());
        test.Notes.Clear();

        if (isKilled) test.Cluster.KillProcess(S1);
        else test.Cluster.PowerOff(S1);
        shared.SetResult();
        test.Advance(20);
        GC.Collect();
        GC.WaitForPendingFinalizers();
        test.Advance(1).Dispose();

        Assert.Empty(test.Notes);
        Assert.False(pending.IsCompleted);

        Task RunEverything(ServiceContext service)
        {
            Observable.Interval(Second, service.Scheduler).Subscribe(_ => service.Note("interval"));
            service.Node.States.Finally(() => service.Note("states ended")).Subscribe(_ => service.Note("state"));
            service.Node.Node.Leadership.Finally(() => service.Note("leadership ended")).Subscribe();
            service.Time.CreateTimer(_ => service.Note("timer"), null, Second, Second);
            service.Stop.Register(() => service.Note("cancelled"));
            return Task.WhenAll(Tick(), Wait(service.Sleep(10)), Wait(shared.Task), Wait(service.Node.Node.Completion));

            async Task Tick()
            {
                using var timer = new PeriodicTimer(Second, service.Time);
                while (await timer.WaitForNextTickAsync().ConfigureAwait(false)) service.Note("periodic");
                service.Note("timer ended");
            }

            async Task Wait(Task task)
            {
                try
                {
                    await task;
                }
                finally
                {
                    service.Note("finally");
                }
            }
        }
    }

    [Fact]
    public void Dead_process_has_no_metrics()
    {
        using var test = new ServiceCluster(nodes: 1).Run(1);
        var meters = test.Cluster.Invoke(S1, services => services.GetRequiredService<IMeterFactory>());
        Assert.NotEqual(0, CountInstruments());

        test.Cluster.KillProcess(S1);

        Assert.Equal(0, CountInstruments());

        int CountInstruments()
        {
            var count = 0;
            using var listener = new MeterListener();
            listener.InstrumentPublished = (instrument, _) => count += instrument.Meter.Scope == meters ? 1 : 0;
            listener.Start();
            return count;
        }
    }

    [Fact]
    public void Restart_builds_a_new_container_on_the_same_storage()
    {
        using var test = new ServiceCluster(nodes: 1, register: services => services.AddSingleton<object>(), leader: async service =>
            service.Note($"{await service.Node.ProposeAsync(1)}"));
        var before = test.Run(3).Cluster.Invoke(S1, services => services.GetRequiredService<object>());

        test.Cluster.KillProcess(S1);
        var after = test.Run(5).Cluster.Invoke(S1, services => services.GetRequiredService<object>());

        Assert.NotSame(before, after);
        Assert.Equal(["1", "2"], test.Texts);
    }

    [Fact]
    public void Graceful_stop_ends_the_leader_service_and_transfers_leadership_before_other_services_stop()
    {
        using var test = new ServiceCluster(
            service => RunUntilStopped(service, "background"), service => RunUntilStopped(service, "leader"));
        var leader = test.Run(5).Cluster.Leader!.Value;

        test.Cluster.Stop(leader);
        test.Advance(0.5);

        Assert.False(test.Cluster.IsRunning(leader));
        Assert.Equal([$"leader stops under {leader}", $"background stops under {test.Cluster.Leader!.Value}"], test.Texts);
        Assert.Single(test.Lines, line => line.EndsWith($"{leader}  stopped", StringComparison.Ordinal));

        static async Task RunUntilStopped(ServiceContext service, string name)
        {
            await service.Sleep(1000).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            service.Note($"{name} stops under {service.Test.Cluster.Leader!.Value}");
        }
    }

    [Fact]
    public void Shutdown_timeouts_pass_in_virtual_time()
    {
        using var test = new ServiceCluster(IgnoreStop, IgnoreStop, nodes: 1);
        test.Run(3).Cluster.Stop(S1);

        Assert.True(test.Advance(29).Cluster.IsRunning(S1));
        Assert.False(test.Advance(3).Cluster.IsRunning(S1));
        Assert.Contains(test.Lines, line => line.Contains("did not return within 00:00:05", StringComparison.Ordinal));

        static Task IgnoreStop(ServiceContext _) => new TaskCompletionSource().Task;
    }

    [Fact]
    public void Services_pause_with_their_node()
    {
        using var test = new ServiceCluster(nodes: 1, background: async service =>
        {
            for (; ; service.Note("tick")) await service.Sleep(1);
        });

        test.Run(1.5).Cluster.Pause(S1, 3 * Second);
        test.Advance(4.5);

        Assert.Equal([1, 4.5, 5.5], test.Notes.Select(note => Math.Round(note.At.TotalSeconds, 3)));
    }

    [Fact]
    public void Services_use_the_drifting_clock_of_their_node()
    {
        using var test = new ServiceCluster(maxClockDrift: 0.02, background: async service =>
        {
            var (start, timestamp) = (service.Time.GetUtcNow(), service.Time.GetTimestamp());
            await service.Sleep(2);
            var elapsed = service.Time.GetElapsedTime(timestamp);
            service.Note($"{start.Year} {(service.Scheduler.Now - start).TotalSeconds:0.000} {elapsed.TotalSeconds:0.000}");
        });

        test.Run(3);

        Assert.Equal(3, test.Notes.DistinctBy(note => note.At).Count());
        Assert.All(test.Notes, note => Assert.Equal(2 / test.Cluster.GetClockRate(note.Node), note.At.TotalSeconds, precision: 4));
        Assert.All(test.Texts, text => Assert.Equal("2025 2.000 2.000", text));
    }

    [Fact]
    public void Process_can_be_killed_before_it_has_started_its_node()
    {
        using var test = new ServiceCluster(nodes: 1, register: services => services.AddHostedService<SlowStart>());

        test.Run(0.5).Cluster.KillProcess(S1);
        Assert.Null(test.Advance(5).Cluster.Leader);
        Assert.Equal(S1, test.Run(5).Cluster.Leader);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Exception_of_a_service_fails_the_test(bool isLeaderService)
    {
        using var test = new ServiceCluster(isLeaderService ? null : Throw, isLeaderService ? Throw : null, nodes: 1, seed: 9);

        var failure = Assert.Throws<PropertyViolationException>(() => test.Run(5));

        Assert.Matches(@"S1: .*out of paper.*\(seed 9\)", failure.Message);
        Assert.IsType<FormatException>(failure.InnerException);
    }

    [Fact]
    public void Exception_of_an_observer_fails_the_test()
    {
        using var test = new ServiceCluster(nodes: 1, background: service =>
        {
            service.Node.States.Where(state => state > 0).Subscribe(_ => throw new FormatException("out of paper"));
            return service.Node.ProposeAsync(1);
        });

        Assert.Contains("out of paper", Assert.Throws<PropertyViolationException>(() => test.Run(5)).Message);
    }

    [Fact]
    public void Exception_that_would_crash_a_process_always_fails_the_test()
    {
        using var test = new ServiceCluster(nodes: 1, failOnExceptions: false, background: service =>
            Task.FromResult(service.Scheduler.Schedule(Second, () => throw new FormatException("out of paper"))));

        Assert.Contains("S1 has an unhandled exception", Assert.Throws<PropertyViolationException>(() => test.Run(5)).Message);
    }

    [Fact]
    public void Allowed_exception_restarts_a_leader_service_after_its_delay()
    {
        using var test = new ServiceCluster(leader: Throw, nodes: 1, failOnExceptions: false).Run(9);

        Assert.Equal(3, test.Notes.Count);
        Assert.Equal(2, (test.Notes[1].At - test.Notes[0].At).TotalSeconds, precision: 3);
        Assert.Equal(3, (test.Notes[2].At - test.Notes[1].At).TotalSeconds, precision: 3);
        Assert.Contains(test.Lines, line => line.EndsWith("(FormatException: out of paper)", StringComparison.Ordinal));
    }

    [Fact]
    public void Allowed_exception_of_a_background_service_stops_its_host()
    {
        using var test = new ServiceCluster(Throw, nodes: 1, failOnExceptions: false).Run(2);

        Assert.False(test.Cluster.IsRunning(S1));
    }

    [Fact]
    public void Logs_of_services_are_in_the_transcript_and_reach_their_own_providers()
    {
        using var test = new ServiceCluster(nodes: 1, register: services => services.AddLogging(logs => logs.AddConsole().AddFakeLogging()
            .AddFilter<Microsoft.Extensions.Logging.Console.ConsoleLoggerProvider>(_ => false)), background: service =>
        {
            var logger = service.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Shop");
            logger.Log(LogLevel.Error, 0, "sold out", null, (text, _) => text);
            return Task.CompletedTask;
        });

        var logs = test.Run(1).Cluster.Invoke(S1, services => services.GetFakeLogCollector().GetSnapshot());

        Assert.Contains("      0.000 ms  S1  Error Shop: sold out", test.Lines);
        Assert.Contains(logs, log => log.Message == "sold out");
    }

    [Fact]
    public void Production_settings_apply_but_no_file_or_socket_is_used()
    {
        var section = new ConfigurationBuilder().AddCommandLine(
            ["Cluster=bank", "IdFromHostName=true", "Listen=192.0.2.1:1", "Peers:7=db:7", "DataDirectory=/dev/null/data",
                "Tls:CertificatePath=/missing", "Journal:Directory=/dev/null/journal", "MinElectionTimeout=00:00:07"]).Build();
        using var cluster = CreateCluster(services => services.AddRaft(section)).Start();

        cluster.RunUntil(view => view.Leader is not null, 30 * Second);
        Assert.Equal(7 * Second, cluster.GetState(S2).Options.MinElectionTimeout);
    }

    [Fact]
    public void Invalid_option_fails_the_start_as_in_production()
    {
        using var cluster = CreateCluster(services => services.AddRaft(options => options.RequestTimeout = -Second));

        Assert.IsType<OptionsValidationException>(Assert.Throws<PropertyViolationException>(cluster.Start).InnerException);
    }

    [Fact]
    public void Cluster_whose_first_start_fails_is_disposed()
    {
        var cluster = CreateCluster(_ => { });

        Assert.Throws<InvalidOperationException>(cluster.Start);

        Assert.Throws<ObjectDisposedException>(() => cluster.Stop(cluster.Nodes[0]));
    }

    [Fact]
    public void Registration_without_a_node_is_rejected()
    {
        using var cluster = CreateCluster(_ => { });

        Assert.Contains("call services.AddRaft", Assert.Throws<InvalidOperationException>(cluster.Start).Message);
    }

    [Fact]
    public void Health_checks_and_operations_work_in_virtual_time()
    {
        using var test = new ServiceCluster(register: services => services.AddHealthChecks().AddRaftReadiness());
        var cluster = test.Run(5).Cluster;
        var follower = cluster.Nodes.First(node => node != cluster.Leader!.Value);
        var operations = cluster.Invoke(follower, services => services.GetRequiredService<RaftOperations>());

        cluster.Await(cluster.Invoke(follower, _ => operations.TransferLeadershipAsync(follower)));
        Assert.Equal(follower, cluster.Leader);
        Assert.Equal(3, Call(_ => operations.GetStatusAsync()).Members.Count(member => member.Node is not null));
        Assert.Equal(HealthStatus.Healthy, Call(CheckHealth).Status);

        cluster.Network.IsolateNode(follower);
        Assert.Equal(HealthStatus.Unhealthy, Call(CheckHealth).Status);

        static Task<HealthReport> CheckHealth(IServiceProvider services) =>
            services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        T Call<T>(Func<IServiceProvider, Task<T>> call) => cluster.Await(cluster.Invoke(follower, call));
    }

    [Fact]
    public void Real_host_has_a_real_clock_and_scheduler_unless_the_application_has_its_own()
    {
        var own = new TestScheduler();
        using var plain = new ServiceCollection().AddRaft(_ => { }).Services.BuildServiceProvider();
        using var custom = new ServiceCollection().AddSingleton<IScheduler>(own).AddRaft(_ => { }).Services.BuildServiceProvider();

        Assert.Same(TimeProvider.System, plain.GetService<TimeProvider>());
        Assert.Same(DefaultScheduler.Instance, plain.GetService<IScheduler>());
        Assert.Same(own, custom.GetService<IScheduler>());
    }

    private static SimulatedCluster CreateCluster(Action<IServiceCollection> register) =>
        new(SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) => register(services)), new TestScheduler());

    private static async Task Throw(ServiceContext service)
    {
        service.Note("started");
        await service.Sleep(1);
        throw new FormatException("out of paper");
    }

    private sealed class SlowStart(TimeProvider time) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Task.Delay(Second, time, cancellationToken);

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
