using System.Diagnostics;

namespace RxRaft.DistributedLock;

/// <summary>Decides how one call acquires a lock: when it asks, waits, withdraws, repeats and gives up. It is a pure reducer.</summary>
/// <remarks>One effect is under way at a time, so no result can be outdated. All times count from the start of the call.</remarks>
/// <param name="Deadline">The maximum for none.</param>
internal sealed record LockAttempt(LockTarget Target, TimeSpan Deadline)
{
    /// <summary>The longest time for which a caller waits until its request has left the queue.</summary>
    private static readonly TimeSpan WithdrawalTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan InactiveBackoff = TimeSpan.FromMilliseconds(200);

    /// <summary>The effect whose result is the next input.</summary>
    public LockEffect Effect { get; private init; } = new LockEffect.AddClaim();

    /// <summary>Why the latest request has ended; null if it has only not got the lock.</summary>
    private Exception? Failure { get; init; }

    /// <summary>When the wait is worth a message; the maximum after that. Shorter waits are the normal use of a lock.</summary>
    private TimeSpan LogAt { get; init; } = TimeSpan.FromSeconds(5);

    public LockAttempt Step(LockInput input, TimeSpan now) => (Effect, input) switch
    {
        (LockEffect.AddClaim, LockInput.LeaseOpened(var lease)) => Do(new LockEffect.Propose(lease, Waits: now < Deadline)),
        (LockEffect.AddClaim, LockInput.Failed(InvalidOperationException refusal and not ObjectDisposedException)) =>
            Reject(refusal.Message),
        (LockEffect.AddClaim, LockInput.Failed(var failure)) => Forget(failure),

        (LockEffect.Propose, LockInput.Answered(LockResult.Granted(var token))) => Do(new LockEffect.WaitForKeeper(token)),
        (LockEffect.Propose, LockInput.Answered(LockResult.NoLease)) => Do(new LockEffect.WaitForKeeper(Token: 0)),
        (LockEffect.Propose, LockInput.Answered(LockResult.Queued)) => WaitInQueue(),
        (LockEffect.Propose, LockInput.Answered(LockResult.Refused)) => Forget(failure: null),
        (LockEffect.Propose, LockInput.Answered(LockResult.Rejected(var reason))) => Reject(reason),

        (LockEffect.WaitInQueue or LockEffect.WaitForKeeper, LockInput.Held(var token)) => Do(new LockEffect.Succeed(token)),
        (LockEffect.WaitInQueue(var until), LockInput.Done) when until == Deadline => Withdraw(WithdrawalTimeout, failure: null),
        (LockEffect.WaitInQueue, LockInput.Done) =>
            Do(new LockEffect.WaitInQueue(Deadline)).LogWait("It is not free; 'rxraft tables' shows its holders"),

        // No cleanup waits for a cluster that has just failed.
        (LockEffect.WaitInQueue, LockInput.Lost) => Withdraw(TimeSpan.Zero, failure: null),
        (LockEffect.WaitForKeeper, LockInput.Lost) => Withdraw(
            TimeSpan.Zero, new RaftRequestException(RequestFailure.Unavailable, "This process has lost its lease during the request")),
        (LockEffect.Propose or LockEffect.WaitInQueue or LockEffect.WaitForKeeper, LockInput.Failed(var failure)) =>
            Withdraw(failure is OperationCanceledException ? WithdrawalTimeout : TimeSpan.Zero, failure),

        (LockEffect.Withdraw or LockEffect.Forget, LockInput.Done) => RepeatOrEnd(now),
        (LockEffect.BackOff, LockInput.Done) => Repeat(now),
        (LockEffect.LogWait(_, var next), _) => Do(next),
        (_, LockInput.Failed(var failure)) => Do(new LockEffect.Fail(failure)),
        _ => throw new UnreachableException($"{input} is no result of {Effect}"),
    };

    private LockAttempt Do(LockEffect effect) => this with { Effect = effect };

    private LockAttempt WaitInQueue() => Do(new LockEffect.WaitInQueue(LogAt < Deadline ? LogAt : Deadline));

    private LockAttempt LogWait(string reason) => this with { Effect = new LockEffect.LogWait(reason, Effect), LogAt = TimeSpan.MaxValue };

    private LockAttempt Reject(string reason) =>
        Forget(new InvalidOperationException($"The {Target.GetQueueName()} cannot be acquired. {reason}"));

    private LockAttempt Forget(Exception? failure) => this with { Effect = new LockEffect.Forget(), Failure = failure };

    private LockAttempt Withdraw(TimeSpan maxWait, Exception? failure) =>
        this with { Effect = new LockEffect.Withdraw(maxWait), Failure = failure };

    private LockAttempt RepeatOrEnd(TimeSpan now) => Failure switch
    {
        null => now < Deadline ? Repeat(now) : Do(new LockEffect.TimeOut()),

        // The client has already tried for its RequestTimeout, so this needs no backoff.
        RaftRequestException { Failure: not RequestFailure.Rejected } when now < Deadline => Repeat(now),
        RaftRequestException { Cause: RejectionCause.StateMachineNotActive } when now + InactiveBackoff < Deadline =>
            Do(new LockEffect.BackOff(now + InactiveBackoff)),
        _ => Do(new LockEffect.Fail(Failure)),
    };

    private LockAttempt Repeat(TimeSpan now)
    {
        var repeated = Do(new LockEffect.AddClaim());
        return Failure is not null && now >= LogAt ? repeated.LogWait(Failure.Message) : repeated;
    }
}
