using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Decides which member of a group owns which partition. Use an instance once, within one command.</summary>
/// <remarks>
/// A partition moves in two steps, as in Kafka's KIP-429 and KIP-848: it is revoked, and assigned again only when its owner has released
/// it or is gone. All other partitions continue meanwhile. The next owner is chosen only then, so no plan can become outdated.
/// </remarks>
/// <param name="getOtherLoad">Returns for a holder of leases, and so for a process, the sum of its shares in all other groups.</param>
internal sealed class GroupBalancer(GroupState group, LeaseTable leases, Func<Guid, int> getOtherLoad, ApplyContext context)
{
    /// <summary>The members that can get partitions, in the order of their ids.</summary>
    private List<Guid> assignees = [];

    /// <summary>Whether sick members get smaller shares. If all are sick, they must still do the work.</summary>
    private bool hasHealthyAssignee;

    private TimeSpan Now => context.ElapsedTime;

    public (GroupState Group, LeaseTable Leases) Run()
    {
        ChooseAssignees();
        var shares = ComputeShares();
        foreach (var id in assignees) EndSicknessIfProven(id, shares[id]);
        var isTrialDue = hasHealthyAssignee && assignees.Exists(id => NeedsTrial(group.Members[id], shares[id]));
        foreach (var id in group.Members.Keys) RevokeAbove(id, shares.GetValueOrDefault(id), isTrialDue);
        if (assignees is not [] && leases.TokenProblem.IsNone) AssignFree();
        return (group with { NextReview = FindNextReview() }, leases);
    }

    /// <summary>The number of partitions changes only when no work runs under the old one.</summary>
    private void ChooseAssignees()
    {
        var willing = group.Members.Where(member => member.Value.HasWork).ToList();
        var eligible = willing.Exists(member => member.Value.WaitsUntil <= Now) ? willing.FindAll(one => !IsWaiting(one.Value)) : willing;
        var wanted = ChooseNumberOfPartitions(eligible.ConvertAll(member => member.Value));
        if (wanted != group.Partitions)
        {
            if (group.Members.Values.Any(member => !member.Assignments.IsEmpty)) return;

            group = group with { Partitions = wanted, Failing = group.Failing.Clear() };
        }

        assignees = [.. eligible.Where(member => member.Value.Partitions == wanted).Select(member => member.Key)];
        foreach (var id in assignees) EndWaits(id);
        hasHealthyAssignee = assignees.Exists(id => group.Members[id].Sickness is null);
    }

    /// <summary>After a crash loop, a new member keeps what it has got when no other one could take it.</summary>
    private bool IsWaiting(MemberState member) => member.WaitsUntil > Now && (member.IsDraining || member.Share == 0);

    /// <summary>Returns the number that most members ask for. While a run hangs, no other could start, so the old one stays.</summary>
    /// <remarks>One process in a crash loop leaves many members behind, so a vote for another number must outlast a lease.</remarks>
    private int ChooseNumberOfPartitions(List<MemberState> members)
    {
        if (members.TrueForAll(member => member.Partitions == group.Partitions)) return group.Partitions;
        if (group.Members.Values.Any(member => member.Assignments.Exists(one => one.Health == WorkHealth.Stuck))) return group.Partitions;

        var voting = members.FindAll(member => member.Partitions == group.Partitions || member.VotesFrom <= Now);
        return (voting is [] ? members : voting).CountBy(member => member.Partitions)
            .OrderByDescending(votes => votes.Value).ThenByDescending(votes => votes.Key == group.Partitions).ThenBy(votes => votes.Key)
            .First().Key;
    }

    private void EndWaits(Guid id)
    {
        var member = group.Members[id];
        if (member.WaitsUntil > TimeSpan.Zero && member.WaitsUntil <= Now)
            member = member with { WaitsUntil = default, IsDraining = false };
        if (member.Sickness is { IsResting: true } sickness && sickness.RestsUntil <= Now)
            member = member with { Sickness = sickness with { RestsUntil = default } };
        if (!ReferenceEquals(member, group.Members[id])) group = group.SetMember(id, member);
    }

    /// <summary>A member that has rested, and does its whole share, needs no trial.</summary>
    private void EndSicknessIfProven(Guid id, int share)
    {
        if (group.Members[id] is { Sickness.IsResting: false } member && CountProven(member) >= Math.Max(1, share))
            group = group.SetMember(id, member with { Sickness = null });
    }

    private bool NeedsTrial(MemberState member, int share) => member.Sickness is not null && member.Assignments.Count(IsInShare) < share;

    /// <summary>Shares differ by at most one, except that sick members may have less.</summary>
    private Dictionary<Guid, int> ComputeShares()
    {
        var (shares, rest) = (new Dictionary<Guid, int>(), group.Partitions);
        var sick = assignees.Where(id => hasHealthyAssignee && group.Members[id].Sickness is not null);
        foreach (var (id, capacity) in sick.Select(id => (Id: id, Capacity: GetCapacity(group.Members[id]))).OrderBy(one => one.Capacity))
        {
            if (capacity > rest / (assignees.Count - shares.Count)) break;

            shares[id] = capacity;
            rest -= capacity;
        }

        // The larger shares go to the processes with the least other work. Among those, the fewest partitions move.
        var ranking = assignees.Where(id => !shares.ContainsKey(id))
            .OrderBy(id => getOtherLoad(group.Members[id].Lease.Holder))
            .ThenByDescending(id => group.Members[id].Assignments.Count(IsInShare))
            .ToList();
        var (share, largerShares) = Math.DivRem(rest, Math.Max(ranking.Count, 1));
        foreach (var (rank, id) in ranking.Index()) shares[id] = rank < largerShares ? share + 1 : share;
        return shares;
    }

    private int GetCapacity(MemberState sick) => CountProven(sick) + (sick.Sickness!.IsResting ? 0 : 1);

    private int CountProven(MemberState member) => member.Assignments.Count(assignment => IsInShare(assignment) && !assignment.IsTrial);

    /// <summary>Failing partitions count in no share, so that their moves do not make other partitions move.</summary>
    private bool IsInShare(Assignment assignment) =>
        assignment is { IsRevoked: false, Health: not WorkHealth.Failing } && !group.Failing.ContainsKey(assignment.Number);

    /// <summary>Revokes what keeps failing here, and the surplus: the newest, whose caches have had the least time to fill.</summary>
    /// <param name="isTrialDue">Then the oldest go instead. A failed trial returns as the newest, and would be chosen again.</param>
    private void RevokeAbove(Guid id, int share, bool isTrialDue)
    {
        var member = group.Members[id];
        if (member.Share == share && member.Assignments.IsEmpty) return;

        var isAssignee = assignees.BinarySearch(id) >= 0;
        var counted = member.Assignments.Where(IsInShare);
        var surplus = (isTrialDue ? counted.SkipLast(share) : counted.Skip(share)).ToHashSet();
        if (member.Assignments.Exists(MustMove))
        {
            var assignments = member.Assignments.ConvertAll(one => MustMove(one) ? one with { IsRevoked = true } : one);
            (member, leases) = (member with { Assignments = assignments }).IssueToken(leases, context);
        }
        else if (member.Share == share)
        {
            return;     // the same object, so that its observer is not asked again
        }

        group = group.SetMember(id, member with { Share = share });

        bool MustMove(Assignment one) =>
            !one.IsRevoked && (!isAssignee || surplus.Contains(one) || (one.Health == WorkHealth.Failing && assignees.Count > 1));
    }

    private void AssignFree()
    {
        var owned = group.Members.Values.SelectMany(member => member.Assignments).Select(assignment => assignment.Number);
        var free = Enumerable.Range(0, group.Partitions).Except(owned).ToLookup(group.Failing.ContainsKey);
        if (free.Count == 0) return;

        var open = new SortedSet<(int Count, Guid Id)>(
            assignees.Select(id => (Count: group.Members[id].Assignments.Count(IsInShare), Id: id)).Where(HasRoom));
        foreach (var number in free[false])
        {
            var (count, id) = open.Min;
            open.Remove((count, id));
            if (HasRoom((count + 1, id))) open.Add((count + 1, id));

            var trial = hasHealthyAssignee ? group.Members[id].Sickness : null;
            Assign(id, number, trial?.Probation ?? TimeSpan.Zero, isTrial: trial is not null);
        }

        var working = free[true].Any() ? assignees.Where(id => group.Members[id].HasWorkingPartition).ToHashSet() : [];
        foreach (var number in free[true])
            Assign(ChooseNextOwner(group.Failing[number], working), number, group.Failing[number].Probation, isTrial: false);

        bool HasRoom((int Count, Guid Id) assignee) => assignee.Count < group.Members[assignee.Id].Share;
    }

    /// <summary>Prefers a member at which it has not failed, then one that is known to work. No member is left out for ever.</summary>
    /// <remarks>The first move spreads the partitions of a sick member. Later moves follow the order of the ids.</remarks>
    private Guid ChooseNextOwner(FailingPartition partition, System.Collections.Generic.HashSet<Guid> working) => assignees.MinBy(id => (
        partition.FailedAt.IndexOf(id),
        group.Members[id].Sickness is not null,
        !working.Contains(id),
        partition.FailedAt is [_] ? group.Members[id].Assignments.Count : id > partition.FailedAt[^1] ? 0 : 1));

    private void Assign(Guid id, int number, TimeSpan probation, bool isTrial)
    {
        (var member, leases) = group.Members[id].Assign(Create, leases, context);
        group = group.SetMember(id, member);

        Assignment Create(long token) => new(number, token, FirstToken: token, context.WallClock)
        {
            IsTrial = isTrial,
            Health = probation > TimeSpan.Zero ? WorkHealth.Unproven : WorkHealth.Working,
            Probation = probation,
        };
    }

    private TimeSpan FindNextReview() => group.Members.IsEmpty
        ? group.KeptUntil
        : group.Members.Values.SelectMany(GetReviewTimes).Where(time => time > Now).DefaultIfEmpty(TimeSpan.MaxValue).Min();

    private TimeSpan[] GetReviewTimes(MemberState member) =>
        [member.WaitsUntil, member.Sickness?.RestsUntil ?? default, member.Partitions == group.Partitions ? default : member.VotesFrom];
}
