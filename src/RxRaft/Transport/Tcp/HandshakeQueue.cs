using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Lets accepted connections wait, without a thread, until they have sent bytes and a handshake may begin. Thread-safe.</summary>
/// <remarks>
/// If a new connection took the place of a running handshake, many clients that return at once would close each other's. So it waits.
/// A connection that sends nothing never gets a place, and one that stalls loses it after half of the timeout if another one waits.
/// </remarks>
/// <param name="getHandshakes">Returns the connections in their handshakes, oldest first, also those that are being closed.</param>
/// <param name="startHandshake">Adds a connection to them. Throws if there is no free thread.</param>
internal sealed class HandshakeQueue(
    TcpTransportOptions options, TransportMonitor monitor, Func<List<InboundConnection>> getHandshakes, Action<Socket> startHandshake)
    : IDisposable
{
    private readonly SocketThread thread = new($"raft {options.NodeId} waiting connections");
    private readonly List<Waiter> waiters = [];         // oldest first; only the thread uses it
    private IDisposable? timer;

    /// <summary>The maximum number of waiting connections. All clients of a node may return at once.</summary>
    public int Capacity { get; } = (int)Math.Min(int.MaxValue, (long)options.MaxClients + options.MaxConcurrentHandshakes);

    /// <summary>Selects the connection to close: the oldest one of the host that has the most.</summary>
    /// <param name="connections">Oldest first. At least one.</param>
    /// <param name="getHost">Returns the remote address of a connection.</param>
    /// <remarks>A host that opens connections without end replaces its own connections, and not those of other hosts.</remarks>
    public static T SelectToEvict<T>(IEnumerable<T> connections, Func<T, IPAddress> getHost) =>
        connections.GroupBy(getHost).MaxBy(host => host.Count())!.First();

    /// <summary>Selects the next handshake: the newest connection of the hosts with the fewest running ones.</summary>
    /// <param name="waiting">Oldest first. At least one.</param>
    /// <param name="getHost">Returns the remote address of a connection.</param>
    /// <param name="running">The remote address of each running handshake.</param>
    /// <remarks>Under overload, the oldest connections are those whose clients have given up.</remarks>
    public static T SelectToStart<T>(IEnumerable<T> waiting, Func<T, IPAddress> getHost, IEnumerable<IPAddress> running)
    {
        var counts = running.CountBy(host => host).ToDictionary();
        return waiting.Reverse().MinBy(connection => counts.GetValueOrDefault(getHost(connection)))!;
    }

    /// <summary>Takes over an accepted socket.</summary>
    public void Add(Socket socket)
    {
        var waiter = new Waiter(socket, socket.GetRemoteAddress());
        thread.Post(() => _ = WaitForBytesAsync(waiter));
    }

    /// <summary>Gives the place of a handshake that has ended to a waiting connection.</summary>
    public void OnHandshakeEnded() => thread.Post(() =>
    {
        if (waiters.Count > 0) StartHandshakes();
    });

    /// <summary>Closes the waiting connections. Call it after the last <see cref="Add"/>.</summary>
    public Task CloseAsync() => thread.Run(() =>
    {
        foreach (var waiter in waiters.ToList()) Close(waiter);
        Dispose();
        return Task.CompletedTask;
    });

    public void Dispose() => thread.Dispose();

    private async Task WaitForBytesAsync(Waiter waiter)
    {
        waiters.Add(waiter);
        if (waiters.Count > Capacity)
            Reject(SelectToEvict(waiters, other => other.Address.Address), ConnectionRejectionReason.TooManyHandshakes,
                TextFormat.Invariant($"Closed to make room for a new connection: {Capacity} were waiting for their handshakes"));

        using var timeout = thread.StartTimeout(options.HandshakeTimeout, CancellationToken.None);
        try
        {
            while (!waiter.Socket.Poll(0, SelectMode.SelectRead))
                await thread.WaitAsync(waiter.Socket, SelectMode.SelectRead, timeout.Token).ConfigureAwait(false);
            waiter.HasBytes = waiter.Socket.Available > 0;
        }
        catch (OperationCanceledException)
        {
            Reject(waiter, ConnectionRejectionReason.TimedOut, $"Nothing arrived within {options.HandshakeTimeout}");
        }
        catch (Exception failure) when (failure is ObjectDisposedException or SocketException)
        {
            // The connection was closed.
        }

        if (waiter.HasBytes) StartHandshakes();
        else Close(waiter);                 // one of several simultaneous attempts of a peer, or a check of the port
    }

    private void StartHandshakes()
    {
        timer?.Dispose();
        while (waiters.FindAll(waiter => waiter.HasBytes) is { Count: > 0 } ready)
        {
            var running = getHandshakes();
            if (running.Count >= options.MaxConcurrentHandshakes)
            {
                EvictStalled(running, ready.Count);
                return;
            }

            Start(SelectToStart(ready, waiter => waiter.Address.Address, running.Select(connection => connection.RemoteAddress)));
        }
    }

    /// <summary>Closes one stalled handshake for each waiting connection. Its place is free when its thread has ended.</summary>
    private void EvictStalled(List<InboundConnection> running, int waiting)
    {
        var open = running.FindAll(connection => !connection.IsClosing);
        var limit = options.HandshakeTimeout / 2;
        foreach (var connection in open.Take(waiting - (running.Count - open.Count)))
        {
            if (limit - connection.Age is { Ticks: > 0 } remaining)
            {
                timer = thread.Schedule(remaining, StartHandshakes);
                return;
            }

            connection.Reject(ConnectionRejectionReason.TooManyHandshakes,
                $"Closed to make room for a new connection: the handshake was not complete within {limit}");
        }
    }

    private void Start(Waiter waiter)
    {
        waiters.Remove(waiter);
        try
        {
            startHandshake(waiter.Socket);
        }
        catch (Exception failure)
        {
            waiter.Socket.ShutdownAndDispose();
            if (failure is not OperationCanceledException) monitor.Report(new TransportEvent.OperationFailed("accept", failure.Message));
        }
    }

    private void Reject(Waiter waiter, ConnectionRejectionReason reason, string detail)
    {
        if (waiters.Contains(waiter)) monitor.ReportRejected(new(waiter.Address, None, reason, detail));
        Close(waiter);
    }

    private void Close(Waiter waiter)
    {
        if (waiters.Remove(waiter)) waiter.Socket.ShutdownAndDispose();
    }

    private sealed class Waiter(Socket socket, IPEndPoint address)
    {
        public Socket Socket => socket;

        public IPEndPoint Address => address;

        public bool HasBytes { get; set; }
    }
}
