using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Coordination;

namespace RxRaft.Verification.Application;

/// <summary>The database outside the cluster. It knows which work really runs, checks its tokens, and can make it unhealthy.</summary>
internal sealed class Store(Shop shop)
{
    /// <summary>What the guides allow for work that has lost its lease: 5 % of the lifetime.</summary>
    public const double MaxStopSeconds = 0.5;

    private static readonly TimeSpan MaxWritePause = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, Work> latest = [];
    private readonly Dictionary<string, TimeSpan> writtenAt = [];
    private readonly bool timesOut = shop.Random.NextBool(0.3), failsInCleanup = shop.Random.NextBool(0.2);
    private readonly bool reportsProgress = shop.Random.NextBool(0.8);
    private readonly List<Work> running = [];
    private readonly List<(WorkFault Kind, SwarmProcess? Process, string? Resource)> workFaults = [];
    private TimeSpan? repairedAt;

    public IEnumerable<Work> Running => running.Where(work => work.Job.IsAlive);

    /// <summary>The work that still runs although its token is cancelled.</summary>
    public IEnumerable<Work> Overdue => Running.Where(work => work.HasOverrun);

    /// <summary>Whether work is unhealthy, or may still be in its backoff.</summary>
    public bool WasFaulty => workFaults is not [] || Swarm.Now - repairedAt < TimeSpan.FromSeconds(12);

    public bool WasEverFaulty => workFaults is not [] || repairedAt is not null;

    /// <summary>How long after the start of a healthy run RxRaft knows of its progress.</summary>
    public TimeSpan ProgressDelay => TimeSpan.FromSeconds(reportsProgress ? 2 : 180);

    private Swarm Swarm => shop.Swarm;

    /// <summary>Adds the faults of the whole store, and those of the work in one process.</summary>
    public void AddFaults()
    {
        shop.Add(Create("store is down", WorkFault.Throws, _ => (null, null)) with { Weight = 2 });
        foreach (var kind in Enum.GetValues<WorkFault>())
            shop.Add(Create($"{Describe(kind)} in a process", kind, incident => (incident.Process, null)) with { Targets = _ => true });
    }

    public void AddFaults(IReadOnlyList<string> partitions)
    {
        foreach (var kind in Enum.GetValues<WorkFault>())
            shop.Add(Create($"{Describe(kind)} on a partition", kind, ChoosePartition) with { Weight = 3 });

        (SwarmProcess?, string?) ChoosePartition(Incident incident)
        {
            incident.Detail = partitions[incident.Random.NextInt(partitions.Count)];
            return (null, incident.Detail);
        }
    }

    public bool IsServed(string resource) => Swarm.Now - writtenAt.GetValueOrDefault(resource) <= MaxWritePause;

    /// <summary>False if the work fails in every process, or if it cannot move because it does not end.</summary>
    public bool CanBeServed(string resource) =>
        !Has(WorkFault.Throws, process: null, resource) && !Has(WorkFault.Hangs, process: null, resource)
        && !Running.Any(work => work.Resource == resource && work.IsStuck);

    /// <summary>Whether work hangs although its token is not cancelled. RxRaft cannot know of that.</summary>
    public bool HangsUnnoticed(string resource) =>
        Running.Any(work => work.Resource == resource && work.IsStuck && !work.IsCancelled);

    /// <param name="process">Null to find only a fault that affects every process.</param>
    public bool Has(WorkFault kind, SwarmProcess? process, string resource) => workFaults.Exists(fault =>
        fault.Kind == kind && (fault.Process ?? process) == process && (fault.Resource ?? resource) == resource);

    /// <summary>Writes once a second until the work is stopped, unless it is unhealthy.</summary>
    /// <exception cref="StoreException">The store refuses this work.</exception>
    public async Task RunAsync(Work work, double maxStopSeconds = MaxStopSeconds)
    {
        if (work.Stop.IsCancellationRequested) return;

        using var ownership = Begin(work);
        for (var writes = 0; writes < work.Writes;)
        {
            var hangs = Has(WorkFault.Hangs, work.Job.Process, work.Resource);
            work.IsStuck = hangs || Has(WorkFault.IgnoresToken, work.Job.Process, work.Resource);
            if (work.Stop.IsCancellationRequested && !work.IsStuck) break;

            if (!hangs) Write(work);
            if (!hangs) writes++;
            await work.Job.WaitAsync(1, work.IsStuck ? CancellationToken.None : work.Stop);
            work.HasOverrun |= work.IsStuck && work.IsCancelled;
        }
        await work.Job.WaitAsync(shop.Random.NextBetween(0, maxStopSeconds), CancellationToken.None);
    }

    /// <summary>Ends cancelled work as real code does: it returns, throws the cancellation, or fails in its cleanup.</summary>
    public async Task CleanUpAsync(Work work)
    {
        await work.Job.WaitAsync(shop.CleanupSeconds, CancellationToken.None);
        if (shop.Random.NextBool(0.4)) work.Stop.ThrowIfCancellationRequested();
        if (failsInCleanup && !shop.IsIdle) throw new InvalidOperationException("The connection is closed");
    }

    /// <returns>Ends the work.</returns>
    public IDisposable Begin(Work work)
    {
        running.RemoveAll(old => !old.Job.IsAlive);
        var earlier = running.Find(other => other.Resource == work.Resource && !IsExcused(other));
        var before = latest.GetValueOrDefault(work.Resource);
        var isRestart = work.Token == before?.Token && work.Job.Process == before.Job.Process;
        var isNewest = before is null || work.Token > before.Token || isRestart;
        if (!WasPaused(work.Job.Process))
        {
            Swarm.Assert("work ends before it starts elsewhere", earlier is null, $"{work} begins during {earlier}");
            Swarm.Assert("fencing tokens grow", isNewest, $"{work} begins after {before}");
        }
        if (isNewest) latest[work.Resource] = work;
        running.Add(work);
        return System.Reactive.Disposables.Disposable.Create(() => running.Remove(work));
    }

    /// <summary>A write with an old token has no effect. It fails the run, unless the work was paused or ignores its token.</summary>
    /// <exception cref="StoreException">The store refuses this work.</exception>
    public void Write(Work work)
    {
        if (Has(WorkFault.Throws, work.Job.Process, work.Resource)) throw timesOut ? new StoreTimeoutException() : new StoreException();

        if (reportsProgress) work.Context?.ReportProgress();
        if (work.Token == latest[work.Resource].Token) writtenAt[work.Resource] = Swarm.Now;
        else Swarm.Assert("work ends before it starts elsewhere", IsExcused(work), $"{work} still writes");
    }

    private static string Describe(WorkFault kind) =>
        kind == WorkFault.Throws ? "work throws" : kind == WorkFault.Hangs ? "work hangs" : "work ignores its token";

    private Fault Create(string name, WorkFault kind, Func<Incident, (SwarmProcess?, string?)> choose) => new(name, incident =>
    {
        var (process, resource) = choose(incident);
        workFaults.Add((kind, process, resource));
        incident.OnEnd(() => workFaults.Remove((kind, process, resource)));
        incident.OnEnd(() => repairedAt = Swarm.Now);
    })
    {
        CanLast = true,
        Alarms =
        [
            AlarmKind.LeaderWorkFailing, AlarmKind.LeaderWorkStuck, WorkerAlarms.PartitionsUnserved, WorkerAlarms.JobOverdue,
            WorkerAlarms.JobFailing,
        ],
    };

    /// <summary>Work that ignores its token may overlap with the next, but only after that token was cancelled.</summary>
    private bool IsExcused(Work work) => work.HasOverrun || (work.IsStuck && work.IsCancelled) || WasPaused(work.Job.Process);

    /// <remarks>A simulated suspend of 3 s also delays the timers of leases by that time.</remarks>
    public bool WasPaused(SwarmProcess process) => Was(Faults.Pause, process, 0.1) || Was(Faults.Suspend, process, 6.1);

    private bool Was(Fault fault, SwarmProcess process, double secondsAgo) => shop
        .FindRecent(TimeSpan.FromSeconds(secondsAgo + MaxStopSeconds))
        .Any(incident => incident.Fault == fault && incident.Process == process);
}

/// <summary>One run of work under a lease: on a partition, with a lock, or at the leader.</summary>
internal sealed class Work(Job job, string resource, long token, CancellationToken stop)
{
    public Job Job => job;

    public string Resource => resource;

    public long Token => token;

    public CancellationToken Stop => stop;

    /// <summary>Whether RxRaft has started it. Of work under a lock, it knows nothing.</summary>
    public bool IsSupervised { get; init; }

    /// <summary>Null for work under a lock, and for an observable.</summary>
    public WorkContext? Context { get; init; }

    /// <summary>Whether the swarm also cancels <see cref="Stop"/>, to try a restart. Needs a <see cref="Context"/>.</summary>
    public bool IsProbed { get; init; }

    /// <summary>Whether the application or RxRaft has cancelled it. Neither knows of a cancellation by the swarm.</summary>
    public bool IsCancelled => stop.IsCancellationRequested && (!IsProbed || Context!.GetStopReason() is not null);

    /// <summary>It returns by itself after so many writes.</summary>
    public int Writes { get; init; } = int.MaxValue;

    /// <summary>Whether it ignores its token at the moment.</summary>
    public bool IsStuck { get; set; }

    /// <summary>Whether it has ignored a cancellation.</summary>
    public bool HasOverrun { get; set; }

    public override string ToString() => $"the work of {job.Process} on {resource} with token {token}";
}

internal enum WorkFault { Throws, Hangs, IgnoresToken }

internal sealed class StoreException() : Exception("The store does not answer");

/// <summary>A failure that looks like a cancellation, as the timeout of an <c>HttpClient</c> does.</summary>
internal sealed class StoreTimeoutException() : OperationCanceledException("The store has not answered in time");
