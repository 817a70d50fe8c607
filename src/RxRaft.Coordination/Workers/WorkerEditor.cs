using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Changes a <see cref="WorkerTable"/> within one command. <see cref="Commit"/> balances the groups that it has touched.</summary>
internal sealed class WorkerEditor(WorkerTable start, ApplyContext context)
{
    private readonly SortedDictionary<string, GroupEditor> groups = new(StringComparer.Ordinal);

    /// <summary>The processes whose view has changed.</summary>
    private readonly SortedSet<Guid> notified = [];

    /// <summary>Its groups are those from before the command, except for new and dropped ones.</summary>
    public WorkerTable State { get; set; } = start;

    public ApplyContext Context => context;

    public LeaseTable Leases { get => State.Leases; set => State = State with { Leases = value }; }

    public GroupEditor Edit(string name) => groups.GetValueOrDefault(name) ?? (groups[name] = new(this, name, State.Groups[name]));

    /// <returns>Null if there is no such group.</returns>
    public GroupState? FindGroup(string name) => groups.GetValueOrDefault(name)?.State ?? State.Groups.GetValueOrDefault(name);

    public void AddGroup(string name, int partitions)
    {
        State = State with { Groups = State.Groups.Add(name, new()) };
        Edit(name).Reset(partitions);
    }

    /// <summary>Drops the groups that are only kept for an alarm.</summary>
    public void DropAbandonedGroups()
    {
        foreach (var name in State.Groups.Keys.Where(name => FindGroup(name)!.Members.IsEmpty)) Drop(name);
    }

    public void SetProcess(Guid holder, ProcessState process) =>
        State = State with { Processes = State.Processes.SetItem(holder, process) };

    public int GetLoad(Guid holder) => State.Processes[holder].Load;

    public bool HasRunningJob(string group) => State.Jobs.GetValueOrDefault(group) is { IsRunning: true };

    public long IssueToken()
    {
        Leases = Leases with { LastToken = Leases.LastToken + 1 };
        return Leases.LastToken;
    }

    public void Notify(Guid holder) => notified.Add(holder);

    public void AddPartitions(int count) => State = State with { PartitionCount = State.PartitionCount + count };

    /// <summary>Keeps the process of a member, the sums and the timers in step.</summary>
    /// <param name="before">Null if the member is new.</param>
    /// <param name="after">Null if it is removed.</param>
    public void OnMemberChanged(MemberKey key, MemberState? before, MemberState? after)
    {
        var holder = (before ?? after)!.Holder;
        var process = State.Processes[holder];
        var members = after is null ? process.Members.Remove(key) : before is null ? process.Members.Add(key) : process.Members;
        var load = process.Load + (after?.Share.Count ?? 0) - (before?.Share.Count ?? 0);
        if (members != process.Members || load != process.Load) SetProcess(holder, process with { Members = members, Load = load });
        if (members != process.Members) State = State with { MemberCount = State.MemberCount + members.Count - process.Members.Count };
        if (MemberView.GetRestriction(before) != MemberView.GetRestriction(after)) Notify(holder);
        MoveReview(key, before?.NextReview ?? TimeSpan.MaxValue, after?.NextReview ?? TimeSpan.MaxValue);
    }

    public WorkerTable Commit()
    {
        foreach (var group in groups.Values.ToList())
        {
            group.Rebalance();
            group.ReviewPartitions();
            group.Reconcile();
            MoveReview(new(group.Name, Guid.Empty), GetNextReview(State.Groups[group.Name]), GetNextReview(group.State));
            State = State with { Groups = State.Groups.SetItem(group.Name, group.State) };
            if (group.State.Members.IsEmpty && group.State.KeptUntil <= context.ElapsedTime) Drop(group.Name);
        }

        foreach (var holder in notified)
        {
            if (State.Processes.GetValueOrDefault(holder) is not { } process) continue;

            Leases = Leases.Notify(process.Lease);
            SetProcess(holder, process with { Token = Leases.LastToken });
        }

        return State;
    }

    /// <summary>While a timer is set, the leader keeps writing the time to the log. So a healthy group has none.</summary>
    private static TimeSpan GetNextReview(GroupState group) => Durations.Min(
        group.Members.IsEmpty ? group.KeptUntil : TimeSpan.MaxValue, group.Reviews.IsEmpty ? TimeSpan.MaxValue : group.Reviews.Min.Time);

    private void Drop(string name)
    {
        AddPartitions(-FindGroup(name)!.Partitions);
        MoveReview(new(name, Guid.Empty), GetNextReview(State.Groups[name]), after: TimeSpan.MaxValue);
        State = State with { Groups = State.Groups.Remove(name) };
        groups.Remove(name);
    }

    private void MoveReview(MemberKey key, TimeSpan before, TimeSpan after)
    {
        if (before == after) return;

        var rest = State.Reviews.Remove(new(before, key));
        State = State with { Reviews = after == TimeSpan.MaxValue ? rest : rest.Add(new(after, key)) };
    }
}
