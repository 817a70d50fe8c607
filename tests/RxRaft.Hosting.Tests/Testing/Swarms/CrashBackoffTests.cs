using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.Testing;
using static RxRaft.Hosting.Swarms.CounterSwarm;

namespace RxRaft.Hosting.Swarms;

/// <summary>The rules of a test get more time while the cluster slows work down after the deaths of its owners.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class CrashBackoffTests
{
    [Fact]
    public void Rule_waits_for_the_backoff_of_a_service_that_kills_its_owners()
    {
        Deaths deaths = null!;

        Swarm.Run(seed: 1, swarm =>
        {
            deaths = new();
            swarm.Without(Faults.Default)
                .WithNodes(1, (_, services) => services.AddRaft(_ => { }).AddWorkers())
                .WithClients(2, services => services.AddSingleton(deaths)
                    .AddRaftClient(_ => { }).AddSingletonService<Service>(OnLeaseLost.Restart, "work"))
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

    /// <summary>Its first run ends its process while liveness is checked, and the next ones at once.</summary>
    private sealed class Service(Deaths deaths, SwarmProcess process, TimeProvider time) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            deaths.IsServiceRunning = deaths.Count is 0 or Deaths.Max;
            if (deaths.Count < Deaths.Max) await deaths.KillAsync(process, deaths.Count == 0 ? 65 * Second : Second / 10, time);
            await Task.Delay(Timeout.InfiniteTimeSpan, time, stoppingToken);
        }
    }
}
