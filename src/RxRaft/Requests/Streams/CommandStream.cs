using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>One attempt of a stream: proposes the commands of a source without waiting for each, and enumerates the results.</summary>
/// <remarks>
/// The stream has an ordered session to itself (<see cref="Payload.OpenSession.IsOrdered"/>). So the order is kept where commands are
/// applied, whatever happens here or in the network, and no other caller waits for a gap of this stream. Only single attempts have a
/// deadline: a stream that gave up in an outage would leave the outcome of its last commands unknown, and a live source cannot be
/// started again.
/// </remarks>
internal sealed class CommandStream<TState> : IAsyncEnumerator<RaftResult>
{
    private readonly CommandStreams<TState> streams;
    private readonly Option<StreamName> name;
    private readonly IRequestChannel requests;
    private readonly CancellationToken cancellationToken;
    private readonly Signal changed = new();
    private readonly AnswerBatch answers;
    private readonly CommandSource<TState> source;
    private readonly CommandWindow<TState> window;
    private readonly CancellationTokenRegistration onCancelled, onClosed;
    private ClientSession? session;
    private ClientSession? earlierSession;  // the last one that the stream has left after a claim or some results
    private Exception? invalidCommand;      // why the command after the window cannot be proposed
    private Exception? lostResult;          // no later result is delivered, because it would be taken for the lost one
    private StreamProgress start;           // what earlier attempts have applied
    private bool expectsOverlap;            // whether the source's next command is the last of those
    private long appliedCount;
    private bool hasFailed, isDisposed;

    /// <param name="streams">What the streams of a node or remote client share.</param>
    /// <param name="name">None for a stream that no later attempt can continue.</param>
    /// <param name="getCommands">Gets the number of the user's commands to skip, and returns the others.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    public CommandStream(
        CommandStreams<TState> streams, Option<StreamName> name, Func<long, IAsyncEnumerable<ICommand<TState>>> getCommands,
        CancellationToken cancellationToken)
    {
        (this.streams, this.name, this.cancellationToken) = (streams, name, cancellationToken);
        requests = streams.Channel.Requests;
        answers = new(changed, requests);
        source = new(getCommands, changed, cancellationToken);
        window = new(streams.Channel, streams.Measure);
        onCancelled = cancellationToken.UnsafeRegister(_ => OnCancelled(), state: null);
        onClosed = requests.Closed.UnsafeRegister(_ => requests.RunContinuation(changed), state: null);
    }

    public RaftResult Current { get; private set; }

    private bool HasMoreCommands => !source.HasEnded && invalidCommand is null && lostResult is null;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]      // no task, so that the caller stays in virtual time
    public async ValueTask<bool> MoveNextAsync()
    {
        if (isDisposed) return false;

        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (name.IsSome && session is null && earlierSession is null) session = await GetSession().ContinueInline();

            var failures = 0;
            while (HasMoreCommands || !window.IsEmpty)
            {
                if (window.TryGetOutcome(out var outcome))
                {
                    if (outcome.HasResult && lostResult is null) return Deliver(outcome.GetResult());
                    if (outcome.IsApplied)
                    {
                        SkipResult(outcome);
                        failures = 0;
                        continue;
                    }

                    window.GoBack();
                    await requests.ForCaller(PrepareRetry(outcome, failures++)).ContinueInline();
                    continue;
                }

                requests.ThrowIfClosed(cancellationToken);
                if (window.CanSend) window.Send(session ??= await GetSession().ContinueInline());
                else if (!TryReadCommand()) await changed.Wait().ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            throw CreateException(failure);
        }

        if ((lostResult ?? invalidCommand) is { } cause) throw CreateException(cause);

        // A source may use a cluster itself. Its exception must not tell the caller that this stream can be repeated.
        if (appliedCount > 0 && source.Failure is RaftException { IsRetrySafe: true } ofSource) throw CreateException(ofSource);
        source.ThrowIfFailed();
        return false;
    }

    public ValueTask DisposeAsync()
    {
        if (isDisposed) return default;

        isDisposed = true;
        onCancelled.Unregister();
        onClosed.Unregister();
        if (!hasFailed) AbandonOpenCommands();
        window.Dispose();

        // A session for every short stream would cost a round trip, and push the sessions of other clients out of the cluster's table.
        if (name.IsNone && window.IsEmpty && session is not null) streams.IdleSessions.Push(session);
        return source.DisposeAsync();
    }

    /// <remarks>The stream may be busy on another thread, but a read can follow an unsubscription at once.</remarks>
    private void OnCancelled()
    {
        AbandonOpenCommands();
        changed.Raise();
    }

    private void AbandonOpenCommands()
    {
        if (session is { } used && !window.IsEmpty) streams.Abandon(used);
    }

    private bool Deliver(RaftResult result)
    {
        Current = result;
        session!.MarkUsed(streams.Channel.CoarseTime);
        window.RemoveOldest();
        appliedCount++;
        return true;
    }

    /// <summary>After a lost result the stream finishes the commands in flight, so that it can say exactly how many were applied.</summary>
    private void SkipResult(RequestOutcome<RaftResult> outcome)
    {
        lostResult ??= outcome.ToException();
        window.RemoveOldest();
        appliedCount++;
    }

    /// <returns>False if nothing has changed, because the window is full or the source has no command at the moment.</returns>
    private bool TryReadCommand()
    {
        if (!window.HasRoom || !HasMoreCommands) return false;
        if (source.TryRead(out var command)) Add(command);
        else if (!source.HasEnded) return false;
        else if (expectsOverlap && source.Failure is null) invalidCommand = CreateMismatch("this sequence is shorter");
        return true;
    }

    private void Add(ICommand<TState> command)
    {
        if (window.IsEmpty && session?.IsUsable(streams.Channel.CoarseTime) == false) LeaveSession();
        try
        {
            if (command is null) throw new ArgumentNullException(nameof(command), "A command of the stream is null");
            var isCallerEssential = streams.Channel.AdmitsEssentialCallers && EssentialScope.IsActive;
            var prepared = streams.Channel.Prepare(command, idempotencyKey: null, isCallerEssential);
            var leases = streams.Channel.UsesFences ? LeaseScope.FindLeases(cancellationToken) : null;
            if (expectsOverlap) CheckOverlap(prepared);
            else window.Add(new(answers) { Prepared = prepared with { Leases = leases } });
        }
        catch (Exception failure)
        {
            invalidCommand = failure;
        }
    }

    private void CheckOverlap(PreparedCommand command)
    {
        if (StreamProgress.GetFingerprint(command.Bytes.Span) != start.LastCommand)
            throw CreateMismatch("this sequence has another command in the place of the last one");

        expectsOverlap = false;
    }

    private RaftRequestException CreateMismatch(string difference) => new(new RequestOutcome.Rejected(RejectionCause.StreamMismatch,
        TextFormat.Invariant($"the stream '{((StreamName)name).Text}' has applied {start.AppliedCount} commands, but {difference}. ")
        + "Give each sequence its own name, skip exactly as many commands as your function is told, and put no new id or time into a "
        + "command. If it is the same sequence, continue under a new name, after the applied commands"));

    private Task<ClientSession> GetSession() => requests.ForCaller(FindOrOpenSession());

    private async Task<ClientSession> FindOrOpenSession()
    {
        for (var failures = 1; ; failures++)
        {
            // A claim needs a session that is newer than those of all earlier attempts.
            var idle = name.IsNone ? FindIdleSession() : null;
            var next = idle ?? await streams.OpenSessionForAttempt(cancellationToken).ContinueInline();

            // A restored cluster may have lost the first commands, and the next one would leave a gap.
            if (earlierSession is not null && earlierSession.ClusterIdentity != next.ClusterIdentity) throw CreateExpired(earlierSession);
            if (name.Case is not StreamName(var text) || await TryClaim(text, next).ContinueInline()) return next;

            await requests.BackOff(requests.CreateDeadline(), failures, cancellationToken).ContinueInline();
        }
    }

    /// <returns>False if other new sessions have already pushed this one out of the cluster's table.</returns>
    private async Task<bool> TryClaim(string text, ClientSession next)
    {
        var claim = new Payload.ClaimStream(text, next.Id) { Previous = earlierSession?.Id ?? SessionId.None };
        StreamProgress progress;
        try
        {
            progress = await streams.ClaimForAttempt(claim, next, cancellationToken).ContinueInline();
        }
        catch (RaftRequestException failure) when (failure.Cause == RejectionCause.SessionExpired)
        {
            return false;
        }

        if (earlierSession is null) BeginAfter(progress);
        else if (progress.AppliedCount != start.AppliedCount + appliedCount) throw CreateExpired(earlierSession);
        return true;
    }

    /// <remarks>The source is read only once, because it may be a connection. So it begins one command early, for the comparison.</remarks>
    private void BeginAfter(StreamProgress progress)
    {
        start = progress;
        expectsOverlap = progress.LastCommand != 0;
        source.Start = progress.AppliedCount - (expectsOverlap ? 1 : 0);
    }

    private static Exception CreateExpired(ClientSession session)
    {
        RequestOutcome<RaftResult> expired = new RequestOutcome<RaftResult>.SessionExpired(session.Id);
        return expired.ToException();
    }

    private ClientSession? FindIdleSession()
    {
        while (streams.IdleSessions.TryPop(out var idle))
            if (idle.IsUsable(streams.Channel.CoarseTime)) return idle;
        return null;
    }

    /// <summary>Continues in a new session. That keeps the order only if no command without a result may have been applied.</summary>
    private void LeaveSession()
    {
        window.LeaveSession();
        if (appliedCount > 0 || name.IsSome) earlierSession = session;
        session = null;
    }

    /// <summary>Waits until the oldest command can be sent again, or throws if its outcome is final.</summary>
    /// <param name="outcome">Its outcome, which does not say that it was applied.</param>
    /// <param name="earlierFailures">The number of its earlier attempts since the last result.</param>
    private Task PrepareRetry(RequestOutcome<RaftResult> outcome, int earlierFailures)
    {
        if (outcome is RequestOutcome<RaftResult>.SessionExpired && window.CountUncertain() == 0)
        {
            LeaveSession();
            streams.IdleSessions.Clear();       // the others were idle for longer
        }
        else if (!StreamRules.IsTemporary(outcome))
        {
            throw outcome.ToException();
        }

        // The first attempt may only have come too early. Now the commands before it are applied, so a backoff would not help.
        return earlierFailures == 0 ? Task.CompletedTask : requests.BackOff(requests.CreateDeadline(), earlierFailures, cancellationToken);
    }

    private CommandStreamException CreateException(Exception cause)
    {
        // After a command that has failed, the session applies no other.
        var isLast = cause is CommandFailedException or RaftRequestException { Cause: RejectionCause.LeaseEnded };
        var uncertainCount = isLast ? 0 : window.CountUncertain();
        hasFailed = true;
        if (uncertainCount > 0) AbandonOpenCommands();
        if (uncertainCount > 0 && cause is RaftRequestException { Rejection: { } rejected })
            cause = RaftRequestException.ForRejectedRetry(rejected);
        return new(appliedCount, uncertainCount, lostResult ?? cause);
    }
}
