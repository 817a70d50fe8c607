using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The part of the workers, with its queries and its tables for operators.</summary>
internal static class WorkersPart
{
    public static readonly RaftQuery<WorkerTable, MemberKey, ImmutableList<Assignment>> Assignments =
        new("assignments", (table, member) => table.Find(member)?.Assignments ?? [])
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

    public static readonly RaftPart<WorkerTable, WorkerCommand, WorkerResult> Instance =
        new("workers", new WorkerStateMachine(), Assignments, Members, Shares) { Describe = Describe };

    private static long GetRevision(object? table) => ((WorkerTable)table!).Revision;

    private static IEnumerable<Share> GetShares(WorkerTable table, string group) => table.Groups.GetValueOrDefault(group)?.Members
        .Select(member => new Share(new(member.Key, member.Value.Value), member.Value.Assignments)) ?? [];

    private static IEnumerable<PartTable> Describe(WorkerTable table) =>
    [
        new("members", ["group", "value", "partitions", "member"],
            from name in table.Groups.Keys
            from share in GetShares(table, name)
            select new[] { name, share.Member.Value, $"{share.Assignments.Count}", $"{share.Member.Id}" }),
        new("owners", ["group", "partition", "value", "state", "token", "member"],
            table.Groups.Keys.SelectMany(name => DescribeOwners(table, name))),
    ];

    private static IEnumerable<string[]> DescribeOwners(WorkerTable table, string name) =>
        from share in GetShares(table, name)
        from assignment in share.Assignments
        orderby assignment.Number
        let state = assignment.IsRevoked ? "stopping" : "owned"
        select new[] { name, $"{assignment.Number}", share.Member.Value, state, $"{assignment.Token}", $"{share.Member.Id}" };
}

/// <summary>The partitions of one member.</summary>
internal sealed record Share(GroupMember Member, ImmutableList<Assignment> Assignments);
