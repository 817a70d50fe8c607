using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.DistributedLock;
using RxRaft.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>10 replicas that hold locks with the default lifetime.</summary>
/// <param name="held">In all replicas together.</param>
internal sealed class LockDeployment(int held) : Deployment(replicaCount: 10)
{
    private static readonly ParallelOptions Callers = new() { MaxDegreeOfParallelism = 64 };

    private readonly RaftLockHandle?[] handles = new RaftLockHandle?[held];
    private int lost;

    public override int Losses => lost;

    /// <summary>Acquires a lock, and counts it if it is lost.</summary>
    public async Task<RaftLockHandle> AcquireAsync(int replica, string name, CancellationToken cancellationToken = default)
    {
        var handle = await GetReplica(replica).Get<RaftLockProvider>().CreateLock(name).AcquireAsync(timeout: null, cancellationToken);
        handle.HandleLostToken.Register(() => Interlocked.Increment(ref lost));
        return handle;
    }

    /// <remarks>A lost lock never comes back, so there is nothing to wait for.</remarks>
    public override Task WaitForAllWorkAsync() => handles.All(handle => handle is { HandleLostToken.IsCancellationRequested: false })
        ? Task.CompletedTask
        : Task.FromException(new TimeoutException("Not all locks are held"));

    protected override void Register(RaftBuilder raft) => raft.AddLocks();

    protected override Task BeginWorkAsync(int index) => Parallel.ForEachAsync(GetNumbers(index), Callers, async (number, stop) =>
        handles[number] = await AcquireAsync(index, $"held-{number}", stop));

    protected override Task EndWorkAsync(int index) =>
        Parallel.ForEachAsync(GetNumbers(index), Callers, (number, _) => handles[number]?.DisposeAsync() ?? default);

    private IEnumerable<int> GetNumbers(int replica) => Enumerable.Range(0, held).Where(number => number % ReplicaCount == replica);
}
