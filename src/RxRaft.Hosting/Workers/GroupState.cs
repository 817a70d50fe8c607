using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The members of one group and their partitions, in the replicated state.</summary>
/// <remarks>
/// A partition moves in two steps, as in Kafka's KIP-429 and KIP-848: it is revoked, and assigned again only when its owner has released
/// it or is gone. All other partitions continue meanwhile. The next owner is chosen only then, so no plan can become outdated.
/// </remarks>
internal sealed record GroupState(int Partitions, ImmutableSortedDictionary<Guid, MemberState> Members)
{
    public GroupState SetMember(Guid id, MemberState member) => this with { Members = Members.SetItem(id, member) };

    /// <summary>Revokes what members have above their shares. Those with the most keep the larger shares, so the fewest move.</summary>
    public GroupState RevokeSurplus()
    {
        var working = Members.Values.Count(member => member.HasWork);
        var (share, largerShares) = Math.DivRem(Partitions, Math.Max(working, 1));
        var ranking = Members.OrderByDescending(member => member.Value.HasWork).ThenByDescending(member => member.Value.CountKept());
        var group = this;
        foreach (var (rank, (id, member)) in ranking.Index())
        {
            var limit = !member.HasWork ? 0 : rank < largerShares ? share + 1 : share;
            if (member.CountKept() > limit) group = group.SetMember(id, member.RevokeAbove(limit));
        }

        return group;
    }

    /// <summary>Gives each partition without an owner to the member that has the fewest.</summary>
    public (GroupState Group, LeaseTable Leases) AssignFree(LeaseTable leases)
    {
        var owned = Members.Values.SelectMany(member => member.Assignments).Select(assignment => assignment.Number);
        var loads = new SortedSet<(int Count, Guid Id)>(
            Members.Where(member => member.Value.HasWork).Select(member => (member.Value.CountKept(), member.Key)));
        if (loads.Count == 0 || leases.TokenProblem.IsSome) return (this, leases);

        var group = this;
        foreach (var number in Enumerable.Range(0, Partitions).Except(owned))
        {
            var (count, id) = loads.Min;
            loads.Remove((count, id));
            loads.Add((count + 1, id));
            (var member, leases) = group.Members[id].Assign(number, leases);
            group = group.SetMember(id, member);
        }

        return (group, leases);
    }
}

/// <param name="Assignments">Oldest first.</param>
/// <param name="Sequence">That of its latest report.</param>
/// <param name="HasWork">Whether it gets partitions.</param>
internal sealed record MemberState(
    string Value, LeaseId Lease, ImmutableList<Assignment> Assignments, long Sequence = 0, bool HasWork = false)
{
    public int CountKept() => Assignments.Count(assignment => !assignment.IsRevoked);

    public (MemberState Member, LeaseTable Leases) Assign(int number, LeaseTable leases)
    {
        var issued = leases.IssueToken(Lease);
        return (this with { Assignments = Assignments.Add(new(number, issued.LastToken, IsRevoked: false)) }, issued);
    }

    /// <summary>Revokes the newest partitions, whose work has had the least time to fill its caches.</summary>
    public MemberState RevokeAbove(int limit)
    {
        var firstRevoked = Assignments.Where(assignment => !assignment.IsRevoked).ElementAt(limit).Token;
        return this with { Assignments = Assignments.ConvertAll(one => one.Token >= firstRevoked ? one with { IsRevoked = true } : one) };
    }
}

/// <param name="IsRevoked">Whether the owner must end its work and release it. This is never taken back.</param>
internal sealed record Assignment(int Number, long Token, bool IsRevoked);
