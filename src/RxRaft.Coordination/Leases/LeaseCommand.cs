using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>A command for a <see cref="LeaseTable"/>. RxRaft creates it; a state machine passes it on. Serialize it as JSON.</summary>
[JsonDerivedType(typeof(Open), "open"), JsonDerivedType(typeof(Renew), "renew"), JsonDerivedType(typeof(Close), "close")]
[JsonDerivedType(typeof(Release), "release"), JsonDerivedType(typeof(SetDeadlines), "deadlines")]
[JsonDerivedType(typeof(Expire), "expire"), JsonDerivedType(typeof(Revoke), "revoke")]
[Experimental("RXRAFT002")]
public closed record LeaseCommand
{
    /// <summary>Returns whether a remote client may propose this command. A client may only open, renew and close its own leases.</summary>
    /// <param name="isOwn">Says whether a <see cref="LeaseId.Holder"/> belongs to that client.</param>
    public bool IsAllowed(Func<Guid, bool> isOwn)
    {
        ArgumentNullException.ThrowIfNull(isOwn);
        return this switch
        {
            Open open => isOwn(open.Lease.Holder),
            Renew renew => isOwn(renew.Lease.Holder),
            Close close => isOwn(close.Lease.Holder),
            Release or SetDeadlines or Expire or Revoke => false,
        };
    }

    /// <summary>Adds a lease. Nothing else does, so a lease that exists has existed without a break.</summary>
    /// <param name="SeenToken">See <see cref="LeaseKeeper.SeenToken"/>.</param>
    internal sealed record Open(LeaseId Lease, TimeSpan Lifetime, string Process, long SeenToken) : LeaseCommand;

    /// <summary>Renews a lease. In the log, it also removes its deadline, so that the leader of this term can renew it in memory.</summary>
    /// <param name="KnownToken">The holder knows all grants to this lease up to this token.</param>
    /// <param name="Released">The numbers of claims that the holder has given up, and that the cluster may still have.</param>
    /// <param name="SeenToken">See <see cref="LeaseKeeper.SeenToken"/>.</param>
    internal sealed record Renew(LeaseId Lease, long KnownToken, Arr<long> Released, long SeenToken) : LeaseCommand;

    /// <summary>Ends a lease that its holder no longer uses.</summary>
    internal sealed record Close(LeaseId Lease) : LeaseCommand;

    /// <summary>Ends the claims that a renewal in the leader's memory has given up.</summary>
    internal sealed record Release(LeaseId Lease, Arr<long> Numbers) : LeaseCommand;

    /// <summary>Gives deadlines to leases that the leader does not renew in its memory.</summary>
    internal sealed record SetDeadlines(Arr<SilentLease> Leases) : LeaseCommand;

    /// <summary>Ends all leases whose deadline has passed.</summary>
    internal sealed record Expire : LeaseCommand;

    /// <summary>Tells the holder to give up a claim, or refuses all further renewals of a lease.</summary>
    /// <remarks>Either stays for now, because the holder may still rely on it.</remarks>
    internal sealed record Revoke(LeaseId Id) : LeaseCommand;
}

/// <summary>The result of a <see cref="LeaseCommand"/>. A state machine passes it on. Serialize it as JSON.</summary>
[Experimental("RXRAFT002")]
public sealed record LeaseResult
{
    internal static readonly LeaseResult Done = new();

    /// <summary>Why the cluster does not have the lease, or no longer renews it; null if it does.</summary>
    [JsonInclude]
    internal string? Refusal { get; init; }

    /// <summary>Whether a renewal has not counted, because its holder does not know a grant that it was told of before.</summary>
    [JsonInclude]
    internal bool IsOutdated { get; init; }

    /// <summary>The oldest of the claims that have changed since the token that the holder knows.</summary>
    [JsonInclude]
    internal Arr<LeaseClaim> Changes { get; init; }

    /// <summary>Those of the released claims that the cluster does not have any more.</summary>
    [JsonInclude]
    internal Arr<long> Gone { get; init; }

    /// <summary>The gaps of the lease from the token on that the holder knows. Only it can compare them with all its tokens.</summary>
    [JsonInclude]
    internal Arr<TokenGap> Gaps { get; init; }

    /// <inheritdoc/>
    // The equality of Arr would scan all assemblies, which delays the check of a snapshot by a second.
    public bool Equals(LeaseResult? other) => other is not null && (Refusal, IsOutdated) == (other.Refusal, other.IsOutdated)
        && Enumerable.SequenceEqual(Changes, other.Changes) && Enumerable.SequenceEqual(Gone, other.Gone)
        && Enumerable.SequenceEqual(Gaps, other.Gaps);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Refusal, IsOutdated, Changes.Count);
}

/// <param name="Version">Nothing happens if the lease has another <see cref="LeaseEntry.Version"/> by now.</param>
/// <param name="Remaining">For how long the holder may still rely on the lease.</param>
/// <param name="FollowsStall">See <see cref="LeaseEntry.FollowsStall"/>.</param>
internal readonly record struct SilentLease(LeaseId Id, ulong Version, TimeSpan Remaining, bool FollowsStall = false);
