using System.Reactive.Disposables;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Waits for the replies to a request. Its methods must be quick: they run on threads that read or write the connection.</summary>
internal interface IReplyReceiver
{
    /// <summary>In the milliseconds of <see cref="Environment.TickCount64"/>.</summary>
    long Deadline { get; }

    /// <summary>Not called when the connection ends.</summary>
    void OnReply(Reply reply);

    /// <summary>Called after the deadline. It must remove the receiver from the connection.</summary>
    void OnOverdue();
}

/// <summary>The connection of a client to one node: sends requests, and passes each reply to its sender. Thread-safe.</summary>
/// <remarks>Call its async methods on the <see cref="SocketThread"/> of the connection.</remarks>
internal sealed class NodeConnection : IDisposable
{
    private const int PingsPerSilenceTimeout = 4;

    /// <summary>More than at a node: a client has few connections, and its feeds may bring much data.</summary>
    private const int ReadBytes = 128 << 10;

    private readonly IDisposable socket;
    private readonly MessageStream messages;
    private readonly Proto.Welcome welcome;
    private readonly MessageQueue<Request> requests;
    private readonly Lock gate = new();
    private readonly Dictionary<ulong, IReplyReceiver> receivers = [];
    private readonly CancellationTokenSource closed = new();        // never disposed: its token is used after the end
    private (long Deadline, IDisposable? Timer) nextCheck = (RequestTimeouts.Never, null);      // one timer for all requests
    private ulong lastId;
    private long elapsedTicks;
    private int unansweredPings;
    private int awaitedReplies;     // the receivers that are not subscriptions
    private bool isShared;          // whether the latest request was sent while another one waited

    public NodeConnection(IDisposable socket, MessageStream messages, Proto.Welcome welcome)
    {
        (this.socket, this.messages, this.welcome) = (socket, messages, welcome);
        requests = new(messages, Proto.Kind.ClientRequest, PrepareWrite, messages.Thread.Post);
    }

    public NodeId Node => new(welcome.Node);

    /// <summary>The latest <see cref="ApplyContext.ElapsedTime"/> that the node has reported.</summary>
    public long ElapsedTicks => Volatile.Read(ref elapsedTicks);

    /// <summary>Cancelled when the connection has ended.</summary>
    public CancellationToken Closed => closed.Token;

    /// <inheritdoc cref="MessageStream.LastPartialFrameAt"/>
    /// <remarks>Read it on the thread of the connection.</remarks>
    public long LastPartialFrameAt => messages.LastPartialFrameAt;

    private int MaxFrameBytes => (int)Math.Min(welcome.MaxFrameBytes, int.MaxValue);

    /// <summary>Returns the handshake for a <see cref="Dialer"/>: it authenticates both sides, and waits for the node's Welcome.</summary>
    public static Func<OutboundSocket, CancellationToken, Task<NodeConnection>> CreateHandshake(
        ClusterId cluster, ClientVersion version, TlsAuthenticator? tls) => async (socket, cancellationToken) =>
    {
        var hello = Handshake.CreateHello(cluster, self: default, peer: default);
        hello.IsClient = true;
        hello.ClientVersion = version.ToProto();
        var welcome = await socket.HandshakeAsync(hello, tls, cancellationToken).ConfigureAwait(false);
        return new(socket, new(socket.Stream, socket.Thread, ReadBytes), welcome);
    };

    /// <summary>Sends a request, and passes its replies to a function until the result is disposed.</summary>
    /// <param name="request">It is copied, so that it can be repeated.</param>
    /// <param name="onReply">Must be quick: it runs where the connection is read or written. Not called when that ends.</param>
    public IDisposable Send(Request request, Action<Reply> onReply) => Send(request, onReply, out _);

    /// <summary>Like <see cref="Send(Request, Action{Reply})"/>, and returns the id for <see cref="GrantCredit"/>.</summary>
    public IDisposable Send(Request request, Action<Reply> onReply, out ulong id)
    {
        var (sentId, isSubscription) = (id = CreateId(), request is not { Observe: null, Subscribe: null });
        Send(id, request.Clone(), new CallbackReceiver(onReply));
        return Disposable.Create(() =>
        {
            Remove(sentId);
            if (isSubscription) requests.Add(new() { Id = sentId, Cancel = new() });
        });
    }

    public ulong CreateId() => Interlocked.Increment(ref lastId);

    /// <summary>Sends a request, and passes its replies to a receiver until <see cref="Remove"/>.</summary>
    /// <param name="id">From <see cref="CreateId"/>.</param>
    /// <param name="request">The connection keeps it and sets its id. Repeat only a copy.</param>
    /// <param name="receiver">Gets the replies.</param>
    public void Send(ulong id, Request request, IReplyReceiver receiver)
    {
        bool isAlone;
        lock (gate)
        {
            receivers.Add(id, receiver);
            ScheduleCheck(receiver.Deadline);
            isAlone = receiver is not CallbackReceiver && CountAndCheckIfAlone();
        }

        // A single caller writes at once, which is faster. The requests of many are written together, and so share their commit.
        request.Id = id;
        if (isAlone) requests.AddAndWrite(request);
        else requests.Add(request);
    }

    /// <summary>Ends the wait for replies. A request that was not written yet is dropped.</summary>
    /// <returns>False if it had already ended.</returns>
    public bool Remove(ulong id)
    {
        lock (gate)
        {
            if (!receivers.Remove(id, out var receiver)) return false;

            if (receiver is not CallbackReceiver) awaitedReplies--;
            return true;
        }
    }

    /// <summary>Notifies the receivers whose deadlines have passed. Call it when a deadline has become earlier.</summary>
    public void EndOverdueRequests()
    {
        var (now, overdue) = (Environment.TickCount64, new List<IReplyReceiver>());
        lock (gate)
        {
            nextCheck.Deadline = RequestTimeouts.Never;
            foreach (var receiver in receivers.Values)
                if (receiver.Deadline <= now) overdue.Add(receiver);
                else ScheduleCheck(receiver.Deadline);
        }

        foreach (var receiver in overdue) receiver.OnOverdue();
    }

    /// <summary>Allows the node to send more messages of a subscription.</summary>
    public void GrantCredit(ulong id, uint messages) => requests.Add(new() { Id = id, Credit = messages });

    /// <summary>Exchanges messages until the connection ends, and then throws the reason.</summary>
    public Task RunAsync(TimeSpan silenceTimeout, Action<Status> onStatus, CancellationToken cancellationToken)
    {
        messages.OnProgress = () => Volatile.Write(ref unansweredPings, 0);
        return messages.RunLoopsAsync(
            [ended => ReadRepliesAsync(onStatus, ended), ended => PingAsync(silenceTimeout, ended)], cancellationToken);
    }

    public void Dispose()
    {
        messages.Dispose();
        socket.Dispose();
        closed.Cancel();
    }

    /// <summary>Counts a new request, and returns whether it seems to be that of a single caller. Call it within the lock.</summary>
    /// <remarks>The previous request must have been alone too. Otherwise the first of many callers would seem to be the only one.</remarks>
    private bool CountAndCheckIfAlone()
    {
        var wasPreviousShared = isShared;
        awaitedReplies++;
        isShared = awaitedReplies > 1;
        return !isShared && !wasPreviousShared;
    }

    private IReplyReceiver? FindReceiver(ulong id)
    {
        lock (gate) return receivers.GetValueOrDefault(id);
    }

    /// <returns>Null if the request was abandoned, or is too large.</returns>
    private Request? PrepareWrite(Request request)
    {
        if (request.Ping is not null || request.Cancel is not null) return request;
        if (FindReceiver(request.Id) is not { } receiver) return null;

        var length = FrameHeader.HeaderLength + request.CalculateSize();
        if (length <= MaxFrameBytes) return request;

        receiver.OnReply(Rejections.CreateReply(
            RejectionCause.TooLarge, $"the request has {length} bytes, but MaxFrameBytes of {Node} is {MaxFrameBytes}"));
        return null;
    }

    private async Task ReadRepliesAsync(Action<Status> onStatus, CancellationToken ended)
    {
        while (true)
        {
            await messages.ReceiveAsync(ended).ConfigureAwait(false);
            DeliverReplies(onStatus);
        }
    }

    private void DeliverReplies(Action<Status> onStatus)
    {
        while (messages.TryRead(Proto.Kind.ClientReply, Reply.Parser, MaxFrameBytes) is var (reply, _))
        {
            if (reply.ElapsedTime > 0) Volatile.Write(ref elapsedTicks, reply.ElapsedTime);
            if (reply.Status is { } status) onStatus(status);
            else FindReceiver(reply.Id)?.OnReply(reply);
        }
    }

    /// <summary>Makes sure that the receivers are checked at a deadline, or earlier. Call it within the lock.</summary>
    private void ScheduleCheck(long deadline)
    {
        if (deadline >= nextCheck.Deadline) return;

        nextCheck.Timer?.Dispose();
        var delay = TimeSpan.FromMilliseconds(Math.Max(1, deadline - Environment.TickCount64));
        nextCheck = (deadline, messages.Thread.Schedule(delay, EndOverdueRequests));
    }

    /// <summary>Counts pings instead of time, so that a pause of this process does not look like silence of the node.</summary>
    private async Task PingAsync(TimeSpan silenceTimeout, CancellationToken ended)
    {
        while (Interlocked.Increment(ref unansweredPings) <= PingsPerSilenceTimeout)
        {
            requests.Add(new() { Id = CreateId(), Ping = new() });
            await messages.Thread.Delay(silenceTimeout / PingsPerSilenceTimeout, ended).ConfigureAwait(false);
        }

        throw new TimeoutException(TextFormat.Invariant($"{Node} has not answered for {silenceTimeout.TotalSeconds:0.#} s"));
    }

    private sealed class CallbackReceiver(Action<Reply> onReply) : IReplyReceiver
    {
        public long Deadline => RequestTimeouts.Never;

        public void OnReply(Reply reply) => onReply(reply);

        public void OnOverdue() { }
    }
}
