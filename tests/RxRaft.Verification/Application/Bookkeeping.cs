using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>A scheduled job and a singleton service, as in guides/jobs.md.</summary>
internal sealed class Bookkeeping(Shop shop)
{
    private const string Closing = "closing", Sweeper = "sweeper";

    /// <summary>The job is due every 10 s, so the longest runs miss occurrences.</summary>
    private readonly int runSeconds = shop.Choose(1, 4, 13);

    private readonly List<DateTimeOffset> completed = [];
    private (JobRun Run, int DataLosses)? latest;
    private TimeSpan completedAt;

    private Store Store => shop.Store;

    private bool IsLate => shop.Swarm.Now - completedAt > TimeSpan.FromSeconds(runSeconds + 12);

    /// <summary>The occurrences follow the cluster's wall clock, also if a majority of the voters agrees on a wrong one.</summary>
    private bool WasWallClockWrong =>
        2 * shop.Swarm.Incidents.Where(one => one.Fault == Faults.WrongClock).DistinctBy(one => one.Process).Count() > shop.NodeCount;

    public static void AddTo(Shop shop) => new Bookkeeping(shop).AddRules();

    private void AddRules()
    {
        shop.Register((process, raft) =>
        {
            raft.AddWorkers().Services.AddScoped(CreateRuns);
            if (shop.HasWork(process)) raft.AddJob<Runs>(Closing, "*/10 * * * * *").AddSingletonService<Runs>(Sweeper);
        });
        shop.BecomesIdle = false;
        Store.AddFaults();
        Store.AddFaults([Closing, Sweeper]);

        shop.Swarm
            .Eventually("a singleton service runs", () => Store.IsServed(Sweeper) || !Store.CanBeServed(Sweeper), Shop.RecoveryLimit)
            .Eventually("a job completes", () => !IsLate || !Store.CanBeServed(Closing) || WasWallClockWrong,
                Shop.RecoveryLimit + TimeSpan.FromSeconds(runSeconds))
            .HoldsOrIsReported("a service that does not run is reported", () => Store.IsServed(Sweeper) || Store.HangsUnnoticed(Sweeper),
                Sweeper);
        shop.ExpectAlarm(WorkerAlarms.JobOverdue, "a job that does not complete", IsAlarmDue, promptSeconds: 75);
    }

    private Runs CreateRuns(IServiceProvider services) =>
        new(this, new(shop, services, CancellationToken.None), services.GetRequiredService<WorkContext>());

    private bool IsAlarmDue() => IsLate && latest?.DataLosses == shop.DataLossCount && !WasWallClockWrong;

    private async Task CloseAsync(Job job, JobRun run, CancellationToken stop)
    {
        if (!Store.WasPaused(job.Process) && !WasWallClockWrong) CheckOrder(run);
        await Store.RunAsync(new(job, Closing, run.FencingToken, stop) { IsSupervised = true, Writes = runSeconds });
        if (stop.IsCancellationRequested) return;

        completed.Add(run.Occurrence);
        completedAt = shop.Swarm.Now;
    }

    private void CheckOrder(JobRun run)
    {
        var before = latest?.DataLosses == shop.DataLossCount ? latest?.Run : null;
        latest = (run, shop.DataLossCount);
        shop.Swarm.Assert("only completed runs count", run.LastCompleted is not { } last || completed.Contains(last), $"{run}");
        if (before is null) return;

        var isRepeated = run.Occurrence == before.Occurrence && run.Attempt > before.Attempt;
        var isNext = run.Occurrence > before.Occurrence && run.LastCompleted >= before.Occurrence;
        shop.Swarm.Assert("an occurrence is repeated until it is completed", isRepeated || isNext, $"{run} follows {before}");
        shop.Swarm.Assert("each attempt has a higher token", run.FencingToken > before.FencingToken, $"{run} follows {before}");
    }

    private sealed class Runs(Bookkeeping owner, Job job, WorkContext context) : IScheduledJob, ISingletonService
    {
        public Task ExecuteAsync(JobRun run, CancellationToken cancellationToken) => owner.CloseAsync(job, run, cancellationToken);

        public Task ExecuteAsync(long fencingToken, CancellationToken cancellationToken) =>
            owner.Store.RunAsync(new(job, Sweeper, fencingToken, cancellationToken) { IsSupervised = true, Context = context });
    }
}
