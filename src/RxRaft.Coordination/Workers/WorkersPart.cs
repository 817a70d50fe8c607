using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The part of the workers, with its queries and its tables for operators.</summary>
internal static class WorkersPart
{
    /// <summary>The key that wakes all members, because an operator revokes a lease without naming its member.</summary>
    private const string AnyMember = "any member";

    public static readonly RaftQuery<WorkerTable, MemberKey, MemberView> Assignments =
        new RaftQuery<WorkerTable, MemberKey, MemberView>("assignments", MemberView.Of)
            .ChangedBy(FindChangedMembers)
            .ChangedBy((WorkerCommand.ForLeases leases) => leases.Command is LeaseCommand.Revoke ? [AnyMember] : [], keyOf: _ => AnyMember);

    public static readonly RaftQuery<WorkerTable, string, GroupMember[]> Members =
        new RaftQuery<WorkerTable, string, GroupMember[]>("members", (table, group) => [.. GetMembers(table, group)])
            .ChangedBy((before, after) =>
                FindChangedGroups(before, after).Where(group => !GetMembers(before, group).SequenceEqual(GetMembers(after, group))));

    public static readonly RaftQuery<WorkerTable, string, Share[]> Shares =
        new RaftQuery<WorkerTable, string, Share[]>("shares", (table, group) => [.. GetShares(table, group)]).ChangedBy(FindChangedGroups);

    public static readonly RaftQuery<WorkerTable, string, bool> IsJobWaiting =
        new RaftQuery<WorkerTable, string, bool>("is-job-waiting", HasWaitingJob)
            .ChangedBy((before, after) => FindChangedKeys(before.Jobs, after.Jobs));

    public static readonly RaftPart<WorkerTable, WorkerCommand, WorkerResult> Instance =
        new("workers", new WorkerStateMachine(), Assignments, Members, Shares, IsJobWaiting) { Describe = Describe };

    public static string GetName(PartitionState state) => $"{state}".ToLowerInvariant();

    private static IEnumerable<string> FindChangedGroups(WorkerTable before, WorkerTable after) =>
        FindChangedKeys(before.Groups, after.Groups);

    /// <remarks>The standing of each member also depends on the number of partitions of its group.</remarks>
    private static IEnumerable<MemberKey> FindChangedMembers(WorkerTable before, WorkerTable after) =>
        from name in FindChangedGroups(before, after)
        let old = before.Groups.GetValueOrDefault(name) ?? GroupState.Create(0)
        let current = after.Groups.GetValueOrDefault(name) ?? GroupState.Create(0)
        from id in old.Partitions == current.Partitions
            ? FindChangedKeys(old.Members, current.Members)
            : old.Members.Keys.Concat(current.Members.Keys)
        select new MemberKey(name, id);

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

    private static bool HasWaitingJob(WorkerTable table, string group) => table.Jobs.GetValueOrDefault(group)?.Phase == JobPhase.Waiting;

    private static IEnumerable<GroupMember> GetMembers(WorkerTable table, string group) =>
        GetShares(table, group).Select(share => share.Member);

    private static IEnumerable<Share> GetShares(WorkerTable table, string group) => table.Groups.GetValueOrDefault(group)?.Members
        .Select(member => new Share(new(member.Key, member.Value.Value), member.Value.Assignments)) ?? [];

    private static IEnumerable<PartTable> Describe(WorkerTable table, DateTimeOffset now) =>
    [
        .. table.Jobs.IsEmpty ? [] : new[] { JobTable.Describe(table) },
        new("members", ["group", "value", "partitions", "state", .. LeaseTable.Columns],
            from entry in table.Groups
            from member in entry.Value.Members.Values
            let holder = table.Leases.Describe(member.Lease, now)
            select (string[])[entry.Key, member.Value, $"{member.Assignments.Count}", DescribeState(entry.Value, member), .. holder]),
        new("owners", ["group", "partition", "value", "state", "token", .. LeaseTable.Columns],
            table.Groups.Keys.SelectMany(name => DescribeOwners(table, name, now))),
    ];

    private static string DescribeState(GroupState group, MemberState member) => group.GetStanding(member) switch
    {
        MemberStanding.NoWork => "no work",
        MemberStanding.OtherNumber => $"wants {member.Partitions} partitions",
        MemberStanding.Unhealthy => "unhealthy",
        MemberStanding.Waiting => "waiting",
        _ => "ready",
    };

    private static IEnumerable<string[]> DescribeOwners(WorkerTable table, string name, DateTimeOffset now) =>
        from member in table.Groups[name].Members.Values
        from assignment in member.Assignments
        orderby assignment.Number
        let state = GetName(table.Groups[name].GetState(assignment))
        let holder = table.Leases.Describe(member.Lease, assignment.Since, now)
        select (string[])[name, $"{assignment.Number}", member.Value, state, $"{assignment.Token}", .. holder];
}

/// <summary>What a member observes of itself.</summary>
/// <param name="Token">See <see cref="MemberState.Token"/>.</param>
internal sealed record MemberView(ImmutableList<Assignment> Assignments, long Token, MemberStanding Standing)
{
    /// <remarks>After a restore, a member may still hold its old lease. It must not return to the partitions of the backup.</remarks>
    public static MemberView Of(WorkerTable table, MemberKey key) =>
        table.Find(key) is { } member && !table.Leases.Entries[member.Lease].IsRevoked
            ? new(member.Assignments, member.Token, table.Groups[key.Group].GetStanding(member))
            : new([], Token: 0, MemberStanding.NoWork);
}

/// <summary>The partitions of one member.</summary>
internal sealed record Share(GroupMember Member, ImmutableList<Assignment> Assignments);
