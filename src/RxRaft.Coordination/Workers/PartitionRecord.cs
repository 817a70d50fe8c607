using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>One partition. It moves in two steps, as in Kafka's KIP-848: the owner releases it, and only then the target gets it.</summary>
/// <param name="PreferredOwner">The member that the <see cref="GroupBalancer"/> has chosen; null if no member can own it.</param>
/// <param name="Order">See <see cref="PartitionPlace.Order"/>.</param>
/// <param name="Owner">The member that has the assignment; null without one.</param>
/// <param name="Failure">Null unless its work has failed since its latest progress, at any owner.</param>
/// <param name="Crashes">The processes that crashed in a row after starting its work, oldest first. See <see cref="CrashLoop"/>.</param>
internal sealed record PartitionRecord(
    Guid? PreferredOwner, long Order, Guid? Owner, Assignment? Assignment, PartitionFailure? Failure, ImmutableList<Guid> Crashes)
{
    public static readonly PartitionRecord Unused = new(null, 0, null, null, null, []);

    /// <summary>The wall-clock time at which its owner has got it.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>When its work starts or has started at its latest owner, after any backoff.</summary>
    public TimeSpan RunsFrom { get; init; }

    /// <summary>The member to which its failures have passed it; null while it belongs at its preferred owner.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Guid? Fallback { get; init; }

    /// <summary>When it leaves that member; null until its work has succeeded or got stuck there.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TimeSpan? LeavesAt { get; init; }

    /// <summary>How often it has failed back since its latest progress at the preferred owner.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Returns { get; init; }

    /// <summary>Whether it was passed on or has failed back, and has made no progress since. One failure then passes it on.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOneTry { get; init; }

    /// <summary>How long its work ran before the latest crash. An owner that hands it over sooner does not prove it harmless.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TimeSpan CrashedAfter { get; init; }

    /// <summary>Until then it gets no owner, because of its crashes; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TimeSpan? HeldUntil { get; init; }

    /// <summary>The member that should own it; null if none can.</summary>
    [JsonIgnore]
    public Guid? Target => Fallback ?? PreferredOwner;

    /// <summary>Whether it has an owner that may keep it.</summary>
    [JsonIgnore]
    public bool IsAtTarget => Assignment is { Revocation: null } && Owner == Target;

    [JsonIgnore]
    public bool KeepsFailing => Failure is { Count: >= FailureStreak.FailuresToMove };

    /// <summary>The end of its next wait; null if it has none.</summary>
    [JsonIgnore]
    public TimeSpan? NextReview => LeavesAt < HeldUntil ? LeavesAt : HeldUntil ?? LeavesAt;
}

/// <summary>A <see cref="FailureStreak"/> in the replicated state. It belongs to the work, so it survives each move.</summary>
/// <param name="SinceDate">The wall-clock time of the first failure, for operators.</param>
/// <param name="RetryAt">The end of the backoff.</param>
internal sealed record PartitionFailure(int Count, TimeSpan Since, DateTimeOffset SinceDate, TimeSpan Last, TimeSpan RetryAt, string Error)
{
    [JsonIgnore]
    public bool NeedsAlarm => FailureStreak.NeedsAlarm(Count, Last - Since);
}

/// <summary>One ownership of a partition.</summary>
/// <param name="Token">Its fencing token. A process that returns with a new lease gets new ones.</param>
/// <param name="FirstToken">The token with which the member has become the owner.</param>
/// <param name="History">Null unless the work has to show progress here.</param>
/// <param name="Revocation">Why the owner must end its work and release it; null if it may keep it. This is never taken back.</param>
internal sealed record Assignment(int Number, long Token, long FirstToken, WorkHistory? History = null, Revocation? Revocation = null)
{
    /// <summary>Whether the owner must report before it may start the work.</summary>
    /// <remarks>After a crash, the next owner may be dead already. A report after the start would miss work that kills at once.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOffer { get; init; }
}

/// <summary>Why the owner of a partition must release it. The names are stored.</summary>
internal enum Revocation { Rebalance = 0, Failure = 1, NewNumber = 2, Drain = 3, NoWork = 4, Operator = 5, Unhealthy = 6, Failback = 7 }

internal readonly record struct PartitionReview(TimeSpan Time, int Number) : IComparable<PartitionReview>
{
    public int CompareTo(PartitionReview other) => (Time, Number).CompareTo((other.Time, other.Number));
}

/// <param name="Holder">Identifies the process.</param>
/// <param name="Number">That of the partition.</param>
internal readonly record struct OwnerCrash(Guid Holder, int Number) : IComparable<OwnerCrash>
{
    public int CompareTo(OwnerCrash other) => (Holder, Number).CompareTo((other.Holder, other.Number));
}
