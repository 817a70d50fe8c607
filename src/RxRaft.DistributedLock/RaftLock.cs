using Medallion.Threading;

namespace RxRaft.DistributedLock;

/// <summary>A lock with one holder at a time. It is not reentrant, and serves waiters in the order of arrival. Thread-safe.</summary>
/// <remarks>It is also the write lock of the <see cref="RaftReaderWriterLock"/> with the same name.</remarks>
public sealed class RaftLock : RaftLockBase, IDistributedLock
{
    internal RaftLock(LockClient client, string name, LockMode mode) : base(client, name, mode) { }

    IDistributedSynchronizationHandle? IDistributedLock.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquire(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedLock.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquire(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedLock.TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(TryAcquireAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedLock.AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(AcquireAsync(timeout, cancellationToken)!)!;
}
