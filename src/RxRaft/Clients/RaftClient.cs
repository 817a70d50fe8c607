using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Proposes commands and reads the state for callers in this process. Its session makes retries safe.</summary>
/// <remarks>§6.3.</remarks>
internal sealed class RaftClient<TState, TCommand, TResult>(
    LocalNodeView node, ClientRequests requests, IStateMachine<TState, TCommand, TResult> stateMachine)
    : IRetryingClient<TResult>
{
    private readonly Lock gate = new();
    private Task<RequestOutcome<ClientSession>>? sessionTask;
    private PendingRequest<SessionId>? sessionRequest;

    public PendingRequests Requests => requests.Pending;

    /// <summary>Proposes a command once.</summary>
    public async Task<RequestOutcome<TResult>> TryPropose(TCommand command, CancellationToken cancellationToken)
    {
        node.ThrowIfStopped(cancellationToken);
        var prepared = Prepare(command, key: null);
        var sessionOutcome = await GetSessionFor(prepared, cancellationToken).ContinueInline();
        if (sessionOutcome is not RequestOutcome<ClientSession>.Applied(var session))
            return sessionOutcome is RequestOutcome<ClientSession>.Unknown && requests.Timeouts.HasPassed(prepared.Deadline)
                ? RequestOutcome<TResult>.From(requests.Timeouts.CreateOutcome())
                : OutcomeWithoutSession(sessionOutcome);

        var sessionCommand = SessionCommand.Create(session, prepared);
        try
        {
            var outcome = await SubmitAttempt(sessionCommand, cancellationToken).ContinueInline();
            if (outcome is RequestOutcome<TResult>.SessionExpired) ForgetSession(session);
            return outcome;
        }
        finally
        {
            sessionCommand.MarkCompleted();
        }
    }

    /// <summary>Proposes a command, and retries until its outcome is final.</summary>
    public Task<TResult> Propose(TCommand command, IdempotencyKey? key, CancellationToken cancellationToken) =>
        key is null && !cancellationToken.CanBeCanceled && node.IsRunning && CurrentSession is { } session
            ? ProposeFirstAttempt(command, session)
            : ProposeWithRetries(command, key, cancellationToken);

    /// <summary>The fast path: the session is open and the caller cannot cancel, so the first attempt needs no async method.</summary>
    private Task<TResult> ProposeFirstAttempt(TCommand command, ClientSession session)
    {
        try
        {
            var prepared = Prepare(command, key: null);
            if (prepared.FindMissingLevel(node.State) is not null) return ProposeWithRetries(prepared, CancellationToken.None);

            var firstAttempt = new FirstAttempt<TResult>(session, prepared.Deadline, this);
            requests.Propose(firstAttempt, prepared.Bytes);
            return firstAttempt.Task;
        }
        catch (Exception failure)
        {
            return Task.FromException<TResult>(failure);
        }
    }

    /// <inheritdoc/>
    public async Task<TResult> Retry(SessionCommand command, RequestOutcome<TResult> outcome)
    {
        var lastOutcome = await ProposeInSession(command, outcome, retryEnd: null, CancellationToken.None).ConfigureAwait(false);
        if (IsFinal(lastOutcome)) return GetResult(lastOutcome);

        await WaitBeforeRetry(command.Deadline, CancellationToken.None).ContinueInline();
        var prepared = new PreparedCommand(command.Command.Bytes, FeatureLevel: 1, Key: null);    // its level has been checked
        return await ProposeWithRetries(prepared with { Deadline = command.Deadline }, CancellationToken.None).ContinueInline();
    }

    private async Task<TResult> ProposeWithRetries(TCommand command, IdempotencyKey? key, CancellationToken cancellationToken)
    {
        node.ThrowIfStopped(cancellationToken);
        return await ProposeWithRetries(Prepare(command, key), cancellationToken).ContinueInline();
    }

    /// <summary>Retries a command, in a new session only if no earlier attempt can have been applied.</summary>
    private async Task<TResult> ProposeWithRetries(PreparedCommand prepared, CancellationToken cancellationToken)
    {
        while (true)
        {
            node.ThrowIfStopped(cancellationToken);
            var sessionOutcome = await GetSessionFor(prepared, cancellationToken).ContinueInline();
            var outcome = sessionOutcome is RequestOutcome<ClientSession>.Applied(var session)
                ? await ProposeInSession(SessionCommand.Create(session, prepared), null, prepared.RetryEnd, cancellationToken)
                    .ConfigureAwait(false)
                : OutcomeWithoutSession(sessionOutcome);
            if (IsFinal(outcome)) return GetResult(outcome);

            await WaitBeforeRetry(prepared.Deadline, cancellationToken).ContinueInline();
        }
    }

    /// <summary>False if no session could be opened, or it expired before the command had any effect.</summary>
    private static bool IsFinal(RequestOutcome<TResult> outcome) =>
        outcome is not (RequestOutcome<TResult>.NotLeader or RequestOutcome<TResult>.Busy or RequestOutcome<TResult>.SessionExpired);

    private static TResult GetResult(RequestOutcome<TResult> outcome) => outcome switch
    {
        RequestOutcome<TResult>.Applied(var result) => result,
        RequestOutcome<TResult>.Failed failed => throw new CommandFailedException(failed.ExceptionType, failed.Message, failed.Exception),
        RequestOutcome<TResult>.Rejected rejected => throw new RaftRequestException(rejected.WithoutResultType()),
        RequestOutcome<TResult>.Unknown => throw new RaftRequestException(new RequestOutcome.Unknown()),
        _ => throw Unreachable.Case(outcome),
    };

    /// <summary>Reads the state, and retries until that succeeds: reading twice does no harm.</summary>
    public async Task<T> Read<T>(Func<TState, T> read, CancellationToken cancellationToken)
    {
        var deadline = requests.Timeouts.CreateDeadline();
        while (true)
        {
            node.ThrowIfStopped(cancellationToken);
            var outcome = await requests.Read(read, deadline, cancellationToken).ContinueInline();
            if (outcome is RequestOutcome<T>.Applied(var result)) return result;
            if (outcome is RequestOutcome<T>.Rejected rejected) throw new RaftRequestException(rejected.WithoutResultType());

            await WaitBeforeRetry(deadline, cancellationToken).ContinueInline();
        }
    }

    /// <summary>Proposes a command, and repeats it with the same sequence number until its outcome in this session is final.</summary>
    /// <param name="command">The command.</param>
    /// <param name="firstOutcome">The outcome of the first attempt; null if it has not been made yet.</param>
    /// <param name="retryEnd">See <see cref="PreparedCommand.RetryEnd"/>.</param>
    /// <param name="cancellationToken">Ends the wait and the retries.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]      // every command with a cancellable token runs this method
    private async ValueTask<RequestOutcome<TResult>> ProposeInSession(
        SessionCommand command, RequestOutcome<TResult>? firstOutcome, MonotonicTime? retryEnd, CancellationToken cancellationToken)
    {
        try
        {
            var outcome = firstOutcome ?? await SubmitIfInTime(command, retryEnd, cancellationToken).ContinueInline();
            var mayBeApplied = false;           // by an earlier attempt
            while (IsRetryable(outcome))
            {
                mayBeApplied |= outcome is RequestOutcome<TResult>.Unknown;
                ThrowIfRemoved(mayBeApplied);
                await requests.WaitBeforeRetry(command.Deadline, cancellationToken).ContinueInline();
                outcome = await SubmitIfInTime(command, retryEnd, cancellationToken).ContinueInline();
            }

            if (outcome is RequestOutcome<TResult>.SessionExpired) ForgetSession(command.Session);
            return mayBeApplied ? AfterUnknownAttempt(outcome) : outcome;
        }
        finally
        {
            command.MarkCompleted();
        }
    }

    /// <summary>Whether another attempt in the same session may have another outcome.</summary>
    private static bool IsRetryable(RequestOutcome<TResult> outcome) =>
        outcome is RequestOutcome<TResult>.NotLeader or RequestOutcome<TResult>.Busy or RequestOutcome<TResult>.Unknown;

    /// <summary>Returns what the outcome of a retry means if an earlier attempt may have applied the command.</summary>
    private static RequestOutcome<TResult> AfterUnknownAttempt(RequestOutcome<TResult> outcome) => outcome switch
    {
        RequestOutcome<TResult>.SessionExpired => new RequestOutcome<TResult>.Unknown(),

        // The node that rejected this attempt may not have received the earlier one.
        RequestOutcome<TResult>.Rejected(_, var reason) => throw new RaftRequestException(
            new RequestOutcome.Unknown(), $"It is unknown whether the command was applied. A retry was rejected: {reason}"),
        _ => outcome,
    };

    private Task<RequestOutcome<TResult>> SubmitIfInTime(
        SessionCommand command, MonotonicTime? retryEnd, CancellationToken cancellationToken)
    {
        node.ThrowIfStopped(cancellationToken);
        if (retryEnd is { } end && node.Now > end) throw new RaftRequestException(requests.Timeouts.CreateOutcome());

        return SubmitAttempt(command, cancellationToken);
    }

    private Task WaitBeforeRetry(long deadline, CancellationToken cancellationToken)
    {
        ThrowIfRemoved();
        return requests.WaitBeforeRetry(deadline, cancellationToken);
    }

    /// <summary>Throws if this node is no longer a member of the cluster. Then no other node answers it.</summary>
    /// <param name="mayBeApplied">Whether an earlier attempt may have applied the command.</param>
    /// <exception cref="RaftRequestException">The node was removed.</exception>
    private void ThrowIfRemoved(bool mayBeApplied = false)
    {
        var state = node.State;
        if (state.HasLeft)
            throw new RaftRequestException(mayBeApplied
                ? new RequestOutcome.Unknown()
                : new RequestOutcome.Rejected(
                    RejectionCause.NotAMember, $"{state.Self} is no longer a member of the cluster ({state.Configuration})"));
    }

    private PreparedCommand Prepare(TCommand command, IdempotencyKey? key) =>
        PreparedCommand.Create(stateMachine, command, key, requests.Queue) with
        {
            Deadline = requests.Timeouts.CreateDeadline(),
            RetryEnd = key is null ? null : node.Now + key.Lifetime / 2,
        };

    /// <summary>Returns the node's session, unless the command needs a level that is not active.</summary>
    private Task<RequestOutcome<ClientSession>> GetSessionFor(PreparedCommand command, CancellationToken cancellationToken) =>
        command.FindMissingLevel(node.State) is null
            ? GetOrOpenSession(command.Deadline, cancellationToken)
            : RecheckLevel(command, cancellationToken);

    /// <summary>Checks the level again after a linearizable read, because this node may not know the active level yet.</summary>
    private async Task<RequestOutcome<ClientSession>> RecheckLevel(PreparedCommand command, CancellationToken cancellationToken)
    {
        var read = await requests.Read(static (TState _) => true, command.Deadline, cancellationToken).ContinueInline();
        return read is not RequestOutcome<bool>.Applied ? read.Map<ClientSession>(_ => throw Unreachable.Case(read))
            : command.FindMissingLevel(node.State) is { } reason
                ? new RequestOutcome<ClientSession>.Rejected(RejectionCause.UnsupportedFeatureLevel, reason)
            : await GetOrOpenSession(command.Deadline, cancellationToken).ContinueInline();
    }

    private Task<RequestOutcome<TResult>> SubmitAttempt(SessionCommand command, CancellationToken cancellationToken) =>
        requests.Propose(requests.Pending.Add<TResult>(command.Request, command.Deadline), command.Command, cancellationToken);

    /// <summary>The node's session if it is open, or null.</summary>
    private ClientSession? CurrentSession =>
        Volatile.Read(ref sessionTask) is { IsCompletedSuccessfully: true, Result: var outcome }
        && outcome is RequestOutcome<ClientSession>.Applied(var session)
            ? session
            : null;

    /// <summary>Returns the node's session. Opens one for the first command, and again after the cluster has dropped it.</summary>
    private Task<RequestOutcome<ClientSession>> GetOrOpenSession(long deadline, CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref sessionTask) is { IsCompleted: true, Result: RequestOutcome<ClientSession>.Applied } openSession)
            return openSession;

        lock (gate)
        {
            if (sessionTask is null or { IsCompleted: true, Result: not RequestOutcome<ClientSession>.Applied })
                sessionTask = OpenSession();
            sessionRequest!.LimitDeadline(deadline);        // callers with more time then try again

            // A task for each caller: .NET 10 continues only the first await of a task at once, and the others on the thread pool, out of
            // virtual time (findings/dotnet-continues-only-one-await-inline.sh).
            return sessionTask
                .ContinueWith(opened => opened, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default)
                .Unwrap().WaitAsync(cancellationToken);
        }
    }

    private async Task<RequestOutcome<ClientSession>> OpenSession()
    {
        var request = requests.Ids.Next();
        var payload = new Payload.OpenSession(request, node.State.Settings.Limits.MaxSessions);
        var pending = requests.Pending.Add<SessionId>(request);
        sessionRequest = pending;

        // Not cancellable, because all current proposals of this node wait for the session.
        var outcome = await requests.Propose(pending, payload, CancellationToken.None).ContinueInline();
        return outcome.Map(id => new ClientSession(id));
    }

    private void ForgetSession(ClientSession session)
    {
        lock (gate)
        {
            if (sessionTask is { IsCompleted: true, Result: RequestOutcome<ClientSession>.Applied(var current) } && current == session)
                sessionTask = null;
        }
    }

    /// <summary>
    /// Returns the outcome of a command when no session could be opened. It is never unknown: the session may exist, but the command was
    /// certainly not proposed.
    /// </summary>
    private RequestOutcome<TResult> OutcomeWithoutSession(RequestOutcome<ClientSession> sessionOutcome) =>
        sessionOutcome is RequestOutcome<ClientSession>.Unknown
            ? new RequestOutcome<TResult>.NotLeader(node.State.LeaderId)
            : sessionOutcome.Map<TResult>(_ => throw Unreachable.Case(sessionOutcome));
}
