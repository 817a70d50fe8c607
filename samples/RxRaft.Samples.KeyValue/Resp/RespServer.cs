using System.Collections.Concurrent;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RxRaft.Hosting;

namespace RxRaft.Samples.KeyValue;

/// <summary>Accepts clients after the node has started, and until it stops.</summary>
internal sealed class RespServer(StoreNode node, HealthCheckService health, RaftOperations operations)
    : IHostedLifecycleService, IAsyncDisposable
{
    /// <summary>Time for sending the last errors after the node has stopped.</summary>
    private static readonly TimeSpan FinalReplyTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Delay before the next attempt when the process has no free descriptors.</summary>
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(10);

    private readonly int maxClients = ClientLimit.GetForThisProcess();
    private readonly CancellationTokenSource stopReceiving = new(), stopSending = new();
    private readonly ConcurrentDictionary<Task, Unit> connections = new();
    private Socket? listener;
    private Task acceptLoop = Task.CompletedTask;
    private int clientCount;

    public StoreNode Node => node;

    public RaftOperations Operations => operations;

    public ClientMemory ClientMemory { get; } = new(node.Options.MaxClientMemoryBytes);

    /// <summary>Password that clients must send; none if it is not needed.</summary>
    public Option<Bytes> Password { get; } = node.Options.Password.Map(Bytes.FromText);

    /// <summary>Password of the user that may change the cluster.</summary>
    public Option<Bytes> OperatorPassword { get; } = node.Options.OperatorPassword.Map(Bytes.FromText);

    /// <summary>Whether there is no password at all. Then only clients on this host can connect, and all are operators.</summary>
    public bool IsOpen => Password.IsNone && OperatorPassword.IsNone;

    /// <summary>Number of connected clients.</summary>
    public int ClientCount => Volatile.Read(ref clientCount);

    /// <summary>Runs the health check of the Raft node.</summary>
    public async Task<HealthReportEntry> GetHealthAsync() =>
        (await health.CheckHealthAsync().ConfigureAwait(false)).Entries["raft"];

    /// <summary>
    /// Binds the client port before the node opens its storage, so that a node that cannot serve clients does not take part in
    /// the cluster.
    /// </summary>
    /// <exception cref="ListenFailedException">The port cannot be bound.</exception>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        var endPoint = node.Options.ClientEndPoint;
        listener = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (endPoint.Address.Equals(IPAddress.IPv6Any)) listener.DualMode = true;       // [::] includes IPv4
        try
        {
            listener.Bind(endPoint);
            listener.Listen(backlog: 511);
            return Task.CompletedTask;
        }
        catch (SocketException failure)
        {
            throw new ListenFailedException(endPoint, failure);
        }
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        acceptLoop = Task.Run(AcceptClientsAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Accepts no more clients or requests, and waits a limited time for the pending ones.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await stopReceiving.CancelAsync().ConfigureAwait(false);
        await acceptLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        listener?.Dispose();
        await WaitForConnectionsAsync(node.Options.DrainTimeout, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The node has stopped and completes its pending requests with errors. Waits until clients have them.</summary>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        await WaitForConnectionsAsync(FinalReplyTimeout, cancellationToken).ConfigureAwait(false);
        await stopSending.CancelAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await stopReceiving.CancelAsync().ConfigureAwait(false);
        await stopSending.CancelAsync().ConfigureAwait(false);
        listener?.Dispose();
        await acceptLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WaitForConnectionsAsync(TimeSpan maxWait, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(maxWait);
        await Task.WhenAll(connections.Keys.ToList()).WaitAsync(timeout.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task AcceptClientsAsync()
    {
        while (!stopReceiving.IsCancellationRequested)
        {
            try
            {
                Serve(await listener!.AcceptAsync(stopReceiving.Token).ConfigureAwait(false));
            }
            catch (SocketException)
            {
                await Task.Delay(AcceptRetryDelay).ConfigureAwait(false);
            }
        }
    }

    private void Serve(Socket socket)
    {
        var isAccepted = Interlocked.Increment(ref clientCount) <= maxClients;
        var connection = Task.Run(() => isAccepted
            ? new ClientConnection(socket, new ClientSession(this)).RunAsync(stopReceiving.Token, stopSending.Token)
            : ClientConnection.RejectAsync(socket, "ERR max number of clients reached"));
        connections[connection] = Unit.Default;
        connection.ContinueWith(
            completed =>
            {
                connections.TryRemove(completed, out _);
                Interlocked.Decrement(ref clientCount);
            },
            TaskScheduler.Default);
    }
}
