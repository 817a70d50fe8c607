using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.DistributedLock;
using RxRaft.Testing;

namespace Examples;

public sealed class ClientSimulationExamples
{
    private readonly IConfiguration section = new ConfigurationBuilder().Build();

    [Fact]
    public void Worker_continues_after_its_isolation()
    {
        var receipts = new List<long>();
        var options  = SimulatedClusterOptions.Create(nodes: 3, seed: 42).WithServices((node, services) =>
            services.AddRaft(section).AddStateMachine(new Bank()).ServeClients());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var worker = cluster.AddClient("w1", services =>
            services.AddSingleton(receipts).AddHostedService<Saver>().AddRaftClient(section).AddStateMachine(new Bank()));

        cluster.RunFor(TimeSpan.FromSeconds(15));
        cluster.Isolate(worker);
        cluster.RunFor(TimeSpan.FromSeconds(8));
        Assert.Equal([100], receipts);                                          // the second deposit waits

        cluster.Reconnect(worker);
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal([100, 200], receipts);
    }

    private sealed class Saver(IRaftClient<Balances> bank, TimeProvider time, List<long> receipts) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(10), time);
            while (await timer.WaitForNextTickAsync(stoppingToken))
                receipts.Add(await bank.ProposeAsync(new Deposit("ada", 100), stoppingToken));
        }
    }

    // begin-snippet: locks-test-holder-in-virtual-time
    [Fact]
    public void Isolated_holder_stops_before_the_next_one_starts()
    {
        var notes   = new List<string>();
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 42)
            .WithServices((node, services) => services.AddRaft(section).AddLocks());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        void Register(IServiceCollection services) =>
            services.AddSingleton(notes).AddHostedService<Invoicer>().AddRaftClient(section).AddLocks();

        var holder = cluster.AddClient("w1", Register);
        cluster.RunFor(TimeSpan.FromSeconds(5));
        cluster.AddClient("w2", Register);
        cluster.Isolate(holder);
        cluster.RunFor(TimeSpan.FromSeconds(15));

        Assert.Equal(["starts", "stops", "starts"], notes);
    }

    private sealed class Invoicer(RaftLockProvider locks, TimeProvider time, List<string> notes) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await using var handle = await locks.CreateLock("invoices").AcquireAsync(cancellationToken: stoppingToken);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, stoppingToken);
            notes.Add("starts");
            await Task.Delay(Timeout.InfiniteTimeSpan, time, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            notes.Add("stops");
        }
    }
    // end-snippet
}
