using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Medallion.Threading;
using Medallion.Threading.Redis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.DistributedLock;
using StackExchange.Redis;

namespace RxRaft.Benchmarks;

/// <summary>The server processes of a lock provider: voters of RxRaft, or Redis. Both have their defaults, but the same expiry.</summary>
/// <param name="count">With three, Redis uses RedLock and writes each change to disk before it answers, as the voters do.</param>
internal sealed class LockServers(string name, bool isRedis, int count) : ProcessCluster
{
    public static readonly TimeSpan Expiry = TimeSpan.FromSeconds(5);

    public string Name => name;

    public int Count => count;

    /// <summary>The arguments of <see cref="Connect"/>.</summary>
    public string[] Connection => [isRedis ? "redis" : "rxraft", .. Addresses];

    private string[] Addresses => [.. Enumerable.Range(1, count).Select(id => $"127.0.0.1:{GetPeerPort(id)}")];

    /// <summary>Creates a provider that lives as long as the process.</summary>
    public static IDistributedLockProvider Connect(string[] connection) => connection[0] == "redis"
        ? new RedisDistributedSynchronizationProvider(
            [.. connection[1..].Select(address => ConnectionMultiplexer.Connect($"{address},abortConnect=false").GetDatabase())],
            options => options.Expiry(Expiry))
        : RaftLockProvider.Connect(new() { Cluster = "locks", Addresses = connection[1..] }, new() { Lifetime = Expiry });

    /// <summary>The command of a child process that is a voter until its input closes.</summary>
    public static Cli.Command CreateVoterCommand()
    {
        var (id, dataDirectory) = (new Cli.Argument<ulong>("id"), new Cli.Argument<string>("directory"));
        var addresses = new Cli.Argument<string[]>("addresses");
        return new Cli.Command("lock-voter") { Hidden = true, Arguments = { id, dataDirectory, addresses } }.RunsAsync(input =>
            RunVoterAsync(input.GetRequiredValue(id), input.GetRequiredValue(dataDirectory), input.GetRequiredValue(addresses)));
    }

    private static async Task RunVoterAsync(ulong id, string dataDirectory, string[] addresses)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddRaft(options =>
        {
            (options.Cluster, options.Id, options.DataDirectory) = ("locks", id, dataDirectory);
            options.Listen = addresses[id - 1];
            foreach (var (index, address) in addresses.Index()) options.Peers[$"{index + 1}"] = address;
        }).AddLocks();
        using var host = builder.Build();
        await host.StartAsync();
        await Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
    }

    /// <summary>Starts the servers that are not running.</summary>
    public void Start()
    {
        foreach (var id in Enumerable.Range(1, count).Where(id => !IsStarted(id)))
        {
            var data = Directory.CreateDirectory(GetPath(id)).FullName;
            var redis = Programs.Create(
                "redis-server", "--bind", "127.0.0.1", "--port", $"{GetPeerPort(id)}", "--dir", data, "--save", "",
                "--appendonly", count > 1 ? "yes" : "no", "--appendfsync", "always");
            var command = isRedis ? redis : ServiceProcess.Create(["lock-voter", $"{id}", data, .. Addresses]);
            Start(id, ServerCluster.PrintErrors(command), package: isRedis ? "redis-server" : null);
        }
    }

    /// <summary>Returns the number of the server whose loss costs the most: the leader, or any Redis.</summary>
    public async Task<int> FindLeaderAsync()
    {
        if (isRedis) return 1;

        // Only the connections of this client matter, so any state machine will do.
        await using var client = RaftClient.Connect(new() { Cluster = "locks", Addresses = Addresses }, new Bank());
        await LockComparison.PauseAsync(TimeSpan.FromSeconds(1));
        return (int)(client.CurrentNode ?? throw new InvalidOperationException("No voter answers")).Value;
    }
}
