using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The queries of the workers, and their tables for operators.</summary>
internal static class WorkerQueries
{
    public static readonly RaftQuery<WorkerTable, LeaseId, ProcessView> Assignments =
        new RaftQuery<WorkerTable, LeaseId, ProcessView>("assignments", ProcessView.Of)
            .ChangedBy(FindChangedLeases)
            .ChangedBy((WorkerCommand.ForLeases leases) => leases.Command is LeaseCommand.Revoke(var lease) ? [lease] : []);

    public static readonly RaftQuery<WorkerTable, string, GroupMember[]> Members =
        new RaftQuery<WorkerTable, string, GroupMember[]>("members", (table, group) => [.. GetMembers(table, group)])
            .ChangedBy((before, after) =>
                FindChangedGroups(before, after).Where(group => !GetMembers(before, group).SequenceEqual(GetMembers(after, group))));

    public static readonly RaftQuery<WorkerTable, string, Share[]> Shares =
        new RaftQuery<WorkerTable, string, Share[]>("shares", (table, group) => [.. GetShares(table, group)]).ChangedBy(FindChangedGroups);

    public static readonly RaftQuery<WorkerTable, string, DueNotice> DueNotices =
        new RaftQuery<WorkerTable, string, DueNotice>("due-notice", GetDueNotice).ChangedBy(FindChangedJobs);

    public static readonly RaftQuery<WorkerTable, string, JobRecord[]> JobHistories =
        new RaftQuery<WorkerTable, string, JobRecord[]>("job-history", (table, group) => [.. GetHistory(table, group)])
            .ChangedBy((before, after) =>
                FindChangedJobs(before, after).Where(group => GetHistory(before, group) != GetHistory(after, group)));

    public static readonly ImmutableArray<RaftQuery> All = [Assignments, Members, Shares, DueNotices, JobHistories];

    public static string GetName(PartitionState state) => $"{state}".ToLowerInvariant();

    private static IEnumerable<string> FindChangedGroups(WorkerTable before, WorkerTable after) =>
        FindChangedKeys(before.Groups, after.Groups);

    private static IEnumerable<string> FindChangedJobs(WorkerTable before, WorkerTable after) => FindChangedKeys(before.Jobs, after.Jobs);

    private static IEnumerable<LeaseId> FindChangedLeases(WorkerTable before, WorkerTable after)
    {
        foreach (var holder in FindChangedKeys(before.Processes, after.Processes))
        {
            var (old, current) = (before.Processes.GetValueOrDefault(holder), after.Processes.GetValueOrDefault(holder));
            if (old?.Token == current?.Token) continue;

            if (old is not null) yield return old.Lease;
            if (current is not null && current.Lease != old?.Lease) yield return current.Lease;
        }
    }

    /// <summary>Returns the keys that were added, removed, or given another object. It walks through both in their order.</summary>
    private static IEnumerable<TKey> FindChangedKeys<TKey, TValue>(
        ImmutableSortedDictionary<TKey, TValue> before, ImmutableSortedDictionary<TKey, TValue> after)
        where TKey : notnull where TValue : class
    {
        if (before == after) yield break;

        using var old = before.GetEnumerator();
        using var current = after.GetEnumerator();
        var (hasOld, hasCurrent) = (old.MoveNext(), current.MoveNext());
        while (hasOld || hasCurrent)
        {
            var order = !hasOld ? 1 : !hasCurrent ? -1 : after.KeyComparer.Compare(old.Current.Key, current.Current.Key);
            if (order < 0) yield return old.Current.Key;
            else if (order > 0 || old.Current.Value != current.Current.Value) yield return current.Current.Key;

            if (order <= 0) hasOld = old.MoveNext();
            if (order >= 0) hasCurrent = current.MoveNext();
        }
    }

    private static DueNotice GetDueNotice(WorkerTable table, string group) =>
        new(table.Jobs.GetValueOrDefault(group) is { IsDue: true } job ? job.GetPosition() : null);

    private static ImmutableList<JobRecord> GetHistory(WorkerTable table, string group) =>
        table.Jobs.GetValueOrDefault(group)?.History ?? [];

    private static IEnumerable<GroupMember> GetMembers(WorkerTable table, string name) =>
        table.Groups.GetValueOrDefault(name)?.Members.Select(member => new GroupMember(member.Key, member.Value.Value)) ?? [];

    private static IEnumerable<Share> GetShares(WorkerTable table, string name) =>
        from member in table.Groups.GetValueOrDefault(name)?.Members.AsEnumerable() ?? []
        where !member.Value.Owned.IsEmpty
        let tokens = table.Groups[name].GetAssignments(member.Value).Select(one => new PartitionToken(one.Number, one.Token))
        select new Share(new(member.Key, member.Value.Value), [.. tokens]);

    public static IEnumerable<StateTable> Describe(WorkerTable table, DateTimeOffset now) =>
    [
        new("members", ["group", "value", "partitions", "state", .. LeaseTable.Columns],
            from entry in table.Groups
            from member in entry.Value.Members.Values
            let holder = table.Leases.Describe(table.GetLease(member), now)
            select (string[])[entry.Key, member.Value, $"{member.Owned.Count}", DescribeState(member), .. holder]),
        new("owners", ["group", "partition", "value", "state", "token", .. LeaseTable.Columns],
            table.Groups.SelectMany(entry => DescribeOwners(table, entry.Key, entry.Value, now))),
    ];

    private static string DescribeState(MemberState member) => member.Standing switch
    {
        MemberStanding.NoWork => "no work",
        MemberStanding.OtherNumber => $"wants {member.Partitions} partitions",
        _ when member.FailedCheck is not null => $"unhealthy: {member.FailedCheck}",
        MemberStanding.Draining => "draining",
        MemberStanding.Ready => "ready",
        _ => throw Unreachable.Case(member.Standing),
    };

    private static IEnumerable<string[]> DescribeOwners(WorkerTable table, string name, GroupState own, DateTimeOffset now) =>
        from record in own.Records.Values
        where record.Owner is not null
        let member = own.Members[record.Owner!.Value]
        let number = record.Assignment!.Number
        let since = record.KeepsFailing ? TextFormat.Invariant($" since {record.Failure!.SinceDate:u}: {record.Failure.Error}") : ""
        let preferred = record is { LeavesAt: not null, PreferredOwner: { } id }
            ? table.Leases.Entries[table.GetLease(own.Members[id])].Process : null
        let state = GetName(own.GetState(number)) + since + (preferred is null ? "" : $", away from {preferred}")
        let holder = table.Leases.Describe(table.GetLease(member), record.Since, now)
        select (string[])[name, $"{number}", member.Value, state, $"{record.Assignment!.Token}", .. holder];
}

/// <summary>What a process observes of itself.</summary>
/// <param name="Token">See <see cref="ProcessState.Token"/>.</param>
/// <param name="Members">Only those that own partitions, or get less than their share.</param>
internal sealed record ProcessView(long Token, ImmutableArray<MemberView> Members)
{
    /// <summary>Whether the lease can no longer be renewed. The process then ends it, without waiting for its next renewal.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRevoked { get; init; }

    /// <remarks>After a restore, a process may still hold its old lease. It must not return to the partitions of the backup.</remarks>
    public static ProcessView Of(WorkerTable table, LeaseId lease)
    {
        if (table.Processes.GetValueOrDefault(lease.Holder) is not { } process || process.Lease != lease || !table.Leases.IsOpen(lease))
            return new(Token: 0, []) { IsRevoked = table.Leases.Entries.GetValueOrDefault(lease) is { IsRevoked: true } };

        var members =
            from key in process.Members
            let own = table.Groups[key.Group]
            let member = own.Members[key.Id]
            where !member.Owned.IsEmpty || MemberView.GetRestriction(member) != MemberStanding.Ready
            select new MemberView(key.Id, MemberView.GetRestriction(member), [.. own.GetAssignments(member)]);
        return new(process.Token, [.. members]);
    }
}

/// <param name="Restriction">See <see cref="GetRestriction"/>.</param>
internal sealed record MemberView(Guid Id, MemberStanding Restriction, ImmutableArray<Assignment> Assignments)
{
    /// <summary>Returns the standing of a member if its process should log that, and otherwise <c>Ready</c>.</summary>
    public static MemberStanding GetRestriction(MemberState? member) =>
        member is null or { Standing: MemberStanding.NoWork } ? MemberStanding.Ready : member.Standing;
}

/// <summary>The partitions of one member.</summary>
internal sealed record Share(GroupMember Member, ImmutableArray<PartitionToken> Partitions);

internal readonly record struct PartitionToken(int Number, long Token);
