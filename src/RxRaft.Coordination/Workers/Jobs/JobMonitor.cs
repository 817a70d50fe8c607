using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Derives the alarms of jobs from the replicated state.</summary>
internal static class JobMonitor
{
    private const int MaxNamedJobs = 3;

    /// <summary>Returns the message of the alarm; null if no job is overdue.</summary>
    public static string? DescribeOverdue(WorkerTable table) => Describe(table, job => job.IsOverdue, job =>
        $"was due at {Dates.Format(job.FirstOpen ?? job.Cursor)}, "
        + (job.Current?.Attempt is not { } attempt
            ? "and has not started: start a process that has it, restart one whose earlier attempt hangs, or run rxraft jobs remove"
            : job.IsDue ? "and waits for a process to repeat it: start one that has the job, if none is running"
            : $"and has not completed: see the log of {attempt.Process}"));

    /// <summary>Returns the message of the alarm; null if no job is failing.</summary>
    public static string? DescribeFailing(WorkerTable table) => Describe(table, job => job.IsFailing, job =>
        job.Failures is { } failures && failures.NeedsAlarm()
            ? $"has been failing since {Dates.Format(failures.Since)}, last with {failures.Error}"
                + (failures.HasGivenUp ? ", and has given up an occurrence" : "") + ": see rxraft jobs history"
            : $"has skipped {Dates.Format(job.TooLate!.Value)}, because it could not start within its StartingDeadline: "
                + "catch up with rxraft jobs run, or accept the loss with rxraft jobs skip");

    private static string? Describe(WorkerTable table, Func<JobState, bool> hasProblem, Func<JobState, string> describe)
    {
        var jobs = table.Jobs.Where(job => hasProblem(job.Value)).ToList();
        var named = jobs.Take(MaxNamedJobs).Select(job => $"The job '{JobState.GetName(job.Key)}' {describe(job.Value)}");
        var more = jobs.Count > MaxNamedJobs ? $". 'rxraft jobs' shows {jobs.Count - MaxNamedJobs} more such jobs" : "";
        return jobs is [] ? null : string.Join(". ", named) + more;
    }
}
