using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The lease of one process, as the cluster knows it.</summary>
/// <param name="Process">Names the holder for operators.</param>
/// <param name="Since">The wall-clock time at which it was opened.</param>
/// <param name="LastToken">No token of this lease is higher, and none that its holder had seen when it was opened.</param>
internal sealed record LeaseEntry(TimeSpan Lifetime, string Process, DateTimeOffset Since, long LastToken)
{
    /// <summary>A holder sees a gap with its next reply, so only that many elections without one could hide it.</summary>
    private const int MaxGaps = 8;

    /// <summary>On the replicated clock. The maximum while a leader's <see cref="LeaseWatch"/> keeps the time instead.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.MaxValue;

    /// <summary>That of the latest renewal in the log.</summary>
    public ulong Term { get; init; }

    /// <summary>The index of that renewal.</summary>
    public ulong Version { get; init; }

    /// <summary>What the holder was told in that renewal. See <see cref="IsKnown"/>.</summary>
    public long RequiredToken { get; init; }

    /// <summary>The latest grant that is no claim, and of which the holder learns by itself; or 0.</summary>
    public long NoticeToken { get; init; }

    /// <summary>Whether an operator has revoked it, or it comes from before a restore.</summary>
    public bool IsRevoked { get; init; }

    /// <summary>Whether its holder has fallen silent during a stall of the leader, or right after it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool FollowsStall { get; init; }

    /// <summary>In the order of their latest changes.</summary>
    public ImmutableSortedSet<LeaseClaim> Claims { get; init; } = [];

    /// <summary>Where its tokens have jumped with the term, oldest first.</summary>
    public Arr<TokenGap> Gaps { get; init; }

    [JsonIgnore]
    public bool HasDeadline => Deadline != TimeSpan.MaxValue;

    public LeaseEntry Renew(ApplyContext context) =>
        this with { Deadline = TimeSpan.MaxValue, FollowsStall = false, Term = context.Term.Value, Version = context.Index.Value };

    /// <summary>Returns whether an expiry in a term follows an outage of the voters: an election, or a stall of their leader.</summary>
    public bool FollowsOutage(Term current) => FollowsStall || Term < current.Value;

    /// <param name="termStart">See <see cref="LeaseTable.TermStart"/>.</param>
    public LeaseEntry Issue(long token, long termStart) => this with
    {
        LastToken = token,
        Gaps = LastToken < termStart ? new(Gaps.Add(new(LastToken, termStart)).TakeLast(MaxGaps)) : Gaps,
    };

    /// <summary>Returns whether the holder can have this token only from a history that the cluster has lost.</summary>
    public bool IsForeign(long token) => token > LastToken || Gaps.Exists(gap => gap.Contains(token));

    /// <summary>Returns whether a renewal proves that its holder knows what was granted up to the renewal before.</summary>
    /// <remarks>
    /// A process may be able to send although it sees no changes any more. It must not keep a lock or partition unknowingly. If the newest
    /// token were required, a holder that keeps getting new ones could never renew.
    /// </remarks>
    public bool IsKnown(long knownToken, long requiredToken) =>
        knownToken >= Math.Min(requiredToken, Math.Max(NoticeToken, Claims.Max.Version));

    /// <summary>Returns the token that the holder must know after a reply with these changes.</summary>
    public long GetRequiredToken(Arr<LeaseClaim> changes) =>
        Math.Max(NoticeToken, changes.IsEmpty ? 0 : changes[changes.Count - 1].Version);

    /// <summary>Returns the claims that have changed after a token, oldest first, without reading the others.</summary>
    public IEnumerable<LeaseClaim> GetChanges(long after)
    {
        var found = Claims.IndexOf(new(Number: 0, Version: after));
        for (var index = found < 0 ? ~found : found + 1; index < Claims.Count; index++) yield return Claims[index];
    }
}

/// <summary>Tokens that a lease has not got. Without this, its first token after a loss of data would hide those that were lost.</summary>
internal readonly record struct TokenGap(long After, long Last)
{
    public bool Contains(long token) => token > After && token <= Last;
}

/// <summary>Something that is attached to a lease, such as a lock or a place in its queue.</summary>
/// <param name="Number">With the holder of its lease, this is its id.</param>
/// <param name="Version">The value of the table's counter at its latest change. No other claim has it.</param>
/// <param name="Token">Its latest fencing token, or 0.</param>
internal readonly record struct LeaseClaim(long Number, long Version, long Token = 0, bool IsRevoked = false) : IComparable<LeaseClaim>
{
    public int CompareTo(LeaseClaim other) => Version.CompareTo(other.Version);
}

/// <param name="Lease">The number of its lease.</param>
/// <param name="Since">The wall-clock time of its first fencing token, and before that of its attachment.</param>
internal sealed record ClaimEntry(long Lease, LeaseClaim Claim, DateTimeOffset Since);
