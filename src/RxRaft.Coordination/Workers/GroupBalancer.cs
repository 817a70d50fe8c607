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
    /// <summary>In the order of their ids. Every command comes here, so the balancer reads the tree of the members only once.</summary>
    private readonly List<Seat> seats = [.. group.Members.Select(member => new Seat(member.Key, member.Value))];

    /// <summary>Those that can get partitions.</summary>
    private List<Seat> assignees = [];

    /// <summary>Whether unhealthy members get smaller shares. If all are unhealthy, they must still do the work.</summary>
    private bool hasHealthyAssignee;

    private TimeSpan Now => context.ElapsedTime;

    public (GroupState Group, LeaseTable Leases) Run()
    {
        ChooseAssignees();
        foreach (var seat in seats) CountAssignments(seat);
        ComputeShares();
        foreach (var seat in assignees) EndQuarantineIfProven(seat);
        var isProbeDue = hasHealthyAssignee && assignees.Exists(seat => seat.IsUnhealthy && seat.Held < seat.Share);
        foreach (var seat in seats) RevokeAboveShare(seat, isProbeDue);
        if (assignees is not [] && !leases.IsPaused) AssignFree();

        var changed = seats.Where(seat => seat.HasChanged).Select(seat => KeyValuePair.Create(seat.Id, seat.Member));
        return (group with { Members = group.Members.SetItems(changed), NextReview = FindNextReview() }, leases);
    }

    /// <summary>The number of partitions changes only when no work runs under the old one.</summary>
    private void ChooseAssignees()
    {
        var willing = seats.FindAll(seat => seat.Member.HasWork);
        var eligible = willing.Exists(seat => seat.Member.WaitsUntil <= Now) ? willing.FindAll(seat => !IsWaiting(seat.Member)) : willing;
        var wanted = ChooseNumberOfPartitions(eligible.ConvertAll(seat => seat.Member));
        if (wanted != group.Partitions)
        {
            if (seats.Exists(seat => !seat.Member.Assignments.IsEmpty)) return;

            group = group with { Partitions = wanted, Failing = group.Failing.Clear() };
        }

        assignees = eligible.FindAll(seat => seat.Member.Partitions == wanted);
        foreach (var seat in assignees) (seat.IsAssignee, seat.Member) = (true, EndWaits(seat.Member));
        hasHealthyAssignee = assignees.Exists(seat => !seat.IsUnhealthy);
    }

    /// <summary>After a crash loop, a new member keeps what it has got when no other one could take it.</summary>
    private bool IsWaiting(MemberState member) => member.WaitsUntil > Now && (member.IsDraining || member.Share == 0);

    /// <summary>Returns the number that most members ask for. While a run hangs, no other could start, so the old one stays.</summary>
    /// <remarks>One process in a crash loop leaves many members behind, so a vote for another number must outlast a lease.</remarks>
    private int ChooseNumberOfPartitions(List<MemberState> members)
    {
        if (members.TrueForAll(member => member.Partitions == group.Partitions)) return group.Partitions;
        if (seats.Exists(seat => seat.Member.Assignments.Exists(one => one.Health == WorkHealth.Stuck))) return group.Partitions;

        var voting = members.FindAll(member => member.Partitions == group.Partitions || member.VotesFrom <= Now);
        return (voting is [] ? members : voting).CountBy(member => member.Partitions)
            .OrderByDescending(votes => votes.Value).ThenByDescending(votes => votes.Key == group.Partitions).ThenBy(votes => votes.Key)
            .First().Key;
    }

    private MemberState EndWaits(MemberState member)
    {
        if (member.WaitsUntil > TimeSpan.Zero && member.WaitsUntil <= Now)
            member = member with { WaitsUntil = default, IsDraining = false };
        if (member.Quarantine is { IsInCooldown: true } quarantine && quarantine.CooldownEnd <= Now)
            member = member with { Quarantine = quarantine with { CooldownEnd = default } };
        return member;
    }

    private void CountAssignments(Seat seat)
    {
        for (var i = 0; i < seat.Member.Assignments.Count; i++)
        {
            var assignment = seat.Member.Assignments[i];
            if (!IsInShare(assignment)) continue;

            seat.Held++;
            if (!assignment.IsProbe) seat.Proven++;
        }
    }

    /// <summary>Failing partitions count in no share, so that their moves do not make other partitions move.</summary>
    private bool IsInShare(Assignment assignment) =>
        assignment is { IsRevoked: false, Health: not WorkHealth.Failing } && !group.Failing.ContainsKey(assignment.Number);

    /// <summary>Shares differ by at most one, except that unhealthy members may have less.</summary>
    private void ComputeShares()
    {
        var (others, rest) = (assignees.ToList(), group.Partitions);
        foreach (var unhealthy in assignees.Where(seat => hasHealthyAssignee && seat.IsUnhealthy).OrderBy(GetCapacity))
        {
            if (GetCapacity(unhealthy) > rest / others.Count) break;

            unhealthy.Share = GetCapacity(unhealthy);
            rest -= unhealthy.Share;
            others.Remove(unhealthy);
        }

        // The larger shares go to the processes with the least other work. Among those, the fewest partitions move.
        var (share, largerShares) = Math.DivRem(rest, Math.Max(others.Count, 1));
        foreach (var seat in others) seat.Share = share;
        var ranking = others.OrderBy(seat => getOtherLoad(seat.Member.Lease.Holder)).ThenByDescending(seat => seat.Held);
        foreach (var seat in ranking.Take(largerShares)) seat.Share++;

        static int GetCapacity(Seat unhealthy) => unhealthy.Proven + (unhealthy.Member.Quarantine!.IsInCooldown ? 0 : 1);
    }

    /// <summary>A member whose cooldown is over, and that does its whole share, needs no probe.</summary>
    private static void EndQuarantineIfProven(Seat seat)
    {
        if (seat.Member.Quarantine is { IsInCooldown: false } && seat.Proven >= Math.Max(1, seat.Share))
            seat.Member = seat.Member with { Quarantine = null };
    }

    /// <summary>Revokes what keeps failing here, and the surplus: the newest, whose caches have had the least time to fill.</summary>
    /// <param name="isProbeDue">Then the oldest go instead. A failed probe returns as the newest, and would be chosen again.</param>
    private void RevokeAboveShare(Seat seat, bool isProbeDue)
    {
        if (seat.Member.Share != seat.Share) seat.Member = seat.Member with { Share = seat.Share };
        if (seat.Held == seat.Member.Assignments.Count && seat.Held <= seat.Share) return;

        var counted = seat.Member.Assignments.Where(IsInShare);
        Revoke(seat, surplus: [.. isProbeDue ? counted.SkipLast(seat.Share) : counted.Skip(seat.Share)]);
    }

    private void Revoke(Seat seat, System.Collections.Generic.HashSet<Assignment> surplus)
    {
        if (!seat.Member.Assignments.Exists(MustMove)) return;

        (seat.Member, leases) = seat.Member.Revoke(MustMove, leases, context);
        seat.Held -= surplus.Count;

        bool MustMove(Assignment one) =>
            !one.IsRevoked && (!seat.IsAssignee || surplus.Contains(one) || (one.Health == WorkHealth.Failing && assignees.Count > 1));
    }

    private void AssignFree()
    {
        if (seats.Sum(seat => seat.Member.Assignments.Count) == group.Partitions) return;

        var owned = seats.SelectMany(seat => seat.Member.Assignments).Select(assignment => assignment.Number);
        var free = Enumerable.Range(0, group.Partitions).Except(owned).ToLookup(group.Failing.ContainsKey);
        var open = new PriorityQueue<Seat, (int Held, Guid Id)>();
        foreach (var seat in assignees) EnqueueIfRoom(seat);
        foreach (var number in free[false])
        {
            var seat = open.Dequeue();
            var probe = hasHealthyAssignee ? seat.Member.Quarantine : null;
            Assign(seat, number, probe?.Probation ?? TimeSpan.Zero, isProbe: probe is not null);
            seat.Held++;
            EnqueueIfRoom(seat);
        }

        var working = free[true].Any() ? assignees.Where(seat => seat.Member.HasWorkingPartition).ToHashSet() : [];
        foreach (var number in free[true])
            Assign(ChooseNextOwner(group.Failing[number], working), number, group.Failing[number].Probation, isProbe: false);

        void EnqueueIfRoom(Seat seat)
        {
            if (seat.Held < seat.Share) open.Enqueue(seat, (seat.Held, seat.Id));
        }
    }

    /// <summary>Prefers a member at which it has not failed, then one that is known to work. No member is left out for ever.</summary>
    /// <remarks>The first move spreads the partitions of an unhealthy member. Later moves follow the order of the ids.</remarks>
    private Seat ChooseNextOwner(FailingPartition partition, System.Collections.Generic.HashSet<Seat> working) => assignees.MinBy(seat => (
        partition.FailedAt.IndexOf(seat.Id),
        seat.IsUnhealthy,
        !working.Contains(seat),
        partition.FailedAt is [_] ? seat.Member.Assignments.Count : seat.Id > partition.FailedAt[^1] ? 0 : 1))!;

    private void Assign(Seat seat, int number, TimeSpan probation, bool isProbe)
    {
        (seat.Member, leases) = seat.Member.Assign(Create, leases, context);

        Assignment Create(long token) => new(number, token, FirstToken: token, context.WallClock)
        {
            IsProbe = isProbe,
            Health = probation > TimeSpan.Zero ? WorkHealth.Unproven : WorkHealth.Working,
            Probation = probation,
        };
    }

    private TimeSpan FindNextReview()
    {
        var next = seats is [] ? group.KeptUntil : TimeSpan.MaxValue;
        foreach (var member in seats.Select(seat => seat.Member))
        {
            Consider(member.WaitsUntil);
            if (member.Quarantine is { } quarantine) Consider(quarantine.CooldownEnd);
            if (member.Partitions != group.Partitions) Consider(member.VotesFrom);
        }

        return next;

        void Consider(TimeSpan time) => next = time > Now ? Durations.Min(next, time) : next;
    }

    /// <summary>One member while the balancer works on it.</summary>
    private sealed class Seat(Guid id, MemberState before)
    {
        private MemberState? changed;

        public Guid Id => id;

        public MemberState Member { get => changed ?? before; set => changed = value; }

        /// <summary>A member that has not changed must stay the same object, so that its observer is not asked again.</summary>
        public bool HasChanged => !ReferenceEquals(Member, before);

        public bool IsUnhealthy => Member.Quarantine is not null;

        public bool IsAssignee { get; set; }

        /// <summary>The number of partitions that it should have after this command.</summary>
        public int Share { get; set; }

        /// <summary>The number of its partitions that count in its share.</summary>
        public int Held { get; set; }

        /// <summary>The number of those that are not probes.</summary>
        public int Proven { get; set; }
    }
}
