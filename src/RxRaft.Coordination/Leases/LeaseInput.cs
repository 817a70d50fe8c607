namespace RxRaft.Coordination;

/// <summary>What happens to a <see cref="LeaseSchedule"/>. Leases and claims are named by their numbers.</summary>
internal closed record LeaseInput
{
    /// <param name="NewLease">The number for a new lease, in case there is none.</param>
    public sealed record Added(long Claim, long NewLease) : LeaseInput;

    public sealed record Opened(long Lease) : LeaseInput;

    /// <summary>The cluster has granted a claim, with a fencing token.</summary>
    public sealed record Wanted(long Claim, long Token) : LeaseInput;

    /// <summary>The user of a claim knows all grants to its lease up to a token.</summary>
    public sealed record Acknowledged(long Claim, long Token) : LeaseInput;

    public sealed record Removed(long Claim) : LeaseInput;

    /// <summary>The cluster is known not to have a claim that was removed.</summary>
    public sealed record Forgotten(long Claim) : LeaseInput;

    public sealed record Renewed(long Lease, MonotonicTime Sent, LeaseResult Result) : LeaseInput;

    /// <summary>No leader has made this renewal in its memory.</summary>
    public sealed record NeedsLog(LeaseEffect.Renew Renewal) : LeaseInput;

    public sealed record RenewalFailed(long Lease) : LeaseInput;

    /// <summary>A renewal in the log was answered, or has failed.</summary>
    public sealed record ProposalEnded(long Lease, long Proposal) : LeaseInput;

    /// <summary>The cluster has refused the lease, or has not opened it.</summary>
    public sealed record Ended(long Lease, string Reason) : LeaseInput;

    public sealed record Stopped : LeaseInput;

    public sealed record Tick : LeaseInput;
}

/// <summary>What a <see cref="LeaseSchedule"/> has decided.</summary>
internal closed record LeaseEffect
{
    public sealed record Open(long Lease, long SeenToken) : LeaseEffect;

    /// <summary>Lets the user of a claim propose the command that attaches it.</summary>
    public sealed record Attach(long Claim, long Lease) : LeaseEffect;

    public sealed record Hold(long Claim, long Token) : LeaseEffect;

    /// <summary>Asks the leader to renew the lease in its memory.</summary>
    public sealed record Renew(long Lease, long KnownToken, Arr<long> Released, long SeenToken) : LeaseEffect;

    /// <summary>Proposes the renewal as a command, and retries it through elections.</summary>
    /// <param name="Proposal">Numbers the proposals of one lease.</param>
    public sealed record RenewInLog(Renew Renewal, long Proposal) : LeaseEffect;

    public sealed record Lose(Seq<long> Claims, string Reason) : LeaseEffect;

    public sealed record Close(long Lease) : LeaseEffect;
}
