using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The part of the workers, with its queries and its tables for operators.</summary>
internal static class WorkersPart
{
    public static readonly RaftQuery<WorkerTable, MemberKey, MemberView> Assignments =
        new("assignments", (table, key) => MemberView.Of(table, key))
        {
            GetRevision = GetRevision,
            GetSource = (table, member) => member.Group is null ? null : table.Find(member),
        };

    public static readonly RaftQuery<WorkerTable, string, GroupMember[]> Members =
        new("members", (table, group) => [.. GetShares(table, group).Select(share => share.Member)])
        {
            GetRevision = table => ((WorkerTable)table!).MembersRevision,
        };

    public static readonly RaftQuery<WorkerTable, string, Share[]> Shares =
        new("shares", (table, group) => [.. GetShares(table, group)]) { GetRevision = GetRevision };

    public static readonly RaftQuery<WorkerTable, string, bool> IsJobWaiting =
        new("is-job-waiting", (table, group) => table.Jobs.GetValueOrDefault(group) is { Phase: JobPhase.Waiting })
        {
            GetRevision = table => ((WorkerTable)table!).JobsRevision,
        };

    public static readonly RaftPart<WorkerTable, WorkerCommand, WorkerResult> Instance =
        new("workers", new WorkerStateMachine(), Assignments, Members, Shares, IsJobWaiting) { Describe = Describe };

    public static string GetName(PartitionState state) => $"{state}".ToLowerInvariant();

    private static long GetRevision(object? table) => ((WorkerTable)table!).Revision;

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
