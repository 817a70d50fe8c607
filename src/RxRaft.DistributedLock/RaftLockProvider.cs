using System.Reactive.Concurrency;
using Medallion.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>Creates the locks, reader-writer locks and semaphores of a cluster. It is thread-safe: use one for the process.</summary>
/// <remarks>
/// In a host, inject the provider after <c>AddLocks</c>. Any string is a valid name. Names are compared ordinally. A cluster has at most
/// 100,000 holders and waiters, and 10,000 leases. All locks of a process share one lease, so the process loses them together, and its
/// waiters then queue again. In virtual time, the synchronous methods that acquire a lock throw a <see cref="NotSupportedException"/>.
/// </remarks>
public sealed class RaftLockProvider
    : IDistributedLockProvider, IDistributedReaderWriterLockProvider, IDistributedSemaphoreProvider, IDisposable, IAsyncDisposable
{
    private readonly LockClient client;
    private readonly Func<ValueTask> disposeResources;

    internal RaftLockProvider(LockClient client, Func<ValueTask> disposeResources) =>
        (this.client, this.disposeResources) = (client, disposeResources);

    /// <summary>Creates a provider without a host, in a process that has no node. It connects in the background.</summary>
    /// <param name="options">The cluster, whose nodes have called <c>AddLocks</c>.</param>
    /// <param name="leases">The lease options for the locks of this provider; null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names it.</exception>
    public static RaftLockProvider Connect(RaftClientOptions options, LeaseOptions? leases = null)
    {
        var remote = RaftClient.Connect(options, LockStateMachine.Instance);
        var timers = new LeaseScheduler("RxRaft locks");
        var keeper = LeaseKeeper.Create(remote, LockStateMachine.Instance, leases ?? new(), timers);
        return Create(remote.GetClient<LockTable>(), keeper, new(meterFactory: null, NullLoggerFactory.Instance), timers, () =>
        {
            timers.Dispose();
            return remote.DisposeAsync();
        });
    }

    /// <summary>Creates a lock without contacting the cluster. The cluster knows a lock only while it has holders or waiters.</summary>
    /// <exception cref="ArgumentNullException">The name is null.</exception>
    public RaftLock CreateLock(string name) => new(client, name, LockMode.Exclusive);

    /// <inheritdoc cref="CreateLock"/>
    public RaftReaderWriterLock CreateReaderWriterLock(string name) => new(client, name);

    /// <summary>Creates a semaphore. It is independent of a lock with the same name.</summary>
    /// <param name="name">Any string.</param>
    /// <param name="maxCount">The number of tickets: at least 1, and the same in all processes.</param>
    /// <exception cref="ArgumentException">The name is null, or the count is below 1.</exception>
    public RaftSemaphore CreateSemaphore(string name, int maxCount)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxCount);
        return new(client, name, maxCount);
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>Ends all waits. Handles that are not disposed yet are lost, and their locks expire.</summary>
    public ValueTask DisposeAsync()
    {
        client.Dispose();
        return disposeResources();
    }

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);

    IDistributedReaderWriterLock IDistributedReaderWriterLockProvider.CreateReaderWriterLock(string name) => CreateReaderWriterLock(name);

    IDistributedSemaphore IDistributedSemaphoreProvider.CreateSemaphore(string name, int maxCount) => CreateSemaphore(name, maxCount);

    internal static RaftLockProvider Create(
        IRaftClient<LockTable> cluster, LeaseKeeper keeper, LockMetrics metrics, IScheduler timers, Func<ValueTask> disposeResources)
    {
        var grants = cluster.Observe(LockStateMachine.Grants.For(keeper.Holder));
        return new(new(new(cluster.ProposeAsync, ReadAsync, grants), keeper, timers, metrics), disposeResources);

        Task ReadAsync(CancellationToken cancellationToken) =>
            cluster.ReadAsync(LockStateMachine.Grants.For(keeper.Holder), cancellationToken);
    }
}
