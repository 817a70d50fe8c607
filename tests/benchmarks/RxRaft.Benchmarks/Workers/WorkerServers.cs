using System.Globalization;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using CliWrap;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Benchmarks;

/// <summary>Three processes with the state machine of the workers, default settings and the default garbage collector.</summary>
/// <param name="hasBank">Whether they also serve the bank.</param>
/// <param name="hasLocks">Whether they also have the state machine of the locks.</param>
internal sealed class WorkerServers(bool hasBank = false, bool hasLocks = false) : ServerCluster("RxRaft")
{
    private const string NodeCommand = "workers-node", HeapRequest = "heap", ReadyRequest = "ready";

    public string[] Addresses => [.. NodeIds.Select(id => $"127.0.0.1:{GetPeerPort(id)}")];

    /// <summary>The command of a child process that runs a node, and answers each line of its input with its status.</summary>
    public static Cli.Command CreateNodeCommand()
    {
        var id = new Cli.Argument<int>("id");
        var directory = new Cli.Argument<string>("directory");
        var (bank, locks) = (new Cli.Argument<bool>("bank"), new Cli.Argument<bool>("locks"));
        var addresses = new Cli.Argument<string[]>("addresses");
        return new Cli.Command(NodeCommand) { Hidden = true, Arguments = { id, directory, bank, locks, addresses } }.RunsAsync(input =>
            RunNodeAsync(
                input.GetValue(id), input.GetRequiredValue(directory), input.GetValue(bank), input.GetValue(locks),
                input.GetRequiredValue(addresses)));
    }

    public override async Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken)
    {
        var view = await this[id].RequestAsync("status");
        return (view.StartsWith($"{id} ", StringComparison.Ordinal), view);
    }

    /// <summary>Returns the bytes of all live objects of a node.</summary>
    public async Task<long> MeasureHeapAsync(int id) =>
        long.Parse(await this[id].RequestAsync(HeapRequest), CultureInfo.InvariantCulture);

    /// <summary>Returns whether no health check of a node fails. A node with all entries may still be applying them.</summary>
    public async Task<bool> IsReadyAsync(int id) => bool.Parse(await this[id].RequestAsync(ReadyRequest));

    /// <summary>Stops a node as a deployment does: it first hands its leadership over.</summary>
    public async Task StopNodeAsync(int id)
    {
        this[id].CloseInput();
        await this[id].WaitForExit();
        Kill(id);
    }

    /// <summary>Returns a builder with the settings of a client of these servers in its section <c>Raft</c>.</summary>
    public HostApplicationBuilder CreateClientBuilder()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var section = builder.Configuration.GetSection("Raft");
        section["Cluster"] = "service";
        foreach (var (index, address) in Addresses.Index()) section[$"Addresses:{index}"] = address;
        return builder;
    }

    protected override Command CreateCommand(int id, string dataDirectory) =>
        ServiceProcess.Create([NodeCommand, $"{id}", dataDirectory, $"{hasBank}", $"{hasLocks}", .. Addresses]);

    private static async Task RunNodeAsync(int id, string directory, bool hasBank, bool hasLocks, string[] addresses)
    {
        var builder = ServiceProcess.CreateBuilder(
        [
            "Raft:Cluster=service", $"Raft:Id={id}", $"Raft:Listen={addresses[id - 1]}", $"Raft:DataDirectory={directory}",
            .. addresses.Select((address, index) => $"Raft:Peers:{index + 1}={address}"),
        ]);
        var section = builder.Configuration.GetSection("Raft");
        var raft = hasBank
            ? builder.Services.AddRaft(section).AddStateMachine(new Bank()).ServeClients()
            : builder.Services.AddRaft(section);
        raft.AddWorkers();
        if (hasLocks) raft.AddLocks();
        builder.Services.AddHealthChecks().AddRaft();
        builder.Logging.AddFilter(typeof(HealthCheckService).Namespace, LogLevel.None);     // a starting node fails them, as expected
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetNode();
        await Task.Factory.StartNew(Answer, TaskCreationOptions.LongRunning);
        await host.StopAsync();

        void Answer()
        {
            while (Console.ReadLine() is { } request)
                Console.WriteLine(request switch
                {
                    HeapRequest => $"{GC.GetTotalMemory(forceFullCollection: true)}",
                    ReadyRequest => $"{CheckHealthAsync().GetAwaiter().GetResult().Status != HealthStatus.Unhealthy}",
                    _ => $"{node.State.LeaderId.IfNone(default(NodeId)).Value} {node.State.Log.LastIndex.Value}",
                });
        }

        Task<HealthReport> CheckHealthAsync() => host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
    }
}
