using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Proposes commands, and retries them until their outcome is final: for a node's own callers, and for a remote client.</summary>
/// <remarks>
/// §6.3: every attempt of a command has the same number in the client's session, so the cluster applies only one.
/// <para>
/// All calls take one path: <see cref="Attempt"/>, the channel, <see cref="Call{T}.OnOutcome"/>, and after a backoff the same again.
/// It is not a loop in an async method, because with 1,024 callers the overhead of that method cost a third of the throughput.
/// </para>
/// </remarks>
/// <param name="channel">Carries the attempts.</param>
/// <param name="abandoned">Gets the commands whose calls end without an outcome; null if no read depends on them.</param>
internal sealed class CommandProposer<TState>(ICommandChannel<TState> channel, AbandonedCommands? abandoned = null)
{
    private readonly IRequestChannel requests = channel.Requests;
    private readonly Lock gate = new();
    private volatile ClientSession? session;
    private (Task<RequestOutcome<ClientSession>> Attempt, Deadline Deadline)? opening;

    /// <summary>Proposes a command, and returns what a function selects of its result.</summary>
    /// <param name="select">Also gets the class of the command. It may throw only an <see cref="ArgumentException"/>.</param>
    /// <param name="onTimeout">With null, the first timeout ends the call.</param>
    public Task<T> Propose<T>(
        ICommand<TState> value, CommandKey? idempotencyKey, Func<Type, RaftResult, T> select, TimeoutHandler? onTimeout,
        CancellationToken cancellationToken)
    {
        var call = new Call<T>(this, value.GetType(), select, onTimeout) { CancellationToken = cancellationToken };
        Start(call, value, idempotencyKey);
        return call.Result;
    }

    /// <summary>Proposes a command, and returns the outcome of its first attempt.</summary>
    public Task<RequestOutcome<RaftResult>> TryPropose(ICommand<TState> value, CancellationToken cancellationToken)
    {
        var call = new CallWithoutRetries(this) { CancellationToken = cancellationToken };
        Start(call, value, idempotencyKey: null);
        return call.Outcome;
    }

    private void Start(ClientCommand command, ICommand<TState> value, CommandKey? idempotencyKey)
    {
        try
        {
            requests.ThrowIfClosed(command.CancellationToken);
            var isCallerEssential = channel.AdmitsEssentialCallers && EssentialScope.IsActive;
            command.Prepared = channel.Prepare(value, idempotencyKey, isCallerEssential);
            if (channel.UsesFences && LeaseScope.FindLeases(command.CancellationToken) is { } leases)
                command.Prepared = command.Prepared with { Leases = leases };
            command.Deadline = requests.CreateDeadline();
            Attempt(command);
        }
        catch (Exception failure)
        {
            command.OnFailure(failure);
        }
    }

    private void Attempt(ClientCommand command)
    {
        command.BeginAttempt();
        command.Session ??= FindUsableSession();
        if (command.Session is null) OpenSessionAndSend(command);
        else channel.Send(command);
    }

    private ClientSession? FindUsableSession() => session is { } open && open.IsUsable(channel.CoarseTime) ? open : null;

    private void MarkSessionUsed(ClientCommand command) => command.Session?.MarkUsed(channel.CoarseTime);

    private void NoteIfAbandoned(ClientCommand command, Exception failure)
    {
        var hasOutcome = failure is CommandFailedException or ResultLostException;
        if (command is { MayBeApplied: true, Request.HasSession: true } && !hasOutcome) abandoned?.Add(command.Session!);
    }

    private async Task Retry(ClientCommand command, int failures, TimeoutHandler? onTimeout)
    {
        try
        {
            // After a quiet period, the first attempt with a key only fetches the cluster's time. A backoff would not help.
            if (failures == 1 && command.Prepared.Key is not null) requests.ThrowIfPassed(command.Deadline, command.MayBeApplied);
            else await requests.WaitBeforeRetry(command.Deadline, failures, command.MayBeApplied, command.CancellationToken)
                .ContinueInline();
            requests.ThrowIfClosed(command.CancellationToken);
            Attempt(command);
        }
        catch (RaftRequestException timeout) when (onTimeout is not null && timeout is { TimeoutCause: not null, IsRetrySafe: false })
        {
            command.Deadline = requests.CreateDeadline();
            if (onTimeout(timeout)) _ = Retry(command, failures, onTimeout);
            else command.OnFailure(timeout);
        }
        catch (Exception failure)
        {
            command.OnFailure(failure);
        }
    }

    private void OpenSessionAndSend(ClientCommand command) =>
        command.ContinueAfter(WaitForSession(command.Deadline, command.CancellationToken), outcome =>
        {
            command.Session = (outcome as RequestOutcome<ClientSession>.Applied)?.Result;

            // Without room for a session, the node can still look up the key.
            var asksForKey = command.Prepared.Key is not null
                && outcome is RequestOutcome<ClientSession>.Rejected { Cause: RejectionCause.LowDiskSpace or RejectionCause.LogFull };
            if (command.Session is null && !asksForKey) command.EndUnsent(outcome);
            else channel.Send(command);
        });

    /// <summary>All callers share one attempt to open the session, unless it may end after the deadline of a caller.</summary>
    private Task<RequestOutcome<ClientSession>> WaitForSession(Deadline deadline, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            var isShared = opening is { Attempt.IsCompleted: false } current && current.Deadline.At <= deadline.At;
            if (!isShared) opening = (OpenSession(deadline), deadline);

            // A task for each caller: .NET 11 continues only the first await of a task at once, and the others on the thread pool, out of
            // virtual time (tests/findings/dotnet-continues-only-one-await-inline.sh).
            return opening!.Value.Attempt
                .ContinueWith(opened => opened, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default)
                .Unwrap().WaitAsync(cancellationToken);
        }
    }

    private async Task<RequestOutcome<ClientSession>> OpenSession(Deadline deadline)
    {
        // Another thread may have opened it since the caller looked.
        if (FindUsableSession() is { } open) return new RequestOutcome<ClientSession>.Applied(open);

        var outcome = await channel.OpenSession(isOrdered: false, deadline, CancellationToken.None).ContinueInline();
        if (outcome is RequestOutcome<ClientSession>.Applied(var opened)) session = opened;
        return outcome;
    }

    /// <summary>One call of <see cref="Propose"/>.</summary>
    private sealed class Call<T>(
        CommandProposer<TState> client, Type commandType, Func<Type, RaftResult, T> select, TimeoutHandler? onTimeout)
        : ClientCommand
    {
        private readonly TaskCompletionSource<T> completion = new(client.requests.CallerTaskOptions);
        private int failures;

        public Task<T> Result => completion.Task;

        public override void OnOutcome(RequestOutcome<RaftResult> outcome)
        {
            if (outcome.HasResult)
            {
                client.MarkSessionUsed(this);
                LeaveSession();
                Complete(outcome.GetResult());
                return;
            }

            // A new session does not know what the expired one has applied.
            EndAttempt(outcome);
            var needsNewSession = outcome is RequestOutcome<RaftResult>.SessionExpired && !MayBeApplied;
            if (needsNewSession) LeaveSession();
            if (needsNewSession || outcome.IsRetryable) _ = client.Retry(this, ++failures, onTimeout);
            else OnFailure(outcome.ToException());
        }

        public override void OnFailure(Exception failure)
        {
            // Two rejections exclude all attempts: the key belongs to another command, or the session has stored the end of a lease.
            var isCertain = failure is RaftRequestException { Cause: RejectionCause.IdempotencyKeyReused or RejectionCause.LeaseEnded };
            if (MayBeApplied && !isCertain && failure is RaftRequestException { Rejection: { } rejected })
                failure = RaftRequestException.ForRejectedRetry(rejected);
            client.NoteIfAbandoned(this, failure);
            LeaveSession();
            completion.SetFailure(failure);
        }

        private void Complete(RaftResult result)
        {
            try
            {
                completion.SetResult(select(commandType, result));
            }
            catch (ArgumentException failure)
            {
                completion.SetException(failure);
            }
        }
    }

    /// <summary>One call of <see cref="TryPropose"/>.</summary>
    private sealed class CallWithoutRetries(CommandProposer<TState> client) : ClientCommand
    {
        private readonly TaskCompletionSource<RequestOutcome<RaftResult>> completion = new();

        public Task<RequestOutcome<RaftResult>> Outcome => completion.Task;

        public override void OnOutcome(RequestOutcome<RaftResult> outcome)
        {
            if (outcome.HasResult) client.MarkSessionUsed(this);
            EndAttempt(outcome);
            LeaveSession();
            completion.SetResult(outcome);
        }

        public override void OnFailure(Exception failure)
        {
            LeaveSession();
            completion.SetFailure(failure);
        }
    }
}
