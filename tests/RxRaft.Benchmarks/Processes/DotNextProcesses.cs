using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using DotNext.Net.Cluster.Consensus.Raft;

namespace RxRaft.Benchmarks;

/// <summary>Three processes of this program, each with a node of DotNext. Only the leader accepts writes.</summary>
/// <param name="electionMs">The minimum election timeout. The maximum is twice as long.</param>
internal sealed class DotNextProcesses(int electionMs) : ProcessCluster("DotNext")
{
    public const string NodeCommand = "dotnext-node";

    /// <summary>Runs a node until its process is killed.</summary>
    /// <param name="arguments">As <see cref="StartProcess"/> passes them.</param>
    public static async Task RunNodeAsync(string[] arguments)
    {
        var numbers = arguments[1..].Select(int.Parse).ToArray();
        var (node, log) = DotNextCluster.CreateNode(numbers[2], toSeq(numbers[3..]), arguments[0], electionMs: numbers[0]);
        await log.InitializeAsync();
        await node.StartAsync();
        using var listener = new TcpListener(IPAddress.Loopback, numbers[1]);
        listener.Start();
        while (true) _ = ServeAsync(node, await listener.AcceptSocketAsync());
    }

    protected override Process StartProcess(int id, string dataDirectory) => ExternalProgram.Start("dotnet", "dotnet-sdk-10.0", [
        typeof(DotNextProcesses).Assembly.Location, NodeCommand, dataDirectory, $"{electionMs}", $"{GetPort(id)}", $"{GetPeerPort(id)}",
        .. NodeIds.Select(node => $"{GetPeerPort(node)}")]);

    public override async Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken)
    {
        var view = await Client.SendAsync(GetPort(id), "INFO", cancellationToken);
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
