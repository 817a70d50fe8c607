using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>A command for a <see cref="LeaseTable"/>. RxRaft creates it; a state machine passes it on. Serialize it as JSON.</summary>
[JsonDerivedType(typeof(Renew), "renew"), JsonDerivedType(typeof(SetDeadlines), "deadlines"), JsonDerivedType(typeof(Expire), "expire")]
[JsonDerivedType(typeof(Revoke), "revoke")]
[Experimental("RXRAFT002")]
public abstract record LeaseCommand
{
    private LeaseCommand() { }

    /// <summary>Returns whether a remote client may propose this. It may only renew its own leases.</summary>
    /// <param name="isOwn">Says whether a <see cref="LeaseId.Holder"/> belongs to that client.</param>
    public bool IsAllowed(Func<Guid, bool> isOwn)
    {
        ArgumentNullException.ThrowIfNull(isOwn);
        return this is Renew renew && isOwn(renew.Holder);
    }

    /// <summary>Removes the deadlines of some leases of one holder. The leader of this term can then renew them in its memory.</summary>
    /// <param name="SeenToken">See <see cref="LeaseKeeper.SeenToken"/>.</param>
    internal sealed record Renew(Guid Holder, Arr<LeaseClaim> Claims, long SeenToken) : LeaseCommand;

    /// <summary>Gives deadlines to leases that the leader does not renew in its memory.</summary>
    internal sealed record SetDeadlines(Arr<SilentLease> Leases) : LeaseCommand;

    /// <summary>Ends all leases whose deadline has passed.</summary>
    internal sealed record Expire : LeaseCommand;

    /// <summary>Refuses all further renewals of a lease. It stays until it expires, because its holder may still rely on it.</summary>
    internal sealed record Revoke(LeaseId Id) : LeaseCommand;
}

/// <summary>The result of a <see cref="LeaseCommand"/>. A state machine passes it on. Serialize it as JSON.</summary>
[Experimental("RXRAFT002")]
public sealed record LeaseResult
{
    internal static readonly LeaseResult Done = new();

    /// <summary>The numbers of the leases that the cluster does not have, or no longer renews.</summary>
    [JsonInclude]
    internal Arr<long> Refused { get; init; }

    /// <summary>The numbers of the leases that were not renewed this time, because their holder does not know its latest token.</summary>
    [JsonInclude]
    internal Arr<long> Outdated { get; init; }
}

/// <param name="Version">Nothing happens if the lease has another <see cref="LeaseEntry.Version"/> by now.</param>
/// <param name="Remaining">For how long the holder may still rely on the lease.</param>
internal readonly record struct SilentLease(LeaseId Id, ulong Version, TimeSpan Remaining);
