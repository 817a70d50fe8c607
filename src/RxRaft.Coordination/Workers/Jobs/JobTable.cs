using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Applies the commands for jobs to a <see cref="WorkerTable"/>, and describes its jobs for operators.</summary>
internal static class JobTable
{
    private const int MaxJobs = 1_000, MaxNamedJobs = 3;

    public static (WorkerTable, WorkerResult) Read(WorkerTable table, string group, DateTimeOffset now) =>
        (table, WorkerResult.Done with { Job = new(table.Jobs.GetValueOrDefault(group), now) });

    public static (WorkerTable, WorkerResult) Plan(WorkerTable table, WorkerCommand.PlanJob plan, DateTimeOffset now)
    {
        var (group, schedule) = (plan.Owner.Member.Group, ForeignNames.Clean(plan.Schedule));
        if (FindOwner(table, plan.Owner) is null) return (table, WorkerResult.Done);

        var job = table.Jobs.GetValueOrDefault(group);
        return job is null && table.Jobs.Count >= MaxJobs
            ? (table, new($"The cluster has its maximum of {MaxJobs} jobs: remove old ones with rxraft forget-job"))
            : Set(table, group, job?.Plan(schedule, plan.Next, now) ?? new(schedule, plan.Next), now);
    }

    /// <returns>A result without a job if the attempt must not start.</returns>
    public static (WorkerTable, WorkerResult) Start(WorkerTable table, WorkerCommand.StartJob start, DateTimeOffset now)
    {
        var group = start.Owner.Member.Group;
        var job = table.Jobs.GetValueOrDefault(group);
        if (FindOwner(table, start.Owner) is not { } lease || job?.CanStart(start.Occurrence, now) != true)
            return (table, WorkerResult.Done);

        var leases = table.Leases with { LastToken = table.Leases.LastToken + 1 };
        return Set(table with { Leases = leases }, group, job.Start(start, leases.LastToken, lease.Process, now), now);
    }

    public static (WorkerTable, WorkerResult) Complete(WorkerTable table, WorkerCommand.CompleteJob done, DateTimeOffset now) =>
        table.Jobs.GetValueOrDefault(done.Owner.Member.Group) is { } job
            ? Set(table, done.Owner.Member.Group, job.Complete(done, now), now)
            : Read(table, done.Owner.Member.Group, now);

    /// <remarks>It revokes the partition. An owner whose attempt hangs would otherwise never add the job again.</remarks>
    public static WorkerResult Forget(WorkerEditor table, string group)
    {
        if (table.State.Jobs.GetValueOrDefault(group) is not { } job)
            return new($"There is no job '{ForeignNames.Clean(JobState.GetName(group))}': rxraft parts lists them");

        table.State = Replace(table.State, group, job: null);
        if (job.Attempt is not null && table.FindGroup(group) is not null) table.Edit(group).Revoke(number: 0, Revocation.Operator);
        return WorkerResult.Done;
    }

    public static WorkerTable Review(WorkerTable table, DateTimeOffset now) => table.JobReviews
        .TakeWhile(review => review.Time <= now)
        .Aggregate(table, (current, review) => Replace(current, review.Group, current.Jobs[review.Group].Review(now)));

    public static PartTable Describe(WorkerTable table) => new(
        "jobs", ["name", "schedule", "state", "next run", "last run", "took", "process"],
        from entry in table.Jobs
        let job = entry.Value
        let took = job.Last is { } last ? TextFormat.Invariant($"{last.Duration.TotalSeconds:0.0} s") : "-"
        let process = job.Attempt?.Process ?? job.Last?.Process ?? "-"
        select (string[])
            [JobState.GetName(entry.Key), job.Schedule, DescribeState(job), Format(job.Next), Format(job.Last?.Occurrence), took, process]);

    /// <summary>Returns the message of the alarm; null if no job is overdue.</summary>
    public static string? DescribeOverdue(WorkerTable table)
    {
        var overdue = table.Jobs.Where(job => job.Value.Phase == JobPhase.Overdue).ToList();
        var more = overdue.Count > MaxNamedJobs ? $". 'rxraft parts' shows {overdue.Count - MaxNamedJobs} more such jobs" : "";
        return overdue is [] ? null : string.Join(". ", overdue.Take(MaxNamedJobs).Select(job => DescribeOne(job.Key, job.Value))) + more;

        static string DescribeOne(string group, JobState job) => $"The job '{JobState.GetName(group)}' was due at {Format(job.Next)}, "
            + (job.Attempt is { } attempt
                ? $"and has not completed: see the log of {attempt.Process}"
                : "and has not started: start a process that has it, or run rxraft forget-job");
    }

    private static string DescribeState(JobState job) =>
        $"{job.Phase}".ToLowerInvariant() + (job.Attempt is { } attempt ? $", attempt {attempt.Number}" : "");

    private static string Format(DateTimeOffset? date) => date is null ? "-" : TextFormat.Invariant($"{date:u}");

    /// <summary>Returns the lease of a member that owns its job, and may keep it; otherwise null.</summary>
    private static LeaseEntry? FindOwner(WorkerTable table, JobOwner owner) =>
        owner.Member.Group.StartsWith(JobState.GroupPrefix, StringComparison.Ordinal)
        && table.Find(owner.Member) is { } member && member.Holder == owner.Holder
        && table.Groups[owner.Member.Group].GetRecord(0) is { Assignment: { Revocation: null } assignment } record
        && (record.Owner, assignment.Token) == (owner.Member.Id, owner.Token)
        && table.Leases.Entries[table.GetLease(member)] is { IsRevoked: false } lease
            ? lease
            : null;

    private static (WorkerTable, WorkerResult) Set(WorkerTable table, string group, JobState job, DateTimeOffset now) =>
        Read(Replace(table, group, job), group, now);

    /// <param name="job">Null to remove it.</param>
    private static WorkerTable Replace(WorkerTable table, string group, JobState? job)
    {
        var (before, after) = (table.Jobs.GetValueOrDefault(group)?.NextReview, job?.NextReview);
        var others = before is { } old ? table.JobReviews.Remove(new(old, group)) : table.JobReviews;
        return table with
        {
            Jobs = job is null ? table.Jobs.Remove(group) : table.Jobs.SetItem(group, job),
            JobReviews = after is { } next && next != DateTimeOffset.MaxValue ? others.Add(new(next, group)) : others,
        };
    }
}
