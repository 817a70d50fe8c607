using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Completes the handshake with remote clients, which use the port and the certificates of the nodes. Thread-safe.</summary>
internal sealed class ClientAdmission(TcpTransportOptions options)
{
    private int count;

    /// <summary>Serves a connection until it ends. Null while the node serves no clients.</summary>
    public Func<Stream, Task>? Handler { get; set; }

    /// <summary>The number of clients that are connected.</summary>
    public int Count => Volatile.Read(ref count);

    /// <summary>The maximum length of a frame, in bytes.</summary>
    public int MaxFrameBytes => options.MaxFrameBytes;

    /// <summary>The longest time between two complete frames of a client.</summary>
    public TimeSpan FrameTimeout => options.FrameTimeout;

    /// <summary>Answers the Hello of a client. Blocks.</summary>
    /// <returns>Completes when the client is no longer served.</returns>
    /// <exception cref="ConnectionRejectedException">The client was rejected.</exception>
    public Task Admit(Proto.Hello hello, Stream stream)
    {
        var result = Handshake.EvaluateHello(hello, options.Cluster, options.NodeId, isPeer: _ => false);
        if (result is HandshakeResult.Rejected(var reason, var detail)) throw Handshake.SendRejection(stream, reason, detail);
        if (stream is TlsStream tls && NodeCertificate.FindClientProblem(tls.PeerChain!.Certificates[0], options.Cluster) is { } problem)
            throw Handshake.SendRejection(stream, ConnectionRejectionReason.WrongCertificate, problem);
        if (Handler is not { } serve)
            throw Handshake.SendRejection(
                stream, ConnectionRejectionReason.ClientNotServed, $"{options.NodeId} serves no remote clients: call ServeClients there");
        if (Interlocked.Increment(ref count) <= options.MaxClients)
            return ServeAsync(serve, stream);

        Interlocked.Decrement(ref count);
        throw Handshake.SendRejection(stream, ConnectionRejectionReason.ClientNotServed, TextFormat.Invariant(
            $"{options.NodeId} already has {options.MaxClients} clients: use one client per process, or raise MaxClients"));
    }

    private async Task ServeAsync(Func<Stream, Task> serve, Stream stream)
    {
        try
        {
            var welcome = new Proto.Welcome
            {
                Version = Handshake.Version,
                Node = options.NodeId.Value,
                MaxFrameBytes = (uint)MaxFrameBytes,
            };
            await stream.WriteAsync(Handshake.EncodeWithPreface(Proto.Kind.Welcome, welcome)).ConfigureAwait(false);
            await serve(stream).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref count);
        }
    }
}
