using System.Collections.Immutable;
using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>A command of the <see cref="LockStateMachine"/>.</summary>
internal closed record LockCommand : ICommand<LockTable, LockResult>
{
    /// <summary>The highest fencing token that the sender has got, or 0. A cluster below it grants the sender nothing.</summary>
    public long SeenToken { get; init; }

    public (LockTable State, LockResult Result) Apply(LockTable state, ApplyContext context) =>
        LockStateMachine.Instance.ApplyWithinLimit(state, this, context);

    /// <inheritdoc cref="LeaseCommand.IsAllowed"/>
    public bool IsAllowed(Func<Guid, bool> isOwn) => this switch
    {
        Acquire acquire => isOwn(acquire.Key.Holder),
        Release release => isOwn(release.Key.Holder),
    };

    /// <summary>Takes a lock, or with <paramref name="Waits"/> a place in its queue.</summary>
    /// <param name="Lease">The number of the lease of the key's holder, to which the request is attached.</param>
    [RaftCommand("acquire")]
    public sealed record Acquire(LeaseId Key, LockTarget Target, long Lease, bool Waits) : LockCommand;

    /// <summary>Ends a request. If its <see cref="Acquire"/> arrives later, the next renewals of the lease end that.</summary>
    [RaftCommand("release")]
    public sealed record Release(LeaseId Key) : LockCommand;

    [RaftCommand("leases")]
    public sealed record ForLeases(LeaseCommand Command) : ICommand<LockTable, LeaseResult>
    {
        public (LockTable State, LeaseResult Result) Apply(LockTable state, ApplyContext context) =>
            LockStateMachine.ApplyToLeases(state, Command, context);
    }
}

/// <summary>The result of a <see cref="LockCommand"/>.</summary>
internal closed record LockResult
{
    public sealed record Granted(long Token) : LockResult;

    public sealed record Queued : LockResult;

    /// <summary>The lock is not free and the request does not wait; or its key is already used.</summary>
    public sealed record Refused : LockResult;

    /// <summary>The lease of the request has ended.</summary>
    public sealed record NoLease : LockResult;

    /// <summary>The request is wrong, or exceeds a limit.</summary>
    public sealed record Rejected(string Reason) : LockResult;

    public sealed record Released : LockResult
    {
        public static readonly Released WithoutGrants = new();

        /// <summary>The waiters of the same client that have now got the lock. Its observation reports them too, but later.</summary>
        public ImmutableArray<Grant> Grants { get; init; } = [];

        public bool Equals(Released? other) => other is not null && Grants.SequenceEqual(other.Grants);

        public override int GetHashCode() => Grants.Length;
    }
}
