using System.Collections.Immutable;
using LanguageExt;

namespace RxRaft.DistributedLock;

/// <summary>A command of the <see cref="LockStateMachine"/>.</summary>
internal abstract record LockCommand
{
    private LockCommand() { }

    /// <summary>The highest fencing token that the sender has got, or 0. It shows the group if its tokens have gone back.</summary>
    public long SeenToken { get; init; }

    /// <summary>Takes a lock, or with <paramref name="Waits"/> a place in its queue. Both last for the expiry, unless renewed.</summary>
    public sealed record Acquire(RequestKey Key, LockTarget Target, TimeSpan Expiry, bool Waits) : LockCommand;

    /// <summary>Starts the expiry of some requests of one client again.</summary>
    /// <param name="Client">The first part of their keys.</param>
    /// <param name="Requests">Each with the token that the client knows, or 0. After a restore, the group may know another one.</param>
    public sealed record Renew(Guid Client, Arr<Grant> Requests) : LockCommand;

    /// <summary>Ends a request. If its <see cref="Acquire"/> has not arrived yet, that is refused during the expiry.</summary>
    public sealed record Release(RequestKey Key, TimeSpan Expiry) : LockCommand;

    /// <summary>Ends all requests whose time is over. Only the leader proposes it.</summary>
    public sealed record Expire : LockCommand;
}

/// <summary>The result of a <see cref="LockCommand"/>.</summary>
internal abstract record LockResult
{
    private LockResult() { }

    public sealed record Granted(long Token) : LockResult;

    public sealed record Queued : LockResult;

    /// <summary>The lock is not free and the request does not wait; or its key is already used.</summary>
    public sealed record Refused : LockResult;

    /// <summary>The request is wrong, or exceeds a limit.</summary>
    public sealed record Rejected(string Reason) : LockResult;

    /// <param name="Missing">The numbers of the requests that were not renewed, and are lost.</param>
    public sealed record Renewed(Arr<long> Missing) : LockResult;

    public sealed record Released : LockResult
    {
        public static readonly Released WithoutGrants = new();

        /// <summary>The waiters of the same client that have now got the lock. Its observation reports them too, but later.</summary>
        public ImmutableArray<Grant> Grants { get; init; } = [];

        public bool Equals(Released? other) => other is not null && Grants.SequenceEqual(other.Grants);

        public override int GetHashCode() => Grants.Length;
    }

    /// <param name="Count">The number of holders and waiters that were removed.</param>
    public sealed record Expired(int Count) : LockResult;
}
