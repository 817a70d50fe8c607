using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Samples.KeyValue;

/// <summary>
/// Runs elections and writes in a small in-process cluster after start, so that the code of a failover is already compiled
/// when the first real failover needs it.
/// </summary>
internal sealed class FailoverWarmup(StoreNode node) : BackgroundService
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // Long enough that the early election, which is still being compiled, comes before an ordinary one.
    private static readonly ProtocolOptions FastElections =
        StoreOptions.CreateSettings(TimeSpan.FromMilliseconds(200), TimeSpan.FromMilliseconds(300));

    /// <summary>Waits until the real cluster has a leader, because its first election is more urgent.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await node.Raft.Leadership.FirstAsync(leadership => leadership.Leader is not null).ToTask(stoppingToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            return;                                                 // the node has halted and reports the reason itself
        }

        await RunAsync(stoppingToken).ConfigureAwait(false);
    }

    /// <summary>Starts three nodes and, after some writes, ends the leader while writes are on their way to it.</summary>
    /// <param name="createTransport">Creates the transport of a node. By default it listens on a free port of loopback.</param>
    /// <returns>False if the warm-up failed or was cancelled. Then the first real failover takes longer, nothing else.</returns>
    public static async Task<bool> RunAsync(
        CancellationToken cancellationToken, Func<NodeId, TcpTransport>? createTransport = null)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(Timeout);
        var configuration = ClusterConfiguration.Of(1, 2, 3);
        var transports = new List<TcpTransport>();
        var nodes = new List<RaftNode>();
        try
        {
            transports.AddRange(configuration.Members.Select(createTransport ?? CreateTransport));
            foreach (var transport in transports)
                foreach (var peer in transports.Where(other => other != transport))
                    transport.AddPeer(peer.NodeId, peer.LocalEndPoint);
            nodes.AddRange(transports.Select(transport => RaftNode.Start(new()
            {
                Id                   = transport.NodeId,
                InitialConfiguration = configuration,
                Transport            = transport,
                Storage              = new InMemoryStorage(),
                Protocol             = FastElections,
            }, new StoreStateMachine())));
            await Task.WhenAll(nodes.Select(node => WriteAsync(node, timeout.Token))).ConfigureAwait(false);
            await Observable.Timer(FastElections.HeartbeatInterval).ToTask(timeout.Token).ConfigureAwait(false);    // the logs become equal
            var leader = await nodes.Select(node => node.Role.Where(role => role is NodeRole.Leader).Select(_ => node)).Merge()
                .FirstAsync().ToTask(timeout.Token).ConfigureAwait(false);
            nodes.Remove(leader);
            await leader.DisposeAsync().ConfigureAwait(false);
            var retriedWrites = Task.WhenAll(nodes.Select(node => WriteAsync(node, timeout.Token)));
            await transports.Single(transport => transport.NodeId == leader.Id).DisposeAsync().ConfigureAwait(false);
            await retriedWrites.ConfigureAwait(false);
            return true;
        }
        catch (Exception)
        {
            return false;                                           // a failed warm-up must not stop the host
        }
        finally
        {
            foreach (var node in nodes) await node.DisposeAsync().ConfigureAwait(false);
            foreach (var transport in transports) await transport.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static TcpTransport CreateTransport(NodeId node) =>
        TcpTransport.Start(new(new ClusterName("warmup"), node, new IPEndPoint(IPAddress.Loopback, 0)));

    private static Task<Seq<ChangeResult>> WriteAsync(RaftNode node, CancellationToken cancellationToken) =>
        node.GetClient<Store>().ProposeAsync(
            new ChangeBatch(0, Seq1<Change>(new Change.Increment(Key.FromText("warmup"), 1))), cancellationToken);
}
