using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Gives each partition a preferred owner, like Kafka's preferred leader. Only member changes affect that.</summary>
/// <remarks>It knows nothing of failures. Each rule reads only the members that it changes.</remarks>
internal static class GroupBalancer
{
    /// <summary>If the node is not removed within this time after all, its members get their shares back.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(30);

    /// <summary>A standby may need this long to notice an outage that all share: two rounds of a health check that hangs.</summary>
    private static readonly TimeSpan HealthyStandbyTime = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan AbandonedMemory = TimeSpan.FromHours(1);

    /// <summary>So many equal members are compared by the load of their processes. Their ids are random, so it is a fair sample.</summary>
    private const int MaxCandidates = 16;

    public static void Join(this GroupEditor group, MemberReport report, Guid holder, TimeSpan lifetime) => group.SetMember(
        report.Member.Id, new(report.Value, holder, report.Partitions, ProvenAt: group.Now + lifetime) { StartsOnce = report.StartsOnce });

    public static void SetReadiness(this GroupEditor group, Guid id, bool hasWork, string? failedCheck)
    {
        if (group.State.Members[id] is var before && (before.HasWork, before.FailedCheck) == (hasWork, failedCheck)) return;

        var isTolerated = before.StartsOnce && hasWork && failedCheck is not null && group.State.Partitions == 1;
        var toleratedUntil = isTolerated ? TimeSpan.MaxValue : default(TimeSpan?);
        group.Update(id, member => member with { HasWork = hasWork, FailedCheck = failedCheck, ToleratedUntil = toleratedUntil });
        if (!hasWork) group.Evict(id, Revocation.NoWork);
        else if (failedCheck is null) group.Newcomers.Add(id);
        else if (!isTolerated) group.EvictUnhealthy(id);
    }

    public static void Remove(this GroupEditor group, Guid id, Departure departure)
    {
        var member = group.State.Members[id];
        group.Evict(id, Revocation.NoWork);
        foreach (var number in member.Owned) group.EndOwnership(number, departure);
        group.SetMember(id, member: null);

        group.HasLostMember |= departure != Departure.Planned;
        if (departure == Departure.Planned) group.State = group.State with { KeptUntil = default };
        else if (member.HasWork) group.State = group.State with { KeptUntil = group.Now + AbandonedMemory };
    }

    public static void Drain(this GroupEditor group, Guid id)
    {
        group.Update(id, member => member with { DrainsUntil = group.Now + DrainTime });
        group.Evict(id, Revocation.Drain);
    }

    /// <summary>Assigns the free partitions, and moves as few others as it takes until shares differ by at most one.</summary>
    public static void Rebalance(this GroupEditor group)
    {
        group.ChooseNumberOfPartitions();
        if (group.State.GetRecord(0).PreferredOwner is { } preferred) group.ReviewTolerance(preferred);
        if (group.State.GetRecord(0).Fallback is { } fallback) group.ReviewTolerance(fallback);
        if (group.State.Receivers.IsEmpty) return;

        foreach (var number in group.State.Free) group.Place(number, group.ChooseReceiver());
        while (group.State.Receivers.Min is { Standing: MemberStanding.Ready } ready && group.TryFill(ready)) { }
        foreach (var id in group.Newcomers) group.SpreadTo(id);
    }

    /// <summary>Evicts an unhealthy owner whose process must end for that, but only if another member would do better.</summary>
    private static void ReviewTolerance(this GroupEditor group, Guid id)
    {
        if (group.State.Members[id] is not { ToleratedUntil: { } deadline, Owned: var owned }) return;

        var hasStandby = group.State.Receivers.Take(2).Any(other => other.Id != id && other.Standing == MemberStanding.Ready);
        var until = hasStandby ? Durations.Min(deadline, group.Now + HealthyStandbyTime) : TimeSpan.MaxValue;
        if (owned.IsEmpty || until <= group.Now) group.EvictUnhealthy(id);
        else group.Update(id, member => member with { ToleratedUntil = until });
    }

    private static void EvictUnhealthy(this GroupEditor group, Guid id)
    {
        var member = group.State.Members[id];
        foreach (var number in member.Owned) group.RecordFailedCheck(number, member.FailedCheck!);
        group.Evict(id, Revocation.Unhealthy);
    }

    /// <summary>Takes away a member's share, and fails back the partitions that were passed to it.</summary>
    private static void Evict(this GroupEditor group, Guid id, Revocation reason)
    {
        var member = group.State.Members[id];
        foreach (var (order, number) in member.Share) group.SetPreferredOwner(number, preferred: null, order, reason);
        foreach (var number in member.Guests) group.FailBack(number, reason);
    }

    /// <remarks>
    /// A random half of a lost member's share moves last. Otherwise each start in a crash loop would take the same partitions, and healthy
    /// ones would never get away from one that kills its owners.
    /// </remarks>
    private static void Place(this GroupEditor group, int number, Guid preferred)
    {
        var order = group.State.LastOrder + 1;
        group.State = group.State with { LastOrder = order };
        var movesLast = group.HasLostMember && Randomness.Mix((ulong)order) % 2 == 0;
        group.SetPreferredOwner(number, preferred, movesLast ? -order : order, Revocation.Rebalance);
    }

    /// <summary>Returns the best member with the fewest partitions. Of equal ones, that whose process has the least other work.</summary>
    /// <remarks>After a loss, new members come last. A crash loop leaves idle ones behind, which would keep a singleton for ever.</remarks>
    private static Guid ChooseReceiver(this GroupEditor group)
    {
        var first = group.State.Receivers.Min;
        return group.State.Receivers.Take(MaxCandidates)
            .TakeWhile(rank => (rank.Standing, rank.Count) == (first.Standing, first.Count))
            .MinBy(rank => (group.HasLostMember && group.Now < group.State.Members[rank.Id].ProvenAt, group.GetProcessLoad(rank.Id))).Id;
    }

    private static bool TryFill(this GroupEditor group, MemberRank receiver)
    {
        var donor = group.State.Donors.Max;
        if (donor.Count < receiver.Count + 2) return false;

        group.MoveOne(donor.Id, receiver.Id);
        return true;
    }

    /// <summary>Gives a partition to a new member that has got none, if its process has far less work. So small groups spread.</summary>
    private static void SpreadTo(this GroupEditor group, Guid id)
    {
        if (group.State.Members.GetValueOrDefault(id) is not { Standing: MemberStanding.Ready, Share.IsEmpty: true }) return;
        if (group.State.Donors.IsEmpty || group.IsService || group.Table.HasRunningJob(group.Name)) return;

        var donor = group.State.Donors.Max.Id;
        if (group.GetProcessLoad(donor) >= group.GetProcessLoad(id) + 2) group.MoveOne(donor, id);
    }

    private static void MoveOne(this GroupEditor group, Guid from, Guid to) => group.Place(group.State.Members[from].Share.Max.Number, to);

    private static int GetProcessLoad(this GroupEditor group, Guid id) => group.Table.GetLoad(group.State.Members[id].Holder);

    /// <summary>Follows the number that most members ask for, as soon as no work runs under the old one.</summary>
    /// <remarks>
    /// One process in a crash loop leaves many members behind, so a vote for another number must outlast a lease. While work hangs, no
    /// other could start under a new number, so the old one stays. A second attempt waits, or slow work would never get the new one.
    /// </remarks>
    private static void ChooseNumberOfPartitions(this GroupEditor group)
    {
        var current = group.State.Partitions;
        var elected = group.State.Votes
            .Where(vote => vote.Value.Working > 0)
            .OrderByDescending(vote => vote.Key == current ? vote.Value.Working : vote.Value.Proven)
            .ThenByDescending(vote => (vote.Key == current, vote.Value.Working))
            .Select(vote => vote.Key)
            .FirstOrDefault(current);
        var isPutOff = !group.State.Stuck.IsEmpty && group.State is not { IsChanging: true, WasChangePutOff: true };
        var wasPutOff = elected != current && (group.State.WasChangePutOff || (isPutOff && group.State.IsChanging));
        if (wasPutOff != group.State.WasChangePutOff) group.State = group.State with { WasChangePutOff = wasPutOff };

        var wanted = isPutOff ? current : elected;
        if (wanted != current && group.State.OwnedCount == 0)
        {
            group.Reset(wanted);
        }
        else if ((wanted != current) != group.State.IsChanging)
        {
            group.State = group.State with { IsChanging = wanted != current };
            foreach (var id in group.State.Members.Keys)
            {
                group.Update(id, member => member);
                group.Evict(id, Revocation.NewNumber);
            }
        }
    }
}
