namespace RxRaft.Protocol;

/// <summary>The state for early elections, and for the leases that outlast them. It changes only when a leader is lost or found.</summary>
/// <param name="LostLeader">The leader that has refused a connection, and has sent nothing since.</param>
/// <param name="NextEarlyVote">Until then the node ignores refused connections, because it has recently voted early.</param>
/// <param name="LeaderServesLeaseReads">Whether the last known leader, which may be this node, does so. True if that is unknown.</param>
/// <param name="EarlierLeases">The leases that may rely on this node, besides that of its last contact with a leader.</param>
/// <param name="AwaitedLeases">The leases for which this node still has to wait. Used only by a candidate or leader.</param>
[Experimental("RXRAFT001")]
public sealed record FailoverState(
    Option<NodeId> LostLeader, MonotonicTime NextEarlyVote, bool LeaderServesLeaseReads, LeaseEnds EarlierLeases, LeaseEnds AwaitedLeases)
{
    /// <summary>The state after a start. The node may have answered any leader just before.</summary>
    public static readonly FailoverState Initial = new(None, MonotonicTime.Zero, LeaderServesLeaseReads: true, default, default);

    /// <summary>Whether the lease of a leader cannot start yet.</summary>
    internal bool DelaysLease => AwaitedLeases.All != MonotonicTime.Zero;

    /// <summary>Whether a leader must not commit yet, because a lease read at an old leader would miss the entries.</summary>
    internal bool DelaysCommit => AwaitedLeases.WithReads != MonotonicTime.Zero;
}

/// <summary>When some leases have certainly ended, on this node's clock; <see cref="MonotonicTime.Zero"/> if there are none.</summary>
/// <param name="All">The end of all of them.</param>
/// <param name="WithReads">The end of those whose holders may serve lease reads. Not after <paramref name="All"/>.</param>
[Experimental("RXRAFT001")]
public readonly record struct LeaseEnds(MonotonicTime All, MonotonicTime WithReads)
{
    /// <summary>The next of the two ends; <see cref="MonotonicTime.Never"/> if there is none.</summary>
    internal MonotonicTime Deadline => All == MonotonicTime.Zero ? MonotonicTime.Never : WithReads == MonotonicTime.Zero ? All : WithReads;

    internal LeaseEnds Add(MonotonicTime end, bool servesReads) =>
        new(MonotonicTime.Max(All, end), servesReads ? MonotonicTime.Max(WithReads, end) : WithReads);

    internal LeaseEnds RemoveExpired(MonotonicTime now) => new(All > now ? All : default, WithReads > now ? WithReads : default);

    internal LeaseReport ToReport(MonotonicTime now) => new(MonotonicTime.Max(All, now) - now, MonotonicTime.Max(WithReads, now) - now);
}
