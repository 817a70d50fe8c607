using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>An application with a random subset of all features, used as the guides show them.</summary>
internal sealed class Shop
{
    /// <summary>A lease that expires (10 s), a request that times out (10 s), a failover, and a shutdown that hangs (30 s).</summary>
    public static readonly TimeSpan RecoveryLimit = TimeSpan.FromSeconds(55);

    private static readonly Fault[] LeaseDelays =
    [
        Faults.Restore, Faults.Recovery, Faults.CrashLoop, Faults.FlappingNetwork, Faults.SlowHandshakes, Faults.FullDisk,
        Faults.LowDisk, Faults.StalledApply,
    ];

    private static readonly string[] HarmlessToLeases =
    [
        Faults.Burst.Name, Faults.LeadershipTransfer.Name, Faults.Snapshots.Name, Faults.WrongClock.Name, Faults.Clone.Name,
        Faults.AllDisksLow.Name, SharedLoad.FullStates,
    ];

    /// <summary>A lease may end a lifetime after a fault, and a write of a slow disk 25 s after it.</summary>
    private static readonly TimeSpan CalmTime = TimeSpan.FromSeconds(40);

    private readonly List<Action<SwarmProcess, RaftBuilder>> registrations = [];
    private readonly List<Fault> faults = [];
    private readonly int nodesWithWork;
    private readonly int? snapshotEntries;
    private readonly TimeSpan? quietFrom;

    private Shop(Swarm swarm)
    {
        Swarm = swarm;
        NodeCount = Choose(3, 3, 3, 3, 3, 3, 5, 1);
        nodesWithWork = Choose(0, 2, int.MaxValue, int.MaxValue);
        snapshotEntries = Choose<int?>(null, null, 40, 300);
        quietFrom = Random.NextBool(0.35) ? TimeSpan.FromSeconds(Random.NextBetween(15, 55)) : null;
        CleanupSeconds = Choose(0, 0, 4);
        HasSmallLimits = Random.NextBool(0.3);
        Release = Choose<Release>([.. Enum.GetValues<Release>(), Release.NewLevel, Release.NewLevel, Release.NewLevelOfNamed]);
        Store = new(this);
        swarm.DataLosses.Subscribe(_ => DataLossCount++);
    }

    public Swarm Swarm { get; }

    public SeededRandom Random => Swarm.Random;

    public Store Store { get; }

    public int NodeCount { get; }

    public Release Release { get; }

    /// <summary>For how long work cleans up after its last write. Its lease may have come back by then.</summary>
    public int CleanupSeconds { get; }

    /// <summary>Whether the customers have gone home. Steady traffic would hide work that waits for the next command.</summary>
    public bool IsQuiet => Swarm.Now > quietFrom;

    /// <summary>Whether minutes are enough to reach limits that take hours or gigabytes with the default options.</summary>
    public bool HasSmallLimits { get; }

    public bool IsIdle { get; private set; }

    /// <summary>False if a schedule keeps writing to the log.</summary>
    public bool BecomesIdle { get; set; } = true;

    public int DataLossCount { get; private set; }

    /// <summary>Most long seeds, and a few others, run one feature of the back office alone. That makes hours cheap.</summary>
    public static void Configure(Swarm swarm)
    {
        var random = new SeededRandom(swarm.Seed ^ 0x0FF1CE).Fork();
        swarm.Definition.RulesAllowForCrashes = true;
        var exports = new Exports(swarm);
        Action[] backOffice = [exports.AddAsLeaderWork, exports.AddAsSingleton, exports.AddAsJob, new Payments(swarm).Add];
        if (random.NextBool(swarm.IsLong ? 0.9 : 0.08)) backOffice[random.NextInt(swarm.IsLong ? 3 : 4)]();
        else if (swarm.Seed % 10 == 5) new Shipments(swarm).Add();
        else if (swarm.Seed % 10 == 8) new Payroll(swarm).Add();
        else new Shop(swarm).AddFeatures(targetsWork: random.NextBool(0.25));
    }

    public T Choose<T>(params IReadOnlyList<T> choices) => choices[Random.NextInt(choices.Count)];

    /// <summary>Whether a process runs background work. All clients do, and none, some or all of the nodes.</summary>
    public bool HasWork(SwarmProcess process) => !process.IsNode || Swarm.Processes.Take(nodesWithWork).Contains(process);

    /// <summary>Adds faults to the swarm. Each replaces one with the same name.</summary>
    public void Add(params IEnumerable<Fault> added) => faults.AddRange(added);

    public void Remove(Fault fault) => faults.Remove(fault);

    /// <summary>Lets the operator repair the unhealthy processes when an alarm comes.</summary>
    public void RepairProcessesAt(AlarmKind alarm) =>
        Add(faults.FindAll(one => one.Targets is not null).Select(one => one with { Alarms = [.. one.Alarms, alarm] }));

    public void Register(Action<SwarmProcess, RaftBuilder> register) => registrations.Add(register);

    /// <summary>Adds an ordinary <see cref="BackgroundService"/>, whose exception stops its host.</summary>
    /// <returns>A live view of those that are running.</returns>
    public IEnumerable<Job> AddJob(Func<SwarmProcess, bool> at, Func<Job, Task> run)
    {
        List<Job> jobs = [];
        Register((process, raft) =>
        {
            if (at(process)) raft.Services.AddSingleton<IHostedService>(services => new Service(stop => Start(new(this, services, stop))));
        });
        return jobs.Where(job => job.IsAlive && !job.IsStopping);

        Task Start(Job job)
        {
            jobs.RemoveAll(old => !old.IsAlive);
            jobs.Add(job);
            return run(job);
        }
    }

    /// <summary>Adds the rule that no job in a healthy process is behind.</summary>
    public void ExpectProgress(string rule, IEnumerable<Job> jobs, Func<Job, bool> isBehind, double? promptSeconds = null)
    {
        var behind = jobs.Where(job => isBehind(job) && job.Process.IsHealthy);
        Swarm.Eventually(rule, () => !behind.Any(), RecoveryLimit, () => $"Not at {string.Join(", ", behind)}");
        if (promptSeconds is { } seconds) ExpectPromptly(rule, () => !behind.Any(), seconds);
    }

    public void ExpectPromptly(string rule, Func<bool> holds, double seconds) =>
        Swarm.Promptly($"{rule} promptly", () => IsIdle || holds(), TimeSpan.FromSeconds(seconds));

    /// <summary>Whether a lease may pass on later than a lifetime after the death of its holder, as the guides say.</summary>
    public bool MayDelayLeases() => Store.WasFaulty || FindRecent(TimeSpan.FromSeconds(15))
        .Any(incident => LeaseDelays.Contains(incident.Fault) || FragileNode.IsStoppedBy(incident.Fault));

    /// <summary>Fails the run if no recent fault explains that a process has lost a lock or its work.</summary>
    public void OnLeaseLost(Job job, string resource)
    {
        Swarm.Note($"{job.Process} loses {resource}");
        var isNeedless = !job.IsStopping && FindRecent(CalmTime).All(incident => HarmlessToLeases.Contains(incident.Fault.Name));
        Swarm.Assert("a holder keeps its lease while nothing fails", !isNeedless, $"{job.Process} has lost {resource}");
    }

    /// <summary>Adds a liveness rule that must hold for a time without a break. Work that runs only now and then is not done.</summary>
    public void ExpectSteady(string rule, Func<bool> holds, double forSeconds, double withinSeconds)
    {
        var brokenAt = TimeSpan.Zero;
        Swarm.Eventually(rule, IsSteady, TimeSpan.FromSeconds(withinSeconds + forSeconds));

        bool IsSteady()
        {
            if (!holds()) brokenAt = Swarm.Now;
            return Swarm.Now - brokenAt >= TimeSpan.FromSeconds(forSeconds);
        }
    }

    /// <summary>Adds the rule that some node has an alarm when it is due.</summary>
    /// <param name="promptSeconds">The limit under one leader.</param>
    /// <param name="alternative">Another kind that is as good; null for none.</param>
    public void ExpectAlarm(AlarmKind kind, string cause, Func<bool> isDue, double promptSeconds, AlarmKind? alternative = null)
    {
        // After a change of the leader, the next one counts anew.
        ExpectSteady($"{cause} raises {kind}", Holds, forSeconds: 11, withinSeconds: 2 * promptSeconds + 20);
        ExpectPromptly($"{cause} raises {kind}", Holds, promptSeconds);

        bool Holds() => !isDue() || HasAlarm(kind) || (alternative is not null && HasAlarm(alternative));
    }

    /// <summary>Adds the rule that a health check has the right result, also during faults.</summary>
    /// <param name="isHealthy">Returns null if either result may be right.</param>
    public void ExpectCheck(string name, Func<SwarmProcess, bool?> isHealthy, double withinSeconds) => AddJob(_ => true, async job =>
    {
        const double Interval = 2;
        var registration = job.Get<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Single(check => check.Name == name);
        var check = registration.Factory(job.Get<IServiceProvider>());
        for (var wrongSeconds = 0.0; !job.IsStopping; await job.WaitAsync(Interval, job.Stopping))
        {
            var expected = isHealthy(job.Process);
            var result = expected is null ? default : await check.CheckHealthAsync(new() { Registration = registration });
            var isWrong = expected is not null && expected != (result.Status == HealthStatus.Healthy);
            wrongSeconds = isWrong ? wrongSeconds + Interval : 0;
            Swarm.Assert($"{name} is correct", wrongSeconds <= withinSeconds, $"{job} is {result.Status}: {result.Description}");
        }
    });

    public bool HasAlarm(AlarmKind kind) => Swarm.Processes.Any(node => node.Alarms.Any(alarm => alarm.Kind == kind));

    /// <summary>Whether a process certainly reaches no leader.</summary>
    public bool IsCutOff(SwarmProcess process) => (NodeCount > 1 || !process.IsNode) && DataLossCount == 0
        && FindRecent(TimeSpan.Zero).Any(incident => incident.Fault == Faults.Isolation && incident.Process == process);

    /// <summary>The incidents that have been active within a duration before now. A targeted fault counts only when it strikes.</summary>
    public IEnumerable<Incident> FindRecent(TimeSpan duration) =>
        Swarm.Incidents.Where(one => one.EndedAt > Swarm.Now - duration && one.Fault != Faults.TargetedAtRaft);

    /// <param name="targetsWork">Seldom true, because the rules with short limits need faults that come alone.</param>
    private void AddFeatures(bool targetsWork)
    {
        Add(Faults.All.Except([Faults.Upgrade, Faults.Rollback]).Concat(Release.GetFaults()));

        // A pause has less to find here than in most applications. A node that is unhealthy but still answers has more.
        Fault[] common = [Faults.Pause, Faults.FullDisk, Faults.LowDisk, Faults.StalledApply, Faults.CrashLoop];
        Add(common.Select(fault => fault with { Weight = 2 }));
        SharedLoad.AddFullStates(this);
        Register((_, raft) => raft.Services.AddHealthChecks().AddRaftLiveness(maxStoppingTime: TimeSpan.FromSeconds(10)));
        ExpectCheck("raft-live", process => !Store.Overdue.Any(one => one.Job.Process == process && one.IsSupervised), withinSeconds: 16);

        var hasMain = Release is not (Release.NewLevelOfNamed or Release.NewNamedMachine) || Random.NextBool(0.5);
        var orders = hasMain ? new Orders(this) : null;

        // A cluster that only elects leaders is the first step of the tutorial.
        var hasNamed = Release != Release.FirstStateMachine;
        if (hasNamed) AddNamedMachines(hasMain);
        if (Random.NextBool(0.55)) Cleaner.AddTo(this);

        // The rules for these loads hold only while nothing else fails, which chance would seldom allow.
        if (Swarm.Seed % 10 == 3)
        {
            Swarm.Without(Faults.Default);
            faults.RemoveAll(fault => !SharedLoad.Includes(fault));
        }

        Swarm.With([.. faults.Select(Themes.Choose(this)).Select(fault => targetsWork ? fault : fault with { TargetedWeight = 0 })]);
        Swarm.WithNodes(NodeCount, RegisterProcess);
        if (hasNamed) Swarm.WithClients(Choose(1, 2, 2, 3), RegisterProcess);
        if (BecomesIdle) Swarm.WithIdleEnd(() => IsIdle = true);

        void RegisterProcess(SwarmProcess process, IServiceCollection services)
        {
            var raft = orders?.IsIn(process) == true ? orders.AddRaft(process, services, ConfigureNode)
                : process.IsNode ? services.AddRaft(ConfigureNode)
                : services.AddRaftClient(_ => { });
            foreach (var register in registrations) register(process, raft);
        }
    }

    private void AddNamedMachines(bool hasMain)
    {
        // Nodes serve clients only if they have something to offer.
        if (!hasMain || Release is Release.NewLevelOfNamed or Release.MainBesideNamed) Visits.AddTo(this);
        if (Release == Release.NewNamedMachine) Visits.AddUnusedMachine(this);
        if (Random.NextBool(0.6)) Indexers.AddTo(this);
        else if (Random.NextBool(0.4)) Bookkeeping.AddTo(this);
        else if (Random.NextBool(0.7)) Reporter.AddTo(this);
        if (Random.NextBool(0.5)) Invoicers.AddTo(this);
        if (Random.NextBool(0.4)) Prices.AddTo(this);
    }

    private void ConfigureNode(RaftOptions options)
    {
        if (snapshotEntries is { } entries)
            options.Protocol = options.Protocol with { Snapshots = new() { Entries = entries, TrailingEntries = entries / 15 } };
        if (!HasSmallLimits) return;

        options.Protocol = options.Protocol with
        {
            Limits = new() { SnapshotChunkBytes = 300, MaxFeedCommands = 100 },
            Snapshots = options.Protocol.Snapshots with { MaxLogBytes = 100_000, TrailingEntries = 5 },
            SessionLifetime = TimeSpan.FromSeconds(20),
            StateCheckInterval = TimeSpan.FromSeconds(40),
            CheckReplay = false,       // the fragile node may compute a wrong state in these seeds
        };
    }

    private sealed class Service(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }
}
