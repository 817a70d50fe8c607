using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.Testing;
using static RxRaft.Hosting.Swarms.CounterSwarm;

namespace RxRaft.Hosting.Swarms;

/// <summary>The rules of a test get more time while the cluster slows work down after the deaths of its owners.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class CrashBackoffTests
{
    [Fact]
    public void Owners_that_die_just_before_their_singleton_service_starts_count()
    {
        Deaths deaths = null!;

        Swarm.Run(seed: 1, swarm =>
        {
            deaths = new();
            swarm.Without(Faults.Default)
                .WithNodes(1, (_, services) => services.AddRaft(_ => { }).AddWorkers())
                .WithClients(2, services => services.AddSingleton(deaths).AddSingleton<ILoggerProvider, Killer>()
                    .AddRaftClient(_ => { }).AddSingletonService<Service>("work"))
                .Eventually("the service runs", () => deaths.IsServiceRunning, within: 30 * Second);
        });

        Assert.Equal(Deaths.Max, deaths.Count);
    }

    private sealed class Deaths
    {
        public const int Max = 4;

        public int Count { get; private set; }

        public bool IsServiceRunning { get; set; }

        public async Task KillAsync(SwarmProcess process, TimeSpan delay, TimeProvider time)
        {
            await Task.Delay(delay, time);
            Count++;
            IsServiceRunning = false;
            process.Kill();
        }
    }

    /// <summary>Its first run ends its process while liveness is checked.</summary>
    private sealed class Service(Deaths deaths, SwarmProcess process, TimeProvider time) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            deaths.IsServiceRunning = true;
            if (deaths.Count == 0) await deaths.KillAsync(process, 65 * Second, time);
            await Task.Delay(Timeout.InfiniteTimeSpan, time, stoppingToken);
        }
    }

    /// <summary>Kills the successors within the 250 ms for which they wait for the exit of their predecessors.</summary>
    private sealed class Killer(Deaths deaths, SwarmProcess process, TimeProvider time) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format)
        {
            if (id.Name == "WorkStarted" && deaths.Count is > 0 and < Deaths.Max) _ = deaths.KillAsync(process, Second / 10, time);
        }

        public void Dispose() { }
    }
}
