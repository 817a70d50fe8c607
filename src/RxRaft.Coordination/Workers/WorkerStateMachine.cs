using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text;

namespace RxRaft.Hosting;

/// <summary>The replicated state of the workers.</summary>
internal sealed record WorkerTable(LeaseTable Leases, ImmutableSortedDictionary<string, GroupState> Groups)
{
    /// <summary>For each holder of leases, and so for each process, the sum of its shares in all groups.</summary>
    public ImmutableSortedDictionary<Guid, int> Loads { get; init; } = ImmutableSortedDictionary<Guid, int>.Empty;

    /// <summary>The earliest <see cref="GroupState.NextReview"/>.</summary>
    public TimeSpan NextReview { get; init; } = TimeSpan.MaxValue;

    /// <summary>By the names of their groups. A job stays when its group is gone, so that it can become overdue.</summary>
    public ImmutableSortedDictionary<string, JobState> Jobs { get; init; } =
        ImmutableSortedDictionary.Create<string, JobState>(StringComparer.Ordinal);

    public bool IsDrained(NodeId node) =>
        Groups.Values.SelectMany(group => group.Members.Values).All(member => member.Node != node.Value || member.Assignments.IsEmpty);

    public MemberState? Find(MemberKey key) => Groups.GetValueOrDefault(key.Group)?.Members.GetValueOrDefault(key.Id);
}

/// <summary>Groups of workers, each of which divides its partitions among its live members.</summary>
internal sealed class WorkerStateMachine(int maxMembers = 2_000, int maxGroups = 1_000)
    : JsonStateMachine<WorkerTable, WorkerCommand, WorkerResult>(WorkerJson.Default.Options),
        ILeaseStateMachine<WorkerTable, WorkerCommand, WorkerResult>
{
    /// <summary>With these limits, all members of a group fit into one frame, even if JSON escapes every character.</summary>
    private const int MaxTextBytes = 256, MaxPartitions = 4_096;

    public override WorkerTable InitialState { get; } =
        new(new(), ImmutableSortedDictionary.Create<string, GroupState>(StringComparer.Ordinal));

    /// <summary>Says what is wrong with the arguments of a join.</summary>
    public static Option<string> FindProblem(string group, int partitions, string value) =>
        group is "" || !IsValidText(group) ? $"The name of the group is invalid: use 1 to {MaxTextBytes} bytes of UTF-8"
        : !IsValidText(value) ? $"The value for the group '{group}' is invalid: use at most {MaxTextBytes} bytes of UTF-8"
        : partitions is < 0 or > MaxPartitions
            ? TextFormat.Invariant($"The group '{group}' cannot have {partitions} partitions: use 0 to {MaxPartitions}")
        : Option<string>.None;

    public LeaseTable GetLeases(WorkerTable state) => state.Leases;

    public WorkerCommand Wrap(LeaseCommand command) => new WorkerCommand.ForLeases(command);

    public LeaseResult Unwrap(WorkerResult result) => result.Leases!;

    public bool IsAllowed(WorkerCommand command, Func<Guid, bool> isOwn) => command switch
    {
        WorkerCommand.Join join => isOwn(join.Member.Id) && isOwn(join.Lease.Holder),
        WorkerCommand.Report report => isOwn(report.Member.Id),
        WorkerCommand.Leave(var member) => isOwn(member.Id),
        WorkerCommand.ForLeases(var inner) => inner.IsAllowed(isOwn),
        WorkerCommand.ReadJob => true,
        WorkerCommand.PlanJob plan => isOwn(plan.Owner.Member.Id),
        WorkerCommand.StartJob start => isOwn(start.Owner.Member.Id),
        WorkerCommand.CompleteJob done => isOwn(done.Owner.Member.Id),
        WorkerCommand.Drain or WorkerCommand.Review or WorkerCommand.ForgetJob or WorkerCommand.ReviewJobs => false,
        _ => throw Unreachable.Case(command),
    };

    public override Option<Timer<WorkerCommand>> GetNextTimer(WorkerTable state)
    {
        var timer = state.Leases.GetNextTimer(Wrap);
        var jobReview = JobTable.FindNextReview(state);
        if (state.NextReview != TimeSpan.MaxValue) Add(new(state.NextReview, new WorkerCommand.Review()));
        if (jobReview != DateTimeOffset.MaxValue) Add(new(jobReview, new WorkerCommand.ReviewJobs()));
        return timer;

        void Add(Timer<WorkerCommand> other) => timer = timer.Match(other.Or, other);
    }

    public override WorkerTable ApplyRestore(WorkerTable state, bool isClone, ApplyContext context) =>
        state with { Leases = state.Leases.ApplyRestore(context) };

    public override (WorkerTable State, WorkerResult Result) Apply(WorkerTable state, WorkerCommand command, ApplyContext context)
    {
        var table = state with { Leases = state.Leases.Advance(context) };
        var (next, result) = command switch
        {
            WorkerCommand.Join join when FindProblem(table, join) is { IsSome: true } problem => (table, new WorkerResult(problem)),
            WorkerCommand.Join join => (Join(MakeRoom(table, join.Member.Group), join, context), WorkerResult.Done),
            WorkerCommand.Report report => (Report(table, report, context), WorkerResult.Done),
            WorkerCommand.Leave(var member) => (Leave(table, member, context), WorkerResult.Done),
            WorkerCommand.Drain(var node) => (Drain(table, node, context), WorkerResult.Done),
            WorkerCommand.Review => (Review(table, context), WorkerResult.Done),
            WorkerCommand.ForLeases(var inner) => ApplyToLeases(table, inner, context),
            WorkerCommand.ReadJob(var group) => JobTable.Read(table, group, context.WallClock),
            WorkerCommand.PlanJob plan => JobTable.Plan(table, plan, context.WallClock),
            WorkerCommand.StartJob start => JobTable.Start(table, start, context.WallClock),
            WorkerCommand.CompleteJob done => JobTable.Complete(table, done, context.WallClock),
            WorkerCommand.ForgetJob(var group) => JobTable.Forget(table, group, context),
            WorkerCommand.ReviewJobs => (JobTable.Review(table, context.WallClock), WorkerResult.Done),
            _ => throw Unreachable.Case(command),
        };

        // While a timer is set, the leader keeps writing the time to the log. So a review that is no longer needed must not stay.
        return (next.Groups == table.Groups ? next : next with { NextReview = FindNextReview(next.Groups) }, result);
    }

    /// <remarks>Half a surrogate pair does not survive the encoding.</remarks>
    private static bool IsValidText(string text) =>
        text is not null && Encoding.UTF8.GetBytes(text) is { Length: <= MaxTextBytes } bytes && Encoding.UTF8.GetString(bytes) == text;

    private static WorkerTable Join(WorkerTable table, WorkerCommand.Join join, ApplyContext context)
    {
        var earlier = table.Find(join.Member);
        if (earlier?.Lease.Number >= join.Lease.Number) return table;

        var (name, id) = join.Member;
        var group = table.Groups.GetValueOrDefault(name) ?? GroupState.Create(join.Partitions);
        var others = earlier is null ? table.Leases : table.Leases.Remove(earlier.Lease);
        var granted = others.Grant(join.Lease, join.Lifetime, join.Process, context);
        var (member, leases) = earlier?.JoinAgain(join.Lease, join.Running, granted, context)
            ?? (group.CreateMember(join, context.ElapsedTime), granted);
        return Rebalance(table with { Leases = leases }, name, group.SetMember(id, member), context);
    }

    private static WorkerTable Report(WorkerTable table, WorkerCommand.Report report, ApplyContext context) =>
        report.Sequence > table.Find(report.Member)?.Sequence
            ? Rebalance(table, report.Member.Group, table.Groups[report.Member.Group].Record(report, context.ElapsedTime), context)
            : table;

    private static WorkerTable Leave(WorkerTable table, MemberKey key, ApplyContext context)
    {
        if (table.Find(key) is not { } member) return table;

        var group = table.Groups[key.Group].Remove(key.Id, hasDied: false, context.ElapsedTime);
        return Rebalance(table with { Leases = table.Leases.Remove(member.Lease) }, key.Group, group, context);
    }

    private static WorkerTable Drain(WorkerTable table, ulong node, ApplyContext context) => table.Groups
        .Where(group => group.Value.Members.Values.Any(member => member.Node == node))
        .Aggregate(table, (current, group) => Rebalance(current, group.Key, group.Value.Drain(node, context.ElapsedTime), context));

    private static WorkerTable Review(WorkerTable table, ApplyContext context)
    {
        var due = table.Groups.Where(group => group.Value.NextReview <= context.ElapsedTime);
        return due.Aggregate(table, (current, group) => Rebalance(current, group.Key, group.Value, context));
    }

    private static TimeSpan FindNextReview(ImmutableSortedDictionary<string, GroupState> groups) =>
        groups.Values.Select(group => group.NextReview).DefaultIfEmpty(TimeSpan.MaxValue).Min();

    private static (WorkerTable, WorkerResult) ApplyToLeases(WorkerTable table, LeaseCommand command, ApplyContext context)
    {
        var (leases, expired, result) = table.Leases.Apply(command, context);
        var names = expired is [] ? [] : table.Groups.Keys;
        var rest = names.Aggregate(table with { Leases = leases }, (current, name) => RemoveDead(current, name, context));
        return (table.Leases.IsPaused && !leases.IsPaused ? RebalanceAll(rest, context) : rest, new(None, result));
    }

    private static WorkerTable RebalanceAll(WorkerTable table, ApplyContext context) =>
        table.Groups.Aggregate(table, (current, group) => Rebalance(current, group.Key, group.Value, context));

    /// <summary>Removes all members without a lease at once, so that no partition goes to one of them.</summary>
    private static WorkerTable RemoveDead(WorkerTable table, string name, ApplyContext context)
    {
        var group = table.Groups[name];
        var dead = group.Members.Where(member => !table.Leases.Contains(member.Value.Lease)).Select(member => member.Key).ToList();
        var rest = dead.Aggregate(group, (current, id) => current.Remove(id, hasDied: true, context.ElapsedTime));
        return dead is [] ? table : Rebalance(table, name, rest, context);
    }

    private static WorkerTable Rebalance(WorkerTable table, string name, GroupState changed, ApplyContext context)
    {
        var before = table.Groups.GetValueOrDefault(name);
        var ownLoads = SumShares(before);

        // Each new replica would otherwise interrupt a job that is running.
        var keepsOwner = table.Jobs.GetValueOrDefault(name) is { Attempt: not null };
        var (group, leases) = new GroupBalancer(changed, table.Leases, keepsOwner ? _ => 0 : GetOtherLoad, context).Run();
        var isForgotten = group.Members.IsEmpty && group.KeptUntil <= context.ElapsedTime;
        var groups = isForgotten ? table.Groups.Remove(name) : table.Groups.SetItem(name, group);
        return table with
        {
            Leases = leases,
            Groups = groups,
            Loads = ReplaceShares(table.Loads, ownLoads, SumShares(group)),
        };

        int GetOtherLoad(Guid holder) => table.Loads.GetValueOrDefault(holder) - ownLoads.GetValueOrDefault(holder);
    }

    private static ImmutableSortedDictionary<Guid, int> ReplaceShares(
        ImmutableSortedDictionary<Guid, int> loads, Dictionary<Guid, int> before, Dictionary<Guid, int> after)
    {
        foreach (var holder in after.Keys.Concat(before.Keys.Where(holder => !after.ContainsKey(holder))))
        {
            var change = after.GetValueOrDefault(holder) - before.GetValueOrDefault(holder);
            if (change == 0) continue;

            var load = loads.GetValueOrDefault(holder) + change;
            loads = load == 0 ? loads.Remove(holder) : loads.SetItem(holder, load);
        }

        return loads;
    }

    private static Dictionary<Guid, int> SumShares(GroupState? group)
    {
        var sums = new Dictionary<Guid, int>(group?.Members.Count ?? 0);
        foreach (var member in group?.Members.Values ?? [])
            sums[member.Lease.Holder] = sums.GetValueOrDefault(member.Lease.Holder) + member.Share;
        return sums;
    }

    /// <summary>Groups that are only kept for an alarm must not keep a new one out.</summary>
    private WorkerTable MakeRoom(WorkerTable table, string name) => table.Groups.Count < maxGroups || table.Groups.ContainsKey(name)
        ? table
        : table with { Groups = table.Groups.RemoveRange(table.Groups.Where(one => one.Value.Members.IsEmpty).Select(one => one.Key)) };

    private Option<string> FindProblem(WorkerTable table, WorkerCommand.Join join)
    {
        var name = join.Member.Group;
        var problem = FindProblem(name, join.Partitions, join.Value) | table.Leases.FindTokenProblem(join.SeenToken);
        if (problem.IsSome) return problem;

        return (table.Groups.GetValueOrDefault(name), table.Find(join.Member)) switch
        {
            (_, { } member) when table.Leases.Entries[member.Lease].IsRevoked =>
                "An operator has revoked this member's lease, or a backup was restored: it joins again when that lease has expired",
            ({ Members.Count: var count }, null) when count >= maxMembers =>
                $"The group '{name}' has its maximum of {maxMembers} members: join it once in each process",
            (null, _) when MakeRoom(table, name).Groups.Count >= maxGroups =>
                $"The cluster has its maximum of {maxGroups} groups: use partitions of one group",
            _ => Option<string>.None,
        };
    }
}
