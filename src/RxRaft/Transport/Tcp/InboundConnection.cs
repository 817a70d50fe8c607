using System.Diagnostics;
using System.IO;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>One connection from another node to this one. It has its own thread, which reads the messages.</summary>
/// <remarks>
/// The thread uses blocking reads, because they are faster than being woken by another thread. Do not use asynchronous
/// operations on the socket: they would make .NET perform the blocking reads asynchronously too.
/// </remarks>
internal sealed class InboundConnection(
    TcpTransportOptions options, Socket socket, TlsAuthenticator? tls, IConnectionOwner owner, TransportMonitor monitor)
{
    private readonly IPEndPoint remoteEndPoint = socket.GetRemoteAddress();
    private readonly long createdAt = Stopwatch.GetTimestamp();
    private readonly PongSender pongs = new(socket);
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? closeReason;
    private volatile ConnectionRejectedException? rejection;
    private Thread? thread;
    private bool hasReportedUnknownKind;
    private long deadline = Environment.TickCount64 + (long)options.HandshakeTimeout.TotalMilliseconds;       // 0: none
    private Option<NodeId> peer;

    /// <summary>Completes when the connection has ended and its thread no longer uses it.</summary>
    public Task Completion => completion.Task;

    /// <summary>The IP address of the remote host.</summary>
    public IPAddress RemoteAddress => remoteEndPoint.Address;

    /// <summary>The time since the handshake began.</summary>
    public TimeSpan Age => Stopwatch.GetElapsedTime(createdAt);

    /// <summary>Whether the handshake is not complete yet. The owner resets it when it admits the connection.</summary>
    public bool IsHandshaking { get; set; } = true;

    /// <summary>The encrypted stream, after the TLS handshake.</summary>
    public TlsStream? TlsStream { get; private set; }

    /// <summary>Where the peer can be reached, according to its Hello.</summary>
    public string[] OfferedAddresses { get; private set; } = [];

    /// <summary>Whether the peer has opened this connection as a possible replacement for another one.</summary>
    public bool IsTentative { get; private set; }

    /// <summary>Whether this node has closed the connection. Its thread may still be running.</summary>
    public bool IsClosing => closeReason is not null;

    /// <summary>Whether the calling thread is the thread of this connection.</summary>
    public bool IsCurrentThread => Thread.CurrentThread == thread;

    /// <summary>Starts the thread. Throws the exception of the operating system if it cannot create one.</summary>
    public void Start() => StartThread(HandshakeAndRead);

    private void StartThread(ThreadStart run)
    {
        thread = new Thread(run) { IsBackground = true, Name = $"raft {options.NodeId} from {remoteEndPoint}" };
        options.Platform.StartThread(thread);
    }

    /// <summary>Closes the connection if its handshake takes too long, or a frame stalls. Called periodically.</summary>
    /// <param name="now">The current <see cref="Environment.TickCount64"/>.</param>
    public void CheckDeadline(long now)
    {
        if (Interlocked.Read(ref deadline) is not (> 0 and var current) || now <= current) return;

        Reject(ConnectionRejectionReason.TimedOut, IsHandshaking
            ? $"The handshake was not complete within {options.HandshakeTimeout}"
            : $"Nothing more of a frame arrived for {options.FrameTimeout}");
    }

    /// <summary>Answers on this connection.</summary>
    public PongSender Pongs => pongs;

    /// <summary>Closes the connection and counts it as rejected.</summary>
    public void Reject(ConnectionRejectionReason reason, string detail)
    {
        if (!IsClosing) rejection = new(reason, detail);
        Close(detail);
    }

    /// <summary>Closes the connection. May be called from any thread.</summary>
    public void Close(string reason)
    {
        closeReason ??= reason;
        socket.ShutdownAndDispose();
    }

    private void HandshakeAndRead()
    {
        Stream? stream = null;
        FrameReader reader;
        try
        {
            socket.Configure(options.UnresponsivePeerTimeout);
            var networkStream = pongs.CreateStream();
            stream = tls is null ? networkStream : TlsStream = tls.AuthenticateAsServer(networkStream);
            var hello = Handshake.ReadHello(stream);
            if (hello.IsClient)
            {
                FinishAfter(owner.Clients.Admit(hello, stream, networkStream), stream);
                return;
            }

            var from = PerformHandshake(hello, stream);
            reader = new FrameReader(stream, from, options.MaxFrameBytes) { Operators = owner.Operators };
        }
        catch (Exception failure)
        {
            Finish(failure, stream);
            return;
        }

        ReadFrames(stream, reader);
    }

    /// <summary>Reads until the connection ends, or until another thread continues to read.</summary>
    private void ReadFrames(Stream stream, FrameReader reader)
    {
        var readerThread = new ReaderThread(() => ContinueOnNewThread(stream, reader));
        Action<Seq<Input.Receive>> deliver = owner.OnMessagesReceived;
        Exception reason = new EndOfStreamException("The peer closed the connection");
        try
        {
            for (var reads = 0; reader.Read(out var messages); reads++)
            {
                if (reads % 32 == 0) socket.DisableQuickAck();
                RecordRead(reader);
                if (!messages.IsEmpty && !readerThread.Deliver(deliver, messages)) return;
                if (readerThread.MustPauseReading) WaitForNode(readerThread, reader);
            }
        }
        catch (Exception failure)
        {
            reason = failure;
        }

        Finish(reason, stream, reader);
    }

    /// <summary>
    /// Waits until the node has processed enough of the messages, but not for long: the sender's operating system closes a
    /// connection from which nothing is read for <see cref="TcpConnectionOptions.UnresponsivePeerTimeout"/>.
    /// </summary>
    private void WaitForNode(ReaderThread readerThread, FrameReader reader)
    {
        Interlocked.Exchange(ref deadline, 0);                          // the peer is not responsible for this delay
        var end = Environment.TickCount64 + (long)(options.UnresponsivePeerTimeout / 8).TotalMilliseconds;
        while (readerThread.MustPauseReading && !IsClosing && Environment.TickCount64 < end) Thread.Sleep(1);
        UpdateDeadline(reader);
    }

    private void ContinueOnNewThread(Stream stream, FrameReader reader)
    {
        try
        {
            StartThread(() => ReadFrames(stream, reader));
        }
        catch (Exception failure)
        {
            Finish(failure, stream, reader);
        }
    }

    /// <summary>Keeps the connection of a remote client, which needs no thread of its own, until it is no longer served.</summary>
    private void FinishAfter(Task served, Stream stream)
    {
        Interlocked.Exchange(ref deadline, 0);
        owner.EndHandshake(this);
        served.ContinueWith(
            _ => Finish(served.Exception?.InnerException ?? new EndOfStreamException(), stream),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private void Finish(Exception reason, Stream? stream, FrameReader? reader = null)
    {
        try
        {
            ReportClosed(reason);
            reader?.Dispose();
            stream?.Dispose();
        }
        finally
        {
            socket.ShutdownAndDispose();
            owner.OnConnectionClosed(this);
            completion.TrySetResult();
        }
    }

    private NodeId PerformHandshake(Proto.Hello hello, Stream stream)
    {
        peer = new NodeId(hello.From);
        OfferedAddresses = [.. hello.Addresses];
        var obstacle = owner.Peers.FindObstacle(new(hello.From), OfferedAddresses);
        var result = Handshake.EvaluateHello(hello, options.Cluster, options.NodeId, _ => obstacle is null, options.GetClusterIdentity());
        if (result is HandshakeResult.Rejected(var reason, var detail))
            throw Handshake.SendRejection(stream, reason, reason is ConnectionRejectionReason.UnknownNode ? detail + obstacle : detail);

        var from = ((HandshakeResult.Accepted)result).Peer;
        if (stream is SslStream sslStream && tls!.FindNameProblem(sslStream, from) is { } problem)
            throw Handshake.SendRejection(stream, ConnectionRejectionReason.WrongCertificate, problem);

        var welcome = Handshake.EncodeWithPreface(Proto.Kind.Welcome, new Proto.Welcome
        {
            Version = Handshake.Version,
            PongIntervalMs = (uint)options.KeepAliveInterval.TotalMilliseconds,
            PreviousSilenceMs = hello.IsTentative ? owner.AnswerOnCurrentConnection(from) : 0,
            Address = owner.Peers.Book.Own ?? "",
        });
        IsTentative = hello.IsTentative;
        if (IsTentative) AdmitAfterFirstPing(stream, from, welcome.Span);
        else if (owner.TryAdmit(this, from)) stream.Write(welcome.Span);
        else throw Handshake.SendRejection(stream, ConnectionRejectionReason.UnknownNode, $"{from} was removed");

        pongs.Start(stream);
        Interlocked.Exchange(ref deadline, 0);
        monitor.ReportConnected(new(from, ConnectionDirection.Inbound, remoteEndPoint, (int)Handshake.Version));
        return from;
    }

    /// <summary>Leaves the peer's previous connection open until the peer has decided to use this one.</summary>
    private void AdmitAfterFirstPing(Stream stream, NodeId from, ReadOnlySpan<byte> welcome)
    {
        Span<byte> frame = stackalloc byte[KeepAlive.Ping.Length];
        try
        {
            stream.Write(welcome);
            stream.ReadExactly(frame);
        }
        catch (IOException)
        {
            Close("The peer uses another connection");                  // not a rejection
            throw;
        }

        if (!frame.SequenceEqual(KeepAlive.Ping.Span)) throw new InvalidFrameException("A tentative connection must begin with a Ping");
        if (!owner.TryAdmit(this, from))
            throw new ConnectionRejectedException(ConnectionRejectionReason.UnknownNode, $"{from} was removed");
    }

    private void RecordRead(FrameReader reader)
    {
        monitor.CountReceived(reader.FramesRead, reader.BytesRead);
        pongs.OnRead(endsWithinFrame: reader.IncompleteFrameBytes > 0);
        UpdateDeadline(reader);
        for (var i = reader.MessagesSkipped; i > 0; i--) monitor.CountSkipped();
        if (reader.MessagesSkipped == 0 || hasReportedUnknownKind) return;

        hasReportedUnknownKind = true;
        reader.LastUnknownKind.IfSome(kind =>
            peer.IfSome(from => monitor.Report(new TransportEvent.UnknownMessageSkipped(from, (int)kind))));
    }

    /// <summary>Limits the time until more of an incomplete frame must arrive. On a slow link, the whole frame may take any time.</summary>
    private void UpdateDeadline(FrameReader reader) => Interlocked.Exchange(
        ref deadline, reader.IncompleteFrameBytes == 0 ? 0 : Environment.TickCount64 + (long)options.FrameTimeout.TotalMilliseconds);

    private void ReportClosed(Exception failure)
    {
        if (FindRejection(failure) is var (reason, detail))
            monitor.ReportRejected(new(remoteEndPoint, peer, reason, detail));
        else if (!IsHandshaking)
            peer.IfSome(from => monitor.Report(
                new TransportEvent.Disconnected(from, ConnectionDirection.Inbound, closeReason ?? failure.Message)));
    }

    /// <summary>Returns the reason under which the connection is counted as rejected, or null if it is not.</summary>
    private (ConnectionRejectionReason Reason, string Detail)? FindRejection(Exception failure) =>
        rejection is { } known ? (known.Reason, known.Message)
        : closeReason is not null ? null
        : failure switch
        {
            ConnectionRejectedException { Reason: ConnectionRejectionReason.NodeStarting } => null,
            ConnectionRejectedException rejected => (rejected.Reason, rejected.Message),
            InvalidFrameException invalid => (invalid.Reason, invalid.Message),
            IOException when IsHandshaking && TlsStream is not null && peer.IsNone => (ConnectionRejectionReason.TlsFailed,
                $"The peer closed the connection during the handshake: {tls!.LikelyDisconnectReason}"),
            _ when IsHandshaking => (ConnectionRejectionReason.NotRaft, $"The connection ended during the handshake: {failure.Message}"),
            _ => null,
        };
}
