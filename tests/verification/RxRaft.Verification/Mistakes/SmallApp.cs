using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Hosting;

namespace RxRaft.Verification.Mistakes;

/// <summary>What the small applications share: three voters, perhaps three replicas, and fakes that take a moment.</summary>
internal sealed record SmallApp(Swarm Swarm, bool IsRight, bool Yields)
{
    /// <summary>Stands for the way to a database or a server.</summary>
    public async Task WaitForNetworkAsync(Call call)
    {
        call.Stop.ThrowIfCancellationRequested();
        if (Yields) await Task.Yield();
        else await call.DelayAsync(0.005);
    }

    /// <summary>Demands that a number keeps growing.</summary>
    public void ExpectGrowth(string rule, Func<long> count)
    {
        var (last, grownAt) = (0L, TimeSpan.Zero);
        Swarm.Eventually(rule, HasGrown, within: TimeSpan.FromMinutes(1));

        bool HasGrown()
        {
            if (count() > last) (last, grownAt) = (count(), Swarm.Now);
            return Swarm.Now - grownAt < TimeSpan.FromSeconds(10);
        }
    }

    public void AddLeaderWork(Func<Call, Task> work) =>
        Swarm.WithNodes(services => services.AddSingleton(work).AddRaft(_ => { }).AddLeaderService<OwnedService>());

    public void AddSingleton(Func<Call, Task> work) =>
        AddReplicas(work, raft => raft.AddSingletonService<OwnedService>(OnLeaseLost.Exit, "work"));

    public void AddNightlyJob(Func<Call, Task> work) => AddReplicas(work, raft => raft.AddJob<Service>("work", "0 3 * * *"));

    public void AddPartitions(Func<Call, Task> work) => AddReplicas(
        host => host.Get<RaftWorkers>().Join("work", partitions: 4).RunWhileOwnerAsync(
            (owned, stop) => work(new(host.Services, owned.FencingToken, stop) { Partition = owned.Number }), host.Stop),
        raft => raft.AddWorkers().Services.AddHostedService<Service>());

    /// <summary>Each replica takes the lock for one turn, every second.</summary>
    public void AddLockHolders(Func<Call, Task> turn)
    {
        Func<Call, Task> loop = host => host.RepeatAsync(() => TakeTurnAsync(host));
        Swarm.WithNodes(services => services.AddRaft(_ => { }).AddLocks())
            .WithClients(3, services => services.AddSingleton(loop).AddHostedService<Service>().AddRaftClient(_ => { }).AddLocks());

        async Task TakeTurnAsync(Call host)
        {
            try
            {
                await using var handle = await host.Get<RaftLockProvider>().CreateLock("work").AcquireAsync(cancellationToken: host.Stop);
                await turn(new(host.Services, handle.FencingToken, handle.HandleLostToken));
            }
            catch (Exception failure) when (failure is RaftRequestException or OldTokenException or OperationCanceledException)
            {
                // The next turn tries again.
            }
        }
    }

    private void AddReplicas(Func<Call, Task> work, Action<RaftBuilder> register) => Swarm
        .WithNodes(services => services.AddRaft(_ => { }).AddWorkers())
        .WithClients(3, services => register(services.AddSingleton(work).AddRaftClient(_ => { })));

    private sealed class OwnedService(IServiceProvider services, Func<Call, Task> work, WorkContext context) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work(new(services, context.FencingToken, stoppingToken));
    }

    private sealed class Service(IServiceProvider services, Func<Call, Task> work) : BackgroundService, IScheduledJob
    {
        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) =>
            work(new(services, run.FencingToken, cancellationToken) { Occurrence = run.Occurrence });

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => work(new(services, Token: 0, stoppingToken));
    }
}

/// <summary>What one run of work gets from RxRaft.</summary>
internal sealed record Call(IServiceProvider Services, long Token, CancellationToken Stop)
{
    public int Partition { get; init; }

    public DateTimeOffset Occurrence { get; init; }

    public T Get<T>() where T : notnull => Services.GetRequiredService<T>();

    public Task DelayAsync(double seconds)
    {
        var time = Get<TimeProvider>();
        return Task.Delay(TimeSpan.FromSeconds(seconds), time, Stop);
    }

    public async Task RepeatAsync(Func<Task> step)
    {
        while (true)
        {
            await step();
            await DelayAsync(1);
        }
    }
}

internal sealed class OldTokenException() : Exception("The fencing token is old");
