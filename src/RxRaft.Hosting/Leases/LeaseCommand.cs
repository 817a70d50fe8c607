using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>A command for a <see cref="LeaseTable"/>. RxRaft creates it; a state machine passes it on. Serialize it as JSON.</summary>
[JsonDerivedType(typeof(Renew), "renew"), JsonDerivedType(typeof(SetDeadlines), "deadlines"), JsonDerivedType(typeof(Expire), "expire")]
public abstract record LeaseCommand
{
    private LeaseCommand() { }

    /// <summary>Removes the deadlines of some leases of one holder. The leader of this term can then renew them in its memory.</summary>
    /// <param name="SeenToken">See <see cref="LeaseKeeper.SeenToken"/>.</param>
    internal sealed record Renew(Guid Holder, Arr<LeaseClaim> Claims, long SeenToken) : LeaseCommand;

    /// <summary>Gives deadlines to leases that the leader does not renew in its memory.</summary>
    internal sealed record SetDeadlines(Arr<SilentLease> Leases) : LeaseCommand;

    /// <summary>Ends all leases whose deadline has passed.</summary>
    internal sealed record Expire : LeaseCommand;
}

/// <summary>A lease as its holder knows it.</summary>
/// <param name="Token">Its latest fencing token, or 0. After a loss of data, the cluster may know other ones.</param>
internal readonly record struct LeaseClaim(long Number, long Token);

/// <param name="Version">Nothing happens if the lease has another <see cref="LeaseEntry.Version"/> by now.</param>
/// <param name="Remaining">For how long the holder may still rely on the lease.</param>
internal readonly record struct SilentLease(LeaseId Id, ulong Version, TimeSpan Remaining);
