using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The members of one group and their partitions, in the replicated state. Times are those of the replicated clock.</summary>
/// <remarks>A <see cref="GroupEditor"/> changes it, and keeps the indexes in step.</remarks>
internal sealed record GroupState
{
    /// <summary>The number under which all current assignments were made.</summary>
    public int Partitions { get; init; }

    /// <summary>Whether all work is being stopped, because most members ask for another number.</summary>
    public bool IsChanging { get; init; }

    /// <summary>Whether the change that the members ask for was already put off once, because an execution was stuck.</summary>
    public bool WasChangePutOff { get; init; }

    public ImmutableSortedDictionary<Guid, MemberState> Members { get; init; } = ImmutableSortedDictionary<Guid, MemberState>.Empty;

    /// <summary>By their numbers. A partition that nothing has happened to yet is missing.</summary>
    public ImmutableSortedDictionary<int, PartitionRecord> Records { get; init; } = ImmutableSortedDictionary<int, PartitionRecord>.Empty;

    /// <summary>The partitions without a preferred owner.</summary>
    public ImmutableSortedSet<int> Free { get; init; } = [];

    /// <summary>The partitions whose work ignores its cancellation.</summary>
    public ImmutableSortedSet<int> Stuck { get; init; } = [];

    /// <summary>The <see cref="PartitionRecord.NextReview"/> of each partition that has one.</summary>
    public ImmutableSortedSet<PartitionReview> Reviews { get; init; } = [];

    /// <summary>The <see cref="PartitionRecord.Crashes"/> of all partitions, so that a process that returns finds its own.</summary>
    public ImmutableSortedSet<OwnerCrash> Crashes { get; init; } = [];

    /// <summary>The members that can own partitions, by their standing and then by their shares. The first gets the next.</summary>
    public ImmutableSortedSet<MemberRank> Receivers { get; init; } = [];

    /// <summary>The members that have a share, by its size alone. The last one gives the next partition away.</summary>
    public ImmutableSortedSet<MemberRank> Donors { get; init; } = [];

    /// <summary>For each number of partitions above 0, how many members ask for it.</summary>
    public ImmutableSortedDictionary<int, Votes> Votes { get; init; } = ImmutableSortedDictionary<int, Votes>.Empty;

    /// <summary>The number of partitions that have an owner.</summary>
    public int OwnedCount { get; init; }

    /// <summary>The latest <see cref="PartitionPlace.Order"/>.</summary>
    public long LastOrder { get; init; }

    /// <summary>Without members, the group stays until then, so that an alarm can report it.</summary>
    public TimeSpan KeptUntil { get; init; }

    /// <summary>False if its workers have all left, and only members without partitions remain, such as routers.</summary>
    [JsonIgnore]
    public bool NeedsOwners => KeptUntil > TimeSpan.Zero || !Votes.IsEmpty;

    /// <summary>The health check that fails at the owner of the only partition, while no other member is healthy; else null.</summary>
    [JsonIgnore]
    public string? ToleratedCheck => Partitions == 1 && GetRecord(0).Owner is { } id && Members[id].ToleratedUntil == TimeSpan.MaxValue
        ? Members[id].FailedCheck
        : null;

    public PartitionRecord GetRecord(int number) => Records.GetValueOrDefault(number) ?? PartitionRecord.Unused;

    public IEnumerable<Assignment> GetAssignments(MemberState member) => member.Owned.Select(number => Records[number].Assignment!);

    /// <summary>Returns what each partition is doing.</summary>
    public IEnumerable<(int Number, PartitionState State)> GetPartitions() =>
        Enumerable.Range(0, NeedsOwners ? Partitions : 0).Select(number => (number, GetState(number)));

    public PartitionState GetState(int number) => GetRecord(number) switch
    {
        { Assignment: null or { IsOffer: true } } => PartitionState.Unowned,
        _ when Stuck.Contains(number) => PartitionState.Stuck,
        { KeepsFailing: true } => PartitionState.Failing,
        _ when ToleratedCheck is not null => PartitionState.Failing,
        { Assignment.Revocation: not null } => PartitionState.Stopping,
        _ => PartitionState.Working,
    };
}

/// <param name="All">The members that ask for the number.</param>
/// <param name="Working">Those of them that have work.</param>
/// <param name="Proven">Those of the latter that are <see cref="MemberState.IsProven"/>.</param>
internal readonly record struct Votes(int All, int Working, int Proven);

/// <summary>What operators see of a partition, in lower case.</summary>
internal enum PartitionState { Working, Stopping, Failing, Stuck, Unowned }
