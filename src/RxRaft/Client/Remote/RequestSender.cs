using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Sends single attempts of a client's requests to the best node. Thread-safe.</summary>
/// <remarks>
/// §6.2. Attempts and backoffs end on the client's loop: see <see cref="IRequestChannel.CallerTaskOptions"/> for where a caller continues.
/// </remarks>
internal sealed class RequestSender(RaftClientOptions options, ClientVersion version, ConnectionPool? sharedPool = null)
    : IRequestChannel, IAsyncDisposable
{
    private readonly ConnectionPool pool = sharedPool ?? new(options, version);
    private volatile string? lastCause;
    private volatile bool hasUncheckedAnswer;

    /// <summary>The state machine that all requests are for; null for the main one.</summary>
    public StateMachine? StateMachine { get; init; }

    public string MachineName => StateMachine?.Name ?? StateMachineLevel.Main;

    /// <inheritdoc cref="IRaftClient{TState}.FeatureLevel"/>
    public int FeatureLevel => pool.State.Levels.Find(MachineName) ?? 1;

    public RaftClientOptions Options => options;

    public Route Route => pool.Route;

    public ConnectionPool Pool => pool;

    public INetwork Network => options.Network;

    /// <summary>A node whose change feed sends nothing for this time, not even CaughtUp, is behind or has no leader.</summary>
    public TimeSpan MaxFeedSilence => FeedConfirmations.Interval + options.SilenceTimeout;

    /// <summary>Gets the cluster's identity from each value and new session, before they are used. An exception ends the request.</summary>
    public Action<ClusterIdentity>? CheckClusterIdentity
    {
        get;
        set => field = value is null || !hasUncheckedAnswer ? value : throw new InvalidOperationException(
            $"The client has already used an answer without a check: set {nameof(CheckClusterIdentity)} before the first request");
    }

    public CancellationToken Closed => pool.Closed;

    public TaskCreationOptions CallerTaskOptions => Network.CallerTaskOptions;

    private MonotonicTime Now => pool.Loop.Time;

    /// <summary>Returns a sender that uses the connections of this one, and ends with it.</summary>
    public RequestSender ForStateMachine(StateMachine machine) => new(options, version, pool) { StateMachine = machine };

    public void CheckIdentity(ulong identity)
    {
        if (CheckClusterIdentity is { } check) check(new(identity));
        else if (!hasUncheckedAnswer) hasUncheckedAnswer = true;
    }

    /// <summary>Calls the check for a cluster that has replaced the client's own, because no answer ever comes from there.</summary>
    public void CheckReplacement(ClientRoute route)
    {
        if (CheckClusterIdentity is not { } check || route.Replacement.Case is not ClusterIdentity replacement) return;

        check(route.Cluster.Own);
        check(replacement);
    }

    public void ReportObserverFailure(string stream, Exception failure) => options.OnObserverFailed(stream, failure);

    public void RunContinuation(IThreadPoolWorkItem continuation) => Network.RunContinuation(continuation);

    public Deadline CreateDeadline() =>
        RequestTimeouts.FindLimit(options.RequestTimeout) is { } timeout ? new(Now + timeout) : Deadline.Never;

    public bool HasPassed(Deadline deadline) => deadline.HasPassed(Now);

    public void ThrowIfClosed(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(Closed.IsCancellationRequested, typeof(RaftClient));
    }

    public TimeSpan GetBackoff(Deadline deadline, int failures) =>
        RetryPace.GetBackoff(failures, pool.Loop.Time - Route.Since, timeLeft: deadline.At - Now, Network.CreateRandomness());

    /// <summary>Waits a little longer after each failure, but not when there is a better node.</summary>
    public async Task BackOff(Deadline deadline, int failures, CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource();
        using var wake = CancellationTokenSource.CreateLinkedTokenSource(Route.Replaced, Closed, cancellationToken);
        using var timer = pool.Loop.Schedule(GetBackoff(deadline, failures), () => ended.TrySetResult());
        wake.Token.UnsafeRegister(_ => ended.TrySetResult(), state: null);
        await ended.Task.ContinueInline();
    }

    /// <summary>Makes one attempt of a request. It ends when the route changes, and at the deadline.</summary>
    /// <param name="request">The connection keeps it. Repeat only a copy.</param>
    /// <param name="decode">Converts a reply with a value or a session.</param>
    /// <param name="caller">Has the deadline and the token, and gets one call of <c>OnOutcome</c> or <c>OnFailure</c>.</param>
    public void Send<T>(Request request, Func<Reply, T> decode, PendingRequest<T> caller)
    {
        request.StateMachine = StateMachine;
        var route = pool.Route;
        if (route.Connection is not null) new Attempt<T>(this, route, request, decode, caller).Start();
        else caller.OnOutcome(new RequestOutcome<T>.NotLeader(Leader: default));
    }

    /// <summary>Repeats a read until it succeeds, is rejected or times out.</summary>
    /// <remarks>The value is decoded where the caller continues, because a large one would delay the loop.</remarks>
    /// <param name="deadline">That of a request that has begun earlier.</param>
    public async Task<T> ReadAsync<T>(
        Request request, Func<Reply, T> decode, CancellationToken cancellationToken, Deadline? deadline = null)
    {
        var end = deadline ?? CreateDeadline();
        for (var failures = 1; ; failures++)
        {
            ThrowIfClosed(cancellationToken);
            var attempt = new AwaitedRequest<Reply>(request: default, CallerTaskOptions)
            {
                Deadline = end,
                CancellationToken = cancellationToken,
            };
            Send(request, static reply => reply, attempt);
            var outcome = await attempt.Task.ContinueInline();
            if (outcome.HasResult || outcome is RequestOutcome<Reply>.Rejected)
                return Decode(request, outcome.GetResult(), decode).GetResult();

            request = request.Clone();

            // The backoff ends on the loop, where a timeout must not reach the caller.
            await this.ForCaller(this.WaitBeforeRetry(end, failures, mayHaveEffect: false, cancellationToken)).ContinueInline();
        }
    }

    /// <summary>Whether the connections stay open until the process ends, because they keep a lease.</summary>
    public bool IgnoresDisposal { get; set; }

    public ValueTask DisposeAsync() => sharedPool is null && !IgnoresDisposal ? pool.DisposeAsync() : default;

    /// <summary>Says why requests do not complete at the moment.</summary>
    public string DescribeDelay()
    {
        var cause = pool.Route.Connection is { } connection ? lastCause ?? $"{connection.Node} has not answered" : "no node is connected";
        return pool.State.Problems is { Length: > 0 } problems ? $"{cause} ({problems})" : cause;
    }

    public string DescribeUnreadable(string subject, Exception failure) => $"this client cannot read {subject}, and may be too old for it "
        + TextFormat.Invariant($"(its MaxFeatureLevel is {StateMachine?.MaxFeatureLevel ?? version.MaxFeatureLevel}): {failure.Message}");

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

    public RequestOutcome<T> ToOutcome<T>(Request request, Reply reply, Func<Reply, T> decode)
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
                RequestFailure.Unknown, "The node has sent a reply that this client does not know: update RxRaft"),
        };
    }

    /// <summary>A request on a route with a connection. The first of its reply, its deadline and its cancellation ends it.</summary>
    private sealed class Attempt<T>(RequestSender sender, Route route, Request request, Func<Reply, T> decode, PendingRequest<T> caller)
        : IReplyReceiver
    {
        private readonly ulong id = route.Connection!.CreateId();
        private readonly Deadline deadline = caller.Deadline;
        private CancellationTokenRegistration cancellation;

        /// <remarks>It passes when the route is replaced, which also happens when the client is disposed.</remarks>
        public Deadline Deadline => route.Replaced.IsCancellationRequested ? Deadline.Passed : deadline;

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

        private void End(Reply? reply)
        {
            if (!route.Connection!.Remove(id)) return;

            cancellation.Unregister();
            RequestOutcome<T> outcome;
            try
            {
                outcome = reply is null ? EndWithoutReply() : sender.ToOutcome(request, reply, decode);
            }
            catch (Exception failure)
            {
                caller.OnFailure(failure);
                return;
            }

            caller.OnOutcome(AddRemedy(outcome));
        }

        private RequestOutcome<T> AddRemedy(RequestOutcome<T> outcome) =>
            outcome is RequestOutcome<T>.Rejected(RejectionCause.UnsupportedFeatureLevel, var reason) && caller is ClientCommand command
                ? new RequestOutcome<T>.Rejected(
                    RejectionCause.UnsupportedFeatureLevel, command.Prepared.AddRemedy(reason, sender.FeatureLevel))
                : outcome;

        private RequestOutcome<T> EndWithoutReply()
        {
            sender.ThrowIfClosed(caller.CancellationToken);
            sender.lastCause = null;
            return new RequestOutcome<T>.Unknown();
        }
    }
}
