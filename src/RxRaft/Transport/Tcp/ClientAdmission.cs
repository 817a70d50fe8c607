using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Completes the handshake with remote clients, which use the port and the certificates of the nodes. Thread-safe.</summary>
internal sealed class ClientAdmission(TcpTransportOptions options)
{
    /// <summary>Each wait takes time for all sockets of a thread. But a thread for each client would slow garbage collection.</summary>
    private const int MaxClientsPerThread = 64;

    /// <summary>How long after the start of the node <c>ServeClients</c> may still be on its way, even on a busy machine.</summary>
    private const int StartMilliseconds = 5_000;

    private readonly Lock gate = new();
    private readonly Dictionary<SocketThread, int> clientsByThread = [];
    private readonly List<ClientVersion> connected = [];

    /// <summary>Serves a connection until it ends, on the given thread. Null while the node serves no clients.</summary>
    public Func<Stream, SocketThread, ClientVersion, Task>? Handler { get; set; }

    /// <summary>Until this <see cref="Environment.TickCount64"/>, a missing <see cref="Handler"/> is no mistake.</summary>
    /// <remarks>The transport listens before its node exists, and only a node can serve clients.</remarks>
    public long StartDeadline { get; set; } = long.MaxValue;

    /// <summary>Whether a host will set the <see cref="Handler"/>. Then no start takes too long.</summary>
    public bool IsHandlerPromised { get; set; }

    /// <summary>Returns how the requests of a client are rejected at the moment because of its version; null if they are served.</summary>
    public Func<ClientVersion, RequestOutcome.Rejected?> FindRejection { get; set; } = _ => null;

    /// <summary>The number of clients that are connected.</summary>
    public int Count
    {
        get { lock (gate) return connected.Count; }
    }

    /// <summary>The maximum length of a frame, in bytes.</summary>
    public int MaxFrameBytes => options.MaxFrameBytes;

    /// <summary>The longest time without bytes from a client.</summary>
    public TimeSpan FrameTimeout => options.FrameTimeout;

    /// <summary>Records that the node runs. Only the first call counts.</summary>
    public void OnNodeStarted() => StartDeadline = Math.Min(StartDeadline, Environment.TickCount64 + StartMilliseconds);

    /// <summary>Counts the connected clients of each version.</summary>
    public IReadOnlyDictionary<ClientVersion, int> CountVersions()
    {
        lock (gate) return connected.CountBy(version => version).ToDictionary();
    }

    /// <summary>Answers the Hello of a client. Blocks.</summary>
    /// <param name="hello">The first message of the client.</param>
    /// <param name="stream">The connection, possibly with TLS.</param>
    /// <param name="networkStream">The connection below TLS.</param>
    /// <returns>Completes when the client is no longer served.</returns>
    /// <exception cref="ConnectionRejectedException">The client was rejected.</exception>
    public Task Admit(Proto.Hello hello, Stream stream, PolledStream networkStream)
    {
        var result = Handshake.EvaluateHello(hello, options.Cluster, options.NodeId, isPeer: _ => false);
        if (result is HandshakeResult.Rejected(var reason, var detail)) throw Handshake.SendRejection(stream, reason, detail);
        if (stream is TlsStream tls && NodeCertificate.FindClientProblem(tls.PeerChain!.Certificates[0], options.Cluster) is { } problem)
            throw Handshake.SendRejection(stream, ConnectionRejectionReason.WrongCertificate, problem);
        if (Handler is null && (IsHandlerPromised || Environment.TickCount64 < StartDeadline))
            throw Handshake.SendRejection(stream, ConnectionRejectionReason.NodeStarting, $"{options.NodeId} is starting");
        if (Handler is not { } serve)
            throw Handshake.SendRejection(
                stream, ConnectionRejectionReason.ClientNotServed, $"{options.NodeId} serves no remote clients: call ServeClients there");
        if (ProcessHeadroom.FindShortage(Headroom.ForNode) is { } shortage)
            throw Handshake.SendRejection(stream, ConnectionRejectionReason.TooManyClients, $"At {options.NodeId}, {shortage}");

        // Also a client that is too old is admitted. So its callers get the reason at once, and operators see it.
        var version = ClientVersion.FromProto(hello.ClientVersion ?? new());
        if (TryAdd(version)) return ServeAsync(serve, stream, networkStream, version);

        throw Handshake.SendRejection(stream, ConnectionRejectionReason.TooManyClients, TextFormat.Invariant(
            $"{options.NodeId} already has {options.MaxClients} clients: use one client per process, or raise MaxClients"));
    }

    private bool TryAdd(ClientVersion version)
    {
        lock (gate)
        {
            if (connected.Count >= options.MaxClients) return false;

            connected.Add(version);
            return true;
        }
    }

    private async Task ServeAsync(
        Func<Stream, SocketThread, ClientVersion, Task> serve, Stream stream, PolledStream networkStream, ClientVersion version)
    {
        SocketThread? thread = null;
        try
        {
            var welcome = new Proto.Welcome
            {
                Version = Handshake.Version,
                Node = options.NodeId.Value,
                MaxFrameBytes = (uint)MaxFrameBytes,
            };
            thread = JoinThread();
            networkStream.Attach(thread);
            await stream.WriteAsync(Handshake.EncodeWithPreface(Proto.Kind.Welcome, welcome)).ConfigureAwait(false);
            await thread.Run(() => serve(stream, thread, version)).ContinueOn(thread);
        }
        finally
        {
            if (thread is not null) LeaveThread(thread);
            lock (gate) connected.Remove(version);
        }
    }

    /// <summary>Selects the thread with the fewest clients, or starts one while there are more processors than threads.</summary>
    private SocketThread JoinThread()
    {
        lock (gate)
        {
            var needsThread = clientsByThread.Count < Environment.ProcessorCount || clientsByThread.Values.Min() >= MaxClientsPerThread;
            var thread = needsThread ? new($"raft {options.NodeId} clients") : clientsByThread.MinBy(used => used.Value).Key;
            clientsByThread[thread] = clientsByThread.GetValueOrDefault(thread) + 1;
            return thread;
        }
    }

    private void LeaveThread(SocketThread thread)
    {
        lock (gate)
        {
            if (--clientsByThread[thread] > 0) return;

            clientsByThread.Remove(thread);
            thread.Dispose();
        }
    }
}
