using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text;

namespace RxRaft.Hosting;

/// <summary>The replicated state of the workers. It keeps nothing of a group without members.</summary>
/// <param name="Revision">Grows with each change of the groups, but not with renewals.</param>
internal sealed record WorkerTable(LeaseTable Leases, ImmutableSortedDictionary<string, GroupState> Groups, long Revision)
{
    /// <summary>Grows only when a member comes or goes. Each of many members may observe the list of all.</summary>
    public long MembersRevision { get; init; }

    public MemberState? Find(MemberKey key) => Groups.GetValueOrDefault(key.Group)?.Members.GetValueOrDefault(key.Id);
}

/// <summary>Groups of workers, each of which divides its partitions among its live members.</summary>
internal sealed class WorkerStateMachine(int maxMembers = 2_000, int maxGroups = 1_000)
    : JsonStateMachine<WorkerTable, WorkerCommand, WorkerResult>, ILeaseStateMachine<WorkerTable, WorkerCommand, WorkerResult>
{
    /// <summary>With these limits, all members of a group fit into one frame, even if JSON escapes every character.</summary>
    private const int MaxTextBytes = 256, MaxPartitions = 4_096;

    public override WorkerTable InitialState { get; } =
        new(new(), ImmutableSortedDictionary.Create<string, GroupState>(StringComparer.Ordinal), Revision: 0);

    /// <summary>Says what is wrong with the arguments of a join.</summary>
    public static Option<string> FindProblem(string group, int partitions, string value) =>
        group is "" || !IsValidText(group) ? $"The name of the group is invalid: use 1 to {MaxTextBytes} bytes of UTF-8"
        : !IsValidText(value) ? $"The value for the group '{group}' is invalid: use at most {MaxTextBytes} bytes of UTF-8"
        : partitions is < 0 or > MaxPartitions
            ? TextFormat.Invariant($"The group '{group}' cannot have {partitions} partitions: use 0 to {MaxPartitions}")
        : Option<string>.None;

    public LeaseTable GetLeases(WorkerTable state) => state.Leases;

    public WorkerCommand Wrap(LeaseCommand command) => new WorkerCommand.ForLeases(command);

    public IReadOnlyList<LeaseId> Unwrap(WorkerResult result) => result.Leases;

    public override Option<Timer<WorkerCommand>> GetNextTimer(WorkerTable state) => state.Leases.GetNextTimer(Wrap);

    public override WorkerTable ApplyRestore(WorkerTable state, bool isCopy, ApplyContext context) =>
        state with { Leases = state.Leases.ApplyRestore(context) };

    public override (WorkerTable State, WorkerResult Result) Apply(WorkerTable state, WorkerCommand command, ApplyContext context)
    {
        var table = state with { Leases = state.Leases.Advance(context, (command as WorkerCommand.Join)?.SeenToken ?? 0) };
        return command switch
        {
            WorkerCommand.Join join when FindProblem(table, join) is { IsSome: true } problem => (table, new(problem, [])),
            WorkerCommand.Join join => (Join(table, join, context), WorkerResult.Done),
            WorkerCommand.Report report => (Report(table, report), WorkerResult.Done),
            WorkerCommand.Leave(var member) => (Leave(table, member), WorkerResult.Done),
            WorkerCommand.ForLeases(var inner) => ApplyToLeases(table, inner, context),
            _ => throw Unreachable.Case(command),
        };
    }

    /// <remarks>Half a surrogate pair does not survive the encoding.</remarks>
    private static bool IsValidText(string text) =>
        text is not null && Encoding.UTF8.GetBytes(text) is { Length: <= MaxTextBytes } bytes && Encoding.UTF8.GetString(bytes) == text;

    private static WorkerTable Join(WorkerTable table, WorkerCommand.Join join, ApplyContext context)
    {
        var earlier = table.Find(join.Member);
        if (earlier?.Lease.Number >= join.Lease.Number) return table;

        var leases = (earlier is null ? table.Leases : table.Leases.Remove(earlier.Lease)).Grant(join.Lease, join.Lifetime, context);
        var member = earlier is null ? new(join.Value, join.Lease, []) : earlier with { Lease = join.Lease, Assignments = [] };
        foreach (var kept in earlier?.Assignments.Where(assignment => !assignment.IsRevoked) ?? [])
            (member, leases) = member.Assign(kept.Number, leases);

        var (name, id) = join.Member;
        var group = table.Groups.GetValueOrDefault(name) ?? new(join.Partitions, ImmutableSortedDictionary<Guid, MemberState>.Empty);
        return Rebalance(table with { Leases = leases }, name, group.SetMember(id, member));
    }

    private static WorkerTable Report(WorkerTable table, WorkerCommand.Report report)
    {
        if (table.Find(report.Member) is not { } member || report.Sequence <= member.Sequence) return table;

        var released = report.Released.ToHashSet();
        var rest = member.Assignments.RemoveAll(assignment => released.Contains(assignment.Token));
        var updated = member with { Sequence = report.Sequence, HasWork = report.HasWork, Assignments = rest };
        return Rebalance(table, report.Member.Group, table.Groups[report.Member.Group].SetMember(report.Member.Id, updated));
    }

    private static WorkerTable Leave(WorkerTable table, MemberKey key) =>
        table.Find(key) is { } member ? RemoveEnded(table with { Leases = table.Leases.Remove(member.Lease) }, key.Group) : table;

    private static (WorkerTable, WorkerResult) ApplyToLeases(WorkerTable table, LeaseCommand command, ApplyContext context)
    {
        var (leases, expired, result) = table.Leases.Apply(command, context);
        var updated = table with { Leases = leases };
        return (expired is [] ? updated : table.Groups.Keys.Aggregate(updated, RemoveEnded), new(None, new(result)));
    }

    /// <summary>Removes all members without a lease at once, so that no partition goes to one of them.</summary>
    private static WorkerTable RemoveEnded(WorkerTable table, string name)
    {
        var group = table.Groups[name];
        var ended = group.Members.Where(member => !table.Leases.Contains(member.Value.Lease)).Select(member => member.Key).ToList();
        return ended is [] ? table : Rebalance(table, name, group with { Members = group.Members.RemoveRange(ended) });
    }

    private static WorkerTable Rebalance(WorkerTable table, string name, GroupState changed)
    {
        var (group, leases) = changed.RevokeSurplus().AssignFree(table.Leases);
        var hasSameMembers = table.Groups.GetValueOrDefault(name)?.Members.Count == group.Members.Count;
        return new(leases, group.Members.IsEmpty ? table.Groups.Remove(name) : table.Groups.SetItem(name, group), table.Revision + 1)
        {
            MembersRevision = table.MembersRevision + (hasSameMembers ? 0 : 1),
        };
    }

    private Option<string> FindProblem(WorkerTable table, WorkerCommand.Join join)
    {
        var name = join.Member.Group;
        if ((FindProblem(name, join.Partitions, join.Value) | table.Leases.TokenProblem) is { IsSome: true } problem) return problem;

        return table.Groups.GetValueOrDefault(name) switch
        {
            { Partitions: var count } when count != join.Partitions =>
                $"The group '{name}' has {count} partitions, not {join.Partitions}: use the same number in all workers. To change it, "
                + "stop all members and wait until they are gone, or use another name",
            { Members.Count: var count } when count >= maxMembers && table.Find(join.Member) is null =>
                $"The group '{name}' has its maximum of {maxMembers} members: join it once in each process",
            null when table.Groups.Count >= maxGroups => $"The cluster has its maximum of {maxGroups} groups: use partitions of one group",
            _ => Option<string>.None,
        };
    }
}
