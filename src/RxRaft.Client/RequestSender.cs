using System.Threading.Channels;
using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Sends single attempts of a client's requests to the best node, and observes queries across nodes. Thread-safe.</summary>
/// <remarks>§6.2. Deadlines are in the milliseconds of <see cref="Environment.TickCount64"/>.</remarks>
internal sealed class RequestSender(RemoteClientOptions options, ClientVersion version) : IRequestChannel, IAsyncDisposable
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(10), MaxPause = TimeSpan.FromMilliseconds(250);

    private readonly ConnectionPool pool = new(options, version);
    private readonly CancellationTokenSource disposed = new();
    private volatile string? lastCause;

    public Route Route => pool.Route;

    public ConnectionPool Pool => pool;

    /// <summary>A node whose feed sends nothing for this time, not even a mark, is behind or has no leader.</summary>
    public TimeSpan MaxFeedSilence => FeedConfirmations.Interval + options.SilenceTimeout;

    /// <summary>Gets the cluster's identity from each value and new session, before they are used. An exception ends the request.</summary>
    public Action<ulong>? CheckClusterIdentity { get; set; }

    public CancellationToken Closed => disposed.Token;

    public void RunContinuation(IThreadPoolWorkItem continuation) => ThreadPool.UnsafeQueueUserWorkItem(continuation, preferLocal: false);

    public long CreateDeadline() =>
        options.RequestTimeout is { } timeout ? Environment.TickCount64 + (long)timeout.TotalMilliseconds + 1 : RequestTimeouts.Never;

    public bool HasPassed(long deadline) => Environment.TickCount64 >= deadline;

    public RequestOutcome CreateTimeout() => new RequestOutcome.Unknown { TimeoutCause = DescribeDelay() };

    public void ThrowIfClosed(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(disposed.IsCancellationRequested, typeof(RemoteClient));
    }

    /// <summary>Waits a little longer after each failure, but not when there is a better node. Continues on the thread pool.</summary>
    public async Task Pause(long deadline, int failures, CancellationToken cancellationToken)
    {
        await PauseInline(deadline, failures, cancellationToken).ConfigureAwait(false);
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    /// <summary>Like <see cref="Pause"/>, but continues on the thread of the connections.</summary>
    public async Task PauseInline(long deadline, int failures, CancellationToken cancellationToken)
    {
        // The attempt may have failed because of the very change that has led to this route. Then the pause is short.
        var route = pool.Route;
        var delay = ReconnectDelay.Calculate(failures, MinPause, MaxPause, Random.Shared.NextDouble());
        using var wake = CancellationTokenSource.CreateLinkedTokenSource(route.Replaced, disposed.Token, cancellationToken);
        var milliseconds = Math.Min(Math.Min(route.Age.TotalMilliseconds, delay.TotalMilliseconds), deadline - Environment.TickCount64);
        await pool.Thread.Delay(TimeSpan.FromMilliseconds(Math.Max(1, milliseconds)), wake.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Makes one attempt of a request. It ends when the route changes, and at the deadline.</summary>
    /// <param name="request">It must not change.</param>
    /// <param name="decode">Converts a reply with a value or a session.</param>
    /// <param name="caller">Has the deadline and the token, and gets one call of <c>OnOutcome</c> or <c>OnFailure</c>.</param>
    /// <param name="isInline">Whether to continue on the thread of the connections, and not on the thread pool.</param>
    public void Send<T>(Request request, Func<Reply, T> decode, PendingRequest<T> caller, bool isInline)
    {
        var route = pool.Route;
        if (route.Connection is { } connection) new Attempt<T>(this, connection, request, decode, caller, isInline).Start(route.Replaced);
        else caller.OnOutcome(new RequestOutcome<T>.NotLeader(Leader: default));
    }

    /// <summary>Like <see cref="Send"/>, for a caller that awaits the outcome.</summary>
    public Task<RequestOutcome<T>> SendAsync<T>(
        Request request, Func<Reply, T> decode, long deadline, bool isInline, CancellationToken cancellationToken)
    {
        var caller = new AwaitedRequest<T>(request: default) { Deadline = deadline, CancellationToken = cancellationToken };
        Send(request, decode, caller, isInline);
        return caller.Task;
    }

    /// <summary>Passes the values of an observation to a function, across connections, until the client is disposed.</summary>
    /// <exception cref="RaftRequestException">The query is rejected, no node serves clients, or a value cannot be decoded.</exception>
    public async Task ObserveAsync<T>(Request request, Func<Reply, T> decode, Action<T> onValue, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, disposed.Token);
        for (var (failures, last) = (1, (Value?)null); !stop.IsCancellationRequested; failures++)
        {
            var route = pool.Route;
            if (route.Connection is null) pool.ThrowIfNeverServed();

            // Only the latest value waits, so a slow observer neither delays the connection nor fills the memory.
            var replies = Channel.CreateBounded<Reply>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
            if (route.Connection is null) replies.Writer.TryComplete();
            using (route.Replaced.Register(() => replies.Writer.TryComplete()))
            using (stop.Token.Register(() => replies.Writer.TryComplete()))
            using (route.Connection?.Send(request, reply => replies.Writer.TryWrite(reply)))
            {
                await foreach (var reply in replies.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
                {
                    if (reply.HasRetry || reply.HasUnknown) break;

                    failures = 1;
                    var value = ToOutcome(request, reply, decode).GetResult();
                    if (reply.Value.Value_ != last?.Value_) onValue(value);
                    last = reply.Value;
                }
            }

            await Pause(RequestTimeouts.Never, failures, stop.Token).ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await disposed.CancelAsync().ConfigureAwait(false);
        await pool.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Says why requests do not complete at the moment.</summary>
    public string DescribeDelay()
    {
        var cause = pool.Route.Connection is { } connection ? lastCause ?? $"{connection.Node} has not answered" : "no node is connected";
        return pool.DescribeProblems() is { Count: > 0 } problems ? $"{cause} ({string.Join("; ", problems)})" : cause;
    }

    public string DescribeUnreadable(string subject, Exception failure) => $"this client cannot read {subject}, and may be too old for it "
        + TextFormat.Invariant($"(its MaxFeatureLevel is {version.MaxFeatureLevel}): {failure.Message}");

    private CommandOutcome<T> Decode<T>(Request request, Reply reply, Func<Reply, T> decode)
    {
        try
        {
            return new(decode(reply), Other: null);
        }
        catch (Exception failure)
        {
            var reason = DescribeUnreadable("the result", failure);
            return request.Command is null
                ? new RequestOutcome<T>.Rejected(RejectionCause.QueryFailed, reason)
                : new RequestOutcome<T>.ResultLost(reason);
        }
    }

    private CommandOutcome<T> ToOutcome<T>(Request request, Reply reply, Func<Reply, T> decode)
    {
        lastCause = reply.HasRetry ? reply.Retry : reply.HasUnknown ? reply.Unknown : null;
        if ((reply.Value?.ClusterIdentity ?? reply.Session?.ClusterIdentity) is { } identity) CheckClusterIdentity?.Invoke(identity);
        return reply.KindCase switch
        {
            Reply.KindOneofCase.Value when request.OpenSession is null => Decode(request, reply, decode),
            Reply.KindOneofCase.Session when request.OpenSession is not null => new RequestOutcome<T>.Applied(decode(reply)),
            Reply.KindOneofCase.Failed => new RequestOutcome<T>.Failed(reply.Failed.ExceptionType, reply.Failed.Message),
            Reply.KindOneofCase.Rejected => RequestOutcome<T>.From(reply.Rejected.ToOutcome()),
            Reply.KindOneofCase.Retry => new RequestOutcome<T>.Busy(reply.Retry),
            Reply.KindOneofCase.Unknown => new RequestOutcome<T>.Unknown(),
            Reply.KindOneofCase.SessionExpired when request.Command is { } command =>
                new RequestOutcome<T>.SessionExpired(new(command.Session.Id)),
            Reply.KindOneofCase.ResultLost when request.Command is not null => new RequestOutcome<T>.ResultLost(reply.ResultLost),
            _ => throw new RaftRequestException(
                new RequestOutcome.Unknown(), "The node has sent a reply that this client does not know: update RxRaft.Client"),
        };
    }

    /// <summary>A request on one route. Of its reply, its deadline and its two tokens, only the first one ends it.</summary>
    private sealed class Attempt<T>(
        RequestSender sender, NodeConnection connection, Request request, Func<Reply, T> decode, PendingRequest<T> caller, bool isInline)
        : IReplyReceiver, IThreadPoolWorkItem
    {
        private readonly ulong id = connection.CreateId();
        private CancellationTokenRegistration onReplaced, onCancelled;
        private Reply? answer;

        public long Deadline { get; } = caller.Deadline;

        /// <param name="replaced">That of the route. It is also cancelled when the client is disposed.</param>
        public void Start(CancellationToken replaced)
        {
            var cancelled = caller.CancellationToken;
            onReplaced = replaced.UnsafeRegister(GiveUp, this);
            onCancelled = cancelled.UnsafeRegister(GiveUp, this);
            connection.Send(id, request, this);

            // Until now, the callbacks could not end the attempt.
            if (replaced.IsCancellationRequested || cancelled.IsCancellationRequested) End(reply: null);
        }

        public void OnReply(Reply reply) => End(reply);

        public void OnOverdue() => End(reply: null);

        public void Execute()
        {
            CommandOutcome<T> outcome;
            try
            {
                outcome = answer is null ? EndWithoutReply() : sender.ToOutcome(request, answer, decode);
            }
            catch (Exception failure)
            {
                caller.OnFailure(failure);
                return;
            }

            caller.OnOutcome(outcome);
        }

        private static void GiveUp(object? attempt) => ((Attempt<T>)attempt!).End(reply: null);

        private void End(Reply? reply)
        {
            if (!connection.Remove(id)) return;

            onReplaced.Unregister();
            onCancelled.Unregister();
            answer = reply;
            if (isInline) Execute();
            else sender.RunContinuation(this);
        }

        private CommandOutcome<T> EndWithoutReply()
        {
            sender.ThrowIfClosed(caller.CancellationToken);
            sender.lastCause = null;
            return new RequestOutcome<T>.Unknown();
        }
    }
}
