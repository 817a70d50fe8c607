using System.Diagnostics;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>One connection from this node to a peer. The peer only replies to the handshake and sends Pongs.</summary>
/// <remarks>Its async methods run on <paramref name="thread"/>.</remarks>
internal sealed class OutboundConnection(
    TcpTransportOptions options, EndPoint address, OutboundSocket socket, Proto.Welcome welcome, TlsAuthenticator? tls, SocketThread thread)
    : IDisposable
{
    private readonly long createdAt = Stopwatch.GetTimestamp();
    private int silentIntervals;
    private volatile bool needsNewHandshake;
    private TimeSpan? untrustedSince;
    private volatile string? abortReason;

    /// <summary>The stream to write frames to.</summary>
    public Stream Stream => socket.Stream;

    /// <summary>The address to connect to, which may be a name.</summary>
    public EndPoint Address => address;

    /// <summary>The address that the peer has announced in the handshake; empty if none.</summary>
    public string AnnouncedAddress => welcome.Address;

    /// <summary>The address of the peer.</summary>
    public EndPoint RemoteEndPoint => socket.Target;

    /// <inheritdoc cref="PolledStream.LastWriteProgressAt"/>
    public long LastWriteProgressAt => socket.LastWriteProgressAt;

    /// <summary>Whether the certificates of the handshake are outdated, so that a new connection should replace this one.</summary>
    public bool NeedsNewHandshake => needsNewHandshake;

    /// <summary>The protocol version.</summary>
    public int Version => (int)welcome.Version;

    /// <summary>The time since the handshake.</summary>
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
        KeepAlive.GetOverdueTime(options.KeepAliveInterval, PongInterval, socket.HelloTime, recentReplacements);

    private TimeSpan PongInterval => TimeSpan.FromMilliseconds(welcome.PongIntervalMs);

    /// <summary>Reads Pongs until the connection ends.</summary>
    /// <param name="onBusy">Called for each <see cref="KeepAlive.BusyPong"/>.</param>
    /// <returns>The reason for the end.</returns>
    public async Task<string> WaitForCloseAsync(Action onBusy, CancellationToken cancellationToken)
    {
        try
        {
            var frame = new byte[KeepAlive.Pong.Length];
            while (await Stream.ReadAtLeastAsync(frame, frame.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false)
                == frame.Length)
            {
                if (KeepAlive.BusyPong.Span.SequenceEqual(frame)) onBusy();
                else if (!KeepAlive.Pong.Span.SequenceEqual(frame))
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
        using var timeout = thread.StartTimeout(options.KeepAliveInterval + socket.HelloTime, CancellationToken.None);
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
        socket.Abort();
    }

    /// <inheritdoc/>
    public void Dispose() => socket.Dispose();
}
