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

    private static readonly TimeSpan AlarmTime = TimeSpan.FromMinutes(1);

    private readonly SharedLimit slots = new(context.Options.MaxClients);
    private ImmutableList<Client> connected = [];

    /// <summary>Null while there is no alarm.</summary>
    private MonotonicTime? alarmEnd;

    /// <summary>Begins to serve a connection, on the loop of that connection. Null while the node serves no clients.</summary>
    public Action<Connection, ClientVersion, ClientAccess>? Handler { get; set; }

    /// <summary>Until then, a missing <see cref="Handler"/> is no mistake.</summary>
    /// <remarks>The transport listens before its node exists, and only a node can serve clients.</remarks>
    public MonotonicTime StartDeadline { get; set; } = MonotonicTime.Never;

    /// <summary>Whether a host will set the <see cref="Handler"/>. Then no start takes too long.</summary>
    public bool IsHandlerPromised { get; set; }

    /// <summary>Returns how a state machine now rejects a client's requests because of its version; null if it serves them.</summary>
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

        // A client without permissions is admitted only to learn that, so it must not take the room of others.
        var (name, permissions) = Identify(certificate);
        var share = ClientAccess.GetShare(name, permissions);
        if (permissions is { AllowsNothing: true } && slots.GetAmount(share.Owner) >= Math.Max(1, slots.Reserve))
            return Reject(ConnectionRejectionReason.TooManyClients, $"The client '{name}' has no permissions: add it to Clients");

        var obstacle = context.Network.FindShortage(Headroom.ForNode) is { } shortage ? $"At {self}, {shortage}"
            : slots.Fits(share) ? null
            : TextFormat.Invariant($"{self} already has {Options.MaxClients} clients, {slots.DescribeLargest()}: ")
                + "use one client per process, or raise MaxClients";
        if (obstacle is null) return result;

        RaiseAlarm(obstacle);
        return Reject(ConnectionRejectionReason.TooManyClients, obstacle);

        static HandshakeResult Reject(ConnectionRejectionReason reason, string detail) => new HandshakeResult.Rejected(reason, detail);
    }

    /// <summary>Welcomes a client, and lets the handler serve it. Throws if there is no free thread.</summary>
    public void Admit(Connection connection, Proto.Hello hello)
    {
        var version = ClientVersion.FromProto(hello.ClientVersion ?? new());
        var access = CreateAccess(connection.Socket, hello);
        var (client, serve) = (new Client(connection, version, access.Share), Handler!);
        connection.Loop = SelectLoop();
        slots.TryTake(client.Share);        // Evaluate has just found room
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

    /// <returns>Neither a name nor permissions without TLS, because nothing tells such clients apart.</returns>
    private (string? Name, ClientPermissions? Permissions) Identify(IRemoteCertificate? certificate)
    {
        var owner = certificate?.FindOwner();
        return (owner?.Name, Options.Tls is null ? null : ClientPermissions.Find(Options.Clients, owner));
    }

    private ClientAccess CreateAccess(ISocket socket, Proto.Hello hello)
    {
        var ((name, permissions), address) = (Identify(socket.Certificate), socket.RemoteEndPoint);
        return new(name, permissions, new(hello.ClientSecret.Memory), reason => OnRefused(address, reason))
        {
            OnLimitReached = reason => context.Loop.Schedule(() => RaiseAlarm(reason)),
        };
    }

    /// <remarks>It keeps its first message, because each new one would be logged.</remarks>
    private void RaiseAlarm(string reason)
    {
        var isNew = alarmEnd is null;
        alarmEnd = context.Loop.Time + AlarmTime;
        if (!isNew) return;

        context.Monitor.SetAlarm(AlarmKind.ClientLimitReached, $"A remote client was refused: {reason}");
        EndAlarmWhenDue();
    }

    private void EndAlarmWhenDue()
    {
        if (alarmEnd - context.Loop.Time is { Ticks: > 0 } rest)
        {
            context.Loop.Schedule(rest, EndAlarmWhenDue);
            return;
        }

        alarmEnd = null;
        context.Monitor.SetAlarm(AlarmKind.ClientLimitReached, None);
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
        if (connected.Contains(client)) slots.Return(client.Share);
        connected = connected.Remove(client);
        context.Monitor.ReportIfRejected(client.Connection.Socket.RemoteEndPoint, peer: None, reason);

        var loop = client.Connection.Loop;
        if (!connected.Exists(other => other.Connection.Loop == loop)) loop.Schedule(loop.Dispose);
    }

    private sealed record Client(Connection Connection, ClientVersion Version, Share Share);
}
