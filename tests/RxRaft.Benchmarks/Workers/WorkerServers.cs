using System.Globalization;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>Three processes with the part of the workers, default settings and the default garbage collector.</summary>
/// <param name="hasBank">Whether they also serve the bank.</param>
internal sealed class WorkerServers(bool hasBank = false) : ProcessCluster("RxRaft")
{
    private const string NodeCommand = "workers-node", HeapRequest = "heap";

    public string[] Addresses => [.. NodeIds.Select(id => $"127.0.0.1:{GetPeerPort(id)}")];

    /// <summary>The command of a child process that runs a node, and answers each line of its input with its status.</summary>
    public static Cli.Command CreateNodeCommand()
    {
        var id = new Cli.Argument<int>("id");
        var directory = new Cli.Argument<string>("directory");
        var bank = new Cli.Argument<bool>("bank");
        var addresses = new Cli.Argument<string[]>("addresses");
        return new Cli.Command(NodeCommand) { Hidden = true, Arguments = { id, directory, bank, addresses } }.RunsAsync(input =>
            RunNodeAsync(input.GetValue(id), input.GetRequiredValue(directory), input.GetValue(bank), input.GetRequiredValue(addresses)));
    }

    public override async Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken)
    {
        var view = await GetProcess(id).RequestAsync("status");
        return (view.StartsWith($"{id} ", StringComparison.Ordinal), view);
    }

    /// <summary>Returns the bytes of all live objects of a node.</summary>
    public async Task<long> MeasureHeapAsync(int id) =>
        long.Parse(await GetProcess(id).RequestAsync(HeapRequest), CultureInfo.InvariantCulture);

    /// <summary>Returns a builder with the settings of a client of these servers in its section <c>Raft</c>.</summary>
    public HostApplicationBuilder CreateClientBuilder()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var section = builder.Configuration.GetSection("Raft");
        section["Cluster"] = "service";
        foreach (var (index, address) in Addresses.Index()) section[$"Addresses:{index}"] = address;
        return builder;
    }

    protected override TestProcess StartProcess(int id, string dataDirectory) =>
        StartServer(ServiceProcess.Create([NodeCommand, $"{id}", RootDirectory, $"{hasBank}", .. Addresses]));

    private static async Task RunNodeAsync(int id, string directory, bool hasBank, string[] addresses)
    {
        var builder = ServiceProcess.CreateNodeBuilder(id, directory, addresses);
        var section = builder.Configuration.GetSection("Raft");
        if (hasBank) builder.Services.AddRaft(section, new Bank()).ServeClients(BankQueries.All).AddWorkers();
        else builder.Services.AddRaft(section).AddWorkers();
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<RaftNode>();
        await Task.Factory.StartNew(Answer, TaskCreationOptions.LongRunning);

        void Answer()
        {
            while (Console.ReadLine() is { } request)
                Console.WriteLine(request == HeapRequest
                    ? $"{GC.GetTotalMemory(forceFullCollection: true)}"
                    : $"{node.State.LeaderId.IfNone(default(NodeId)).Value} {node.State.Log.LastIndex.Value}");
        }
    }
}
