using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>The work on the partition of a job: it carries out what the <see cref="JobState"/> in the cluster says.</summary>
/// <remarks>An exception of the job ends this work. Its supervisor starts it again, here or elsewhere, but never twice at a time.</remarks>
internal sealed class JobRunner(
    string group, JobSchedule schedule, Func<JobRun, WorkContext, CancellationToken, Task> execute, WorkerServices services,
    TimeProvider time)
{
    /// <summary>The plan is then made again, in case the cluster's wall clock was wrong.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    private readonly string name = JobState.GetName(group);

    /// <summary>Outlasts a lost lease, so that an outage of the cluster does not repeat work that is done.</summary>
    private WorkerCommand.CompleteJob? unreported;

    /// <remarks>Only a completed occurrence, or the wait for the next, is progress. So a late failure counts too.</remarks>
    public async Task RunAsync(OwnedPartition partition, WorkContext context, CancellationToken stop)
    {
        var owner = new JobOwner(new(group, partition.Owner.Id), services.Leases.Holder, partition.FencingToken);
        while (true)
        {
            var command = unreported ?? (WorkerCommand)new WorkerCommand.ReadJob(group);
            var (job, now) = (await ProposeAsync(command, stop).ConfigureAwait(false))!;
            unreported = null;
            var isAccepted = job is null or { Phase: JobPhase.Waiting }
                ? await TryWaitAsync(owner, job, now, context, stop).ConfigureAwait(false)
                : await TryRunAsync(owner, job, now, context, stop).ConfigureAwait(false);
            if (!isAccepted) await Task.Delay(PartClient.RetryBackoff, time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Tells the cluster the next occurrence if it has another one, and waits until that is due.</summary>
    private async Task<bool> TryWaitAsync(JobOwner owner, JobState? job, DateTimeOffset now, WorkContext context, CancellationToken stop)
    {
        var next = job?.Next <= now ? job.Next : schedule.GetNext(job?.GetPlanStart(now) ?? now);       // the timer may be late
        var isPlanned = (job?.Schedule, job?.Next) == (schedule.Text, next)
            || await ProposeAsync(new WorkerCommand.PlanJob(owner, schedule.Text, next), stop).ConfigureAwait(false) is not null;
        if (!isPlanned) return false;

        context.ReportProgress();
        await services.Observe(WorkersPart.IsJobWaiting, group)
            .TakeUntil(Observable.Timer(MaxWait, services.Scheduler))
            .Any(isWaiting => !isWaiting)
            .ToTask(stop).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> TryRunAsync(JobOwner owner, JobState job, DateTimeOffset now, WorkContext context, CancellationToken stop)
    {
        var occurrence = job.Attempt is null ? schedule.GetLatest(job.Next, now) : job.Next;
        var start = new WorkerCommand.StartJob(owner, occurrence, schedule.GetMaxDuration(occurrence));
        if (await ProposeAsync(start, stop).ConfigureAwait(false) is not { Job.Attempt: { } attempt }) return false;

        if (occurrence != job.Next) services.Logger.OccurrencesMissed(name, job.Next, occurrence);
        services.Logger.JobStarted(name, attempt.Number, occurrence, attempt.Token);
        stop.ThrowIfCancellationRequested();

        // What an attempt reports only restarts its progress timeout: it may still fail at its last step.
        var attemptContext = new WorkContext(attempt.Token, onFirstProgress: null, context.Abort);
        await execute(new(occurrence, attempt.Token, attempt.Number, job.Last?.Occurrence), attemptContext, stop).ConfigureAwait(false);

        // A loop that tests its token returns without an exception, and leaves work undone.
        stop.ThrowIfCancellationRequested();
        if (attemptContext.IsAborted) throw new OperationCanceledException();

        unreported = new(owner, occurrence, schedule.GetNext(occurrence));
        context.ReportProgress();
        services.Logger.JobCompleted(name, occurrence);
        return true;
    }

    /// <summary>Repeats a command until it is answered. A problem of the cluster must not count as a failure of the job.</summary>
    private async Task<JobView?> ProposeAsync(WorkerCommand command, CancellationToken stop)
    {
        var result = await services.Cluster.Propose(command).RetryRequests(services.Scheduler).ToTask(stop).ConfigureAwait(false);
        await Task.Yield();     // the job must not run on the thread that renews the lease
        return result.Problem.Case is string problem ? throw new InvalidOperationException(problem) : result.Job;
    }
}
