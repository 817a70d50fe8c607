using Examples.Composing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples;

public sealed class ServiceSimulationExample
{
    private readonly IConfiguration section = new ConfigurationBuilder().Build();

    // begin-snippet: testing-example
    [Fact]
    public void Payday_continues_at_the_next_leader()
    {
        var receipts = new List<int>();                                         // a fake that all nodes share
        var options  = SimulatedClusterOptions.Create(nodes: 3, seed: 42).WithServices((node, services) =>
            services.AddSingleton(receipts).AddRaft(section).AddStateMachine(new Ledger()).AddLeaderService<Payday>());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();

        cluster.RunFor(TimeSpan.FromSeconds(25));
        var leader = cluster.AwaitLeader();
        cluster.KillProcess(leader);                                            // its services die with it
        cluster.RunFor(TimeSpan.FromSeconds(5));
        cluster.Restart(leader);                                                // with new services, on the same disk
        cluster.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal([90, 80, 70], receipts);
    }

    private sealed class Payday(IRaftClient<Accounts> ledger, TimeProvider time, List<int> receipts) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(10), time);
            while (await timer.WaitForNextTickAsync(stoppingToken))
                receipts.Add(await ledger.ProposeAsync(new Transfer("ada", "bob", 10), stoppingToken));
        }
    }
    // end-snippet
}
