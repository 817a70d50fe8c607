using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>The members of one group and their partitions, in the replicated state. Times are those of the replicated clock.</summary>
/// <remarks>A <see cref="GroupEditor"/> changes it, and keeps the indexes in step.</remarks>
internal sealed record GroupState
{
    /// <summary>The number under which all current assignments were made.</summary>
    public int Partitions { get; init; }

    /// <summary>Whether all work is being stopped, because most members ask for another number.</summary>
    public bool IsChanging { get; init; }

    /// <summary>Whether the change that the members ask for was already put off once, because a run was stuck.</summary>
    public bool WasChangePutOff { get; init; }

    public ImmutableSortedDictionary<Guid, MemberState> Members { get; init; } = ImmutableSortedDictionary<Guid, MemberState>.Empty;

    /// <summary>By their numbers. A partition that nothing has happened to yet is missing.</summary>
    public ImmutableSortedDictionary<int, PartitionRecord> Records { get; init; } = ImmutableSortedDictionary<int, PartitionRecord>.Empty;

    /// <summary>The partitions without a target.</summary>
    public ImmutableSortedSet<int> Free { get; init; } = [];

    /// <summary>The partitions whose work ignores its cancellation.</summary>
    public ImmutableSortedSet<int> Stuck { get; init; } = [];

    /// <summary>The members that can own partitions, by their standing and then by their load. The first one gets the next.</summary>
    public ImmutableSortedSet<MemberRank> Receivers { get; init; } = [];

    /// <summary>The members that have a share, by its size alone. The last one gives the next partition away.</summary>
    public ImmutableSortedSet<MemberRank> Donors { get; init; } = [];

    /// <summary>For each number of partitions above 0, how many members ask for it.</summary>
    public ImmutableSortedDictionary<int, Votes> Votes { get; init; } = ImmutableSortedDictionary<int, Votes>.Empty;

    /// <summary>The number of partitions that have an owner.</summary>
    public int OwnedCount { get; init; }

    /// <summary>The latest <see cref="PartitionPlace.Order"/>.</summary>
    public long LastOrder { get; init; }

    /// <summary>How many members in a row have died soon after their join.</summary>
    public int EarlyCrashes { get; init; }

    public TimeSpan LastEarlyCrash { get; init; }

    /// <summary>Without members, the group stays until then, so that an alarm can report it.</summary>
    public TimeSpan KeptUntil { get; init; }

    /// <summary>False if its workers have all left, and only members without partitions remain, such as routers.</summary>
    [JsonIgnore]
    public bool NeedsOwners => KeptUntil > TimeSpan.Zero || !Votes.IsEmpty;

    public PartitionRecord GetRecord(int number) => Records.GetValueOrDefault(number) ?? PartitionRecord.Unused;

    public IEnumerable<Assignment> GetAssignments(MemberState member) => member.Owned.Select(number => Records[number].Assignment!);

    /// <summary>Returns what each partition is doing.</summary>
    public IEnumerable<(int Number, PartitionState State)> GetPartitions() =>
        Enumerable.Range(0, NeedsOwners ? Partitions : 0).Select(number => (number, GetState(number)));

    public PartitionState GetState(int number) => GetRecord(number) switch
    {
        { Assignment: null } => PartitionState.Unowned,
        _ when Stuck.Contains(number) => PartitionState.Stuck,
        { KeepsFailing: true } => PartitionState.Failing,
        { Assignment.Revocation: not null } => PartitionState.Stopping,
        _ => PartitionState.Working,
    };
}

/// <summary>One partition. It moves in two steps, as in Kafka's KIP-848: the owner releases it, and only then the target gets it.</summary>
/// <param name="Target">The member that should own it; null if none can.</param>
/// <param name="Order">See <see cref="PartitionPlace.Order"/>.</param>
/// <param name="Owner">The member that has the assignment; null without one.</param>
/// <param name="Failure">Null unless its work has failed since its latest progress, at any owner.</param>
internal sealed record PartitionRecord(Guid? Target, long Order, Guid? Owner, Assignment? Assignment, PartitionFailure? Failure)
{
    public static readonly PartitionRecord Unused = new(null, 0, null, null, null);

    /// <summary>The wall-clock time at which its owner has got it.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>When its work starts or has started at its latest owner, after any backoff.</summary>
    public TimeSpan RunsFrom { get; init; }

    /// <summary>Null unless its latest owner has died.</summary>
    public OwnerDeaths? Deaths { get; init; }

    /// <summary>Whether it may be what kills its owners. It then stays where it is, because a move would start the count again.</summary>
    [JsonIgnore]
    public bool IsSuspect => Deaths?.Count > 1;

    [JsonIgnore]
    public bool KeepsFailing => Failure is { Count: >= FailureStreak.FailuresToMove };
}

/// <summary>The owners of a partition that have died in a row, each soon after its work began. See <see cref="CrashLoop"/>.</summary>
/// <param name="Since">The time of the first death.</param>
/// <param name="SinceDate">That time on the wall clock, for operators.</param>
/// <param name="HeldUntil">The end of the backoff.</param>
internal sealed record OwnerDeaths(int Count, TimeSpan Since, DateTimeOffset SinceDate, TimeSpan HeldUntil);

/// <summary>A <see cref="FailureStreak"/> in the replicated state. It belongs to the work, so it survives each move.</summary>
/// <param name="SinceDate">The wall-clock time of the first failure, for operators.</param>
/// <param name="ReportsProgress">See <see cref="Supervisor.ReportsProgress"/>.</param>
internal sealed record PartitionFailure(
    int Count, TimeSpan Since, DateTimeOffset SinceDate, TimeSpan Last, string Error, bool ReportsProgress)
{
    [JsonIgnore]
    public bool NeedsAlarm => FailureStreak.NeedsAlarm(Count, Last - Since);

    /// <summary>Returns what is left of the backoff.</summary>
    public TimeSpan GetDelay(TimeSpan now) => Durations.Max(Last + FailureStreak.GetBackoff(Count) - now, TimeSpan.Zero);
}

/// <summary>One ownership of a partition.</summary>
/// <param name="Token">Its fencing token. A process that returns with a new lease gets new ones.</param>
/// <param name="FirstToken">The token with which the member has become the owner.</param>
/// <param name="History">Null unless the work has to show progress here.</param>
/// <param name="Revocation">Why the owner must end its work and release it; null if it may keep it. This is never taken back.</param>
internal sealed record Assignment(int Number, long Token, long FirstToken, WorkHistory? History = null, Revocation? Revocation = null);

/// <summary>The numbers are stored.</summary>
internal enum Revocation { Balance = 0, Failure = 1, NewNumber = 2, Drain = 3, NoWork = 4, Operator = 5, Unhealthy = 6, Probe = 7 }

/// <param name="All">The members that ask for the number.</param>
/// <param name="Working">Those of them that have work.</param>
/// <param name="Proven">Those of the latter that are <see cref="MemberState.IsProven"/>.</param>
internal readonly record struct Votes(int All, int Working, int Proven);

/// <summary>What operators see of a partition, in lower case.</summary>
internal enum PartitionState { Working, Stopping, Failing, Stuck, Unowned }
