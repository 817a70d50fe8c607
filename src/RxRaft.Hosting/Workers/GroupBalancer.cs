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
        foreach (var id in group.Members.Keys) RevokeAbove(id, shares.GetValueOrDefault(id));
        if (assignees is not [] && leases.TokenProblem.IsNone) AssignFree();
        return (group with { NextReview = FindNextReview() }, leases);
    }

    /// <summary>Uses the number of partitions that most members ask for. It changes only when no work runs under the old one.</summary>
    private void ChooseAssignees()
    {
        var willing = group.Members.Where(member => member.Value.HasWork).ToList();
        var established = willing.FindAll(member => member.Value.WaitsUntil <= Now);
        var eligible = established is [] ? willing : established;
        var wanted = eligible.CountBy(member => member.Value.Partitions)
            .OrderByDescending(votes => votes.Value).ThenByDescending(votes => votes.Key == group.Partitions).ThenBy(votes => votes.Key)
            .Select(votes => votes.Key).FirstOrDefault(group.Partitions);
        if (wanted != group.Partitions)
        {
            if (group.Members.Values.Any(member => !member.Assignments.IsEmpty)) return;

            group = group with { Partitions = wanted, Failing = group.Failing.Clear() };
        }

        assignees = [.. eligible.Where(member => member.Value.Partitions == wanted).Select(member => member.Key)];
        foreach (var id in assignees) EndWaits(id);
        hasHealthyAssignee = assignees.Exists(id => group.Members[id].Sickness is null);
    }

    private void EndWaits(Guid id)
    {
        var member = group.Members[id];
        if (member.WaitsUntil > TimeSpan.Zero && member.WaitsUntil <= Now) member = member with { WaitsUntil = TimeSpan.Zero };
        if (member.Sickness is { } sickness && sickness.RestsUntil <= Now)
        {
            // A member that does a full share needs no trial.
            var isWell = CountProven(member) >= Math.Max(1, group.Partitions / assignees.Count);
            if (isWell || sickness.IsResting) member = member with { Sickness = isWell ? null : sickness with { RestsUntil = default } };
        }

        if (!ReferenceEquals(member, group.Members[id])) group = group.SetMember(id, member);
    }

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
    private void RevokeAbove(Guid id, int share)
    {
        var member = group.Members[id];
        if (member.Share == share && member.Assignments.IsEmpty) return;

        var isAssignee = assignees.BinarySearch(id) >= 0;
        var surplus = member.Assignments.Where(IsInShare).Skip(share).ToHashSet();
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

        foreach (var number in free[true]) Assign(ChooseNextOwner(group.Failing[number]), number, group.Failing[number].Probation, false);

        bool HasRoom((int Count, Guid Id) assignee) => assignee.Count < group.Members[assignee.Id].Share;
    }

    /// <summary>First the healthy member with the fewest partitions. After that each in turn, so that none is left out.</summary>
    private Guid ChooseNextOwner(FailingPartition partition) => partition.HasMoved
        ? assignees.FirstOrDefault(id => id > partition.LastOwner, assignees[0])
        : assignees.MinBy(id => (id == partition.LastOwner, group.Members[id].Sickness is not null, group.Members[id].Assignments.Count));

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
        : group.Members.Values.SelectMany(member => new[] { member.WaitsUntil, member.Sickness?.RestsUntil ?? TimeSpan.Zero })
            .Where(time => time > Now).DefaultIfEmpty(TimeSpan.MaxValue).Min();
}
