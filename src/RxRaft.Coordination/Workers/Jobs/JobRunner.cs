using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>The work on the partition of a job. It brings the calendar, makes attempts and reports them. The cluster decides.</summary>
/// <param name="execute">Calls the application's job.</param>
internal sealed class JobRunner(
    string group, JobSchedule schedule, JobDefinition definition, Func<JobContext, CancellationToken, Task> execute,
    WorkerServices services, IProcessEnvironment process)
{
    /// <summary>The owner then asks again, in case the cluster's wall clock was wrong and has been set back.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    /// <summary>Enough for a failover. For this long, an owner that has to go keeps the job, so that its report arrives first.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(3);

    private readonly string name = JobState.GetName(group);
    private readonly Lock gate = new();
    private DateTimeOffset hostStart;
    private bool isClosed;

    /// <summary>Set before the hosted services stop. The token of the attempt is cancelled on another thread, and may be later.</summary>
    private volatile bool isGracePeriodOver;

    /// <summary>Completes when the latest attempt has returned.</summary>
    private Task attempt = Task.CompletedTask;

    /// <summary>Outlasts a lost lease, so that an outage of the cluster does not repeat work that is done.</summary>
    private Task<JobAnswer?> report = Task.FromResult<JobAnswer?>(null);

    /// <summary>Notes the time from which a new job counts, and logs its first occurrences.</summary>
    public void Open()
    {
        var next = hostStart = process.WallClock;
        var times = Enumerable.Range(0, 3)
            .Select(_ => next = next == Dates.Never ? next : schedule.GetNext(next))
            .Select(one => TextFormat.Invariant($"{TimeZoneInfo.ConvertTime(one, schedule.Zone):ddd yyyy-MM-dd HH:mm:ss zzz}"));
        var text = string.Join(", ", times);
        services.Logger.JobScheduled(name, definition.Cron, definition.TimeZone, text);
    }

    /// <summary>Starts no further attempts, and waits for a running one. Never fails.</summary>
    /// <param name="shutdownTimeout">Ends the grace period early.</param>
    public async Task CloseAsync(TimeSpan gracePeriod, CancellationToken shutdownTimeout)
    {
        Task running;
        lock (gate) (isClosed, running) = (true, attempt);
        if (running.IsCompleted) return;

        services.Logger.JobDelaysShutdown(name, gracePeriod);
        await running.WaitAsync(gracePeriod, process.Time, shutdownTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        isGracePeriodOver = true;
    }

    public async Task RunAsync(Guid member, WorkContext context, CancellationToken stop)
    {
        var owner = new JobOwner(new(group, member), services.Leases.Holder, context.FencingToken);
        await report.WaitAsync(stop).ConfigureAwait(false);
        for (JobPosition? position = null; !Volatile.Read(ref isClosed);)
        {
            var advance = new WorkerCommand.AdvanceJob(owner, definition, process.WallClock - hostStart, CreateCalendar(position));
            var answer = await Propose(advance).ToTask(stop).ConfigureAwait(false);
            await Task.Yield();     // the job must not run on the thread that all jobs of this process share
            if (answer is not null) context.ReportProgress();
            if (answer?.CreateRun() is { } run) answer = await AttemptAsync(run, answer.Run!.Error, context, stop).ConfigureAwait(false);

            position = await WaitUntilNeeded(answer?.Position).ToTask(stop).ConfigureAwait(false);
            await Task.Yield();
        }
    }

    private JobCalendar? CreateCalendar(JobPosition? position) =>
        position is null ? null
        : position.Definition.HasScheduleOf(definition) ? new AlignedSchedule(schedule, position).CreateCalendar()
        : ScheduleChange.CreateCalendar(position, schedule);

    /// <summary>Emits once: the position for the next calendar, or null if the owner has to ask for one.</summary>
    /// <param name="known">Null if the cluster no longer takes this process for the owner. The cancellation is then on its way.</param>
    private IObservable<JobPosition?> WaitUntilNeeded(JobPosition? known) =>
        known is null ? Observable.Timer(RequestRetries.RetryBackoff, services.Scheduler).Select(JobPosition? (_) => null)
        : known.IsDue || known.Definition != definition ? Observable.Return(known)
        : services.Observe(WorkerQueries.DueNotices, group)
            .Select(notice => notice.Position)
            .Where(position => position?.Version > known.Version)
            .TakeUntil(Observable.Timer(MaxWait, services.MonitorScheduler))
            .FirstOrDefaultAsync();

    private async Task<JobAnswer?> AttemptAsync(JobContext run, string? lastFailure, WorkContext context, CancellationToken stop)
    {
        var returned = new TaskCompletionSource();
        lock (gate)
        {
            // When this process has released the job, the cluster takes the attempt for interrupted.
            if (isClosed || stop.IsCancellationRequested) return null;

            attempt = returned.Task;
        }

        services.Logger.JobStarted(name, run.Attempt, run.Occurrence, run.FencingToken, lastFailure ?? "none");
        var outcome = await ExecuteAsync(run, context, stop).ConfigureAwait(false);
        report = Propose(new WorkerCommand.EndAttempt(group, services.Leases.Holder, outcome))
            .Catch(Observable.Return<JobAnswer?>(null))     // the node or the client has ended
            .ToTask(CancellationToken.None);
        returned.SetResult();

        Task arrival = report;
        await arrival.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var timeout = context.Lease.IsHeld() ? ReportTimeout : TimeSpan.Zero;
        await arrival.WaitAsync(timeout, process.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        return await report.ConfigureAwait(false);
    }

    private async Task<AttemptReport> ExecuteAsync(JobContext run, WorkContext context, CancellationToken stop)
    {
        var (activity, clock) = (JobTelemetry.Begin(name, run), services.Scheduler.StartStopwatch());
        string? abortCause = null;
        Exception? thrown = null;

        // An ownership can last for months, and its token would keep the callbacks of all attempts.
        var cancellation = new LeaseTokenSource(context.Lease.ForCommands);     // never disposed, because the job may keep its token
        var link = stop.Register(() => LostTokens.CancelAndIgnoreFailures(cancellation));
        try
        {
            // What an attempt reports only restarts its progress timeout: it may still fail at its last step.
            run.OnAbort = Abort;
            using var scope = new LeaseScope(context.Lease.ForCommands);        // what outlives the attempt no longer belongs to the job
            await execute(run, cancellation.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            thrown = failure;
        }

        // A loop that tests its token returns without an exception, and leaves work undone. A shutdown can cause any exception.
        var outcome = run.IsMarkedCompleted ? AttemptOutcome.Completed
            : abortCause is not null ? AttemptOutcome.Failed
            : stop.IsCancellationRequested || isGracePeriodOver ? AttemptOutcome.Interrupted
            : thrown is null ? AttemptOutcome.Completed
            : Volatile.Read(ref isClosed) ? AttemptOutcome.Interrupted
            : AttemptOutcome.Failed;

        // The occurrence may be repeated, so what this attempt has left running must end.
        if (outcome != AttemptOutcome.Completed) LostTokens.CancelAndIgnoreFailures(cancellation);
        link.Unregister();

        var error = outcome == AttemptOutcome.Failed ? abortCause ?? thrown!.GetType().Name : "";
        var ended = new AttemptReport(run.FencingToken, outcome, clock.Elapsed, error);
        services.Jobs.End(name, activity, ended);
        services.Logger.Write(name, run, ended, thrown);
        return ended;

        // The supervisor of the partition cancels the token, and notices if the attempt ignores that.
        void Abort(string cause, Exception failure)
        {
            if (stop.IsCancellationRequested) return;

            abortCause = cause;
            context.Abort(cause, failure);
        }
    }

    /// <summary>Repeats a command until it is answered. A problem of the cluster must not count as a failure of the job.</summary>
    private IObservable<JobAnswer?> Propose(WorkerCommand command) => services.Cluster.Propose(command)
        .RetryRequests(services.Scheduler)
        .Select(result => result.Problem.Case is string problem ? throw new InvalidOperationException(problem) : result.Job)
        .Do(answer =>
        {
            foreach (var record in answer?.Recorded.Filter(one => one.Outcome != JobOutcome.Completed) ?? default)
                services.Threads.Run(() => services.Logger.Write(name, record));
        });
}
