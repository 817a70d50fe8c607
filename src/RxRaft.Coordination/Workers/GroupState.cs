using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>The members of one group and their partitions, in the replicated state. Times are those of the replicated clock.</summary>
/// <remarks>These methods record what has happened. The <see cref="GroupBalancer"/> then decides what moves.</remarks>
/// <param name="Partitions">The number under which all current assignments were made.</param>
internal sealed record GroupState(int Partitions, ImmutableSortedDictionary<Guid, MemberState> Members)
{
    /// <summary>A death within this time after a join is early. After a crash loop, a new member waits this long for partitions.</summary>
    public static readonly TimeSpan MinUptime = TimeSpan.FromSeconds(30);

    /// <summary>Longer than the five minutes that Kubernetes waits at most before a restart.</summary>
    private static readonly TimeSpan CrashMemory = TimeSpan.FromMinutes(6);

    /// <summary>Limits the size of the state in an outage of a store that all partitions use.</summary>
    private const int RememberedOwners = 8;

    private static readonly TimeSpan AbandonedMemory = TimeSpan.FromHours(1);

    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(30);

    /// <summary>The partitions whose work has kept failing, and has not run anywhere since. They count in no member's share.</summary>
    public ImmutableSortedDictionary<int, FailingPartition> Failing { get; init; } = ImmutableSortedDictionary<int, FailingPartition>.Empty;

    /// <summary>How many members in a row have died soon after their join.</summary>
    public int EarlyCrashes { get; init; }

    public TimeSpan LastEarlyCrash { get; init; }

    /// <summary>Without members, the group stays until then, so that an alarm can report it.</summary>
    public TimeSpan KeptUntil { get; init; }

    /// <summary>When the next wait of a member ends, or the empty group is removed; the maximum for never.</summary>
    public TimeSpan NextReview { get; init; } = TimeSpan.MaxValue;

    /// <summary>False if its workers have all left, and only members without partitions remain, such as routers.</summary>
    [JsonIgnore]
    public bool NeedsOwners => KeptUntil > TimeSpan.Zero || Members.Values.Any(member => member.Partitions > 0);

    public static GroupState Create(int partitions) => new(partitions, ImmutableSortedDictionary<Guid, MemberState>.Empty);

    public GroupState SetMember(Guid id, MemberState member) => this with { Members = Members.SetItem(id, member) };

    /// <remarks>In a crash loop, each start would take partitions, and keep them idle until its lease expires.</remarks>
    public MemberState CreateMember(WorkerCommand.Join join, TimeSpan now) =>
        new(join.Value, join.Lease, join.Partitions, StableAfter: now + MinUptime + join.Lifetime)
        {
            WaitsUntil = CountRecentCrashes(now) >= 2 ? now + MinUptime + join.Lifetime : TimeSpan.Zero,
        };

    /// <param name="hasDied">False if it has left on request.</param>
    public GroupState Remove(Guid id, bool hasDied, TimeSpan now)
    {
        var member = Members[id];
        var rest = this with { Members = Members.Remove(id) };
        if (!hasDied) return rest with { EarlyCrashes = now >= member.StableAfter ? 0 : EarlyCrashes, KeptUntil = TimeSpan.Zero };
        if (!member.HasWork) return rest;

        var remembered = rest with { KeptUntil = now + AbandonedMemory };
        return now >= member.StableAfter
            ? remembered with { EarlyCrashes = 0 }
            : remembered with { EarlyCrashes = Math.Min(CountRecentCrashes(now) + 1, 2), LastEarlyCrash = now };
    }

    public GroupState Record(WorkerCommand.Report report, TimeSpan now)
    {
        var (id, member) = (report.Member.Id, Members[report.Member.Id]);
        var (released, changes) = (report.Released.ToHashSet(), report.Health.ToLookup(change => change.Token));
        var (group, assignments) = (this, new List<Assignment>());
        foreach (var assignment in member.Assignments.Where(one => !released.Contains(one.Token)))
        {
            var updated = assignment;
            foreach (var change in changes[assignment.Token].Where(change => change.Health != assignment.Health).Take(1))
                (group, updated) = group.RecordHealth(id, assignment, change, now);
            assignments.Add(updated);
        }

        return group.SetMember(id, group.Members[id] with
        {
            Sequence = report.Sequence,
            HasReported = true,
            HasWork = report.HasWork,
            Node = report.Node,
            Assignments = [.. assignments],
        });
    }

    /// <summary>Takes the shares from a node's members for a while. If the node is not removed after all, they get them back.</summary>
    public GroupState Drain(ulong node, TimeSpan now) => Members.Where(member => member.Value.Node == node)
        .Aggregate(this, (group, member) => group.SetMember(member.Key, member.Value.Drain(until: now + DrainTime)));

    /// <summary>Returns what each partition is doing, with the lease of its owner if it has one.</summary>
    public IEnumerable<(int Number, PartitionState State, LeaseId? Owner)> GetPartitions()
    {
        var owners = Members.Values
            .SelectMany(member => member.Assignments, (member, assignment) => (member.Lease, Assignment: assignment))
            .ToDictionary(owner => owner.Assignment.Number);
        return Enumerable.Range(0, NeedsOwners ? Partitions : 0).Select(number => owners.TryGetValue(number, out var owner)
            ? (number, GetState(owner.Assignment), owner.Lease)
            : (number, PartitionState.Unowned, (LeaseId?)null));
    }

    public MemberStanding GetStanding(MemberState member) =>
        !member.HasWork ? MemberStanding.NoWork
        : member.Partitions != Partitions ? MemberStanding.OtherNumber
        : member.Quarantine is { IsInCooldown: true } ? MemberStanding.Unhealthy
        : member is { Share: 0, WaitsUntil.Ticks: > 0 } ? MemberStanding.Waiting
        : MemberStanding.Ready;

    public PartitionState GetState(Assignment assignment) =>
        assignment.Health == WorkHealth.Stuck ? PartitionState.Stuck
        : assignment.Health == WorkHealth.Failing || IsProbablyFailing(assignment.Number) ? PartitionState.Failing
        : assignment.IsRevoked ? PartitionState.Stopping
        : PartitionState.Working;

    /// <remarks>Work that has run for long between its failures, and has failed at one member only, probably runs at the next.</remarks>
    private bool IsProbablyFailing(int number) => Failing.GetValueOrDefault(number) is { } failing
        && (failing.FailedAt.Count > 1 || failing.Probation < 2 * Supervisor.UnhealthyAfter);

    private int CountRecentCrashes(TimeSpan now) => now < LastEarlyCrash + CrashMemory ? EarlyCrashes : 0;

    private (GroupState, Assignment) RecordHealth(Guid id, Assignment assignment, HealthChange change, TimeSpan now)
    {
        var probation = Durations.Min(Durations.Max(change.Probation, Supervisor.UnhealthyAfter), Supervisor.MaxProbation);
        var changed = assignment with { Health = change.Health };
        return change.Health switch
        {
            WorkHealth.Failing when assignment.IsProbe => (MarkAsUnhealthy(id, probation, now), changed),
            WorkHealth.Failing => (MarkAsFailing(assignment.Number, id, probation, now), changed),
            WorkHealth.Working => (RecordSuccess(id, assignment, now), changed with { IsProbe = false, Probation = TimeSpan.Zero }),
            WorkHealth.Stuck => (this, changed),
            _ => (this, assignment),
        };
    }

    private GroupState MarkAsFailing(int number, Guid owner, TimeSpan probation, TimeSpan now)
    {
        var others = Failing.GetValueOrDefault(number)?.FailedAt.Remove(owner) ?? [];
        return this with { Failing = Failing.SetItem(number, new([.. others.TakeLast(RememberedOwners - 1), owner], now, probation)) };
    }

    /// <remarks>Only a success elsewhere shows that a member is unhealthy. Otherwise the cause may be the partition or a store.</remarks>
    private GroupState RecordSuccess(Guid id, Assignment assignment, TimeSpan now)
    {
        var failing = Failing.GetValueOrDefault(assignment.Number);
        if (failing is null && !assignment.IsProbe) return this;

        var recovered = Members[id] with { Quarantine = null, LastRecovery = now };
        var group = SetMember(id, recovered) with { Failing = Failing.Remove(assignment.Number) };
        if (failing is null) return group;

        return failing.FailedAt.Where(other => other != id && IsToBlame(other, failing))
            .Aggregate(group, (current, other) => current.MarkAsUnhealthy(other, failing.Probation, now));
    }

    /// <remarks>The cause of a failure may have ended since. So only the last one counts against a member whose other work runs.</remarks>
    private bool IsToBlame(Guid id, FailingPartition partition) => Members.GetValueOrDefault(id) is { } member
        && member.LastRecovery <= partition.LastFailure
        && (id == partition.FailedAt[^1] || !member.HasWorkingPartition);

    private GroupState MarkAsUnhealthy(Guid id, TimeSpan probation, TimeSpan now) => Members.GetValueOrDefault(id) is { } member
        ? SetMember(id, member with { Quarantine = Quarantine.Continue(member.Quarantine, probation, now) })
        : this;
}

/// <param name="FailedAt">The latest members at which it has failed, each once, oldest first. Never empty.</param>
/// <param name="LastFailure">When the last of them has reported that.</param>
/// <param name="Probation">How long it must run at its next owner.</param>
internal sealed record FailingPartition(ImmutableList<Guid> FailedAt, TimeSpan LastFailure, TimeSpan Probation);

/// <summary>What operators see of a partition, in lower case.</summary>
internal enum PartitionState { Working, Stopping, Failing, Stuck, Unowned }

/// <summary>Whether a member gets its share, or why not.</summary>
internal enum MemberStanding { Ready, NoWork, OtherNumber, Unhealthy, Waiting }
