using System.Reactive.Linq;
using RxRaft.Coordination;
using RxRaft.DistributedLock;

namespace RxRaft.Releases.Service;

/// <summary>The uses of locks, workers and jobs.</summary>
internal sealed class LeaseOperations(RaftLockProvider locks, RaftWorkers workers)
{
    public const string JobName = "tick";

    /// <summary>Short, because the others wait this long for the lock and the work of a killed process.</summary>
    public static readonly TimeSpan LeaseLifetime = TimeSpan.FromSeconds(4);

    private readonly Lazy<WorkerGroup> group = new(() => Join(workers));

    /// <summary>Acquires and releases the lock that all processes want. Returns its fencing token.</summary>
    public async Task<long> TakeLockAsync(CancellationToken stop)
    {
        await using var handle = await locks.CreateLock("shared").AcquireAsync(cancellationToken: stop);
        return handle.FencingToken;
    }

    /// <summary>Holds a lock for longer than one lease, which is possible only if the leader understands the renewals.</summary>
    /// <exception cref="TimeoutException">The lock was lost.</exception>
    public async Task<long> KeepLockAsync(string name, CancellationToken stop)
    {
        await using var handle = await locks.CreateLock(name).AcquireAsync(cancellationToken: stop);
        await Observable.Timer(LeaseLifetime * 1.25).WaitForAsync(_ => true, stop);
        if (handle.HandleLostToken.IsCancellationRequested) throw new TimeoutException($"The lease of the lock {name} has expired");
        return handle.FencingToken;
    }

    /// <summary>Waits until this process owns a partition, and any process has completed the job again.</summary>
    public async Task<DateTimeOffset> WaitForWorkAsync(CancellationToken stop)
    {
        var start = DateTimeOffset.UtcNow;
        var joined = group.Value;
        await joined.Owners.WaitForAsync(partitions => partitions.Any(partition => partition.Owner.Id == joined.Self.Id), stop);

        var history = workers.ObserveJobHistory(JobName);
        var record = await history.WaitForAsync(record => record.Outcome == JobOutcome.Completed && record.RecordedAt >= start, stop);
        return record.Occurrence;
    }

    /// <remarks>There are more partitions than processes, so each gets one. The host ends the membership.</remarks>
    private static WorkerGroup Join(RaftWorkers workers)
    {
        var joined = workers.Join("load", partitions: 8);
        joined.WhileOwner(_ => Observable.Never<int>()).Subscribe();
        return joined;
    }
}
