using System.Reactive.Linq;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Hosting;
using static RxRaft.Verification.Bank.Program;

namespace RxRaft.Verification.Bank;

/// <summary>Three hosts and a client over TCP: elections, snapshots, a lock, work, a restart, and a change of the members.</summary>
internal static class WithHost
{
    public static async Task RunAsync(string folder, string[] addresses)
    {
        var hosts = await Task.WhenAll(StartAsync(1), StartAsync(2), StartAsync(3));
        await using (var remote = RaftClient.Connect(
            new() { Cluster = "bank", Addresses = addresses, RequestTimeout = TimeSpan.FromMinutes(2) }, new Bank()))
        {
            var client = remote.GetClient<Accounts>();
            Require(await client.ProposeAsync(new Deposit("ada", 100), "first") == 100, "a command of a client");
            foreach (var host in hosts)
            {
                await GetClient(host).ProposeAsync(new Deposit("ada", 100));
                await RetryAsync(() => GetOperations(host).TakeSnapshotAsync());
            }

            Require(await client.ReadAsync(Bank.BalanceOf.For("ada")) == 400, "a query of a client");

            await CoordinateAsync(hosts[0]);

            // The restart must read several files of the log.
            for (var i = 0; i < 10; i++) await client.ProposeAsync(new Deposit(new('x', 2_000), 0));

            var leader = Math.Max(0, Array.FindIndex(hosts, host => GetNode(host).Status.Role is NodeRole.Leader));
            await StopAsync(hosts[leader]);
            hosts[leader] = await StartAsync(leader + 1);
            Require(await GetClient(hosts[leader]).ProposeAsync(new Deposit("ada", 100)) == 500, "a command after a restart of the leader");

            await RetryAsync(() => GetOperations(hosts[0]).RemoveMemberAsync(new(3)));
            await GetNode(hosts[0]).Membership.FirstAsync(members => members.Members.Count == 2);
            Require((await GetOperations(hosts[0]).GetStatusAsync()).Cluster == "bank", "a status after a change of the members");
            var health = await hosts[0].Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            Require(health.Entries["raft"].Exception is null, "a health check");
            Require(await client.ProposeAsync(new Deposit("ada", 100)) == 600, "a command after a change of the members");
        }

        await Task.WhenAll(hosts.Select(StopAsync));

        async Task<IHost> StartAsync(int id)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new());
            builder.Configuration.AddCommandLine(
            [
                "Cluster=bank", $"Id={id}", $"Listen={addresses[id - 1]}", $"DataDirectory={folder}/{id}", "RequestTimeout=00:02:00",
                $"Journal:Directory={folder}/journal-{id}", "Limits:MaxSessions=100", "Transport:MaxClients=10",
                "Storage:SegmentBytes=4096",
                .. addresses.Select((address, position) => $"Peers:{position + 1}={address}"),
            ]);
            builder.Services.AddRaft(builder.Configuration).AddStateMachine(new Bank()).ServeClients().AddLeaderService<Idle>()
                .AddLocks().AddJob<Tick>("tick", "* * * * * *");
            builder.Services.AddHealthChecks().AddRaft();
            var host = builder.Build();
            await host.StartAsync();

            // Each of these compares its values, to leave out repetitions.
            var node = GetNode(host);
            Observable.Merge(Ignore(node.StatusChanges), Ignore(node.Lease), Ignore(node.Leadership), Ignore(node.Alarms)).Subscribe();
            return host;
        }
    }

    private static async Task CoordinateAsync(IHost host)
    {
        var hasWorked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var held = await host.Services.GetRequiredService<RaftLockProvider>().CreateLock("audit").AcquireAsync();
        await using var group = host.Services.GetRequiredService<RaftWorkers>().Join("mail", partitions: 2);
        _ = group.RunWhileOwnerAsync((_, _) => Task.FromResult(hasWorked.TrySetResult()));
        await Task.WhenAll(hasWorked.Task, Tick.HasRun.Task);
    }

    /// <summary>On a busy machine the leader may change during an operation, or not be able to spare a member yet.</summary>
    private static async Task RetryAsync(Func<Task> operation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await operation();
                return;
            }
            catch (RaftRequestException) when (attempt < 300)
            {
                await Observable.Timer(TimeSpan.FromMilliseconds(100));
            }
        }
    }

    private static async Task StopAsync(IHost host)
    {
        await host.StopAsync();
        host.Dispose();
    }

    private static IObservable<bool> Ignore<T>(IObservable<T> values) => values.Select(_ => true);

    private static RaftOperations GetOperations(IHost host) => host.Services.GetRequiredService<RaftOperations>();

    private static IRaftNode GetNode(IHost host) => host.Services.GetRequiredService<IRaftNode>();

    private static IRaftClient<Accounts> GetClient(IHost host) => host.Services.GetRequiredService<IRaftClient<Accounts>>();

    private sealed class Tick : IScheduledJob
    {
        public static readonly TaskCompletionSource HasRun = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) => Task.FromResult(HasRun.TrySetResult());
    }

    private sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
            new TaskCompletionSource().Task.WaitAsync(stoppingToken);
    }
}
