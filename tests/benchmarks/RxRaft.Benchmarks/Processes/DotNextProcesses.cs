using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using CliWrap;
using DotNext.Net.Cluster.Consensus.Raft;

namespace RxRaft.Benchmarks;

/// <summary>Three processes of this program, each with a node of DotNext. Only the leader accepts writes.</summary>
/// <param name="electionMs">The minimum election timeout. The maximum is twice as long.</param>
internal sealed class DotNextProcesses(int electionMs) : ServerCluster("DotNext")
{
    private const string NodeCommand = "dotnext-node";

    /// <summary>The command of a child process that runs a node until it is killed.</summary>
    public static Cli.Command CreateNodeCommand()
    {
        var directory = new Cli.Argument<string>("directory");
        Cli.Argument<int> timeout = new("election-ms"), clientPort = new("client-port"), port = new("port");
        var ports = new Cli.Argument<int[]>("ports");
        return new Cli.Command(NodeCommand) { Hidden = true, Arguments = { directory, timeout, clientPort, port, ports } }
            .RunsAsync(input => RunNodeAsync(
                input.GetRequiredValue(directory), input.GetValue(timeout), input.GetValue(clientPort), input.GetValue(port),
                input.GetRequiredValue(ports)));
    }

    private static async Task RunNodeAsync(string directory, int electionMs, int clientPort, int port, int[] ports)
    {
        var (node, log) = DotNextCluster.CreateNode(port, toSeq(ports), directory, electionMs: electionMs);
        await log.InitializeAsync();
        await node.StartAsync();
        using var listener = new TcpListener(IPAddress.Loopback, clientPort);
        listener.Start();
        while (true) _ = ServeAsync(node, await listener.AcceptSocketAsync());
    }

    protected override Command CreateCommand(int id, string dataDirectory) => Programs.Dotnet([
        typeof(DotNextProcesses).Assembly.Location, NodeCommand, dataDirectory, $"{electionMs}",
        $"{GetClientPort(id)}", $"{GetPeerPort(id)}", .. NodeIds.Select(node => $"{GetPeerPort(node)}")]);

    public override async Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken)
    {
        var view = await Client.SendAsync(GetClientPort(id), "INFO", cancellationToken);
        return (view.StartsWith($"127.0.0.1:{GetPeerPort(id)} ", StringComparison.Ordinal), view);
    }

    /// <summary>Answers one client. A failed write closes its connection.</summary>
    private static async Task ServeAsync(RaftCluster node, Socket socket)
    {
        socket.NoDelay = true;
        using var reader = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        while (await reader.ReadLineAsync() is { } request)
        {
            var reply = "+OK";
            if (request == "INFO") reply = $"{node.Leader?.EndPoint} {node.AuditTrail.LastEntryIndex}";
            else if (node.Leader is not { IsRemote: false }) reply = "-not the leader";
            else await node.ReplicateAsync(new byte[64]);
            await socket.SendAsync(Encoding.ASCII.GetBytes($"{reply}\r\n"));
        }
    }
}
