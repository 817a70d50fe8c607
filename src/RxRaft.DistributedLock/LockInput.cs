namespace RxRaft.DistributedLock;

/// <summary>The result of a <see cref="LockEffect"/>, and so the next input of a <see cref="LockAttempt"/>.</summary>
internal closed record LockInput
{
    /// <summary>An effect without a result has ended, or the time of a wait is over.</summary>
    public sealed record Done : LockInput;

    public sealed record LeaseOpened(long Lease) : LockInput;

    public sealed record Answered(LockResult Result) : LockInput;

    public sealed record Held(long Token) : LockInput;

    public sealed record Lost : LockInput;

    /// <summary>An effect has failed, or was cancelled.</summary>
    public sealed record Failed(Exception Failure) : LockInput;
}

/// <summary>What a <see cref="LockAttempt"/> does next. All times count from the start of the attempt.</summary>
internal closed record LockEffect
{
    /// <summary>Adds a new claim to the lease of the process, and waits until that is open.</summary>
    public sealed record AddClaim : LockEffect;

    public sealed record Propose(long Lease, bool Waits) : LockEffect;

    public sealed record WaitInQueue(TimeSpan Until) : LockEffect;

    /// <summary>Waits at most for the next renewal, which hands out a late grant, or ends the lease.</summary>
    /// <param name="Token">The fencing token that the cluster has granted, or 0.</param>
    public sealed record WaitForKeeper(long Token) : LockEffect;

    /// <summary>Ends a claim that the cluster may have.</summary>
    public sealed record Withdraw(TimeSpan MaxWait) : LockEffect;

    /// <summary>Ends a claim that the cluster does not have.</summary>
    public sealed record Forget : LockEffect;

    public sealed record BackOff(TimeSpan Until) : LockEffect;

    /// <param name="Next">The effect that follows the message.</param>
    public sealed record LogWait(string Reason, LockEffect Next) : LockEffect;

    public sealed record Succeed(long Token) : LockEffect;

    public sealed record TimeOut : LockEffect;

    public sealed record Fail(Exception Failure) : LockEffect;
}
