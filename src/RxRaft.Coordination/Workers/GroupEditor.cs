using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Changes one group within one command, and keeps its indexes in step. The rules are in <see cref="GroupBalancer"/>.</summary>
internal sealed class GroupEditor(WorkerEditor table, string name, GroupState start)
{
    /// <summary>The partitions whose owner may differ from their target, each with the reason for that.</summary>
    private readonly SortedDictionary<int, Revocation> moves = [];

    public GroupState State { get; set; } = start;

    public string Name => name;

    public WorkerEditor Table => table;

    /// <summary>The members that have begun to want partitions in this command.</summary>
    public List<Guid> Newcomers { get; } = [];

    public TimeSpan Now => table.Context.ElapsedTime;

    public void Update(Guid id, Func<MemberState, MemberState> change) => SetMember(id, change(State.Members[id]));

    /// <param name="member">Null to remove it.</param>
    public void SetMember(Guid id, MemberState? member)
    {
        var before = State.Members.GetValueOrDefault(id);
        var after = member?.Review(State.IsChanging ? null : State.Partitions, Now);
        State = State with
        {
            Members = after is null ? State.Members.Remove(id) : State.Members.SetItem(id, after),
            Receivers = Replace(State.Receivers, GetReceiverRank(id, before), GetReceiverRank(id, after)),
            Donors = Replace(State.Donors, GetDonorRank(id, before), GetDonorRank(id, after)),
            Votes = GetVote(before) == GetVote(after) ? State.Votes : AddVote(AddVote(State.Votes, before, -1), after, 1),
        };
        table.OnMemberChanged(new(name, id), before, after);
    }

    /// <summary>Says which member should own a partition. The owner changes in <see cref="Reconcile"/>.</summary>
    /// <param name="target">Null for none.</param>
    public void SetTarget(int number, Guid? target, Revocation reason)
    {
        var before = State.GetRecord(number);
        if (before.Target is { } old)
            Update(old, member => RemoveFromShare(member, number, before) with
            {
                FailedHere = member.FailedHere.Remove(number),
                Probe = member.Probe == number ? null : member.Probe,
            });

        // What has moved because it failed moves last. It may fail at only one member, which would otherwise get it back again and again.
        var order = State.LastOrder + 1;
        var after = before with { Target = target, Order = reason == Revocation.Failure || before.IsSuspect ? -order : order };
        State = State with
        {
            Records = State.Records.SetItem(number, after),
            Free = target is null ? State.Free.Add(number) : State.Free.Remove(number),
            LastOrder = order,
        };
        moves.TryAdd(number, reason);
        if (target is { } next)
            Update(next, member => AddToShare(member, number, after) with
            {
                Probe = member.IsQuarantined ? member.Probe ?? number : null,
            });
    }

    /// <summary>Takes from a member all that it should have.</summary>
    public void Evict(Guid id, Revocation reason)
    {
        var member = State.Members[id];
        foreach (var number in member.Share.Select(place => place.Number).Concat(member.Failing)) SetTarget(number, target: null, reason);
    }

    public void SetFailure(int number, PartitionFailure? failure)
    {
        var before = State.GetRecord(number);
        var after = before with { Failure = failure };
        State = State with { Records = State.Records.SetItem(number, after) };
        if (before.Target is { } target && before.KeepsFailing != after.KeepsFailing)
            Update(target, member => AddToShare(RemoveFromShare(member, number, before), number, after));
    }

    /// <summary>Changes the assignment of a partition that has an owner, and tells that.</summary>
    public void UpdateAssignment(int number, Func<Assignment, Assignment> change)
    {
        var record = State.Records[number];
        State = State with { Records = State.Records.SetItem(number, record with { Assignment = change(record.Assignment!) }) };
        table.Notify(State.Members[record.Owner!.Value].Holder);
    }

    /// <summary>Gives a new token to an owner that has a new lease. Its work starts again, and continues its streak of failures.</summary>
    public void RenewAssignment(int number)
    {
        var history = GetHistory(number, State.Records[number].Owner!.Value);
        JobTable.LoseOwner(table, name, hasDied: false);
        UpdateAssignment(number, assignment => assignment with { Token = table.IssueToken(), History = history });
    }

    public void Revoke(int number, Revocation reason)
    {
        if (State.GetRecord(number).Assignment is { Revocation: null }) UpdateAssignment(number, one => one with { Revocation = reason });
    }

    /// <summary>Ends the ownership of a partition, whose work has ended or has lost its lease.</summary>
    /// <param name="deaths">The new value of <see cref="PartitionRecord.Deaths"/>.</param>
    public void Release(int number, OwnerDeaths? deaths)
    {
        var record = State.Records[number];
        State = State with
        {
            Records = State.Records.SetItem(number, record with { Owner = null, Assignment = null, Deaths = deaths }),
            Stuck = State.Stuck.Remove(number),
            OwnedCount = State.OwnedCount - 1,
        };
        Update(record.Owner!.Value, member => member with { Owned = member.Owned.Remove(number) });
        table.Notify(State.Members[record.Owner.Value].Holder);
        Recheck(number);
    }

    public void Recheck(int number) => moves.TryAdd(number, Revocation.Balance);

    /// <summary>Forgets all partitions, and begins with another number. No partition may have an owner.</summary>
    public void Reset(int partitions)
    {
        foreach (var id in State.Members.Keys) Evict(id, Revocation.NewNumber);
        moves.Clear();
        table.AddPartitions(partitions - State.Partitions);
        State = State with
        {
            Partitions = partitions,
            IsChanging = false,
            WasChangePutOff = false,
            Records = State.Records.Clear(),
            Free = [.. Enumerable.Range(0, partitions)],
        };
        foreach (var (id, member) in State.Members) SetMember(id, member);
    }

    /// <summary>Revokes the partitions that have got another target, and gives those without an owner to their targets.</summary>
    public void Reconcile()
    {
        foreach (var (number, reason) in moves)
        {
            var record = State.GetRecord(number);
            if (record.Owner is not null && record.Owner != record.Target) Revoke(number, reason);
            else if (record is { Owner: null, Target: { } target } && !table.Leases.IsPaused) Assign(number, record, target);
        }

        moves.Clear();
    }

    private static MemberState AddToShare(MemberState member, int number, PartitionRecord record) => record.KeepsFailing
        ? member with { Failing = member.Failing.Add(number) }
        : member with { Share = member.Share.Add(new(record.Order, number)) };

    private static MemberState RemoveFromShare(MemberState member, int number, PartitionRecord record) =>
        member with { Failing = member.Failing.Remove(number), Share = member.Share.Remove(new(record.Order, number)) };

    private static MemberRank? GetReceiverRank(Guid id, MemberState? member) =>
        member is { CanOwn: true } ? new(member.Standing, member.Load, id) : null;

    private static MemberRank? GetDonorRank(Guid id, MemberState? member) =>
        member is { Share.IsEmpty: false } ? new(MemberStanding.Ready, member.Share.Count, id) : null;

    private static ImmutableSortedSet<MemberRank> Replace(ImmutableSortedSet<MemberRank> ranks, MemberRank? before, MemberRank? after)
    {
        if (before == after) return ranks;

        var rest = before is { } old ? ranks.Remove(old) : ranks;
        return after is { } added ? rest.Add(added) : rest;
    }

    private static Votes GetVote(MemberState? member) => member is { Partitions: > 0 }
        ? new(All: 1, Working: member.HasWork ? 1 : 0, Proven: member is { HasWork: true, IsProven: true } ? 1 : 0)
        : default;

    /// <param name="sign">1 to add the vote, and -1 to take it back.</param>
    private static ImmutableSortedDictionary<int, Votes> AddVote(ImmutableSortedDictionary<int, Votes> votes, MemberState? member, int sign)
    {
        if (member is not { Partitions: > 0 and var number }) return votes;

        var (before, vote) = (votes.GetValueOrDefault(number), GetVote(member));
        var after = new Votes(before.All + sign, before.Working + sign * vote.Working, before.Proven + sign * vote.Proven);
        return after.All == 0 ? votes.Remove(number) : votes.SetItem(number, after);
    }

    private TimeSpan GetDelay(PartitionRecord record) =>
        Durations.Max(record.Failure?.GetDelay(Now) ?? default, record.Deaths?.HeldUntil - Now ?? default);

    private WorkHistory? GetHistory(int number, Guid owner) =>
        State.Records[number] is { Failure: { } failure } record ? new(failure.Count, GetDelay(record), failure.ReportsProgress)
        : State.Members[owner].Probe == number ? new(Failures: 0, Delay: default, ReportsProgress: false)
        : null;

    private void Assign(int number, PartitionRecord record, Guid target)
    {
        var token = table.IssueToken();
        var assignment = new Assignment(number, token, FirstToken: token, GetHistory(number, target));
        var runsFrom = Now + (assignment.History?.Delay ?? default);
        var owned = record with { Owner = target, Assignment = assignment, Since = table.Context.WallClock, RunsFrom = runsFrom };
        State = State with { Records = State.Records.SetItem(number, owned), OwnedCount = State.OwnedCount + 1 };
        Update(target, member => member with { Owned = member.Owned.Add(number) });
        table.Notify(State.Members[target].Holder);
    }
}
