using System.Buffers;
using System.Diagnostics;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>A connection to one IP address, with the steps that open it. They need no thread pool. Call them on the thread.</summary>
internal sealed class OutboundSocket(IPEndPoint target, TransportPlatform platform, SocketThread thread) : IDisposable
{
    private PolledStream? networkStream;

    public Socket Socket { get; } = platform.CreateSocket(target);

    public IPEndPoint Target => target;

    public SocketThread Thread => thread;

    /// <summary>The stream to use after the handshake, possibly with TLS.</summary>
    public Stream Stream { get; private set; } = Stream.Null;

    /// <summary>The step that has begun last.</summary>
    public ConnectStep Step { get; private set; }

    /// <summary>Called when a step begins.</summary>
    public Action? OnStep { get; init; }

    /// <summary>The time from the Hello to its reply, which is at least a round trip.</summary>
    public TimeSpan HelloTime { get; private set; }

    /// <inheritdoc cref="PolledStream.LastWriteProgressAt"/>
    public long LastWriteProgressAt => networkStream?.LastWriteProgressAt ?? 0;

    public void BeginStep(ConnectStep step)
    {
        Step = step;
        OnStep?.Invoke();
    }

    /// <exception cref="SocketException">The address refuses the connection, or has no route.</exception>
    public async Task ConnectAsync(CancellationToken cancellationToken)
    {
        BeginStep(ConnectStep.Tcp);
        Socket.NoDelay = true;
        Socket.Blocking = false;
        try
        {
            Socket.Connect(target);
        }
        catch (SocketException failure) when (failure.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            do await thread.WaitAsync(Socket, SelectMode.SelectWrite, cancellationToken).ConfigureAwait(false);
            while (!Socket.Poll(0, SelectMode.SelectWrite) && !Socket.Poll(0, SelectMode.SelectError));

            var error = (int)Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            if (error != 0 || !Socket.Connected) throw new SocketException(error != 0 ? error : (int)SocketError.NotConnected);
        }

        Socket.Blocking = true;             // NetworkStream demands it
    }

    /// <summary>Authenticates both sides if there is TLS, sends a Hello, and returns the Welcome.</summary>
    /// <exception cref="ConnectionRejectedException">One side has rejected the other.</exception>
    /// <exception cref="InvalidFrameException">The remote side does not use this protocol.</exception>
    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task<Proto.Welcome> HandshakeAsync(Proto.Hello hello, TlsAuthenticator? tls, CancellationToken cancellationToken)
    {
        Stream = networkStream = new PolledStream(Socket);
        if (tls is not null)
        {
            BeginStep(ConnectStep.Tls);

            // The check of a certificate blocks, for seconds if it has to fetch a revocation list.
            using var handshakeThread = new SocketThread("raft TLS handshake");
            networkStream.Attach(handshakeThread);
            NodeId? peer = hello.IsClient ? null : new(hello.To);
            Stream = await handshakeThread.Run(() => tls.AuthenticateAsClientAsync(networkStream, peer, cancellationToken))
                .ContinueOn(thread);
        }

        networkStream.Attach(thread);
        BeginStep(ConnectStep.Hello);
        try
        {
            var welcome = await ExchangeHelloAsync(hello, cancellationToken).ConfigureAwait(false);
            if (hello.IsClient) tls?.RequireCertificateOf((TlsStream)Stream, new(welcome.Node));
            return welcome;
        }
        catch (IOException failure) when (failure is EndOfStreamException || tls is not null)
        {
            // With TLS 1.3, the other side checks this side's certificate only now.
            throw new IOException($"The peer closed the connection: {tls?.LikelyDisconnectReason ?? "it may require TLS"}", failure);
        }
    }

    /// <summary>Closes the socket. May be called from any thread, and repeatedly.</summary>
    public void Abort() => Socket.ShutdownAndDispose();

    /// <summary>Closes the socket, and releases the stream. Call it when nothing reads any more.</summary>
    public void Dispose()
    {
        Abort();
        if (Stream is TlsStream) Stream.Dispose();
    }

    private async Task<Proto.Welcome> ExchangeHelloAsync(Proto.Hello hello, CancellationToken cancellationToken)
    {
        var sentAt = Stopwatch.GetTimestamp();
        await Stream.WriteAsync(Handshake.EncodeWithPreface(Proto.Kind.Hello, hello), cancellationToken).ConfigureAwait(false);

        var head = new byte[Handshake.Preface.Length + FrameHeader.HeaderLength];
        await Stream.ReadExactlyAsync(head.AsMemory(0, Handshake.Preface.Length), cancellationToken).ConfigureAwait(false);
        Handshake.RequirePreface(head.AsSpan(0, Handshake.Preface.Length));
        await Stream.ReadExactlyAsync(head.AsMemory(Handshake.Preface.Length), cancellationToken).ConfigureAwait(false);
        var header = FrameHeader.Read(head.AsSpan(Handshake.Preface.Length), Handshake.MaxFrameBytes);
        var reply  = new byte[header.MessageLength + header.AttachmentLength];
        await Stream.ReadExactlyAsync(reply, cancellationToken).ConfigureAwait(false);

        HelloTime = Stopwatch.GetElapsedTime(sentAt);
        return Handshake.ProcessReply(header, new ReadOnlySequence<byte>(reply, 0, header.MessageLength));
    }
}
