using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Net;
using System.Reactive.Concurrency;

namespace RxRaft.Transport;

/// <summary>Admits remote clients, which use the port and the certificates of the nodes.</summary>
/// <remarks>
/// Their connections run on other loops than those of the peers, so that no number of clients delays a Pong. Call the methods that take a
/// Hello or a connection on the transport's loop, and the other members on any thread.
/// </remarks>
internal sealed class ClientAdmission(TransportContext context)
{
    /// <summary>The node takes one step at a time, so more readers would only wait for it.</summary>
    private const int MaxLoops = 4;

    /// <summary>How long after the start of the node <c>ServeClients</c> may still be on its way, even on a busy machine.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(5);

    private ImmutableList<Client> connected = [];

    /// <summary>Begins to serve a connection, on the loop of that connection. Null while the node serves no clients.</summary>
    public Action<Connection, ClientVersion, ClientAccess>? Handler { get; set; }

    /// <summary>Until then, a missing <see cref="Handler"/> is no mistake.</summary>
    /// <remarks>The transport listens before its node exists, and only a node can serve clients.</remarks>
    public MonotonicTime StartDeadline { get; set; } = MonotonicTime.Never;

    /// <summary>Whether a host will set the <see cref="Handler"/>. Then no start takes too long.</summary>
    public bool IsHandlerPromised { get; set; }

    /// <summary>Returns how a part now rejects a client's requests because of the client's version; null if it serves them.</summary>
    public Func<string, ClientVersion, RequestOutcome.Rejected?> FindRejection { get; set; } = (_, _) => null;

    /// <summary>Gets the address of a client and the reason when a request is refused, on any thread. It must not block.</summary>
    public Action<IPEndPoint, string> OnRefused { get; set; } = (_, _) => { };

    /// <summary>The number of clients that are connected.</summary>
    public int Count => connected.Count;

    public TcpTransportOptions Options => context.Options;

    /// <summary>Records that the node runs. Only the first call counts.</summary>
    public void OnNodeStarted() => StartDeadline = MonotonicTime.Min(StartDeadline, context.Loop.Time + StartTime);

    /// <summary>Counts the connected clients of each version.</summary>
    public IReadOnlyDictionary<ClientVersion, int> CountVersions() => connected.CountBy(client => client.Version).ToDictionary();

    /// <remarks>Also a client that is too old is admitted. So its callers get the reason at once, and operators see it.</remarks>
    public HandshakeResult Evaluate(Proto.Hello hello, IRemoteCertificate? certificate)
    {
        var self = Options.NodeId;
        var result = Handshake.EvaluateHello(hello, Options.Cluster, self, isPeer: _ => false);
        if (result is HandshakeResult.Rejected) return result;
        if (certificate?.FindClientProblem() is { } problem) return Reject(ConnectionRejectionReason.WrongCertificate, problem);

        if (Handler is null)
            return IsHandlerPromised || context.Loop.Time < StartDeadline
                ? Reject(ConnectionRejectionReason.NodeStarting, $"{self} is starting")
                : Reject(ConnectionRejectionReason.ClientNotServed, $"{self} serves no remote clients: call ServeClients there");
        if (context.Network.FindShortage(Headroom.ForNode) is { } shortage)
            return Reject(ConnectionRejectionReason.TooManyClients, $"At {self}, {shortage}");
        if (Count >= Options.MaxClients)
            return Reject(ConnectionRejectionReason.TooManyClients, TextFormat.Invariant(
                $"{self} already has {Options.MaxClients} clients: use one client per process, or raise MaxClients"));
        return result;

        static HandshakeResult Reject(ConnectionRejectionReason reason, string detail) => new HandshakeResult.Rejected(reason, detail);
    }

    /// <summary>Welcomes a client, and lets the handler serve it. Throws if there is no free thread.</summary>
    public void Admit(Connection connection, Proto.Hello hello)
    {
        var version = ClientVersion.FromProto(hello.ClientVersion ?? new());
        var access = CreateAccess(connection.Socket, hello);
        var (client, serve) = (new Client(connection, version), Handler!);
        connection.Loop = SelectLoop();
        connected = connected.Add(client);
        connection.WriteControl(Handshake.EncodeWithPreface(Proto.Kind.Welcome, new Proto.Welcome
        {
            Version = Handshake.Version,
            Node = Options.NodeId.Value,
            MaxFrameBytes = (uint)Options.MaxFrameBytes,
            PingIntervalMs = (uint)Math.Ceiling(Options.FrameTimeout.TotalMilliseconds / 2),
        }));
        connection.Loop.Schedule(() =>
        {
            connection.CloseWhenUntrusted();
            connection.RunOrClose(() => serve(connection, version, access));

            // After the handler has seen the end, because the loop may end with this client.
            connection.WhenClosed(reason => context.Loop.Schedule(() => Remove(client, reason)));
        });
    }

    /// <summary>Closes all connections. Call it on the transport's loop.</summary>
    public void Close(Exception reason)
    {
        foreach (var client in connected) client.Connection.Close(reason);
        foreach (var client in connected) Remove(client, reason);
    }

    private ClientAccess CreateAccess(ISocket socket, Proto.Hello hello)
    {
        var (owner, address) = (socket.Certificate?.FindOwner(), socket.RemoteEndPoint);
        var permissions = Options.Clients.Count == 0 ? null : ClientPermissions.Find(Options.Clients, owner);
        return new(owner?.Name, permissions, new(hello.ClientSecret.Memory), reason => OnRefused(address, reason));
    }

    /// <summary>Selects the loop with the fewest clients, or starts a new one, up to the limit.</summary>
    private IEventLoop SelectLoop()
    {
        var loads = connected.CountBy(client => client.Connection.Loop).OrderBy(load => load.Value).ToList();
        var needsLoop = loads.Count < Math.Min(context.Network.ProcessorCount, MaxLoops);
        return needsLoop ? context.StartLoop("clients") : loads[0].Key;
    }

    private void Remove(Client client, Exception reason)
    {
        connected = connected.Remove(client);
        context.Monitor.ReportIfRejected(client.Connection.Socket.RemoteEndPoint, peer: None, reason);

        var loop = client.Connection.Loop;
        if (!connected.Exists(other => other.Connection.Loop == loop)) loop.Schedule(loop.Dispose);
    }

    private sealed record Client(Connection Connection, ClientVersion Version);
}
