using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Benchmarks;

/// <summary>Three processes with the part of the workers, default settings and the default garbage collector.</summary>
internal sealed class WorkerServers() : ProcessCluster("RxRaft")
{
    private const string NodeCommand = "workers-node";

    public string[] Addresses => [.. NodeIds.Select(id => $"127.0.0.1:{GetPeerPort(id)}")];

    /// <summary>The command of a child process that runs a node, and answers each line of its input with its status.</summary>
    public static Cli.Command CreateNodeCommand()
    {
        var id = new Cli.Argument<int>("id");
        var directory = new Cli.Argument<string>("directory");
        var addresses = new Cli.Argument<string[]>("addresses");
        return new Cli.Command(NodeCommand) { Hidden = true, Arguments = { id, directory, addresses } }.RunsAsync(input =>
            RunNodeAsync(input.GetValue(id), input.GetRequiredValue(directory), input.GetRequiredValue(addresses)));
    }

    public override async Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken)
    {
        GetProcess(id).SendLine("status");
        var view = await GetProcess(id).ReadLineAsync() ?? throw new IOException("The node has ended");
        return (view.StartsWith($"{id} ", StringComparison.Ordinal), view);
    }

    protected override TestProcess StartProcess(int id, string dataDirectory) =>
        StartServer(ServiceProcess.Create([NodeCommand, $"{id}", RootDirectory, .. Addresses]));

    private static async Task RunNodeAsync(int id, string directory, string[] addresses)
    {
        var builder = ServiceProcess.CreateNodeBuilder(id, directory, addresses);
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddWorkers();
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<RaftNode>();
        await Task.Factory.StartNew(Answer, TaskCreationOptions.LongRunning);

        void Answer()
        {
            while (Console.ReadLine() is not null)
                Console.WriteLine($"{node.State.LeaderId.IfNone(default(NodeId)).Value} {node.State.Log.LastIndex.Value}");
        }
    }
}
