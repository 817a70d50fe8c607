using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>One member of a group, in the replicated state. Times are those of the replicated clock.</summary>
/// <param name="Holder">Identifies its process.</param>
/// <param name="Partitions">The number of partitions that it has asked for. It gets some only while its group has that number.</param>
/// <param name="ProvenAt">A lifetime after its join. A member that is still there has outlasted a lease, and so has really run.</param>
internal sealed record MemberState(string Value, Guid Holder, int Partitions, TimeSpan ProvenAt)
{
    /// <inheritdoc cref="MemberReport.StartsOnce"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StartsOnce { get; init; }

    /// <summary>Whether it wants partitions.</summary>
    public bool HasWork { get; init; }

    /// <inheritdoc cref="MemberReport.FailedCheck"/>
    public string? FailedCheck { get; init; }

    /// <summary>
    /// Set while it keeps its partition although its check fails: the time at which it loses that partition, or the maximum while no other
    /// member is healthy. See <see cref="StartsOnce"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? ToleratedUntil { get; init; }

    /// <summary>The partitions whose preferred owner it is.</summary>
    public ImmutableSortedSet<PartitionPlace> Share { get; init; } = [];

    /// <summary>The partitions whose <see cref="PartitionRecord.Fallback"/> it is.</summary>
    public ImmutableSortedSet<int> Guests { get; init; } = [];

    /// <summary>The partitions that it has at the moment, including revoked ones.</summary>
    public ImmutableSortedSet<int> Owned { get; init; } = [];

    /// <summary>Until then it gets only what no other member can take, because its node is being removed. Else zero.</summary>
    public TimeSpan DrainsUntil { get; init; }

    /// <summary>Whether its vote counts for another number of partitions than the group has.</summary>
    public bool IsProven { get; init; }

    /// <summary>Derived from its other properties, whenever one of them changes.</summary>
    public MemberStanding Standing { get; init; } = MemberStanding.NoWork;

    [JsonIgnore]
    public bool CanOwn => Standing < MemberStanding.OtherNumber;

    /// <summary>The end of its next wait; the maximum if it has none.</summary>
    [JsonIgnore]
    public TimeSpan NextReview => Durations.Min(
        Durations.Min(DrainsUntil == default ? TimeSpan.MaxValue : DrainsUntil, ToleratedUntil ?? TimeSpan.MaxValue),
        Standing == MemberStanding.OtherNumber && !IsProven ? ProvenAt : TimeSpan.MaxValue);

    /// <summary>Ends the waits that are over, and derives the standing.</summary>
    /// <param name="partitions">The number under which the group assigns partitions; null while it changes that number.</param>
    public MemberState Review(int? partitions, TimeSpan now)
    {
        var member = this with
        {
            DrainsUntil = DrainsUntil > now ? DrainsUntil : default,
            ToleratedUntil = Share.IsEmpty && Guests.IsEmpty ? null : ToleratedUntil,
            IsProven = now >= ProvenAt,
        };
        return member with { Standing = member.GetStanding(partitions) };
    }

    private MemberStanding GetStanding(int? partitions) =>
        !HasWork ? MemberStanding.NoWork
        : Partitions != partitions ? MemberStanding.OtherNumber
        : FailedCheck is not null && ToleratedUntil is null ? MemberStanding.Unhealthy
        : DrainsUntil != default ? MemberStanding.Draining
        : MemberStanding.Ready;
}

/// <summary>Whether a member gets partitions, from the best to the worst. The names are stored.</summary>
internal enum MemberStanding
{
    Ready = 0,

    /// <summary>Its node is about to be removed.</summary>
    Draining = 1,

    OtherNumber = 2,

    NoWork = 3,

    /// <summary>Its health check says so.</summary>
    Unhealthy = 4,
}

/// <summary>Why a member leaves its group, or gives up a partition.</summary>
internal enum Departure
{
    /// <summary>It has left on request.</summary>
    Planned,

    /// <summary>Its lease has expired after an outage of the voters. That says nothing about its work.</summary>
    Outage,

    /// <summary>Its lease has expired for another reason.</summary>
    Crash,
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
