using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Decides where a partition goes when its work fails, when it fails back, and how long it waits after crashes.</summary>
/// <remarks>All that these rules remember belongs to one partition. A failure counts against no member, and moves nothing else.</remarks>
internal static class PartitionFailover
{
    private static readonly Backoff Stay = new(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(15));

    /// <summary>Work that has run for this long without an interruption starts a new count. Separate outages must not add up.</summary>
    private static readonly TimeSpan HealthyRun = TimeSpan.FromMinutes(1);

    /// <summary>Records what the owner of a partition says about its work.</summary>
    public static void Record(this GroupEditor group, PartitionReport report)
    {
        var (number, record) = (report.Number, group.State.Records[report.Number]);
        if (report.IsReleased && record.Assignment!.Revocation is not null)
        {
            group.EndOwnership(number, Departure.Planned);
            return;
        }

        group.State = group.State with { Stuck = report.IsStuck ? group.State.Stuck.Add(number) : group.State.Stuck.Remove(number) };
        if (record.Assignment!.IsOffer) group.SetAssignment(number, record.Owner!.Value, record.Assignment with { IsOffer = false });
        else if (report.HasProgress) group.RecordProgress(number, record);
        else if (report.Error is not "" && report.Failures != record.Failure?.Count) group.RecordFailure(report);
    }

    /// <summary>Counts a health check that takes work from its owner as a failure. So endless moves raise the alarm.</summary>
    public static void RecordFailedCheck(this GroupEditor group, int number, string check) =>
        group.RecordInterruption(number, $"the health check '{check}'");

    /// <summary>Gives a partition to the next member, if there is another one.</summary>
    public static void PassOn(this GroupEditor group, int number)
    {
        if (group.State.GetRecord(number) is not { IsAtTarget: true } record) return;

        var next = FindNextFallback(group.State, number, record);
        if (next == record.Fallback) return;

        group.Move(number, record with { Fallback = next, LeavesAt = null, HasOneTry = true }, Revocation.Failure);
    }

    public static void FailBack(this GroupEditor group, int number, Revocation reason)
    {
        var record = group.State.Records[number];
        var returns = reason == Revocation.Failback ? record.Returns + 1 : record.Returns;
        group.Move(number, record with { Fallback = null, LeavesAt = null, Returns = returns, HasOneTry = group.FailsBack }, reason);
    }

    /// <summary>Gives a partition a new preferred owner, and forgets its failbacks. Work that runs elsewhere continues there.</summary>
    /// <param name="preferred">Null for none.</param>
    public static void SetPreferredOwner(this GroupEditor group, int number, Guid? preferred, long order, Revocation reason)
    {
        var record = group.State.GetRecord(number);
        var fallback = record.Fallback == preferred ? null : record.Fallback;
        var leavesAt = fallback is not null && record.LeavesAt is { } due ? Durations.Min(due, group.Now + Stay.Min) : default(TimeSpan?);
        var moved = record with { PreferredOwner = preferred, Order = order, Fallback = fallback, LeavesAt = leavesAt, Returns = 0 };
        group.Move(number, moved, reason);
    }

    /// <summary>Ends the waits that are over, and passes on the partitions whose owner cannot start them because work is stuck.</summary>
    public static void ReviewPartitions(this GroupEditor group)
    {
        foreach (var (_, number) in group.State.Reviews.TakeWhile(review => review.Time <= group.Now))
        {
            if (group.State.Records[number].HeldUntil <= group.Now) group.EndHold(number);
            if (group.State.Records[number].LeavesAt <= group.Now) group.EndStay(number);
        }

        foreach (var number in group.State.Stuck.Where(number => group.State.Records[number].IsAtTarget))
        {
            // The wait is the backoff of work that is stuck at every member.
            var (record, due) = (group.State.Records[number], group.Now + Supervisor.StuckAfter);
            if (record.Fallback is null) group.PassOn(number);
            else group.SetRecord(number, record with { LeavesAt = Durations.Min(record.LeavesAt ?? due, due) });
        }
    }

    /// <summary>Releases a partition, and counts the crashes of its owners. Work that kills them may well report progress first.</summary>
    /// <remarks>A job counts for itself, because it knows whether it was running.</remarks>
    public static void EndOwnership(this GroupEditor group, int number, Departure departure)
    {
        var hasCrashed = departure == Departure.Crash;
        JobTable.LoseOwner(group.Table, group.Name, hasCrashed);
        var record = group.State.Records[number];
        var runTime = group.Now - record.RunsFrom;
        var hasStarted = !record.Assignment!.IsOffer && runTime >= TimeSpan.Zero && !group.IsJob;

        // A process that exits on purpose has the backoff of its supervisor.
        if (hasStarted && hasCrashed && group.State.Members[record.Owner!.Value].StartsOnce)
            group.RecordInterruption(number, CrashLoop.Error);
        else if (hasStarted && hasCrashed)
            group.RecordCrash(number, record, runTime);
        else if (hasStarted && departure == Departure.Planned && !record.Crashes.IsEmpty && runTime >= record.CrashedAfter)
            group.SetRecord(number, record with { Crashes = [], CrashedAfter = default });
        group.Release(number);
    }

    /// <summary>Takes back the crashes of a process that reports again. It was only cut off or paused.</summary>
    public static void TakeBackCrashes(this GroupEditor group, Guid holder)
    {
        JobTable.TakeBackCrashes(group.Table, group.Name, holder);
        var crashes = group.State.Crashes;
        for (var index = ~crashes.IndexOf(new(holder, Number: -1)); index < crashes.Count && crashes[index].Holder == holder; index++)
        {
            var number = crashes[index].Number;
            var record = group.State.Records[number];
            group.SetRecord(number, record with { Crashes = record.Crashes.Remove(holder) });
            group.EndHold(number);
        }
    }

    /// <summary>Counts a failure that delays nothing. A series of them raises the alarm.</summary>
    private static void RecordInterruption(this GroupEditor group, int number, string error)
    {
        var record = group.State.Records[number];
        var count = group.Now - record.RunsFrom < HealthyRun ? (record.Failure?.Count ?? 0) + 1 : 1;
        group.SetFailure(number, count, error, backoff: TimeSpan.Zero);
    }

    private static void RecordCrash(this GroupEditor group, int number, PartitionRecord record, TimeSpan runTime)
    {
        var holder = group.State.Members[record.Owner!.Value].Holder;
        var crashes = CrashLoop.AddCrash(record.Crashes, holder, runTime);
        var backoff = CrashLoop.GetBackoff(crashes.Count, runTime);
        group.SetRecord(number, record with
        {
            Crashes = crashes,
            CrashedAfter = Durations.Min(runTime - group.Table.State.Processes[holder].Lifetime, CrashLoop.MaxSpacing),
            HeldUntil = backoff > TimeSpan.Zero ? group.Now + backoff : null,
        });
    }

    private static void EndHold(this GroupEditor group, int number) =>
        group.Move(number, group.State.Records[number] with { HeldUntil = null }, Revocation.Rebalance);

    private static void EndStay(this GroupEditor group, int number)
    {
        var record = group.State.Records[number];
        group.SetRecord(number, record with { LeavesAt = null });
        if (record.IsAtTarget && group.State.Stuck.Contains(number)) group.PassOn(number);
        else if (group.FailsBack) group.FailBack(number, Revocation.Failback);
    }

    private static void RecordProgress(this GroupEditor group, int number, PartitionRecord record)
    {
        if (!record.IsAtTarget) return;     // the report has crossed a move, and says nothing about the next owner

        var stay = Stay.GetDelay(record.Returns + 1);
        group.SetRecord(number, record with
        {
            Failure = null,
            HasOneTry = false,
            Returns = record.Fallback is null ? 0 : record.Returns,
            LeavesAt = record.Fallback is not null && group.FailsBack ? record.LeavesAt ?? group.Now + stay : null,
        });
        if (record.Assignment!.History is not null) group.UpdateAssignment(number, assignment => assignment with { History = null });
    }

    private static void RecordFailure(this GroupEditor group, PartitionReport report)
    {
        group.SetFailure(report.Number, report.Failures, ForeignNames.Clean(report.Error), FailureStreak.GetBackoff(report.Failures));
        if (group.State.Records[report.Number] is { KeepsFailing: true } or { HasOneTry: true }) group.PassOn(report.Number);
    }

    private static void SetFailure(this GroupEditor group, int number, int count, string error, TimeSpan backoff)
    {
        // A lower count shows progress between two reports.
        var record = group.State.Records[number];
        var earlier = record.Failure?.Count < count ? record.Failure : null;
        var (since, date) = (earlier?.Since ?? group.Now, earlier?.SinceDate ?? group.Table.Context.WallClock);
        group.SetRecord(number, record with { Failure = new(count, since, date, Last: group.Now, RetryAt: group.Now + backoff, error) });
    }

    /// <summary>Tries each member except the preferred owner once. The first choice varies between partitions.</summary>
    /// <returns>Null when it is the turn of the preferred owner again.</returns>
    private static Guid? FindNextFallback(GroupState group, int number, PartitionRecord record)
    {
        var preferred = IndexOf(record.PreferredOwner!.Value);
        var readyCount = ~group.Receivers.IndexOf(new(MemberStanding.Draining, Count: -1, Guid.Empty));
        var otherCount = preferred < readyCount ? readyCount - 1 : readyCount;
        if (otherCount == 0) return null;

        // Positions among the others, which leave the preferred owner out.
        var first = (preferred + group.Members[record.PreferredOwner.Value].Share.IndexOf(new(record.Order, number))) % otherCount;
        if (record.Fallback is not { } fallback) return GetOther(first);

        var index = IndexOf(fallback);
        var next = (index < preferred ? index + 1 : index) % otherCount;
        return next == first ? null : GetOther(next);

        int IndexOf(Guid id) => group.Receivers.IndexOf(new(group.Members[id].Standing, group.Members[id].Share.Count, id));

        Guid GetOther(int position) => group.Receivers[position < preferred ? position : position + 1].Id;
    }
}
