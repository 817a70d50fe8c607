using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Decides which member of a group should own which partition. Each rule reads only the members that it changes.</summary>
internal static class GroupBalancer
{
    /// <summary>After a member has lost failing work, it gets nothing for this time.</summary>
    private static readonly TimeSpan Cooldown = TimeSpan.FromMinutes(1);

    /// <summary>If the node is not removed within this time after all, its members get their shares back.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(30);

    /// <summary>A death within this time after a member's first lifetime is early. In a crash loop, a new member waits as long.</summary>
    private static readonly TimeSpan MinUptime = TimeSpan.FromSeconds(30);

    /// <summary>A process that dies within this time after its join has a defect of its own. Its partitions are not to blame.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan AbandonedMemory = TimeSpan.FromHours(1);

    /// <summary>So many equal members are compared by the load of their processes. Their ids are random, so it is a fair sample.</summary>
    private const int MaxCandidates = 16;

    /// <remarks>In a crash loop, each start would take partitions, and keep them idle until its lease expires.</remarks>
    public static void Join(this GroupEditor group, MemberReport report, Guid holder, TimeSpan lifetime)
    {
        var provenAt = group.Now + lifetime;
        var waitsUntil = group.CountRecentCrashes() >= 2 ? provenAt + MinUptime : default;
        group.SetMember(report.Member.Id, new(report.Value, holder, report.Partitions, provenAt) { WaitsUntil = waitsUntil });
    }

    public static void SetReadiness(this GroupEditor group, Guid id, bool hasWork, string? failedCheck)
    {
        if (group.State.Members[id] is var before && (before.HasWork, before.FailedCheck) == (hasWork, failedCheck)) return;

        group.Update(id, member => member with { HasWork = hasWork, FailedCheck = failedCheck });
        if (hasWork && failedCheck is null) group.Newcomers.Add(id);
        else group.Evict(id, hasWork ? Revocation.Unhealthy : Revocation.NoWork);
    }

    /// <param name="hasDied">False if it has left on request.</param>
    public static void Remove(this GroupEditor group, Guid id, bool hasDied)
    {
        var member = group.State.Members[id];
        group.Evict(id, Revocation.NoWork);
        foreach (var number in member.Owned) group.EndOwnership(number, hasDied);
        group.SetMember(id, member: null);

        var state = group.Now >= member.ProvenAt + MinUptime ? group.State with { EarlyCrashes = 0 } : group.State;
        group.State = !hasDied ? state with { KeptUntil = default }
            : member.HasWork ? state with { KeptUntil = group.Now + AbandonedMemory }
            : state;
        if (hasDied && member.HasWork && group.Now < member.ProvenAt + MinUptime)
            group.State = group.State with { EarlyCrashes = Math.Min(group.CountRecentCrashes() + 1, 2), LastEarlyCrash = group.Now };
    }

    public static void Drain(this GroupEditor group, Guid id)
    {
        group.Update(id, member => member with { ExcludedUntil = group.Now + DrainTime, IsQuarantined = false, Probe = null });
        group.Evict(id, Revocation.Drain);
    }

    /// <summary>Records what the owner of a partition says about its work.</summary>
    public static void Record(this GroupEditor group, PartitionReport report)
    {
        var (number, record) = (report.Number, group.State.Records[report.Number]);
        if (report.IsReleased && record.Assignment!.Revocation is not null)
        {
            group.EndOwnership(number, hasDied: false);
            return;
        }

        group.State = group.State with { Stuck = report.IsStuck ? group.State.Stuck.Add(number) : group.State.Stuck.Remove(number) };
        if (report.HasProgress) group.RecordProgress(number, record);
        else if (report.Error is not "" && report.Failures != record.Failure?.Count) group.RecordFailure(report, record);
    }

    /// <summary>Gives a partition to the next member that is ready. The order is that of their ids, so each one gets its turn.</summary>
    public static void PassOn(this GroupEditor group, int number)
    {
        if (group.State.GetRecord(number) is not { Target: { } owner } record || owner != record.Owner) return;

        var others = group.State.Receivers.Where(rank => rank.Standing == MemberStanding.Ready && rank.Id != owner).ToList();
        if (others is not []) group.SetTarget(number, others.MinBy(rank => (rank.Id < owner, rank.Id)).Id, Revocation.Failure);
    }

    /// <summary>Gives targets to the free partitions, and moves as few others as it takes until shares differ by at most one.</summary>
    public static void Balance(this GroupEditor group)
    {
        group.ChooseNumberOfPartitions();
        foreach (var number in group.State.Stuck) group.MoveAway(number);
        if (!group.State.Receivers.IsEmpty)
        {
            foreach (var number in group.State.Free) group.SetTarget(number, group.ChooseReceiver(), Revocation.Balance);
            while (group.State.Receivers.Min is { Standing: <= MemberStanding.Waiting } ready && group.TryFill(ready)) { }
            while (group.FindFirst(MemberStanding.AwaitsProbe) is { } quarantined && group.TryProbe(quarantined)) { }
            foreach (var id in group.Newcomers) group.SpreadTo(id);
        }

        group.Reconcile();
    }

    private static int CountRecentCrashes(this GroupEditor group) =>
        group.Now < group.State.LastEarlyCrash + CrashLoop.MaxSpacing ? group.State.EarlyCrashes : 0;

    /// <summary>Releases a partition, and counts the deaths of its owners. Work that kills them may well report progress first.</summary>
    /// <remarks>A job counts for itself, because it knows whether it was running.</remarks>
    private static void EndOwnership(this GroupEditor group, int number, bool hasDied)
    {
        JobTable.LoseOwner(group.Table, group.Name, hasDied);
        var record = group.State.Records[number];
        var hasRun = group.Now >= record.RunsFrom;
        var diedAtStart = group.Now < group.State.Members[record.Owner!.Value].ProvenAt + StartTime;
        if (!hasRun || !hasDied || diedAtStart || group.Table.State.Jobs.ContainsKey(group.Name))
        {
            group.Release(number, deaths: hasRun && !hasDied ? null : record.Deaths);
            return;
        }

        var runTime = group.Now - record.RunsFrom;
        var count = CrashLoop.Count(record.Deaths?.Count ?? 0, runTime);
        var backoff = CrashLoop.GetBackoff(count, runTime);
        var (since, date) = count == 1 ? (group.Now, group.Table.Context.WallClock) : (record.Deaths!.Since, record.Deaths.SinceDate);
        group.Release(number, new(count, since, date, HeldUntil: group.Now + backoff));
        if (backoff > TimeSpan.Zero)
            group.SetFailure(number, new(count, since, date, group.Now, CrashLoop.Error, record.Failure?.ReportsProgress ?? false));
    }

    private static void RecordProgress(this GroupEditor group, int number, PartitionRecord record)
    {
        if (record is { Failure: null, Assignment.History: null }) return;

        group.SetFailure(number, failure: null);
        if (record.Assignment!.History is not null) group.UpdateAssignment(number, assignment => assignment with { History = null });
        group.Update(record.Owner!.Value, member => member with
        {
            FailedHere = member.FailedHere.Remove(number),
            ExcludedUntil = member.IsQuarantined ? default : member.ExcludedUntil,
            IsQuarantined = false,
            Probe = null,
        });
    }

    private static void RecordFailure(this GroupEditor group, PartitionReport report, PartitionRecord record)
    {
        // A lower number shows progress between two reports.
        var (number, earlier) = (report.Number, record.Failure?.Count < report.Failures ? record.Failure : null);
        group.SetFailure(number, new(
            report.Failures, earlier?.Since ?? group.Now, earlier?.SinceDate ?? group.Table.Context.WallClock, group.Now,
            ForeignNames.Clean(report.Error), report.ReportsProgress));
        if (record.Target is not { } owner || owner != record.Owner) return;

        group.Update(owner, member => member with { FailedHere = member.FailedHere.Add(number) });
        if (group.State.Records[number].KeepsFailing || group.State.Members[owner].Probe == number) group.MoveAway(number);
    }

    /// <summary>Moves a partition to a member at which no work fails. In an outage of a shared store there is none, so it stays.</summary>
    private static void MoveAway(this GroupEditor group, int number)
    {
        if (group.State.Records[number] is not { Target: { } owner } record || owner != record.Owner) return;

        var receiver = group.State.Receivers.Take(2).Where(rank => rank.Id != owner && rank.Standing <= MemberStanding.AwaitsProbe);
        if (!receiver.Any()) return;

        var cause = group.State.Stuck.Contains(number) ? "a stuck run" : record.Failure?.Error;
        group.Update(owner, member => member with { IsQuarantined = true, QuarantineCause = cause, ExcludedUntil = group.Now + Cooldown });
        group.SetTarget(number, group.ChooseReceiver(), Revocation.Failure);
    }

    /// <summary>Returns the best member with the fewest partitions. Of equal ones, that whose process has the least other work.</summary>
    private static Guid ChooseReceiver(this GroupEditor group)
    {
        var first = group.State.Receivers.Min;
        return group.State.Receivers.Take(MaxCandidates)
            .TakeWhile(rank => (rank.Standing, rank.Count) == (first.Standing, first.Count))
            .MinBy(rank => group.GetProcessLoad(rank.Id)).Id;
    }

    private static MemberRank? FindFirst(this GroupEditor group, MemberStanding standing)
    {
        var index = ~group.State.Receivers.IndexOf(new(standing, Count: -1, Guid.Empty));
        return index < group.State.Receivers.Count && group.State.Receivers[index] is var rank && rank.Standing == standing ? rank : null;
    }

    private static bool TryFill(this GroupEditor group, MemberRank receiver)
    {
        var donor = group.State.Donors.Max;
        if (donor.Count < receiver.Count + 2) return false;

        group.MoveOne(donor.Id, receiver.Id);
        return true;
    }

    /// <summary>Gives a quarantined member one partition. If it has its share anyway, there is nothing to keep from it.</summary>
    private static bool TryProbe(this GroupEditor group, MemberRank receiver)
    {
        var donor = group.State.Donors.Max;
        if (donor.Count < receiver.Count + 2)
        {
            group.Update(receiver.Id, member => member with { IsQuarantined = false });
            return true;
        }

        // The failures of several probes would add up, and raise the alarm for work that runs well at its owner.
        var number = group.State.Members[donor.Id].Share.Max.Number;
        if (group.State.Records[number].Failure is not null) return false;

        group.SetTarget(number, receiver.Id, Revocation.Probe);
        return true;
    }

    /// <summary>Gives a partition to a new member that has got none, if its process has far less work. So singletons spread out.</summary>
    private static void SpreadTo(this GroupEditor group, Guid id)
    {
        if (group.State.Members.GetValueOrDefault(id) is not { Standing: MemberStanding.Ready, Load: 0 }) return;
        if (group.State.Donors.IsEmpty || group.Table.HasRunningJob(group.Name)) return;

        var donor = group.State.Donors.Max.Id;
        if (group.State.Records[group.State.Members[donor].Share.Max.Number].IsSuspect) return;
        if (group.GetProcessLoad(donor) >= group.GetProcessLoad(id) + 2) group.MoveOne(donor, id);
    }

    private static void MoveOne(this GroupEditor group, Guid from, Guid to) =>
        group.SetTarget(group.State.Members[from].Share.Max.Number, to, Revocation.Balance);

    private static int GetProcessLoad(this GroupEditor group, Guid id) => group.Table.GetLoad(group.State.Members[id].Holder);

    /// <summary>Follows the number that most members ask for, as soon as no work runs under the old one.</summary>
    /// <remarks>
    /// One process in a crash loop leaves many members behind, so a vote for another number must outlast a lease. While a run hangs, no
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
