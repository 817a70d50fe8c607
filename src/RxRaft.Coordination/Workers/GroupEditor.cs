using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Changes one group within one command, and keeps its indexes in step.</summary>
/// <remarks>The rules are in <see cref="GroupBalancer"/> and <see cref="PartitionFailover"/>.</remarks>
internal sealed class GroupEditor(WorkerEditor table, string name, GroupState start)
{
    /// <summary>The partitions whose owner may differ from their target, each with the reason for that.</summary>
    private readonly SortedDictionary<int, Revocation> moves = [];

    public GroupState State { get; set; } = start;

    public string Name => name;

    public WorkerEditor Table => table;

    /// <summary>The members that have begun to want partitions in this command.</summary>
    public List<Guid> Newcomers { get; } = [];

    /// <summary>Whether the lease of a member has ended in this command.</summary>
    public bool HasLostMember { get; set; }

    public bool IsJob => name.StartsWith(JobState.GroupPrefix, StringComparison.Ordinal);

    public bool IsService => name.StartsWith(SingletonGroup.Prefix, StringComparison.Ordinal);

    /// <summary>False for a job or a singleton service, which stays where it works. It only starts at its preferred owner.</summary>
    public bool FailsBack => !IsJob && !IsService;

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

    /// <summary>Changes a partition so that it may need another owner, which it gets in <see cref="Reconcile"/>.</summary>
    public void Move(int number, PartitionRecord record, Revocation reason)
    {
        SetRecord(number, record);
        moves.TryAdd(number, reason);
    }

    public void SetRecord(int number, PartitionRecord after)
    {
        var before = State.GetRecord(number);
        State = State with
        {
            Records = State.Records.SetItem(number, after),
            Free = after.PreferredOwner is null ? State.Free.Add(number) : State.Free.Remove(number),
            Reviews = Replace(State.Reviews, GetReview(before), GetReview(after)),
            Crashes = before.Crashes == after.Crashes ? State.Crashes : State.Crashes.Except(GetCrashes(before)).Union(GetCrashes(after)),
        };
        if ((before.PreferredOwner, before.Order) != (after.PreferredOwner, after.Order))
        {
            if (before.PreferredOwner is { } old)
                Update(old, member => member with { Share = member.Share.Remove(new(before.Order, number)) });
            if (after.PreferredOwner is { } next)
                Update(next, member => member with { Share = member.Share.Add(new(after.Order, number)) });
        }

        if (before.Fallback != after.Fallback)
        {
            if (before.Fallback is { } old)
                Update(old, member => member with { Guests = member.Guests.Remove(number) });
            if (after.Fallback is { } next)
                Update(next, member => member with { Guests = member.Guests.Add(number) });
        }

        PartitionReview? GetReview(PartitionRecord record) => record.NextReview is { } time ? new(time, number) : null;

        IEnumerable<OwnerCrash> GetCrashes(PartitionRecord record) => record.Crashes.Select(holder => new OwnerCrash(holder, number));
    }

    /// <summary>Gives an owner an assignment with the history of its partition, and notifies the owner.</summary>
    public void SetAssignment(int number, Guid owner, Assignment assignment)
    {
        var record = State.Records[number];
        var history = GetHistory(record);
        SetRecord(number, record with
        {
            Owner = owner,
            Assignment = assignment with { History = history },
            Since = table.Context.WallClock,
            RunsFrom = Now + (history?.Delay ?? default),
        });
        table.Notify(State.Members[owner].Holder);
    }

    /// <summary>Changes the assignment of a partition that has an owner, and notifies the owner.</summary>
    public void UpdateAssignment(int number, Func<Assignment, Assignment> change)
    {
        var record = State.Records[number];
        State = State with { Records = State.Records.SetItem(number, record with { Assignment = change(record.Assignment!) }) };
        table.Notify(State.Members[record.Owner!.Value].Holder);
    }

    /// <summary>Gives a new token to an owner that has a new lease. Its work starts again, and continues its streak of failures.</summary>
    public void RenewAssignment(int number)
    {
        var history = GetHistory(State.Records[number]);
        JobTable.LoseOwner(table, name, hasCrashed: false);
        UpdateAssignment(number, assignment => assignment with { Token = table.IssueToken(), History = history });
    }

    public void Revoke(int number, Revocation reason)
    {
        if (State.GetRecord(number).Assignment is { Revocation: null }) UpdateAssignment(number, one => one with { Revocation = reason });
    }

    /// <summary>Ends the ownership of a partition, whose work has ended or has lost its lease.</summary>
    public void Release(int number)
    {
        var record = State.Records[number];
        State = State with
        {
            Records = State.Records.SetItem(number, record with { Owner = null, Assignment = null }),
            Stuck = State.Stuck.Remove(number),
            OwnedCount = State.OwnedCount - 1,
        };
        Update(record.Owner!.Value, member => member with { Owned = member.Owned.Remove(number) });
        table.Notify(State.Members[record.Owner.Value].Holder);
        Recheck(number);
    }

    public void Recheck(int number) => moves.TryAdd(number, Revocation.Rebalance);

    /// <summary>Forgets all partitions, and begins with another number. No partition may have an owner.</summary>
    public void Reset(int partitions)
    {
        foreach (var number in State.Records.Keys) SetRecord(number, PartitionRecord.Unused);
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
            else if (record is { Owner: null, HeldUntil: null, Target: { } target } && !table.Leases.IsPaused) Assign(number, target);
        }

        moves.Clear();
    }

    private static MemberRank? GetReceiverRank(Guid id, MemberState? member) =>
        member is { CanOwn: true } ? new(member.Standing, member.Share.Count, id) : null;

    private static MemberRank? GetDonorRank(Guid id, MemberState? member) =>
        member is { Share.IsEmpty: false } ? new(MemberStanding.Ready, member.Share.Count, id) : null;

    private static ImmutableSortedSet<T> Replace<T>(ImmutableSortedSet<T> items, T? before, T? after) where T : struct
    {
        if (Nullable.Equals(before, after)) return items;

        var rest = before is { } old ? items.Remove(old) : items;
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

    private WorkHistory? GetHistory(PartitionRecord record) =>
        record.Failure is { } failure ? new(failure.Count, Durations.Max(failure.RetryAt - Now, TimeSpan.Zero))
        : record.HasOneTry ? new(Failures: 0, Delay: default)
        : null;

    private void Assign(int number, Guid target)
    {
        var token = table.IssueToken();
        SetAssignment(number, target, new(number, token, FirstToken: token) { IsOffer = !State.Records[number].Crashes.IsEmpty });
        State = State with { OwnedCount = State.OwnedCount + 1 };
        Update(target, member => member with { Owned = member.Owned.Add(number) });
    }
}
