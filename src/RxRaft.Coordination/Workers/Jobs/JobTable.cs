using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Turns the commands for jobs into inputs of their reducers, and carries out their effects.</summary>
internal static class JobTable
{
    private const int MaxJobs = 1_000;

    /// <returns>A result without an answer if the process does not own the job.</returns>
    public static WorkerResult Advance(WorkerEditor table, WorkerCommand.AdvanceJob advance)
    {
        var (group, holder) = (advance.Owner.Member.Group, advance.Owner.Holder);
        if (FindOwner(table.State, advance.Owner) is not { } lease) return WorkerResult.Done;
        if (advance.Definition is null || advance.Definition.FindProblem() is not null) return new("The definition of the job is invalid");

        if (!table.State.Jobs.ContainsKey(group))
        {
            if (table.State.Jobs.Count >= MaxJobs)
                return new($"The cluster has its maximum of {MaxJobs} jobs: remove old ones with rxraft jobs remove");

            var start = table.Context.WallClock - Clamp(advance.Uptime);
            table.State = Replace(table.State, group, JobState.Declare(advance.Definition, start));
        }

        var ready = new JobInput.Ready(holder, lease.Process, table.IssueToken(), advance.Definition, advance.Calendar);
        var effects = table.Step(group, ready);
        return Answer(table, group, effects, isOwner: true);
    }

    public static WorkerResult End(WorkerEditor table, WorkerCommand.EndAttempt end)
    {
        if (end is not { Group: { } group, Attempt: { } report } || !Enum.IsDefined(report.Outcome) || !table.State.Jobs.ContainsKey(group))
            return WorkerResult.Done;

        var clean = report with { Duration = Clamp(report.Duration), Error = ForeignNames.Clean(report.Error) };
        var isUnhealthy = table.FindGroup(group)?.GetRecord(0).Assignment?.Revocation == Revocation.Unhealthy;
        var effects = table.Step(group, new JobInput.Ended(end.Holder, clean, isUnhealthy));
        return Answer(table, group, effects, isOwner: false);
    }

    public static WorkerResult Control(WorkerEditor table, WorkerCommand.ControlJob control)
    {
        if (!table.State.Jobs.ContainsKey(control.Group)) return new(DescribeMissing(JobState.GetName(control.Group)));

        var effects = table.Step(control.Group, new JobInput.Requested(control.Action, ForeignNames.Clean(control.Author)));
        return effects.OfType<JobEffect.Refuse>().FirstOrDefault() is { } refusal
            ? new($"The job '{JobState.GetName(control.Group)}' {refusal.Problem}")
            : WorkerResult.Done;
    }

    /// <remarks>A process that has the job would declare it again at once.</remarks>
    public static WorkerResult Remove(WorkerEditor table, string group)
    {
        var name = JobState.GetName(group);
        if (!table.State.Jobs.ContainsKey(group)) return new(DescribeMissing(name));
        if (table.FindGroup(group)?.Members.Values.FirstOrDefault() is { } member)
            return new($"{table.Leases.Entries[table.State.GetLease(member)].Process} still has the job '{name}': "
                + "deploy a release without it first, or run rxraft jobs pause");

        table.State = Replace(table.State, group, job: null);
        if (table.FindGroup(group) is { } abandoned) table.Edit(group).State = abandoned with { KeptUntil = default };
        return WorkerResult.Done;
    }

    public static WorkerResult Review(WorkerEditor table)
    {
        foreach (var review in table.State.JobReviews.TakeWhile(review => review.Time <= table.Context.WallClock))
            table.Step(review.Group, new JobInput.Tick());
        return WorkerResult.Done;
    }

    public static WorkerTable Restore(WorkerTable table, bool isClone, ApplyContext context)
    {
        var restored = new JobInput.Restored(isClone, YieldsToLater: context.HasLibraryLevel(2));
        return table.Jobs.Aggregate(table, (current, job) => Replace(current, job.Key, job.Value.Step(restored, job.Value.Clock).State));
    }

    /// <summary>Tells the job of a group, if it is one, that an ownership has ended.</summary>
    public static void LoseOwner(WorkerEditor table, string group, bool hasCrashed)
    {
        if (table.HasRunningJob(group)) table.Step(group, new JobInput.OwnerLost(hasCrashed));
    }

    /// <summary>Tells the job of a group, if it is one, that a process lives.</summary>
    public static void TakeBackCrashes(WorkerEditor table, string group, Guid holder)
    {
        if (table.State.Jobs.GetValueOrDefault(group)?.Failures?.Crashes.Contains(holder) == true)
            table.Step(group, new JobInput.Returned(holder));
    }

    public static string DescribeMissing(string name) => $"There is no job '{ForeignNames.Clean(name)}': rxraft jobs lists them";

    private static Seq<JobEffect> Step(this WorkerEditor table, string group, JobInput input)
    {
        var (job, effects) = table.State.Jobs[group].Step(input, table.Context.WallClock);
        table.State = Replace(table.State, group, job);

        // Both happen only to a job that was running, and so has an owner.
        if (effects.Exists(effect => effect is JobEffect.Move)) table.Edit(group).PassOn(number: 0);
        if (effects.Exists(effect => effect is JobEffect.Cancel)) table.Edit(group).Revoke(number: 0, Revocation.Operator);
        if (effects.Exists(effect => effect is JobEffect.CheckOwner)) table.NotifyOwner(group);
        return effects;
    }

    private static void NotifyOwner(this WorkerEditor table, string group)
    {
        if (table.FindGroup(group) is { } own && own.GetRecord(0).Owner is { } owner) table.Notify(own.Members[owner].Holder);
    }

    /// <param name="isOwner">Whether the owner asks. It gets any running attempt, because its first answer may have been lost.</param>
    private static WorkerResult Answer(WorkerEditor table, string group, Seq<JobEffect> effects, bool isOwner)
    {
        var job = table.State.Jobs[group];
        var run = isOwner && job.IsRunning ? job.Current : null;
        var recorded = effects.OfType<JobEffect.Recorded>().Select(one => one.Record);
        return WorkerResult.Done with { Job = new(job.GetPosition(), run, job.LastCompleted, new(recorded)) };
    }

    private static TimeSpan Clamp(TimeSpan duration) => Durations.Min(Durations.Max(duration, TimeSpan.Zero), JobDefinition.MaxTime);

    /// <summary>Returns the lease of a member that owns its job, and may keep it; otherwise null.</summary>
    private static LeaseEntry? FindOwner(WorkerTable table, JobOwner owner) =>
        owner.Member.Group?.StartsWith(JobState.GroupPrefix, StringComparison.Ordinal) == true
        && table.Find(owner.Member) is { } member && member.Holder == owner.Holder
        && table.Groups[owner.Member.Group].GetRecord(0) is { Assignment: { Revocation: null } assignment } record
        && (record.Owner, assignment.Token) == (owner.Member.Id, owner.Token)
        && table.Leases.Entries[table.GetLease(member)] is { IsRevoked: false } lease
            ? lease
            : null;

    /// <param name="job">Null to remove it.</param>
    private static WorkerTable Replace(WorkerTable table, string group, JobState? job)
    {
        var (before, after) = (table.Jobs.GetValueOrDefault(group)?.NextReview, job?.NextReview);
        var others = before is { } old ? table.JobReviews.Remove(new(old, group)) : table.JobReviews;
        return table with
        {
            Jobs = job is null ? table.Jobs.Remove(group) : table.Jobs.SetItem(group, job),
            JobReviews = after is { } next && next != Dates.Never ? others.Add(new(next, group)) : others,
        };
    }
}
