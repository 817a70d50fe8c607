using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Waits for the replies to a request. Its methods must be quick: they run on the client's loop.</summary>
internal interface IReplyReceiver
{
    /// <summary>On the clock of <see cref="IEventLoop.Time"/>.</summary>
    Deadline Deadline { get; }

    /// <summary>Not called when the connection ends.</summary>
    void OnReply(Reply reply);

    /// <summary>Called after the deadline. It must remove the receiver from the connection.</summary>
    void OnOverdue();
}

/// <summary>The connection of a client to one node: sends requests, and passes each reply to its sender. Thread-safe.</summary>
internal sealed class NodeConnection : IDisposable
{
    private readonly Connection connection;
    private readonly Proto.Welcome welcome;
    private readonly MessageLane<Request> requests, renewals;
    private readonly RequestWindow window;
    private readonly Lock gate = new();
    private readonly Dictionary<ulong, IReplyReceiver> receivers = [];
    private (Deadline Deadline, IDisposable? Timer) nextCheck = (Deadline.Never, null);      // one timer for all requests
    private ulong lastId;
    private long elapsedTicks;
    private Status? lastStatus;
    private int awaitedReplies;     // the receivers that are not subscriptions
    private bool isShared;          // whether the latest request was sent while another one waited

    public NodeConnection(Connection connection, Proto.Welcome welcome)
    {
        (this.connection, this.welcome) = (connection, welcome);
        (requests, renewals) = (CreateLane(), CreateLane());
        window = new(receivers.ContainsKey);

        MessageLane<Request> CreateLane() => new(connection, Proto.Kind.ClientRequest, PrepareWrite, lane => Loop.Schedule(lane.Execute));
    }

    public NodeId Node => new(welcome.Node);

    /// <summary>The latest <see cref="ApplyContext.ElapsedTime"/> that the node has reported.</summary>
    public long ElapsedTicks => Volatile.Read(ref elapsedTicks);

    /// <inheritdoc cref="Connection.LastPartialFrameAt"/>
    public MonotonicTime LastPartialFrameAt => connection.LastPartialFrameAt;

    private IEventLoop Loop => connection.Loop;

    private int MaxFrameBytes => (int)Math.Min(welcome.MaxFrameBytes, int.MaxValue);

    /// <summary>Sends a request, and passes its replies to a function until the result is disposed.</summary>
    /// <param name="request">It is copied, so that it can be repeated.</param>
    /// <param name="onReply">Must be quick: it runs on the loop. Not called when the connection ends.</param>
    /// <param name="id">For <see cref="GrantCredit"/>.</param>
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
        request.Id = id;
        var length = GetFrameLength(request);
        var needsWindow = request is { Observe: null, Subscribe: null, Ping: null, HasRenew: false } && length <= MaxFrameBytes;
        bool isAlone;
        lock (gate)
        {
            receivers.Add(id, receiver);
            ScheduleCheck(receiver.Deadline);
            isAlone = receiver is not CallbackReceiver && CountAndCheckIfAlone();
            if (needsWindow && !window.TryAdmit(request, Credits.GetCost(length))) return;
        }

        // A single caller writes at once, which is faster. The requests of many are written together, and so share their commit.
        if (request.HasRenew) renewals.AddAndWrite(request);
        else if (isAlone) requests.AddAndWrite(request);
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
        var (now, overdue) = (Loop.Time, new List<IReplyReceiver>());
        lock (gate)
        {
            nextCheck.Deadline = Deadline.Never;
            foreach (var receiver in receivers.Values)
                if (receiver.Deadline.HasPassed(now)) overdue.Add(receiver);
                else ScheduleCheck(receiver.Deadline);
        }

        foreach (var receiver in overdue) receiver.OnOverdue();
    }

    /// <summary>Allows the node to send more messages of a subscription.</summary>
    public void GrantCredit(ulong id, uint messages) => requests.Add(new() { Id = id, Credit = messages });

    /// <summary>Asks the node to confirm that an observation is current.</summary>
    public void Sync(ulong id) => requests.Add(new() { Id = id, Sync = new() });

    /// <summary>Reads replies and sends pings, as <see cref="NodeWatch"/> decides. Call it on the loop.</summary>
    /// <param name="silenceTimeout">See <see cref="RaftClientOptions.SilenceTimeout"/>.</param>
    /// <param name="getUrgency">Returns the urgency of the link while no request waits on it.</param>
    /// <param name="onStatus">Gets the first status of the node, and each one that differs.</param>
    public void Start(TimeSpan silenceTimeout, Func<LinkUrgency> getUrgency, Action<Status> onStatus)
    {
        var keepAliveInterval = welcome.PingIntervalMs > 0 ? TimeSpan.FromMilliseconds(welcome.PingIntervalMs) : silenceTimeout;
        var watch = new ReducerRunner<NodeWatch, WatchInput, WatchEffect>(
            Loop, NodeWatch.Start(silenceTimeout, keepAliveInterval, Loop.Time), Sample, Interpret);
        connection.WhenClosed(_ => watch.Dispose());
        connection.StartReading(Loop, () => DeliverReplies(onStatus));

        WatchInput Sample() => new(connection.Traffic, Volatile.Read(ref awaitedReplies) > 0 ? LinkUrgency.Urgent : getUrgency());

        Action Interpret(WatchEffect effect) => effect switch
        {
            WatchEffect.Ping => () => requests.Add(new() { Id = CreateId(), Ping = new() }),
            WatchEffect.TimeOut => () => TimeOut(silenceTimeout),
        };
    }

    public void Dispose() => connection.Dispose();

    private static int GetFrameLength(Request request) => FrameHeader.HeaderLength + request.CalculateSize();

    private void TimeOut(TimeSpan silence) =>
        connection.Close(new TimeoutException(TextFormat.Invariant($"{Node} has not answered for {silence.TotalSeconds:0.#} s")));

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

    /// <summary>Returns the credits of a request, and finds its receiver.</summary>
    private IReplyReceiver? Release(ulong id)
    {
        lock (gate)
        {
            window.Release(id);
            return receivers.GetValueOrDefault(id);
        }
    }

    /// <remarks>Within the lock, so that no new request of a session overtakes those that have waited.</remarks>
    private void SendWaitingRequests()
    {
        lock (gate)
        {
            if (!window.HasWaitingRequests) return;

            var now = Loop.Time;
            while (window.TryTake(now, out var request)) requests.Add(request);
        }
    }

    /// <returns>Null if the request was abandoned, or is too large.</returns>
    private Request? PrepareWrite(Request request)
    {
        if (request.Ping is not null || request.Cancel is not null) return request;

        var (isAwaited, length) = (FindReceiver(request.Id) is not null, GetFrameLength(request));
        if (isAwaited && length <= MaxFrameBytes) return request;

        if (isAwaited) Reject(request.Id, $"the request has {length} bytes, but MaxFrameBytes of {Node} is {MaxFrameBytes}");
        Release(request.Id);
        SendWaitingRequests();
        return null;
    }

    private void Reject(ulong id, string reason) =>
        Loop.Schedule(() => FindReceiver(id)?.OnReply(Rejections.CreateReply(RejectionCause.TooLarge, reason)));

    private void DeliverReplies(Action<Status> onStatus)
    {
        while (connection.Frames.TryTake(MaxFrameBytes, out var frame))
        {
            if (frame.Header.Kind != Proto.Kind.ClientReply) continue;

            var reply = Handshake.Parse(Reply.Parser, frame.Message);
            if (reply.ElapsedTime > 0) Volatile.Write(ref elapsedTicks, reply.ElapsedTime);
            if (reply.Status is not { } status) Release(reply.Id)?.OnReply(reply);
            else if (!status.Equals(lastStatus)) onStatus(lastStatus = status);
        }

        SendWaitingRequests();
        connection.ReadMore();
    }

    /// <summary>Makes sure that the receivers are checked at a deadline, or earlier. Call it within the lock.</summary>
    private void ScheduleCheck(Deadline deadline)
    {
        if (deadline.At >= nextCheck.Deadline.At) return;

        nextCheck.Timer?.Dispose();
        var delay = Durations.Max(TimeSpan.FromMilliseconds(1), deadline.At - Loop.Time);
        nextCheck = (deadline, Loop.Schedule(delay, EndOverdueRequests));
    }

    private sealed class CallbackReceiver(Action<Reply> onReply) : IReplyReceiver
    {
        public Deadline Deadline => Deadline.Never;

        public void OnReply(Reply reply) => onReply(reply);

        public void OnOverdue() { }
    }
}
