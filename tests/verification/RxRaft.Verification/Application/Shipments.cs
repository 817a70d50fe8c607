using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;

namespace RxRaft.Verification.Application;

/// <summary>Workers whose voters have no faults. So each partition is held to the times of concepts/guarantees.md at any moment.</summary>
internal sealed class Shipments(Swarm swarm)
{
    private const string Group = "shipments";
    private const string LostDatabase = "replica loses its database", Failover = "replica misses a failover of the database";
    private const string BadMessage = "partition has a bad message", BadRelease = "release fails until its rollback";

    /// <summary>The lifetime of a lease, and also the longest backoff.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(4), FailoverTime = TimeSpan.FromSeconds(2);

    private readonly bool reportsProgress = swarm.Random.NextBool(0.4);
    private readonly int replicaCount = 2 + swarm.Random.NextInt(2);

    /// <summary>For each partition, when it was last served or excused.</summary>
    private readonly TimeSpan[] servedAt = new TimeSpan[swarm.Random.NextBool(0.3) ? 1 : 6];

    private bool hasBadRelease;
    private string problem = "";

    private IEnumerable<SwarmProcess> Replicas => swarm.Processes.Where(IsReplica);

    private IEnumerable<Incident> Active => swarm.Incidents.Where(incident => incident.IsActive);

    public void Add() => swarm
        .WithNodes(1, (SwarmProcess _, IServiceCollection services) => services.AddRaft(_ => { }).AddWorkers())
        .WithClients(replicaCount, services => services.AddSingleton(this).AddHostedService<Worker>().AddRaftClient(_ => { }).AddWorkers())
        .Without(Faults.Default)
        .With(
            Faults.Isolation with { Targets = IsReplica, TargetedWeight = 20, Alarms = [WorkerAlarms.PartitionsUnserved] },
            CreateFault(LostDatabase) with { Targets = IsReplica },
            CreateFault(Failover) with { Targets = IsReplica },
            CreateFault(BadMessage),
            CreateFault(BadRelease, DeployBadRelease))
        .Always("each partition finds a healthy replica in time", IsOnTime, () => problem);

    private static bool IsReplica(SwarmProcess process) => !process.IsNode;

    private static Fault CreateFault(string name, Action<Incident>? begin = null) =>
        new(name, begin ?? (_ => { })) { CanLast = true, TargetedWeight = 0, Alarms = [WorkerAlarms.PartitionsUnserved] };

    private void DeployBadRelease(Incident incident)
    {
        Deploy(isBad: true);
        incident.OnEnd(() => Deploy(isBad: false));

        void Deploy(bool isBad)
        {
            hasBadRelease = isBad;
            foreach (var replica in Replicas) replica.Kill();
        }
    }

    private bool Fails(SwarmProcess replica, int partition) => hasBadRelease || Active.Any(incident => incident.Fault.Name switch
    {
        LostDatabase => incident.Process == replica,
        Failover => incident.Process == replica || swarm.Now - incident.StartedAt < FailoverTime,
        BadMessage => partition == 0,
        _ => false,
    });

    /// <summary>A partition may wait for one lease or backoff, and then for one backoff at each replica that has a fault.</summary>
    private bool IsOnTime()
    {
        var changedAt = swarm.Incidents.Select(one => one.IsActive ? one.StartedAt : one.EndedAt).DefaultIfEmpty().Max();
        var limit = Margin + Step * (1 + Replicas.Count(replica => !replica.IsHealthy));
        for (var partition = 0; partition < servedAt.Length; partition++)
        {
            var canBeServed = Replicas.Any(replica => replica.IsHealthy && !Fails(replica, partition));
            if (!canBeServed || swarm.MayWaitAfterCrashes($"group:{Group}", $"partition {partition}")) servedAt[partition] = swarm.Now;
            if (swarm.Now - servedAt[partition] > limit && swarm.Now - changedAt > limit)
                problem = $"Partition {partition} has waited for {limit}. The faults are: {string.Join(", ", Active)}";
        }

        return problem is "";
    }

    private void Serve(SwarmProcess replica, int partition, WorkContext context)
    {
        if (Fails(replica, partition)) throw new IOException("The shipment has failed");

        servedAt[partition] = swarm.Now;
        if (reportsProgress) context.ReportProgress();
    }

    private sealed class Worker(Shipments shipments, SwarmProcess process, RaftWorkers workers, TimeProvider time) : BackgroundService
    {
        /// <remarks>Only the bad release has a timeout, and so is known to report progress.</remarks>
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => workers
            .Join(Group, shipments.servedAt.Length, configure: work => work.ProgressTimeout = shipments.hasBadRelease ? Step : null)
            .RunWhileOwnerAsync((partition, stop) => WorkAsync(partition.Number, partition, stop), stoppingToken);

        private async Task WorkAsync(int partition, WorkContext context, CancellationToken stop)
        {
            while (true)
            {
                shipments.Serve(process, partition, context);
                await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
            }
        }
    }
}
