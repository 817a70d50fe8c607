using System.Runtime.CompilerServices;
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
    private volatile bool hasUncheckedAnswer;

    public Route Route => pool.Route;

    public ConnectionPool Pool => pool;

    /// <summary>A node whose feed sends nothing for this time, not even a mark, is behind or has no leader.</summary>
    public TimeSpan MaxFeedSilence => FeedConfirmations.Interval + options.SilenceTimeout;

    /// <summary>Gets the cluster's identity from each value and new session, before they are used. An exception ends the request.</summary>
    public Action<ulong>? CheckClusterIdentity
    {
        get;
        set => field = value is null || !hasUncheckedAnswer ? value : throw new InvalidOperationException(
            $"The client has already used an answer without a check: set {nameof(CheckClusterIdentity)} before the first request");
    }

    public CancellationToken Closed => disposed.Token;

    public void CheckIdentity(ulong identity)
    {
        if (CheckClusterIdentity is { } check) check(identity);
        else if (!hasUncheckedAnswer) hasUncheckedAnswer = true;
    }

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
    /// <param name="request">The connection keeps it. Repeat only a copy.</param>
    /// <param name="decode">Converts a reply with a value or a session.</param>
    /// <param name="caller">Has the deadline and the token, and gets one call of <c>OnOutcome</c> or <c>OnFailure</c>.</param>
    /// <param name="isInline">Whether to continue on the thread of the connections, and not on the thread pool.</param>
    public void Send<T>(Request request, Func<Reply, T> decode, PendingRequest<T> caller, bool isInline)
    {
        var route = pool.Route;
        if (route.Connection is not null) new Attempt<T>(this, route, request, decode, caller, isInline).Start();
        else caller.OnOutcome(new RequestOutcome<T>.NotLeader(Leader: default));
    }

    /// <summary>Repeats a read until it succeeds, is rejected or times out. Continues on the thread pool.</summary>
    public Task<T> ReadAsync<T>(Request request, Func<Reply, T> decode, CancellationToken cancellationToken) =>
        new Read<T>(this, request, decode) { Deadline = CreateDeadline(), CancellationToken = cancellationToken }.Start();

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

    private RequestOutcome<T> Decode<T>(Request request, Reply reply, Func<Reply, T> decode)
    {
        try
        {
            return new RequestOutcome<T>.Applied(decode(reply));
        }
        catch (Exception failure)
        {
            var reason = DescribeUnreadable("the result", failure);
            return request.Command is null
                ? new RequestOutcome<T>.Rejected(RejectionCause.QueryFailed, reason)
                : new RequestOutcome<T>.ResultLost(reason);
        }
    }

    private RequestOutcome<T> ToOutcome<T>(Request request, Reply reply, Func<Reply, T> decode)
    {
        lastCause = reply.HasRetry ? reply.Retry : reply.HasUnknown ? reply.Unknown : null;
        if ((reply.Value?.ClusterIdentity ?? reply.Session?.ClusterIdentity) is { } identity) CheckIdentity(identity);
        return reply.KindCase switch
        {
            Reply.KindOneofCase.Value when request is { OpenSession: null, ClaimStream: null } => Decode(request, reply, decode),
            Reply.KindOneofCase.Session when request.OpenSession is not null => new RequestOutcome<T>.Applied(decode(reply)),
            Reply.KindOneofCase.AppliedCount when request.ClaimStream is not null => new RequestOutcome<T>.Applied(decode(reply)),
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

    /// <summary>One call of <see cref="ReadAsync"/>. A loop in an async method would cost a tenth of the throughput.</summary>
    private sealed class Read<T>(RequestSender sender, Request request, Func<Reply, T> decode) : PendingRequest<T>
    {
        private AsyncTaskMethodBuilder<T> completion;
        private int failures;

        public Task<T> Start()
        {
            var result = completion.Task;
            Send();
            return result;
        }

        public override void OnOutcome(RequestOutcome<T> outcome)
        {
            if (outcome.HasResult) completion.SetResult(outcome.GetResult());
            else if (outcome is RequestOutcome<T>.Rejected) OnFailure(outcome.ToException());
            else _ = RetryAsync();
        }

        public override void OnFailure(Exception failure) => completion.SetException(failure);

        private void Send()
        {
            try
            {
                sender.ThrowIfClosed(CancellationToken);
                sender.Send(failures == 0 ? request : request.Clone(), decode, this, isInline: false);
            }
            catch (Exception failure)
            {
                OnFailure(failure);
            }
        }

        private async Task RetryAsync()
        {
            try
            {
                await sender.WaitBeforeRetry(Deadline, ++failures, CancellationToken).ConfigureAwait(false);
                Send();
            }
            catch (Exception failure)
            {
                OnFailure(failure);
            }
        }
    }

    /// <summary>A request on a route with a connection. The first of its reply, its deadline and its cancellation ends it.</summary>
    private sealed class Attempt<T>(
        RequestSender sender, Route route, Request request, Func<Reply, T> decode, PendingRequest<T> caller, bool isInline)
        : IReplyReceiver, IThreadPoolWorkItem
    {
        private readonly ulong id = route.Connection!.CreateId();
        private readonly long deadline = caller.Deadline;
        private CancellationTokenRegistration cancellation;
        private Reply? answer;

        /// <remarks>It passes when the route is replaced, which also happens when the client is disposed.</remarks>
        public long Deadline => route.Replaced.IsCancellationRequested ? 0 : deadline;

        public void Start()
        {
            var token = caller.CancellationToken;
            cancellation = token.UnsafeRegister(static attempt => ((Attempt<T>)attempt!).End(reply: null), this);
            route.Connection!.Send(id, request, this);

            // Until now, neither of the two could end the attempt.
            if (token.IsCancellationRequested || route.Replaced.IsCancellationRequested) End(reply: null);
        }

        public void OnReply(Reply reply) => End(reply);

        public void OnOverdue() => End(reply: null);

        public void Execute()
        {
            RequestOutcome<T> outcome;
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

        private void End(Reply? reply)
        {
            if (!route.Connection!.Remove(id)) return;

            cancellation.Unregister();
            answer = reply;
            if (isInline) Execute();
            else sender.RunContinuation(this);
        }

        private RequestOutcome<T> EndWithoutReply()
        {
            sender.ThrowIfClosed(caller.CancellationToken);
            sender.lastCause = null;
            return new RequestOutcome<T>.Unknown();
        }
    }
}
