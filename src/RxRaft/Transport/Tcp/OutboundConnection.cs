using System.Buffers;
using System.Diagnostics;
using System.IO;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>One connection from this node to a peer. The peer only replies to the handshake and sends Pongs.</summary>
/// <remarks>Its async methods run on <paramref name="thread"/>.</remarks>
internal sealed class OutboundConnection(
    TcpTransportOptions options, NodeId peer, EndPoint address, TlsAuthenticator? tls, SocketThread thread) : IDisposable
{
    private readonly OutboundSocket socket = new(address, options.Platform, thread);
    private readonly EndPoint address = address;
    private readonly long createdAt = Stopwatch.GetTimestamp();
    private Proto.Welcome welcome = new();
    private TimeSpan handshakeTime;
    private int silentIntervals;
    private volatile bool needsNewHandshake;
    private TimeSpan? untrustedSince;
    private volatile string? abortReason;

    /// <summary>The stream to write frames to, after the connection is established.</summary>
    public Stream Stream { get; private set; } = Stream.Null;

    /// <summary>The address to connect to, which may be a name.</summary>
    public EndPoint Address => address;

    /// <summary>The address that the peer has announced in the handshake; empty if none.</summary>
    public string AnnouncedAddress => welcome.Address;

    /// <summary>The address of the peer.</summary>
    public EndPoint RemoteEndPoint { get; private set; } = address;

    /// <summary>Whether TLS has verified the peer. With TLS 1.3, the peer checks this node's certificate only after that.</summary>
    public bool IsPeerAuthenticated => Stream is SslStream;

    /// <summary>Whether the certificates of the handshake are outdated, so that a new connection should replace this one.</summary>
    public bool NeedsNewHandshake => needsNewHandshake;

    /// <summary>The protocol version, after the handshake.</summary>
    public int Version => (int)welcome.Version;

    /// <summary>The time since the attempt to connect began.</summary>
    public TimeSpan Age => Stopwatch.GetElapsedTime(createdAt);

    /// <summary>The time since the last Pong. It is counted in timer ticks, so that a pause of this process does not count.</summary>
    public TimeSpan Silence => Volatile.Read(ref silentIntervals) * options.KeepAliveInterval;

    /// <summary>Adds one <see cref="TcpConnectionOptions.KeepAliveInterval"/> to <see cref="Silence"/>.</summary>
    /// <remarks>Not while Pongs wait to be read: a busy thread in this process does not mean that the peer is silent.</remarks>
    public void CountInterval()
    {
        try
        {
            if (socket.Socket.Available == 0) Interlocked.Increment(ref silentIntervals);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // The connection has ended, which WaitForCloseAsync reports.
        }
    }

    /// <summary>For how long the peer had received nothing on the previous connection, at the handshake of this one.</summary>
    public TimeSpan PreviousSilence => TimeSpan.FromMilliseconds(welcome.PreviousSilenceMs);

    /// <summary>Whether the peer should have answered by now.</summary>
    public bool IsOverdue(int recentReplacements) => Silence > GetOverdueTime(recentReplacements);

    /// <inheritdoc cref="KeepAlive.GetOverdueTime"/>
    public TimeSpan GetOverdueTime(int recentReplacements) =>
        KeepAlive.GetOverdueTime(options.KeepAliveInterval, PongInterval, handshakeTime, recentReplacements);

    private TimeSpan PongInterval => TimeSpan.FromMilliseconds(welcome.PongIntervalMs);

    /// <summary>Connects the socket.</summary>
    /// <exception cref="OperationCanceledException">As for <see cref="HandshakeAsync"/>: both steps share the timeout.</exception>
    public async Task OpenAsync(Func<DnsEndPoint, Task<IPAddress[]>> resolve, CancellationToken cancellationToken)
    {
        using var timeout = StartTimeout(cancellationToken);
        await socket.ConnectAsync(resolve, timeout.Token).ConfigureAwait(false);
        RemoteEndPoint = socket.Socket.RemoteEndPoint ?? address;
    }

    /// <summary>Performs the handshake.</summary>
    /// <param name="isTentative">Whether the peer must keep the previous connection until the first Ping on this one.</param>
    /// <exception cref="ConnectionRejectedException">One of the two nodes rejected the other.</exception>
    /// <exception cref="InvalidFrameException">The remote side does not use this protocol.</exception>
    /// <exception cref="OperationCanceledException">
    /// <see cref="TcpConnectionOptions.HandshakeTimeout"/> expired, or the caller cancelled.
    /// </exception>
    public async Task HandshakeAsync(bool isTentative, CancellationToken cancellationToken)
    {
        using var timeout = StartTimeout(cancellationToken);
        socket.Socket.Configure(options.UnresponsivePeerTimeout);
        Stream = await socket.CreateStreamAsync(tls, peer, timeout.Token).ConfigureAwait(false);

        var hello = Handshake.CreateHello(options.Cluster, options.NodeId, peer, options.GetClusterIdentity());
        hello.IsTentative = isTentative;
        hello.Addresses.Add(options.GetOwnAddresses());
        var sentAt = Age;
        await Stream.WriteAsync(Handshake.EncodeWithPreface(Proto.Kind.Hello, hello), timeout.Token).ConfigureAwait(false);

        var (header, reply) = await ReadReplyAsync(timeout.Token).ConfigureAwait(false);
        (welcome, handshakeTime) = (Handshake.ProcessReply(header, new ReadOnlySequence<byte>(reply)), Age - sentAt);
    }

    /// <summary>Reads Pongs until the connection ends.</summary>
    /// <returns>The reason for the end.</returns>
    public async Task<string> WaitForCloseAsync(CancellationToken cancellationToken)
    {
        try
        {
            var frame = new byte[KeepAlive.Pong.Length];
            while (await Stream.ReadAtLeastAsync(frame, frame.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false)
                == frame.Length)
            {
                if (!KeepAlive.Pong.Span.SequenceEqual(frame))
                    return "The peer sent data after the handshake, which the protocol does not allow";

                Volatile.Write(ref silentIntervals, 0);
            }

            return abortReason ?? "The peer closed the connection";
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

    /// <summary>Sets <see cref="NeedsNewHandshake"/>, and closes the connection to an untrusted peer. Called periodically.</summary>
    /// <remarks>It waits one handshake timeout before closing, because a new handshake may show a renewed certificate.</remarks>
    public void CheckCertificates()
    {
        if (tls is null || Stream is not TlsStream stream) return;

        var problem = tls.FindTrustProblem(stream);
        needsNewHandshake = problem.IsSome || stream.Credentials != tls.Credentials;
        untrustedSince    = problem.IsSome ? untrustedSince ?? Age : null;
        if (Age - untrustedSince > options.HandshakeTimeout) problem.IfSome(Abort);
    }

    /// <summary>Pauses the queue, and closes the connection when the peer has read all of it. A lost proposal costs seconds.</summary>
    /// <remarks>Heartbeats wait too, so it gives up after one keep-alive interval and a round trip.</remarks>
    /// <param name="closed">Completes after <see cref="WaitForCloseAsync"/>.</param>
    public async Task DrainAsync(SendQueue? queue, Task closed, string reason)
    {
        abortReason ??= reason;
        using var timeout = thread.StartTimeout(options.KeepAliveInterval + handshakeTime, CancellationToken.None);
        try
        {
            if (queue is not null) await queue.PauseAsync().WaitAsync(timeout.Token).ContinueOn(thread);
            socket.Socket.Shutdown(SocketShutdown.Send);
            await closed.WaitAsync(timeout.Token).ContinueOn(thread);
        }
        catch (Exception failure) when (failure is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            Abort(reason);
        }
    }

    /// <summary>Closes the connection at once. May be called from any thread.</summary>
    public void Abort(string reason)
    {
        abortReason ??= reason;
        socket.Dispose();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        socket.Dispose();
        if (tls is not null) Stream.Dispose();
    }

    private SocketThread.TimeoutSource StartTimeout(CancellationToken cancellationToken) =>
        thread.StartTimeout(options.HandshakeTimeout - Age, cancellationToken);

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
