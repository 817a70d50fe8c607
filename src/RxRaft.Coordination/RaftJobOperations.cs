using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>What operators can do with jobs, as <c>rxraft jobs</c> does. Nothing here checks permissions: the caller must.</summary>
public static class RaftJobOperations
{
    /// <summary>An operator can type any date, but the calculations of a schedule overflow near the last one.</summary>
    private const int MaxYear = 2_400;

    /// <summary>Returns all jobs in the order of their names. The read is linearizable.</summary>
    /// <param name="operations">The operations of any node.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public static async Task<IReadOnlyList<JobStatus>> GetJobsAsync(
        this RaftOperations operations, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(operations);
        await operations.WaitUntilCurrentAsync(cancellationToken).ConfigureAwait(false);
        return [.. GetJobs(operations.Node)];
    }

    /// <summary>Runs a job now, even if it is paused. If an occurrence is waiting for a retry, that occurrence gets the attempt.</summary>
    /// <param name="operations">The operations of any node.</param>
    /// <param name="name">The name that was passed to <c>AddJob</c>.</param>
    /// <param name="author">The operator's name. The history shows it for manual executions and for skipped occurrences.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The request has failed, there is no such job, or it is running.</exception>
    /// <remarks>Does not wait for the execution. If the execution completes, an earlier occurrence that still waits is skipped.</remarks>
    public static Task RunJobAsync(
        this RaftOperations operations, string name, string author, CancellationToken cancellationToken = default) =>
        ControlAsync(operations, name, new JobAction.Run(), author, cancellationToken);

    /// <summary>Pauses a job until it is resumed. A running attempt continues. Occurrences during the pause are skipped.</summary>
    /// <inheritdoc cref="RunJobAsync" path="/param"/>
    /// <exception cref="RaftRequestException">The request has failed, or there is no such job.</exception>
    public static Task PauseJobAsync(
        this RaftOperations operations, string name, string author, CancellationToken cancellationToken = default) =>
        ControlAsync(operations, name, new JobAction.Pause(), author, cancellationToken);

    /// <summary>Resumes a paused job. The job continues with an occurrence that it had begun, or else with the next occurrence.</summary>
    /// <inheritdoc cref="RunJobAsync" path="/param"/>
    /// <exception cref="RaftRequestException">The request has failed, or there is no such job.</exception>
    public static Task ResumeJobAsync(
        this RaftOperations operations, string name, string author, CancellationToken cancellationToken = default) =>
        ControlAsync(operations, name, new JobAction.Resume(), author, cancellationToken);

    /// <summary>Skips one occurrence of a job, and cancels its attempt if it has one. Other occurrences are not affected.</summary>
    /// <param name="operations">The operations of any node.</param>
    /// <param name="name">The name that was passed to <c>AddJob</c>.</param>
    /// <param name="occurrence">The current or next occurrence. If it was given up or was too late, this only ends the alarm.</param>
    /// <param name="author">The operator's name. The history shows it for manual executions and for skipped occurrences.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The request has failed, the job is unknown, or the occurrence is unknown or done.</exception>
    public static async Task SkipJobAsync(
        this RaftOperations operations, string name, DateTimeOffset occurrence, string author,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(operations);
        await operations.WaitUntilCurrentAsync(cancellationToken).ConfigureAwait(false);
        var job = FindTable(operations.Node)?.Jobs.GetValueOrDefault(GetGroup(name));
        var skip = new JobAction.Skip(occurrence, job is null ? null : CreateCalendarBefore(job, occurrence));
        await ControlAsync(operations, name, skip, author, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Removes a job that no process has any more, with its history and its alarms.</summary>
    /// <param name="operations">The operations of any node.</param>
    /// <param name="name">The name that was passed to <c>AddJob</c>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The request has failed, there is no such job, or a process still has it.</exception>
    public static Task RemoveJobAsync(this RaftOperations operations, string name, CancellationToken cancellationToken = default) =>
        ProposeAsync(operations, new WorkerCommand.RemoveJob(GetGroup(name)), cancellationToken);

    /// <summary>Returns the jobs as far as a node has applied its log.</summary>
    internal static IEnumerable<JobStatus> GetJobs(RaftNode node) =>
        FindTable(node)?.Jobs.Select(job => job.Value.GetStatus(JobState.GetName(job.Key))) ?? [];

    private static WorkerTable? FindTable(RaftNode node) => node.Machines.Find<WorkerTable>()?.LatestState.State;

    /// <returns>Null if the cluster needs none, or this node does not know the zone.</returns>
    private static JobCalendar? CreateCalendarBefore(JobState job, DateTimeOffset occurrence)
    {
        if (job.GetSkipRule() is null || occurrence <= job.Next || occurrence.Year > MaxYear) return null;
        if (JobSchedule.TryParse(job.Definition) is not { } schedule) return null;

        var position = job.GetPosition() with { Clock = occurrence.ToUniversalTime().AddSeconds(-1) };
        return new AlignedSchedule(schedule, position).CreateCalendar();
    }

    private static string GetGroup(string name) => JobState.GroupPrefix + (name ?? throw new ArgumentNullException(nameof(name)));

    private static Task ControlAsync(
        RaftOperations operations, string name, JobAction action, string author, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(author);
        return ProposeAsync(operations, new WorkerCommand.ControlJob(GetGroup(name), action, author), cancellationToken);
    }

    private static async Task ProposeAsync(RaftOperations operations, WorkerCommand command, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(operations);
        var result = await operations.ProposeAsync(command, cancellationToken).ConfigureAwait(false);
        if (result.Problem.Case is string problem) throw new RaftRequestException(RequestFailure.Rejected, problem);
    }
}
