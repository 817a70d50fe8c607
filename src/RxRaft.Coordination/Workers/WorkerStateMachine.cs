using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace RxRaft.Coordination;

/// <summary>The sizes up to which the workers have been run. With them, each view and each list fits into one frame.</summary>
/// <param name="Members">In all groups together.</param>
/// <param name="Partitions">In all groups together.</param>
internal sealed record WorkerLimits(int Groups = 1_000, int MembersPerGroup = 2_000, int Members = 40_000, int Partitions = 16_384);

/// <summary>Groups of workers, each of which divides its partitions among its live members.</summary>
internal sealed class WorkerStateMachine(WorkerLimits limits) : LeaseStateMachine<WorkerTable>(WorkerJson.Default.Options)
{
    private const int MaxTextBytes = 256, MaxPartitions = 4_096;

    public static readonly WorkerStateMachine Instance = new(new());

    public override string Name => "workers";

    public override WorkerTable InitialState { get; } = new();

    public override IEnumerable<RaftQuery> Queries => WorkerQueries.All;

    // All commands pass: the same ones take and release work, and what a process has added is removed with its lease.
    public override bool FreesMemory(ICommand<WorkerTable> command) => true;

    /// <summary>Says what is wrong with the arguments of a join.</summary>
    public static Option<string> FindProblem(string group, int partitions, string value) =>
        group is "" || !IsValidText(group) ? $"The name of the group is invalid: use 1 to {MaxTextBytes} bytes of UTF-8"
        : !IsValidText(value) ? $"The value for the group '{group}' is invalid: use at most {MaxTextBytes} bytes of UTF-8"
        : partitions is < 0 or > MaxPartitions
            ? TextFormat.Invariant($"The group '{group}' cannot have {partitions} partitions: use 0 to {MaxPartitions}")
        : Option<string>.None;

    public override LeaseTable GetLeases(WorkerTable state) => state.Leases;

    public override ICommand<WorkerTable, LeaseResult> Wrap(LeaseCommand command) => new WorkerCommand.ForLeases(command);

    public override bool IsAllowed(ICommand<WorkerTable> command, Func<Guid, bool> isOwn) =>
        command is WorkerCommand.ForLeases(var inner) ? inner.IsAllowed(isOwn) : ((WorkerCommand)command).IsAllowed(isOwn);

    public override IEnumerable<string> DescribeResources(WorkerTable state, LeaseId lease, IEnumerable<LeaseId> claims) =>
        from member in state.Processes.GetValueOrDefault(lease.Holder)?.Members ?? []
        let count = state.Find(member)!.Owned.Count
        where count > 0
        select count == 1 ? $"work of '{member.Group}'" : TextFormat.Invariant($"{count} partitions of '{member.Group}'");

    public override IEnumerable<StateTable> Describe(WorkerTable state, DateTimeOffset now) => WorkerQueries.Describe(state, now);

    public override RaftTimer<WorkerTable>? GetNextTimer(WorkerTable state) => Earliest(
        state.JobReviews.IsEmpty ? null : At(state.JobReviews.Min.Time, new WorkerCommand.ReviewJobs()),
        state.Reviews.IsEmpty ? null : At(state.Reviews.Min.Time, new WorkerCommand.Review()),
        state.Leases.GetNextTimer<WorkerTable>(Wrap));

    public override WorkerTable ApplyRestore(WorkerTable state, bool isClone, ApplyContext context) =>
        JobTable.Restore(state with { Leases = state.Leases.ApplyRestore(context) }, isClone, context);

    // A command cannot see the limits of this instance.
    public override (WorkerTable State, TResult Result) Apply<TResult>(
        WorkerTable state, ICommand<WorkerTable, TResult> command, ApplyContext context) =>
        command is WorkerCommand own && ApplyWithinLimits(state, own, context) is (var next, TResult result)
            ? (next, result)
            : base.Apply(state, command, context);

    public (WorkerTable State, WorkerResult Result) ApplyWithinLimits(WorkerTable state, WorkerCommand command, ApplyContext context) =>
        Edit(state, context, editor => command switch
        {
            WorkerCommand.Report report => Report(editor, report),
            WorkerCommand.Drain(var node) => Drain(editor, new(node)),
            WorkerCommand.Review => Review(editor),
            WorkerCommand.AdvanceJob advance => JobTable.Advance(editor, advance),
            WorkerCommand.EndAttempt end => JobTable.End(editor, end),
            WorkerCommand.ControlJob control => JobTable.Control(editor, control),
            WorkerCommand.RemoveJob(var group) => JobTable.Remove(editor, group),
            WorkerCommand.ReviewJobs => JobTable.Review(editor),
        });

    public static (WorkerTable State, LeaseResult Result) ApplyToLeases(WorkerTable state, LeaseCommand command, ApplyContext context) =>
        Edit(state, context, editor => ApplyToLeases(editor, command));

    internal override bool HoldsLease(WorkerTable state, Fence fence) => PartitionFence.IsHeld(state, fence);

    private static (WorkerTable, TResult) Edit<TResult>(WorkerTable state, ApplyContext context, Func<WorkerEditor, TResult> change)
    {
        var editor = new WorkerEditor(state with { Leases = state.Leases.Advance(context) }, context);
        var result = change(editor);
        return (editor.Commit(), result);
    }

    /// <remarks>Half a surrogate pair does not survive the encoding.</remarks>
    private static bool IsValidText(string text) =>
        text is not null && Encoding.UTF8.GetBytes(text) is { Length: <= MaxTextBytes } bytes && Encoding.UTF8.GetString(bytes) == text;

    private static WorkerResult Drain(WorkerEditor table, NodeId node)
    {
        foreach (var (group, id) in table.State.GetMembers(node)) table.Edit(group).Drain(id);
        return WorkerResult.Done;
    }

    private static WorkerResult Review(WorkerEditor table)
    {
        foreach (var (name, id) in table.State.Reviews.TakeWhile(one => one.Time <= table.Context.ElapsedTime).Select(one => one.Member))
        {
            var group = table.Edit(name);
            if (group.State.Members.GetValueOrDefault(id) is { } member) group.SetMember(id, member);
        }

        return WorkerResult.Done;
    }

    /// <remarks>All dead members are removed before a group is balanced, so no partition goes to one of them.</remarks>
    private static LeaseResult ApplyToLeases(WorkerEditor table, LeaseCommand command)
    {
        var before = table.Leases;
        (table.Leases, var ended, var result) = table.Leases.Apply(command, table.Context);
        foreach (var lease in ended)
        {
            if (table.State.Processes.GetValueOrDefault(lease.Holder) is not { } process || process.Lease != lease) continue;

            // The crash of a voter may have caused the outage, but that of a client cannot.
            var followsOutage = process.Node == 0 && before.Entries[lease].FollowsOutage(table.Context.Term);
            foreach (var (group, id) in process.Members) table.Edit(group).Remove(id, followsOutage ? Departure.Outage : Departure.Crash);
            table.State = table.State with { Processes = table.State.Processes.Remove(lease.Holder) };
        }

        if (before.IsPaused && !table.Leases.IsPaused)
            foreach (var (name, group) in table.State.Groups)
                foreach (var number in group.Records.Keys)
                    table.Edit(name).Recheck(number);
        return result;
    }

    /// <summary>Moves a process that has lost its lease to its next one. It keeps its partitions, with new tokens.</summary>
    private static void ReplaceLease(WorkerEditor table, ProcessState process)
    {
        table.Leases = table.Leases.End([process.Lease]).Table;
        table.Notify(process.Lease.Holder);
        foreach (var key in process.Members)
        {
            foreach (var number in table.State.Find(key)!.Owned)
                table.Edit(key.Group).RenewAssignment(number);
        }
    }

    private WorkerResult Report(WorkerEditor table, WorkerCommand.Report report)
    {
        var (lease, holder) = (report.Lease, report.Lease.Holder);
        var earlier = table.State.Processes.GetValueOrDefault(holder);
        if (earlier?.Sequence >= report.Sequence) return WorkerResult.Done;
        if (!table.Leases.IsOpen(lease) || (earlier is not null && !table.Leases.IsOpen(earlier.Lease)))
            return new("Its lease has ended, an operator has revoked it, or a backup was restored: it joins when that lease has expired");

        if (earlier is not null && earlier.Lease != lease) ReplaceLease(table, earlier);
        var process = table.State.Processes.GetValueOrDefault(holder)
            ?? new(lease, report.Sequence, report.Node, table.Leases.Entries[lease].Lifetime);
        table.SetProcess(holder, process with { Lease = lease, Sequence = report.Sequence, Node = report.Node });
        foreach (var partition in report.Partitions)
            if (IsOwner(table, holder, partition)) table.Edit(partition.Group).Record(partition);

        var refusals = new List<MemberRefusal>();
        foreach (var member in report.Members)
            if (Record(table, lease, member).Case is string problem) refusals.Add(new(member.Member.Id, problem));
        return WorkerResult.Done with { Refusals = new(refusals) };
    }

    private static bool IsOwner(WorkerEditor table, Guid holder, PartitionReport report) =>
        table.FindGroup(report.Group) is { } group && group.GetRecord(report.Number) is { Owner: { } owner } record
        && record.Assignment!.Token == report.Token && group.Members[owner].Holder == holder;

    /// <returns>Why the member cannot join.</returns>
    private Option<string> Record(WorkerEditor table, LeaseId lease, MemberReport report)
    {
        var (name, id) = report.Member;
        var member = table.FindGroup(name)?.Members.GetValueOrDefault(id);
        if (id == Guid.Empty || (member is not null && member.Holder != lease.Holder)) return "The id of the member is in use";

        if (member is null && table.FindGroup(name) is not null) table.Edit(name).TakeBackCrashes(lease.Holder);
        if (report.HasLeft)
        {
            if (member is not null) table.Edit(name).Remove(id, Departure.Planned);
            return None;
        }

        if (member is null && AdmitMember(table, report) is { IsSome: true } problem) return problem;
        if (member is null) table.Edit(name).Join(report, lease.Holder, table.Leases.Entries[lease].Lifetime);
        var failedCheck = report.FailedCheck is null ? null : ForeignNames.Clean(report.FailedCheck);
        table.Edit(name).SetReadiness(id, report.HasWork && report.Partitions > 0, failedCheck);
        return None;
    }

    /// <summary>Makes sure that the group of a new member exists, or says which limit prevents the join.</summary>
    private Option<string> AdmitMember(WorkerEditor table, MemberReport report)
    {
        var name = report.Member.Group;
        if (FindProblem(name, report.Partitions, report.Value) is { IsSome: true } invalid) return invalid;

        // Groups that are only kept for an alarm must not keep a new one out.
        if (FindExceededLimit(table, report).IsSome) table.DropAbandonedGroups();
        var problem = FindExceededLimit(table, report);
        if (problem.IsNone && table.FindGroup(name) is null) table.AddGroup(name, report.Partitions);
        return problem;
    }

    private Option<string> FindExceededLimit(WorkerEditor table, MemberReport report)
    {
        var (name, group) = (report.Member.Group, table.FindGroup(report.Member.Group));
        var addedPartitions = report.Partitions - (group?.Partitions ?? 0);
        return group?.Members.Count >= limits.MembersPerGroup
                ? $"The group '{name}' has its maximum of {limits.MembersPerGroup} members: join it once in each process"
            : group is null && table.State.Groups.Count >= limits.Groups
                ? $"The cluster has its maximum of {limits.Groups} groups, jobs and singleton services: use partitions of one group"
            : table.State.MemberCount >= limits.Members
                ? $"The cluster has its maximum of {limits.Members} members in all groups: add each job to fewer replicas"
            : addedPartitions > 0 && table.State.PartitionCount + addedPartitions > limits.Partitions
                ? $"The groups would have more than {limits.Partitions} partitions together: use fewer"
            : Option<string>.None;
    }
}
