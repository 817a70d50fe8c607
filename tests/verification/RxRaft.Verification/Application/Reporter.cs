using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;

namespace RxRaft.Verification.Application;

/// <summary>A group with one worker, in the last client. When that dies, only an alarm can help.</summary>
internal sealed class Reporter(Shop shop)
{
    private static readonly Fault[] Deaths = [Faults.PowerOff, Faults.KillProcess, Faults.Pause, Faults.Isolation];

    private Job? latest;
    private int dataLossesAtWork;

    private SwarmProcess Client => shop.Swarm.Processes[^1];

    public static void AddTo(Shop shop) => new Reporter(shop).AddRules();

    private void AddRules()
    {
        shop.Register((_, raft) => raft.AddWorkers());
        shop.RepairProcessesAt(WorkerAlarms.PartitionsUnserved);
        shop.ExpectProgress("a single worker works", shop.AddJob(process => process == Client, JoinAsync),
            job => job.HasWaitedFor(3) && !shop.Swarm.MayWaitAfterCrashes("group:reporters", "partition 0"));
        shop.ExpectAlarm(WorkerAlarms.PartitionsUnserved, "the death of the last worker", HasDied, promptSeconds: 52);
    }

    private bool HasDied() => latest is { IsStopping: false, ServedAt.Ticks: > 0 } && dataLossesAtWork == shop.DataLossCount
        && shop.FindRecent(TimeSpan.Zero).Any(incident => Deaths.Contains(incident.Fault) && incident.Process == Client);

    private async Task JoinAsync(Job job)
    {
        if (job.IsStopping) return;

        latest = job;
        await using var group = job.Get<RaftWorkers>().Join("reporters", partitions: 1);
        await group.RunWhileOwnerAsync((_, stop) => WorkAsync(job, stop), job.Stopping);
    }

    private async Task WorkAsync(Job job, CancellationToken stop)
    {
        dataLossesAtWork = shop.DataLossCount;
        for (; !stop.IsCancellationRequested; await job.WaitAsync(1, stop)) job.ServedAt = shop.Swarm.Now;
    }
}
