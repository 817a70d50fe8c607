using System.Net;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Sends messages to one peer. Keeps a connection to it open, and replaces one that has ended or is overdue.</summary>
/// <remarks>
/// An overdue connection stays in use until a new one has completed its handshake. That distinguishes a broken connection from a slow
/// network or a paused peer, where the old connection answers first and no message is lost.
/// </remarks>
internal sealed class RemotePeer(
    TcpTransportOptions options, NodeId id, EndPoint address, TlsAuthenticator? tls, TransportMonitor monitor, RefusalDetector refusals,
    SocketThread thread) : IAsyncDisposable
{
    private readonly Lock gate = new();
    private readonly PeerConnector connector = new(options, id, address, tls, monitor, thread) { OnRefused = refusals.OnRefused };
    private readonly DropReporter dropReporter = new(id);
    private readonly CancellationTokenSource stopping = new();
    private Task connectLoop = Task.CompletedTask;
    private SendQueue? sendQueue;
    private RaftMessage? pendingMessage;
    private OutboundConnection? connection;
    private RaftMessage? latestMessage;
    private volatile TaskCompletionSource? overdueSignal;
    private volatile int recentReplacements;
    private long dropped;

    /// <summary>The id of the peer.</summary>
    public NodeId Id => id;

    /// <summary>The address in use.</summary>
    public EndPoint Address => connector.Addresses.Current;

    /// <summary>Notices that the process of the peer has ended.</summary>
    public RefusalDetector Refusals => refusals;

    /// <summary>The <see cref="Environment.TickCount64"/> of the last Raft message from the peer; 0 before the first.</summary>
    public long LastReceivedAt { get; set; }

    /// <summary>The messages that wait to be sent to the peer.</summary>
    public SendQueueSize SendQueueSize
    {
        get
        {
            lock (gate) return sendQueue?.Size ?? new(pendingMessage is null ? 0 : 1, 0);
        }
    }

    /// <summary>Whether there is a connection on which the peer's answers are not overdue.</summary>
    public bool IsAnswering
    {
        get
        {
            lock (gate) return sendQueue is not null && connection?.IsOverdue(recentReplacements) == false;
        }
    }

    /// <summary>Starts to connect.</summary>
    public void Start() => connectLoop = thread.Run(KeepConnectedAsync);

    /// <summary>Queues a message. Without a connection, only the latest message is kept until there is one.</summary>
    public void Send(RaftMessage message)
    {
        if (GetSendQueueOrKeep(message) is { } queue) queue.Enqueue(message);
    }

    /// <summary>Sends a message of the <see cref="OperatorChannel"/> now, or returns false.</summary>
    public bool TrySend(Proto.Kind kind, Proto.OperatorMessage message)
    {
        SendQueue? queue;
        lock (gate) queue = connection is null ? null : sendQueue;
        return queue?.TrySend(kind, message) == true;
    }

    /// <summary>Sends the queued messages.</summary>
    public void Flush() => Volatile.Read(ref sendQueue)?.Flush();

    /// <summary>Ends the current delay between two attempts to connect, because the peer is known to be running.</summary>
    public void ReconnectNow() => connector.RetryNow();

    /// <summary>Sets the addresses for further attempts to connect. A working connection stays: the new addresses may be wrong.</summary>
    public void SetAddresses(EndPoint[] addresses)
    {
        if (connector.Addresses.Replace(addresses)) connector.RetryNow();
    }

    /// <summary>Disconnects from a process at an earlier address of the peer, to try the other addresses. Called periodically.</summary>
    /// <remarks>Not at once: the peer may have moved there, and its messages then change what is expected.</remarks>
    public void CheckAnnouncement(Seq<string> expected)
    {
        OutboundConnection? current;
        lock (gate) current = sendQueue is null ? null : connection;
        if (current is not { AnnouncedAddress: not "" and var announced } || expected.IsEmpty || expected.Exists(announced.Equals)) return;
        if (current.Age < options.HandshakeTimeout || !connector.Addresses.HasAlternativeTo(current.Address)) return;

        connector.Addresses.Skip(current.Address);
        current.Abort($"{id} has moved to {expected.Head}, but a process at {current.Address} also runs as {id}: stop it");
    }

    /// <summary>Sends a Ping if needed, and checks the answers, every <see cref="TcpConnectionOptions.KeepAliveInterval"/>.</summary>
    public void CheckAnswers()
    {
        OutboundConnection? current;
        SendQueue? queue;
        lock (gate) (current, queue) = (connection, sendQueue);
        if (queue is null || current is null) return;

        queue.PingIfIdle();
        current.CountInterval();
        if (current.Silence > options.UnresponsivePeerTimeout && current.IsOverdue(recentReplacements: 0))
            current.Abort($"{DescribeSilence(current.Silence)}: the node or the network is down");
        else if (current.IsOverdue(recentReplacements)) overdueSignal?.TrySetResult();
    }

    /// <summary>Starts to replace the connection if its certificates are outdated. Called periodically.</summary>
    public void CheckCertificates()
    {
        OutboundConnection? current;
        lock (gate) current = sendQueue is null ? null : connection;
        current?.CheckCertificates();
        if (current is { NeedsNewHandshake: true }) overdueSignal?.TrySetResult();
    }

    /// <summary>Closes the connection if a write has stalled, and reports dropped messages. Called periodically.</summary>
    /// <param name="now">The current <see cref="Environment.TickCount64"/>.</param>
    public void CheckSendProgress(long now)
    {
        var queue = Volatile.Read(ref sendQueue);
        if (connection is { } current && queue?.IsWriteStalled(now, current.LastWriteProgressAt) == true)
            current.Abort($"A write made no progress for {options.FrameTimeout}");

        long total;
        lock (gate) total = dropped + (sendQueue?.DroppedMessages ?? 0);
        if (dropReporter.Update(now, total, isConnected: queue is not null) is { } change) monitor.Report(change);
    }

    /// <summary>Closes the connection and stops reconnecting. Completes when both are done. Call it only once.</summary>
    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await connectLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connector.DisposeAsync().ConfigureAwait(false);
        stopping.Dispose();
    }

    /// <summary>Returns the send queue. If there is no connection, keeps the message instead of an older one.</summary>
    private SendQueue? GetSendQueueOrKeep(RaftMessage message)
    {
        lock (gate)
        {
            latestMessage = message;
            if (sendQueue is not null) return sendQueue;

            if (pendingMessage is not null) CountDropped();
            pendingMessage = message;
            return null;
        }
    }

    private void CountDropped()
    {
        dropped++;
        monitor.CountDropped(1);
    }

    private async Task KeepConnectedAsync()
    {
        var next = await connector.ConnectAsync(() => true, stopping.Token).ConfigureAwait(false);
        while (next is { } current)
        {
            var closed = RunConnectionAsync(current);
            next = await FindReplacementAsync(current, closed).ConfigureAwait(false);
            await closed.ConfigureAwait(false);

            recentReplacements = next is not null && current.Age < options.UnresponsivePeerTimeout ? recentReplacements + 1 : 0;

            // The peer need not wait for the next heartbeat. Only once: if connections keep ending, the last heartbeat of a leader that
            // hangs or was removed would otherwise prevent every election.
            lock (gate)
                if (latestMessage is RaftMessage.AppendEntries or RaftMessage.AppendEntriesReply)
                    (pendingMessage, latestMessage) = (pendingMessage ?? latestMessage, null);
            if (next is not null) continue;

            connector.OnConnectionEnded(current.Age);
            next = await connector.ConnectAsync(() => true, stopping.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Tries to open a new connection whenever the current one is overdue or outdated. On success, closes the old one.</summary>
    /// <returns>Null if the current one ended without being overdue, or the transport stops.</returns>
    private async Task<OutboundConnection?> FindReplacementAsync(OutboundConnection current, Task closed)
    {
        while (true)
        {
            overdueSignal = new();
            if (await Task.WhenAny(closed, overdueSignal.Task).ContinueOn(thread) == closed) return null;

            // A Pong from before a partition may arrive after it, while TCP still waits to send in the other direction. So the attempts
            // continue for a while, and the peer's view of the connection counts too.
            var (silence, overdueAt) = (current.Silence, current.Age);
            if (await connector.ConnectAsync(IsNeeded, stopping.Token).ConfigureAwait(false) is not { } next) continue;

            if (current.NeedsNewHandshake)
            {
                var queue = Volatile.Read(ref sendQueue);
                await current.DrainAsync(queue, closed, "A connection with the current certificates replaces this one")
                    .ConfigureAwait(false);
                return next;
            }

            if (IsBroken() || next.PreviousSilence > current.GetOverdueTime(recentReplacements))
            {
                current.Abort($"{DescribeSilence(silence)}, but answers on a new connection, which replaces this one");
                return next;
            }

            next.Dispose();

            bool IsNeeded()
            {
                if (IsBroken()) (silence, overdueAt) = (current.Silence, current.Age);
                return current.Age - overdueAt < options.HandshakeTimeout || closed.IsCompleted || current.NeedsNewHandshake;
            }
        }

        bool IsBroken() => closed.IsCompleted || current.IsOverdue(recentReplacements);
    }

    private string DescribeSilence(TimeSpan silence) => TextFormat.Invariant($"{id} has not answered for {silence.TotalSeconds:0.0} s");

    /// <summary>Sends the messages over a connection, until it has ended.</summary>
    private async Task RunConnectionAsync(OutboundConnection current)
    {
        string detail;
        try
        {
            OnConnected(current);
            refusals.OnOutboundOpened();
            monitor.ReportConnected(new(id, ConnectionDirection.Outbound, current.RemoteEndPoint, current.Version));
            detail = await current.WaitForCloseAsync(() => monitor.BusyLinks.OnNext(id), stopping.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            detail = failure.Message;
        }

        OnDisconnected();
        refusals.OnOutboundEnded();
        current.Dispose();
        monitor.Report(new TransportEvent.Disconnected(id, ConnectionDirection.Outbound, detail));
    }

    private void OnConnected(OutboundConnection connected)
    {
        void Abort(Exception failure) => connected.Abort(failure.Message);
        var queue = sendQueue ?? new SendQueue(connected.Stream, options, monitor, Abort);
        if (queue.IsPaused) queue.Resume(connected.Stream, Abort);
        else queue.PingIfIdle();                                        // confirms a tentative connection
        lock (gate)
        {
            if (pendingMessage is not null) queue.Enqueue(pendingMessage);
            (pendingMessage, connection) = (null, connected);
            Volatile.Write(ref sendQueue, queue);
        }

        queue.Flush();
    }

    private void OnDisconnected()
    {
        lock (gate)
        {
            if (sendQueue is { IsPaused: true }) return;                // it continues on the next connection

            sendQueue?.Close();
            dropped += sendQueue?.DroppedMessages ?? 0;
            sendQueue = null;
        }
    }
}
