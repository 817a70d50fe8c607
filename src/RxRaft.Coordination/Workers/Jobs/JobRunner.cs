using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>The work on the partition of a job: it carries out what the <see cref="JobState"/> in the cluster says.</summary>
/// <remarks>An exception of the job ends this work. Its supervisor starts it again, here or elsewhere, but never twice at a time.</remarks>
internal sealed class JobRunner(
    string group, JobSchedule schedule, Func<JobRun, CancellationToken, Task> execute, WorkerServices services, TimeProvider time)
{
    /// <summary>The plan is then made again, in case the cluster's wall clock was wrong.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    private readonly string name = JobState.GetName(group);

    /// <summary>Outlasts a lost lease, so that an outage of the cluster does not repeat work that is done.</summary>
    private WorkerCommand.CompleteJob? unreported;

    /// <summary>Whether the latest call of <see cref="RunAsync"/> has done more than to repeat an occurrence.</summary>
    public bool HasMadeProgress { get; private set; }

    public async Task RunAsync(OwnedPartition partition, CancellationToken stop)
    {
        HasMadeProgress = false;
        var owner = new JobOwner(new(group, partition.Owner.Id), partition.FencingToken);
        while (true)
        {
            if (unreported is not null) await ProposeAsync(unreported, stop).ConfigureAwait(false);
            unreported = null;

            var (job, now) = (await ProposeAsync(new WorkerCommand.ReadJob(group), stop).ConfigureAwait(false))!;
            var isAccepted = job is null or { Phase: JobPhase.Waiting }
                ? await TryWaitAsync(owner, job, now, stop).ConfigureAwait(false)
                : await TryRunAsync(owner, job, now, stop).ConfigureAwait(false);
            if (isAccepted) HasMadeProgress = true;
            else await Task.Delay(WorkerSchedule.RetryBackoff, time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Tells the cluster the next occurrence if it has another one, and waits until that is due.</summary>
    private async Task<bool> TryWaitAsync(JobOwner owner, JobState? job, DateTimeOffset now, CancellationToken stop)
    {
        var next = job?.Next <= now ? job.Next : schedule.GetNext(job?.GetPlanStart(now) ?? now);       // the timer may be late
        var isPlanned = (job?.Schedule, job?.Next) == (schedule.Text, next)
            || await ProposeAsync(new WorkerCommand.PlanJob(owner, schedule.Text, next), stop).ConfigureAwait(false) is not null;
        if (!isPlanned) return false;

        await services.Observe(WorkersPart.IsJobWaiting, group, isTemporary: _ => true)
            .TakeUntil(Observable.Timer(MaxWait, services.Scheduler))
            .Any(isWaiting => !isWaiting)
            .ToTask(stop).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> TryRunAsync(JobOwner owner, JobState job, DateTimeOffset now, CancellationToken stop)
    {
        var occurrence = job.Attempt is null ? schedule.GetLatest(job.Next, now) : job.Next;
        var start = new WorkerCommand.StartJob(owner, occurrence, schedule.GetMaxDuration(occurrence));
        if (await ProposeAsync(start, stop).ConfigureAwait(false) is not { Job.Attempt: { } attempt }) return false;

        if (occurrence != job.Next) services.Logger.OccurrencesMissed(name, job.Next, occurrence);
        services.Logger.JobStarted(name, attempt.Number, occurrence, attempt.Token);
        stop.ThrowIfCancellationRequested();
        await execute(new(occurrence, attempt.Token, attempt.Number, job.Last?.Occurrence), stop).ConfigureAwait(false);

        // A loop that tests its token returns without an exception, and leaves work undone.
        stop.ThrowIfCancellationRequested();
        unreported = new(owner, occurrence, schedule.GetNext(occurrence));
        services.Logger.JobCompleted(name, occurrence);
        return true;
    }

    /// <summary>Repeats a command until it is answered. A problem of the cluster must not count as a failure of the job.</summary>
    private async Task<JobView?> ProposeAsync(WorkerCommand command, CancellationToken stop)
    {
        while (true)
            try
            {
                // The token ends only the wait: a completion should arrive also if the host is stopping.
                var proposal = services.Client.ProposeInternalAsync(command, CancellationToken.None);
                var result = await proposal.WaitAsync(stop).ConfigureAwait(false);
                await Task.Yield();     // the job must not run on a thread of the node or its client
                return result.Problem.Case is string problem ? throw new InvalidOperationException(problem) : result.Job;
            }
            catch (Exception delay) when (delay is RaftRequestException or ResultLostException)
            {
                await Task.Delay(WorkerSchedule.RetryBackoff, time, stop).ConfigureAwait(false);
            }
    }
}
