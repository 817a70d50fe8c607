using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>Nodes and workers with all defaults, as in the guide. It knows which work really runs.</summary>
internal sealed class WorkerFleet : VirtualCluster
{
    /// <param name="partitionsInNodes">Returns the number of partitions at each start of a node; null if only clients work.</param>
    public WorkerFleet(Func<int>? partitionsInNodes = null, int nodes = 3)
    {
        var defaults = SimulatedClusterOptions.Create(nodes, seed: 1);
        Create(defaults with { Storage = defaults.Storage with { CanFillUp = true } }, Add, failOnExceptions: false).Start();
        Advance(5);

        void Add(NodeId node, IServiceCollection services)
        {
            services.AddRaft(_ => { }).AddWorkers();
            if (partitionsInNodes is not null) AddJob(services, $"{node}", "jobs", partitionsInNodes());
        }
    }

    /// <summary>Returns what a run does; null to work until it is cancelled.</summary>
    public Func<Run, Task?> Behave { get; set; } = _ => null;

    /// <summary>Whether work that runs until it is cancelled reports progress at its start.</summary>
    public bool ReportsProgress { get; set; } = true;

    /// <summary>Whether a run calls <see cref="Behave"/> again when that has completed, until it is cancelled.</summary>
    public bool RepeatsBehavior { get; set; }

    public List<Run> Running { get; } = [];

    public List<Run> Starts { get; } = [];

    /// <summary>The runs that have begun beside one on the same partition, or beside one under another number of partitions.</summary>
    public List<Run> Overlaps { get; } = [];

    public string Alarm => Cluster[Leader].Status.Alarms.SingleOrDefault(one => one.Kind == WorkerAlarms.PartitionsUnserved)?.Message ?? "";

    /// <summary>Such as <c>a6 b6</c>.</summary>
    public string Shares => string.Join(' ', Running.CountBy(run => run.Worker).Select(share => $"{share.Key}{share.Value}").Order());

    public SimulatedClient Add(string name, int partitions = 12, params string[] groups)
    {
        var client = Cluster.AddClient(name, services =>
        {
            services.AddRaftClient(_ => { }).AddWorkers();
            foreach (var group in groups is [] ? ["jobs"] : groups) AddJob(services, name, group, partitions);
        });
        Advance(1);
        return client;
    }

    public void Kill(SimulatedClient worker)
    {
        Cluster.KillProcess(worker);
        Running.RemoveAll(run => run.Worker == worker.Name);
    }

    /// <summary>Lets the runs throw that work until they are cancelled.</summary>
    /// <param name="worker">Null for those of all workers.</param>
    public void Interrupt(string? worker = null)
    {
        foreach (var run in Running.Where(run => run.Worker == (worker ?? run.Worker)))
            run.Time.CreateTimer(_ => run.End.TrySetException(new IOException()), state: null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Revokes the first lease of a worker.</summary>
    public void Revoke(SimulatedClient worker)
    {
        var holder = Cluster.Invoke(worker, own => own.GetRequiredKeyedService<LeaseKeeper>("workers").Holder);
        Operate(operations => operations.RevokeLeaseAsync("workers", new(holder, 1)));
    }

    public HealthReportEntry GetHealth(SimulatedClient worker) =>
        Call(worker, (HealthCheckService health) => health.CheckHealthAsync()).Entries["raft-workers"];

    public T Operate<T>(Func<RaftOperations, Task<T>> call) => Call(Follower, call);

    public void Operate(Func<RaftOperations, Task> call) => Cluster.Await(Use(Follower, call));

    /// <returns>The lowest number of partitions at work in that time, read ten times a second.</returns>
    public int CountFewestServed(int seconds) => Enumerable.Range(0, 10 * seconds).Min(_ =>
    {
        Advance(0.1);
        return Running.Count;
    });

    private void AddJob(IServiceCollection services, string worker, string group, int partitions) =>
        services.AddSingleton<IHostedService>(provider => new Job(stopping => provider.GetRequiredService<RaftWorkers>()
            .Join(group, partitions)
            .RunWhileOwnerAsync(
                (owned, stop) => WorkAsync(new(worker, group, owned.Number, partitions, GetTime(provider)), owned, stop),
                stopping)));

    private static TimeProvider GetTime(IServiceProvider services) => services.GetRequiredService<TimeProvider>();

    private async Task WorkAsync(Run run, WorkContext context, CancellationToken stop)
    {
        var others = Running.Where(other => other.Group == run.Group);
        if (others.Any(other => other.Partition == run.Partition || other.Partitions != run.Partitions)) Overlaps.Add(run);
        Starts.Add(run);
        Running.Add(run);
        try
        {
            var behavior = Behave(run);
            if (behavior is null && ReportsProgress) context.ReportProgress();
            await (behavior ?? run.End.Task.WaitAsync(stop));
            while (RepeatsBehavior && !stop.IsCancellationRequested) await Behave(run)!;
        }
        finally
        {
            Running.Remove(run);
        }
    }

    internal sealed record Run(string Worker, string Group, int Partition, int Partitions, TimeProvider Time)
    {
        public TaskCompletionSource End { get; } = new();
    }

    private sealed class Job(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }
}
