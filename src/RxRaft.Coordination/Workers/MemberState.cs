using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>One member of a group, in the replicated state. Times are those of the replicated clock.</summary>
/// <param name="Holder">Identifies its process.</param>
/// <param name="Partitions">The number of partitions that it has asked for. It gets some only while its group has that number.</param>
/// <param name="ProvenAt">A lifetime after its join. A member that is still there has outlasted a lease, and so has really run.</param>
internal sealed record MemberState(string Value, Guid Holder, int Partitions, TimeSpan ProvenAt)
{
    /// <summary>Whether it wants partitions.</summary>
    public bool HasWork { get; init; }

    /// <inheritdoc cref="MemberReport.FailedCheck"/>
    public string? FailedCheck { get; init; }

    /// <summary>The partitions that it should have, and that the balancer may give to another member.</summary>
    public ImmutableSortedSet<PartitionPlace> Share { get; init; } = [];

    /// <summary>The partitions that it should have, and that keep failing. They are in no share, so their moves cause no others.</summary>
    public ImmutableSortedSet<int> Failing { get; init; } = [];

    /// <summary>The partitions that it has at the moment, including revoked ones.</summary>
    public ImmutableSortedSet<int> Owned { get; init; } = [];

    /// <summary>Those of its partitions that have failed here, and have made no progress since.</summary>
    public ImmutableSortedSet<int> FailedHere { get; init; } = [];

    /// <summary>Whether it has lost failing work, and has made no progress since. It then gets only one partition, as a probe.</summary>
    public bool IsQuarantined { get; init; }

    /// <summary>What has begun its latest quarantine, for operators.</summary>
    public string? QuarantineCause { get; init; }

    /// <summary>The number of its probe; null if it has none.</summary>
    public int? Probe { get; init; }

    /// <summary>Until then it gets only what no other member can take: in a quarantine, or before its node is removed. Else zero.</summary>
    public TimeSpan ExcludedUntil { get; init; }

    /// <summary>Until then it gets partitions only if no other member is ready, because of a crash loop. Else zero.</summary>
    public TimeSpan WaitsUntil { get; init; }

    /// <summary>Whether its vote counts for another number of partitions than the group has.</summary>
    public bool IsProven { get; init; }

    /// <summary>Derived from the other members, whenever one of them changes.</summary>
    public MemberStanding Standing { get; init; } = MemberStanding.NoWork;

    [JsonIgnore]
    public int Load => Share.Count + Failing.Count;

    [JsonIgnore]
    public bool CanOwn => Standing < MemberStanding.OtherNumber;

    /// <summary>The end of its next wait; the maximum if it has none.</summary>
    [JsonIgnore]
    public TimeSpan NextReview => Durations.Min(
        Durations.Min(OrNever(ExcludedUntil), OrNever(WaitsUntil)),
        Standing == MemberStanding.OtherNumber && !IsProven ? ProvenAt : TimeSpan.MaxValue);

    /// <summary>Ends the waits that are over, and derives the standing.</summary>
    /// <param name="partitions">The number under which the group assigns partitions; null while it changes that number.</param>
    public MemberState Review(int? partitions, TimeSpan now)
    {
        var member = this with
        {
            ExcludedUntil = ExcludedUntil > now ? ExcludedUntil : default,
            WaitsUntil = WaitsUntil > now ? WaitsUntil : default,
            IsProven = now >= ProvenAt,
        };
        return member with { Standing = member.GetStanding(partitions) };
    }

    private static TimeSpan OrNever(TimeSpan time) => time == default ? TimeSpan.MaxValue : time;

    private MemberStanding GetStanding(int? partitions) =>
        !HasWork ? MemberStanding.NoWork
        : Partitions != partitions ? MemberStanding.OtherNumber
        : FailedCheck is not null ? MemberStanding.Unhealthy
        : ExcludedUntil != default ? IsQuarantined ? MemberStanding.Cooldown : MemberStanding.Draining
        : !FailedHere.IsEmpty ? MemberStanding.Failing
        : Probe is not null ? MemberStanding.Probing
        : IsQuarantined ? MemberStanding.AwaitsProbe
        : WaitsUntil != default ? MemberStanding.Waiting
        : MemberStanding.Ready;
}

/// <summary>Whether a member gets partitions, from the best to the worst. The numbers are stored.</summary>
internal enum MemberStanding
{
    Ready = 0,

    /// <summary>It has joined during a crash loop.</summary>
    Waiting = 1,

    /// <summary>It is quarantined, and may get one partition.</summary>
    AwaitsProbe = 2,

    Probing = 3,

    /// <summary>Work has failed here, and has made no progress since.</summary>
    Failing = 4,

    /// <summary>It has just lost failing work.</summary>
    Cooldown = 5,

    /// <summary>Its node is about to be removed.</summary>
    Draining = 6,

    OtherNumber = 7,

    NoWork = 8,

    /// <summary>Its health check says so.</summary>
    Unhealthy = 9,
}

/// <summary>A partition in a share. The last one moves first.</summary>
/// <param name="Order">Grows with each move, so the newest move first: their caches have had the least time to fill.</param>
internal readonly record struct PartitionPlace(long Order, int Number) : IComparable<PartitionPlace>
{
    public int CompareTo(PartitionPlace other) => (Order, Number).CompareTo((other.Order, other.Number));
}

/// <summary>The place of a member in a ranking of its group.</summary>
internal readonly record struct MemberRank(MemberStanding Standing, int Count, Guid Id) : IComparable<MemberRank>
{
    public int CompareTo(MemberRank other) =>
        Standing != other.Standing ? Standing - other.Standing : Count != other.Count ? Count - other.Count : Id.CompareTo(other.Id);
}
