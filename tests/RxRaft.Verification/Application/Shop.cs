using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Hosting;

namespace RxRaft.Verification.Application;

/// <summary>An application with a random subset of all features, used as the guides show them. It needs only public API.</summary>
internal sealed class Shop
{
    /// <summary>A lease that expires (10 s), a request that times out (10 s), a failover, and a shutdown that hangs (30 s).</summary>
    public static readonly TimeSpan RecoveryLimit = TimeSpan.FromSeconds(55);

    private readonly List<Action<SwarmProcess, RaftClusterBuilder>> registrations = [];
    private readonly int nodesWithWork;
    private readonly bool takesSnapshotsOften;

    private Shop(Swarm swarm)
    {
        Swarm = swarm;
        NodeCount = Choose(3, 3, 3, 3, 3, 3, 5, 1);
        nodesWithWork = Choose(0, 2, int.MaxValue, int.MaxValue);
        takesSnapshotsOften = Random.NextBool(0.3);
        Release = Choose<Release>([.. Enum.GetValues<Release>(), Release.NewLevel, Release.NewLevel, Release.NewLevelOfPart]);
        Store = new(this);
        swarm.DataLosses.Subscribe(_ => DataLossCount++);
    }

    public Swarm Swarm { get; }

    public SeededRandom Random => Swarm.Random;

    public Store Store { get; }

    public int NodeCount { get; }

    public Release Release { get; }

    public bool IsIdle { get; private set; }

    public int DataLossCount { get; private set; }

    public static void Configure(Swarm swarm) => new Shop(swarm).AddFeatures();

    public T Choose<T>(params IReadOnlyList<T> choices) => choices[Random.NextInt(choices.Count)];

    /// <summary>Whether a process runs background work. All clients do, and none, some or all of the nodes.</summary>
    public bool HasWork(SwarmProcess process) => !process.IsNode || Swarm.Processes.Take(nodesWithWork).Contains(process);

    public void SetWeight(double weight, params Trouble[] troubles) =>
        Swarm.With([.. troubles.Select(one => one with { Weight = weight })]);

    public void Register(Action<SwarmProcess, RaftClusterBuilder> register) => registrations.Add(register);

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
    public void ExpectProgress(string rule, IEnumerable<Job> jobs, Func<Job, bool> isBehind)
    {
        var behind = jobs.Where(job => isBehind(job) && job.Process.IsHealthy);
        Swarm.Eventually(rule, () => !behind.Any(), RecoveryLimit, () => $"Not at {string.Join(", ", behind)}");
    }

    /// <summary>The incidents that have been active within a duration before now.</summary>
    public IEnumerable<Incident> FindRecent(TimeSpan duration) => Swarm.Incidents.Where(one => one.EndedAt > Swarm.Now - duration);

    private void AddFeatures()
    {
        Swarm.With(Troubles.All).Without(Troubles.Upgrade, Troubles.Rollback).With(Release.GetTroubles());

        // A pause has less to find here than in most applications. A node that is sick but still answers has more.
        SetWeight(2, Troubles.Pause, Troubles.Burst, Troubles.FullDisk, Troubles.LowDisk, Troubles.StalledApply);

        var hasMain = Release is not (Release.NewLevelOfPart or Release.NewPart) || Random.NextBool(0.5);
        var orders = hasMain ? new Orders(this) : null;

        // A cluster that only elects leaders is the first step of the tutorial.
        var hasParts = Release != Release.FirstStateMachine;
        if (hasParts) AddParts(hasMain);
        if (Random.NextBool(0.4)) Cleaner.AddTo(this);

        Swarm.WithNodes(NodeCount, RegisterProcess);
        if (hasParts) Swarm.WithClients(Choose(1, 2, 2, 3), RegisterProcess);
        Swarm.WithIdleEnd(() => IsIdle = true);

        void RegisterProcess(SwarmProcess process, IServiceCollection services)
        {
            var raft = orders?.IsIn(process) == true ? orders.AddRaft(process, services, ConfigureNode)
                : process.IsNode ? services.AddRaft(ConfigureNode)
                : services.AddRaftClient(_ => { });
            foreach (var register in registrations) register(process, raft);
        }
    }

    private void AddParts(bool hasMain)
    {
        // Nodes serve clients only if they have something to offer.
        if (!hasMain || Release is Release.NewLevelOfPart or Release.MainBesideParts) Visits.AddTo(this);
        if (Release == Release.NewPart) Visits.AddUnusedPart(this);
        if (Random.NextBool(0.6)) Indexers.AddTo(this);
        if (Random.NextBool(0.5)) Invoicers.AddTo(this);
        if (Random.NextBool(0.4)) Prices.AddTo(this);
    }

    private void ConfigureNode(RaftOptions options)
    {
        if (takesSnapshotsOften) options.Settings = options.Settings with { Snapshots = new() { Entries = 300, TrailingEntries = 20 } };
    }

    private sealed class Service(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }
}
