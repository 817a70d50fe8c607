using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Proposes commands and reads the state for callers in this process. Its session makes retries safe.</summary>
/// <remarks>§6.3.</remarks>
internal sealed class RaftClient<TState, TCommand, TResult>(NodeRuntime runtime, IStateMachine<TState, TCommand, TResult> stateMachine)
    : IRetryingClient<TResult>
{
    private readonly Lock gate = new();
    private Task<RequestOutcome<ClientSession>>? sessionTask;
    private PendingRequest<SessionId>? sessionRequest;

    public PendingRequests Requests => runtime.Requests;

    /// <summary>Proposes a command once.</summary>
    public async Task<RequestOutcome<TResult>> TryPropose(TCommand command, CancellationToken cancellationToken)
    {
        runtime.ThrowIfStopped(cancellationToken);
        var prepared = Prepare(command, key: null);
        var sessionOutcome = await GetSessionFor(prepared, cancellationToken).ContinueInline();
        if (sessionOutcome is not RequestOutcome<ClientSession>.Applied(var session))
            return sessionOutcome is RequestOutcome<ClientSession>.Unknown && runtime.RequestTimeouts.HasPassed(prepared.Deadline)
                ? RequestOutcome<TResult>.From(runtime.RequestTimeouts.CreateOutcome())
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
        key is null && !cancellationToken.CanBeCanceled && runtime.IsRunning && CurrentSession is { } session
            ? ProposeFirstAttempt(command, session)
            : ProposeWithRetries(command, key, cancellationToken);

    /// <summary>The fast path: the session is open and the caller cannot cancel, so the first attempt needs no async method.</summary>
    private Task<TResult> ProposeFirstAttempt(TCommand command, ClientSession session)
    {
        try
        {
            var prepared = Prepare(command, key: null);
            if (prepared.FindMissingLevel(runtime.State) is not null) return ProposeWithRetries(prepared, null, CancellationToken.None);

            var firstAttempt = new FirstAttempt<TResult>(session, prepared.Deadline, this);
            runtime.RequestQueue.Add(firstAttempt, prepared.Bytes);
            runtime.Threads.OnRequestQueued();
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
        var prepared = new PreparedCommand(command.Command.Bytes, FeatureLevel: 1, Key: null);    // its level has been checked
        return await ProposeWithRetries(prepared with { Deadline = command.Deadline }, lastOutcome, CancellationToken.None)
            .ContinueInline();
    }

    private async Task<TResult> ProposeWithRetries(TCommand command, IdempotencyKey? key, CancellationToken cancellationToken)
    {
        runtime.ThrowIfStopped(cancellationToken);
        return await ProposeWithRetries(Prepare(command, key), null, cancellationToken).ContinueInline();
    }

    /// <summary>Retries a command, in a new session only if no earlier attempt can have been applied.</summary>
    /// <param name="prepared">The serialized command.</param>
    /// <param name="lastOutcome">The outcome in the last session; null if there was none.</param>
    /// <param name="cancellationToken">Ends the wait and the retries.</param>
    private async Task<TResult> ProposeWithRetries(
        PreparedCommand prepared, RequestOutcome<TResult>? lastOutcome, CancellationToken cancellationToken)
    {
        for (; ; lastOutcome = null)
        {
            if (lastOutcome is null)
            {
                runtime.ThrowIfStopped(cancellationToken);
                var sessionOutcome = await GetSessionFor(prepared, cancellationToken).ContinueInline();
                lastOutcome = sessionOutcome is RequestOutcome<ClientSession>.Applied(var session)
                    ? await ProposeInSession(SessionCommand.Create(session, prepared), null, prepared.RetryEnd, cancellationToken)
                        .ConfigureAwait(false)
                    : OutcomeWithoutSession(sessionOutcome);
            }

            switch (lastOutcome)
            {
                case RequestOutcome<TResult>.Applied(var result): return result;
                case RequestOutcome<TResult>.Failed failed:
                    throw new CommandFailedException(failed.ExceptionType, failed.Message, failed.Exception);
                case RequestOutcome<TResult>.Rejected(var reason):
                    throw new RaftRequestException(new RequestOutcome.Rejected(reason));
                case RequestOutcome<TResult>.Unknown:
                    throw new RaftRequestException(new RequestOutcome.Unknown());
                default:        // no session could be opened, or it expired before the command had any effect
                    ThrowIfRemoved();
                    await runtime.WaitBeforeRetry(prepared.Deadline, cancellationToken).ContinueInline();
                    break;
            }
        }
    }

    /// <summary>Reads the state, and retries until that succeeds: reading twice does no harm.</summary>
    public async Task<T> Read<T>(Func<TState, T> read, CancellationToken cancellationToken)
    {
        var deadline = runtime.RequestTimeouts.CreateDeadline();
        while (true)
        {
            runtime.ThrowIfStopped(cancellationToken);
            var outcome = await runtime.SubmitRead(read, deadline, cancellationToken).ContinueInline();
            if (outcome is RequestOutcome<T>.Applied(var result)) return result;
            if (outcome is RequestOutcome<T>.Rejected(var reason)) throw new RaftRequestException(new RequestOutcome.Rejected(reason));

            ThrowIfRemoved();
            await runtime.WaitBeforeRetry(deadline, cancellationToken).ContinueInline();
        }
    }

    /// <summary>Proposes a command, and repeats it with the same sequence number until its outcome in this session is final.</summary>
    /// <param name="command">The command.</param>
    /// <param name="lastOutcome">The outcome of the last attempt; null if there was none.</param>
    /// <param name="retryEnd">See <see cref="PreparedCommand.RetryEnd"/>.</param>
    /// <param name="cancellationToken">Ends the wait and the retries.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]      // every command with a cancellable token runs this method
    private async ValueTask<RequestOutcome<TResult>> ProposeInSession(
        SessionCommand command, RequestOutcome<TResult>? lastOutcome, MonotonicTime? retryEnd, CancellationToken cancellationToken)
    {
        try
        {
            for (var mayBeApplied = false; ; lastOutcome = null)        // whether an earlier attempt may have applied the command
            {
                if (lastOutcome is null)
                {
                    runtime.ThrowIfStopped(cancellationToken);
                    if (retryEnd is { } end && runtime.Now > end) throw new RaftRequestException(runtime.RequestTimeouts.CreateOutcome());

                    lastOutcome = await SubmitAttempt(command, cancellationToken).ContinueInline();
                }

                switch (lastOutcome)
                {
                    case RequestOutcome<TResult>.NotLeader or RequestOutcome<TResult>.Busy or RequestOutcome<TResult>.Unknown:
                        mayBeApplied |= lastOutcome is RequestOutcome<TResult>.Unknown;
                        ThrowIfRemoved(mayBeApplied);
                        await runtime.WaitBeforeRetry(command.Deadline, cancellationToken).ContinueInline();
                        break;
                    case RequestOutcome<TResult>.SessionExpired:
                        ForgetSession(command.Session);
                        return mayBeApplied ? new RequestOutcome<TResult>.Unknown() : lastOutcome;
                    case RequestOutcome<TResult>.Rejected(var reason) when mayBeApplied:
                        // The node that rejected this attempt may not have received the earlier one.
                        throw new RaftRequestException(
                            new RequestOutcome.Unknown(), $"It is unknown whether the command was applied. A retry was rejected: {reason}");
                    default:
                        return lastOutcome;
                }
            }
        }
        finally
        {
            command.MarkCompleted();
        }
    }

    /// <summary>Throws if this node is no longer a member of the cluster. Then no other node answers it.</summary>
    /// <param name="mayBeApplied">Whether an earlier attempt may have applied the command.</param>
    /// <exception cref="RaftRequestException">The node was removed.</exception>
    private void ThrowIfRemoved(bool mayBeApplied = false)
    {
        var state = runtime.State;
        if (state.HasLeft)
            throw new RaftRequestException(mayBeApplied
                ? new RequestOutcome.Unknown()
                : new RequestOutcome.Rejected($"{state.Self} is no longer a member of the cluster ({state.Configuration})"));
    }

    private PreparedCommand Prepare(TCommand command, IdempotencyKey? key) =>
        PreparedCommand.Create(stateMachine, command, key, runtime.RequestQueue) with
        {
            Deadline = runtime.RequestTimeouts.CreateDeadline(),
            RetryEnd = key is null ? null : runtime.Now + key.Lifetime / 2,
        };

    /// <summary>Returns the node's session, unless the command needs a level that is not active.</summary>
    private Task<RequestOutcome<ClientSession>> GetSessionFor(PreparedCommand command, CancellationToken cancellationToken) =>
        command.FindMissingLevel(runtime.State) is null
            ? GetOrOpenSession(command.Deadline, cancellationToken)
            : RecheckLevel(command, cancellationToken);

    /// <summary>Checks the level again after a linearizable read, because this node may not know the active level yet.</summary>
    private async Task<RequestOutcome<ClientSession>> RecheckLevel(PreparedCommand command, CancellationToken cancellationToken)
    {
        var read = await runtime.SubmitRead(static (TState _) => true, command.Deadline, cancellationToken).ContinueInline();
        return read is not RequestOutcome<bool>.Applied ? read.Map<ClientSession>(_ => throw Unreachable.Case(read))
            : command.FindMissingLevel(runtime.State) is { } reason ? new RequestOutcome<ClientSession>.Rejected(reason)
            : await GetOrOpenSession(command.Deadline, cancellationToken).ContinueInline();
    }

    private Task<RequestOutcome<TResult>> SubmitAttempt(SessionCommand command, CancellationToken cancellationToken) =>
        runtime.Propose(runtime.Requests.Add<TResult>(command.Request, command.Deadline), command.Command, cancellationToken);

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
        var request = runtime.RequestIds.Next();
        var payload = new Payload.OpenSession(request, runtime.State.Settings.Limits.MaxSessions);
        var pending = sessionRequest = runtime.Requests.Add<SessionId>(request);

        // Not cancellable, because all current proposals of this node wait for the session.
        var outcome = await runtime.Propose(pending, payload, CancellationToken.None).ContinueInline();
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
            ? new RequestOutcome<TResult>.NotLeader(runtime.State.LeaderId)
            : sessionOutcome.Map<TResult>(_ => throw Unreachable.Case(sessionOutcome));
}
