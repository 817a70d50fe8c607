using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>A scheduled job and a singleton service, as in guides/jobs.md.</summary>
internal sealed class Bookkeeping(Shop shop)
{
    private const string Closing = "closing", Sweeper = "sweeper", Operator = "ada";
    private const string Paused = "job is paused", RunByHand = "job is run by hand", Skipped = "occurrence is skipped";
    private const string Removed = "job is removed";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>A lease that expires, a request that times out, a retry in another process, and the next occurrence: 10 s each.</summary>
    private static readonly TimeSpan JobLimit = TimeSpan.FromSeconds(40);

    /// <summary>A node that applies nothing keeps the job until that is overdue (60 s), and its lease has expired (10 s).</summary>
    private static readonly TimeSpan TakeoverLimit = TimeSpan.FromSeconds(80);

    /// <summary>The job is due every 10 s, so the longest runs miss occurrences.</summary>
    private readonly int runSeconds = shop.Choose(1, 4, 13);

    private readonly List<DateTimeOffset> started = [], completed = [];
    private readonly SortedDictionary<DateTimeOffset, JobRecord> records = [];
    private readonly System.Collections.Generic.HashSet<JobRecord> checkedRecords = [];
    private readonly List<string> wishes = [];

    /// <summary>The jobs that wait for the answer to a removal. It may take effect at any time until then.</summary>
    private readonly List<Job> removers = [];

    /// <summary>The records that have come during a removal. Its answer tells whether they continue the earlier ones.</summary>
    private readonly Queue<(JobRecord Record, DateTimeOffset SeenAt)> heldRecords = [];

    private bool mayBePaused;
    private int removals;
    private (JobContext Run, int History)? latest;
    private (int History, DateTimeOffset Start) checkedPeriod;
    private DateTimeOffset? firstUnchecked;
    private TimeSpan completedAt;

    private Store Store => shop.Store;

    private bool IsLate => shop.Swarm.Now - completedAt > TimeSpan.FromSeconds(runSeconds + 12);

    /// <summary>The occurrences follow the cluster's wall clock, also if a majority of the voters agrees on a wrong one.</summary>
    private bool WasWallClockWrong => 2 * WrongClockCount > shop.NodeCount;

    private int WrongClockCount => shop.Swarm.Incidents.Where(one => one.Fault == Faults.WrongClock).DistinctBy(one => one.Process).Count();

    /// <summary>Changes at each loss of data or removal, after which earlier occurrences can come again.</summary>
    /// <remarks>A process that has died without an answer may have removed the job.</remarks>
    private int History => shop.DataLossCount + removals + removers.Count(job => !job.IsAlive);

    private bool IsRemovalPending => removers.Exists(job => job.IsAlive);

    public static void AddTo(Shop shop) => new Bookkeeping(shop).AddRules();

    private void AddRules()
    {
        shop.Register((process, raft) =>
        {
            raft.AddWorkers().Services.AddScoped(CreateRuns);
            if (shop.HasWork(process))
                raft.AddJob<Runs>(Closing, "*/10 * * * * *").AddSingletonService<Runs>(OnLeaseLost.Restart, Sweeper);
        });
        shop.AddJob(_ => true, ObserveAsync);
        shop.AddJob(process => process.IsNode, job => job.RepeatAsync(2, end => SteerAsync(job, end)));
        shop.Add(CreateWish(Paused), CreateWish(RunByHand), CreateWish(Skipped), CreateWish(Removed));
        shop.BecomesIdle = false;
        Store.AddFaults();
        Store.AddFaults([Closing, Sweeper]);

        shop.Swarm
            .Eventually("a singleton service runs", () => Store.IsServed(Sweeper) || IsExcused("service", Sweeper), Shop.RecoveryLimit)
            .Eventually("a job completes", () => IsOnTime() || MayHaveStalledOwner(), JobLimit + TimeSpan.FromSeconds(runSeconds))
            .Eventually("a job leaves a stalled node", IsOnTime, TakeoverLimit + TimeSpan.FromSeconds(runSeconds))
            .HoldsOrIsReported("a service that does not run is reported", () => Store.IsServed(Sweeper) || Store.HangsUnnoticed(Sweeper),
                Sweeper);
        shop.ExpectAlarm(WorkerAlarms.JobOverdue, "a job that does not complete", IsAlarmDue, promptSeconds: 75, WorkerAlarms.JobFailing);
    }

    private Runs CreateRuns(IServiceProvider services) =>
        new(this, new(shop, services, CancellationToken.None), services.GetRequiredService<WorkContext>());

    private void ReportLoss(Job job) => shop.OnLeaseLost(job, "the singleton service");

    private bool IsExcused(string kind, string name) => !Store.CanBeServed(name) || shop.Swarm.MayWaitAfterCrashes($"{kind}:{name}");

    private bool IsOnTime() => !IsLate || IsExcused("job", Closing) || WasWallClockWrong;

    private bool MayHaveStalledOwner() => shop.FindRecent(TimeSpan.Zero).Any(incident =>
        (incident.Fault == Faults.StalledApply || incident.Fault == Faults.FullDisk || incident.Fault == Faults.LowDisk)
        && shop.HasWork(incident.Process));

    private bool IsAlarmDue() => IsLate && latest?.History == History && !IsRemovalPending && !WasWallClockWrong;

    private async Task CloseAsync(Job job, JobContext run, CancellationToken stop)
    {
        started.Add(run.Occurrence);
        if (!Store.WasPaused(job.Process) && !WasWallClockWrong) CheckOrder(run);
        await Store.RunAsync(new(job, Closing, run.FencingToken, stop) { IsSupervised = true, Writes = runSeconds });
        if (stop.IsCancellationRequested) return;

        completed.Add(run.Occurrence);
        completedAt = shop.Swarm.Now;
    }

    private void CheckOrder(JobContext run)
    {
        var before = latest?.History == History && !IsRemovalPending ? latest?.Run : null;
        latest = (run, History);
        shop.Swarm.Assert("only completed runs count", run.LastCompleted is not { } last || completed.Contains(last), $"{run}");
        if (before is null) return;

        var isRepeated = run.Occurrence == before.Occurrence;
        shop.Swarm.Assert("each attempt has a higher number", !isRepeated || run.Attempt > before.Attempt, $"{run} follows {before}");
        shop.Swarm.Assert("each attempt has a higher token", run.FencingToken > before.FencingToken, $"{run} follows {before}");
    }

    private async Task ObserveAsync(Job job)
    {
        using var history = job.Get<RaftWorkers>().ObserveJobHistory(Closing)
            .Subscribe(record => OnRecord(record, job.Get<TimeProvider>().GetUtcNow()), onError: _ => { });
        await job.WaitAsync(seconds: 1e6, job.Stopping);
    }

    private void OnRecord(JobRecord record, DateTimeOffset now)
    {
        heldRecords.Enqueue((record, now));
        CheckHeldRecords();
    }

    private void CheckHeldRecords()
    {
        while (!IsRemovalPending && heldRecords.TryDequeue(out var held)) CheckRecord(held.Record, held.SeenAt);
    }

    /// <summary>Each occurrence ends in exactly one recorded way, and that agrees with what the job has really done.</summary>
    private void CheckRecord(JobRecord record, DateTimeOffset now)
    {
        if (WasWallClockWrong) return;
        if (checkedPeriod.History != History)
        {
            checkedPeriod = (History, WrongClockCount == 0 ? now : DateTimeOffset.MaxValue);
            records.Clear();
            checkedRecords.Clear();
            firstUnchecked = null;
        }

        var (swarm, isDone) = (shop.Swarm, completed.Contains(record.Occurrence));
        swarm.Assert("a completed occurrence was done", record.Outcome != JobOutcome.Completed || isDone, $"{record}");
        swarm.Assert("only a failed occurrence is given up", record.Outcome != JobOutcome.GivenUp || record.Error is not null, $"{record}");
        if (record.IsManual) return;

        var hasRun = record is { Outcome: JobOutcome.Skipped, Reason: not JobReason.Operator } && started.Exists(IsCovered);
        swarm.Assert("a skipped occurrence has not run", !hasRun, $"{record}");

        // Each process reports each record, and after a jump of the clock one record covers the occurrences of days.
        if (checkedRecords.Add(record)) AddRecord(record);

        bool IsCovered(DateTimeOffset time) => time > checkedPeriod.Start && time >= record.Occurrence && time <= record.LastOccurrence
            && (time - record.Occurrence).Ticks % Period.Ticks == 0;
    }

    private void AddRecord(JobRecord record)
    {
        for (var time = record.Occurrence; time <= record.LastOccurrence; time += Period)
        {
            if (time > checkedPeriod.Start && !records.TryAdd(time, record))
                shop.Swarm.Assert("an occurrence ends once", false, $"{record} after {records[time]}");
        }

        // Later occurrences may be skipped while one runs, but none is left behind by a run.
        if (record.Attempts == 0 || records.Count == 0) return;

        for (var time = firstUnchecked ?? records.Keys.First(); time < record.Occurrence; time += Period)
        {
            if (!records.ContainsKey(time)) shop.Swarm.Assert("each occurrence ends", false, $"{time:u} has no record before {record}");
            firstUnchecked = time + Period;
        }
    }

    /// <summary>Carries out what the operator wants. Requests may fail, so it compares that with the job.</summary>
    private async Task SteerAsync(Job job, CancellationToken end)
    {
        if (wishes is [] && !mayBePaused) return;

        var operations = job.Get<RaftOperations>();
        if ((await operations.GetJobsAsync(end)).SingleOrDefault() is not { } status) return;

        mayBePaused |= wishes.Contains(Paused);
        if (wishes.Remove(RunByHand)) await operations.RunJobAsync(Closing, Operator, end);
        else if (status.Occurrence is { } next && wishes.Remove(Skipped)) await operations.SkipJobAsync(Closing, next, Operator, end);
        else if (wishes.Remove(Removed)) await RemoveAsync(job, end);
        else if (wishes.Contains(Paused) && status.PausedBy is null) await operations.PauseJobAsync(Closing, Operator, end);
        else if (!wishes.Contains(Paused) && status.PausedBy is not null) await operations.ResumeJobAsync(Closing, Operator, end);
    }

    /// <summary>Refused unless all replicas are away. The first one that returns then declares the job again.</summary>
    private async Task RemoveAsync(Job job, CancellationToken end)
    {
        var isRefused = false;
        removers.Add(job);
        try
        {
            await job.Get<RaftOperations>().RemoveJobAsync(Closing, end);
        }
        catch (RaftRequestException refusal) when (refusal.Failure == RequestFailure.Rejected)
        {
            isRefused = true;
        }
        finally
        {
            removers.Remove(job);
            if (!isRefused) removals++;
            CheckHeldRecords();
        }
    }

    private Fault CreateWish(string name) => new(name, incident =>
    {
        wishes.Add(name);
        incident.OnEnd(() => wishes.Remove(name));
    })
    {
        Weight = 3,
    };

    private sealed class Runs(Bookkeeping owner, Job job, WorkContext context) : BackgroundService, IScheduledJob
    {
        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) => owner.CloseAsync(job, run, cancellationToken);

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            using var watching = context.Lease.Lost.Register(() => owner.ReportLoss(job));
            await owner.Store.RunAsync(
                new(job, Sweeper, context.FencingToken, stoppingToken) { IsSupervised = true, IsProbed = true, Context = context });
        }
    }
}
