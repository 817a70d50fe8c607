using System.Buffers;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>One connection from this node to a peer. The peer only replies to the handshake.</summary>
internal sealed class OutboundConnection(
    TcpTransportOptions options, NodeId peer, EndPoint address, TlsAuthenticator? tls) : IDisposable
{
    private readonly Socket socket = options.Platform.CreateSocket(address);
    private readonly byte[] closeProbe = new byte[1];
    private volatile string? abortReason;

    /// <summary>The stream to write frames to, after the connection is established.</summary>
    public Stream Stream { get; private set; } = Stream.Null;

    /// <summary>The address of the peer.</summary>
    public EndPoint RemoteEndPoint => socket.RemoteEndPoint ?? address;

    /// <summary>Connects and performs the handshake.</summary>
    /// <returns>The protocol version of the connection.</returns>
    /// <exception cref="ConnectionRejectedException">One of the two nodes rejected the other.</exception>
    /// <exception cref="InvalidFrameException">The remote side does not use this protocol.</exception>
    /// <exception cref="OperationCanceledException">
    /// <see cref="TcpTransportOptions.HandshakeTimeout"/> expired, or the caller cancelled.
    /// </exception>
    public async Task<int> ConnectAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(options.HandshakeTimeout);

        await socket.ConnectAsync(address, timeout.Token).ConfigureAwait(false);
        socket.Configure(options.UnresponsivePeerTimeout);
        Stream = new NetworkStream(socket, ownsSocket: false);
        if (tls is not null) Stream = await tls.AuthenticateAsClientAsync(Stream, peer, timeout.Token).ConfigureAwait(false);

        var hello = Handshake.EncodeWithPreface(
            Proto.Kind.Hello, Handshake.CreateHello(options.Cluster, options.NodeId, peer, options.GetClusterIdentity()));
        await Stream.WriteAsync(hello, timeout.Token).ConfigureAwait(false);

        var (header, reply) = await ReadReplyAsync(timeout.Token).ConfigureAwait(false);
        return Handshake.ProcessReply(header, new ReadOnlySequence<byte>(reply));
    }

    /// <summary>Waits until the connection ends.</summary>
    /// <returns>The reason for the end.</returns>
    public async Task<string> WaitForCloseAsync(CancellationToken cancellationToken)
    {
        try
        {
            var bytesRead = await Stream.ReadAsync(closeProbe, cancellationToken).ConfigureAwait(false);
            return abortReason ?? (bytesRead == 0
                ? "The peer closed the connection"
                : "The peer sent data after the handshake, which the protocol does not allow");
        }
        catch (OperationCanceledException)
        {
            return "The transport was stopped";
        }
        catch (Exception failure)
        {
            return abortReason ?? failure.Message;
        }
    }

    /// <summary>Closes the connection at once. May be called from any thread.</summary>
    public void Abort(string reason)
    {
        abortReason ??= reason;
        socket.ShutdownAndDispose();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        socket.ShutdownAndDispose();
        if (tls is not null) Stream.Dispose();
    }

    private async Task<(FrameHeader Header, byte[] Message)> ReadReplyAsync(CancellationToken cancellationToken)
    {
        var head = new byte[Handshake.Preface.Length + FrameHeader.HeaderLength];
        await Stream.ReadExactlyAsync(head.AsMemory(0, Handshake.Preface.Length), cancellationToken).ConfigureAwait(false);
        Handshake.RequirePreface(head.AsSpan(0, Handshake.Preface.Length));
        await Stream.ReadExactlyAsync(head.AsMemory(Handshake.Preface.Length), cancellationToken).ConfigureAwait(false);
        var header  = FrameHeader.Read(head.AsSpan(Handshake.Preface.Length), Handshake.MaxFrameBytes);
        var message = new byte[header.MessageLength];
        await Stream.ReadExactlyAsync(message, cancellationToken).ConfigureAwait(false);
        return (header, message);
    }
}
