using Medallion.Threading;

namespace RxRaft.DistributedLock;

/// <summary>A lock for many readers or one writer. It is not reentrant, and cannot be upgraded. Thread-safe.</summary>
/// <remarks>Waiters are served in the order of arrival: a reader waits behind a writer, so neither kind starves.</remarks>
public sealed class RaftReaderWriterLock : IDistributedReaderWriterLock
{
    private readonly RaftLock read, write;

    internal RaftReaderWriterLock(LockClient client, string name) =>
        (read, write) = (new(client, name, LockMode.Shared), new(client, name, LockMode.Exclusive));

    /// <inheritdoc/>
    public string Name => read.Name;

    /// <inheritdoc cref="RaftLockBase.TryAcquire"/>
    public RaftLockHandle? TryAcquireReadLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        read.TryAcquire(timeout, cancellationToken);

    /// <inheritdoc cref="RaftLockBase.TryAcquire"/>
    public ValueTask<RaftLockHandle?> TryAcquireReadLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        read.TryAcquireAsync(timeout, cancellationToken);

    /// <inheritdoc cref="RaftLockBase.Acquire"/>
    public RaftLockHandle AcquireReadLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        read.Acquire(timeout, cancellationToken);

    /// <inheritdoc cref="RaftLockBase.Acquire"/>
    public ValueTask<RaftLockHandle> AcquireReadLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        read.AcquireAsync(timeout, cancellationToken);

    /// <inheritdoc cref="RaftLockBase.TryAcquire"/>
    public RaftLockHandle? TryAcquireWriteLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        write.TryAcquire(timeout, cancellationToken);

    /// <inheritdoc cref="RaftLockBase.TryAcquire"/>
    public ValueTask<RaftLockHandle?> TryAcquireWriteLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        write.TryAcquireAsync(timeout, cancellationToken);

    /// <inheritdoc cref="RaftLockBase.Acquire"/>
    public RaftLockHandle AcquireWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        write.Acquire(timeout, cancellationToken);

    /// <inheritdoc cref="RaftLockBase.Acquire"/>
    public ValueTask<RaftLockHandle> AcquireWriteLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        write.AcquireAsync(timeout, cancellationToken);

    IDistributedSynchronizationHandle? IDistributedReaderWriterLock.TryAcquireReadLock(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquireReadLock(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedReaderWriterLock.AcquireReadLock(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        AcquireReadLock(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedReaderWriterLock.TryAcquireReadLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(TryAcquireReadLockAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedReaderWriterLock.AcquireReadLockAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(AcquireReadLockAsync(timeout, cancellationToken)!)!;

    IDistributedSynchronizationHandle? IDistributedReaderWriterLock.TryAcquireWriteLock(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquireWriteLock(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedReaderWriterLock.AcquireWriteLock(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        AcquireWriteLock(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedReaderWriterLock.TryAcquireWriteLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(TryAcquireWriteLockAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedReaderWriterLock.AcquireWriteLockAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(AcquireWriteLockAsync(timeout, cancellationToken)!)!;
}
