using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>Work that calls a partner, and may fail only after minutes: as leader work, a singleton service or a nightly job.</summary>
internal sealed class Exports(Swarm swarm)
{
    public const string Down = "partner is down", Silent = "partner does not answer", Deadly = "work kills its process";
    public const string SlowedDown = "work that kills its process is slowed down";

    private const string Partner = "partner";
    private const int MaxUnreportedFailures = 3, MaxQuickDeaths = 6;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(2), Lifetime = TimeSpan.FromSeconds(10);

    /// <summary>Enough for three timeouts in each of two processes.</summary>
    private static readonly TimeSpan MaxUnreportedTime = TimeSpan.FromMinutes(12);

    private readonly System.Collections.Generic.HashSet<string> active = [];
    private readonly System.Collections.Generic.List<TimeSpan> deaths = [];
    private TimeSpan timeout = TimeSpan.FromSeconds(100), servedAt;
    private int failuresInRow;
    private Style style;
    private OnLeaseLost? onLeaseLost;

    /// <summary>How the loop of a service lets RxRaft know of its failures.</summary>
    private enum Style { Throws, ThrowsAndReports, CatchesAndReports, CatchesWithHealthCheck }

    private TimeSpan? ProgressTimeout => style == Style.CatchesAndReports ? TimeSpan.FromSeconds(30) : null;

    /// <remarks>A run that RxRaft cancels does not get to fail by itself.</remarks>
    private bool KeepsFailing => swarm.Now - servedAt > MaxUnreportedTime
        && (failuresInRow >= MaxUnreportedFailures || (style >= Style.CatchesAndReports && active.Count > 0));

    private bool MayBeSlowedDown => swarm.MayWaitAfterCrashes("service:export") || swarm.MayWaitAfterCrashes("job:export");

    public static string GetReportRule(string work) => $"{work} that keeps failing is reported";

    public void AddAsLeaderWork()
    {
        style = (Style)swarm.Random.NextInt(3);
        swarm.WithNodes(services => services.AddSingleton(this).AddRaft(_ => { }).AddLeaderService<Export>(ProgressTimeout));
        AddRules("leader work");
    }

    public void AddAsSingleton()
    {
        style = (Style)swarm.Random.NextInt(4);

        // The other styles would stop their hosts for as long as the partner is down, as they should.
        onLeaseLost = style != Style.CatchesWithHealthCheck || swarm.Random.NextBool(0.5) ? OnLeaseLost.Restart : OnLeaseLost.Exit;
        AddReplicas(raft => raft
            .AddSingletonService<Export>(onLeaseLost.Value, "export", work =>
            {
                work.ProgressTimeout = ProgressTimeout;
                work.HealthCheck = style == Style.CatchesWithHealthCheck ? Partner : null;
            })
            .Services.AddHealthChecks().AddCheck(Partner, CheckPartner));
        AddRules("a service");
        swarm.With(CreateFault(Deadly));
    }

    public void AddAsJob()
    {
        timeout = TimeSpan.FromSeconds(400);
        AddReplicas(raft => raft.AddJob<Export>("export", "0 3 * * *"));
        AddRules("a job");
        swarm.With(CreateFault(Deadly));
    }

    private void AddReplicas(Action<RaftBuilder> register) => swarm
        .WithNodes(services => services.AddRaft(_ => { }).AddWorkers())
        .WithClients(3, services => register(services.AddSingleton(this).AddRaftClient(_ => { })));

    private void AddRules(string work) => swarm
        .With(CreateFault(Down), CreateFault(Silent))
        .Eventually("exports are done", () => active.Count > 0 || MayBeSlowedDown || swarm.Now - servedAt < 5 * Step, Shop.RecoveryLimit)
        .HoldsOrIsReported(GetReportRule(work), () => !KeepsFailing, subject: "export");

    private HealthCheckResult CheckPartner() =>
        style == Style.CatchesWithHealthCheck && active.Count > 0 ? HealthCheckResult.Unhealthy() : HealthCheckResult.Healthy();

    private Fault CreateFault(string name) => new(name, incident =>
    {
        active.Add(name);
        incident.OnEnd(() => active.Remove(name));
    })
    {
        CanLast = true,
        Weight = 8,
        Alarms = [AlarmKind.LeaderWorkFailing, WorkerAlarms.PartitionsUnserved, WorkerAlarms.JobOverdue, WorkerAlarms.JobFailing],
    };

    private async Task CallPartnerAsync(SwarmProcess process, TimeProvider time, CancellationToken stop)
    {
        // Not swarm.Now: that leaves out skipped time, so the call could last long enough to count as progress.
        var start = time.GetTimestamp();
        TimeSpan askedAt;
        do
        {
            askedAt = swarm.Now;
            await Task.Delay(Step, time, stop);
        }
        while (active.Contains(Silent) && time.GetElapsedTime(start) < timeout);

        if (active.Contains(Deadly)) await DieAsync(process, hasLostLease: swarm.Now - askedAt > Lifetime);
        if (active.Count > 0)
        {
            failuresInRow++;
            throw new IOException("The export has failed");
        }
        failuresInRow = 0;
        servedAt = swarm.Now;
    }

    /// <summary>A process that ends within one lifetime of a lease after an election may not count as crashed.</summary>
    private bool IsExcused(TimeSpan death) => swarm.Elections.Any(at => (at - death).Duration() < Lifetime + Step);

    /// <summary>As when it runs out of memory.</summary>
    /// <remarks>A process that has lost its lease in a pause does not count as crashed, and no backoff could have saved it.</remarks>
    private async Task DieAsync(SwarmProcess process, bool hasLostLease)
    {
        if (!hasLostLease) deaths.Add(swarm.Now);
        var recent = deaths.FindAll(at => swarm.Now - at <= TimeSpan.FromMinutes(2) && !IsExcused(at)).Count;

        // With the exit, that is the task of the supervisor.
        var isSlowEnough = recent <= MaxQuickDeaths || onLeaseLost == OnLeaseLost.Exit;
        swarm.Assert(SlowedDown, isSlowEnough, $"it has killed {recent} processes within two minutes");
        process.Kill();
        await Task.Yield();
    }

    private sealed class Export(Exports exports, SwarmProcess process, WorkContext work, TimeProvider time)
        : BackgroundService, IScheduledJob
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            while (true)
            {
                try
                {
                    await exports.CallPartnerAsync(process, time, stoppingToken);
                    if (exports.style is Style.ThrowsAndReports or Style.CatchesAndReports) work.ReportProgress();
                }
                catch (IOException) when (exports.style is Style.CatchesAndReports or Style.CatchesWithHealthCheck)
                {
                    // As most real loops do, it tries again in the next round.
                }
            }
        }

        public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) =>
            exports.CallPartnerAsync(process, time, cancellationToken);
    }
}
