using Medallion.Threading;

namespace RxRaft.DistributedLock;

/// <summary>A lock with up to <see cref="MaxCount"/> holders at a time. It serves waiters in the order of arrival. Thread-safe.</summary>
public sealed class RaftSemaphore : RaftLockBase, IDistributedSemaphore
{
    internal RaftSemaphore(LockClient client, string name, int maxCount) : base(client, name, LockMode.Semaphore, maxCount) =>
        MaxCount = maxCount;

    /// <summary>The number of tickets. It can change only while the semaphore has neither holders nor waiters.</summary>
    public int MaxCount { get; }

    IDistributedSynchronizationHandle? IDistributedSemaphore.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquire(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedSemaphore.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquire(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedSemaphore.TryAcquireAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(TryAcquireAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedSemaphore.AcquireAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(AcquireAsync(timeout, cancellationToken)!)!;
}
