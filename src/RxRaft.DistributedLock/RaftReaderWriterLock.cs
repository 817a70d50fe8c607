using Medallion.Threading;

namespace RxRaft.DistributedLock;

/// <summary>A lock for many readers or one writer. It is not reentrant, and cannot be upgraded. Thread-safe.</summary>
/// <remarks>Waiters are served in the order of arrival: a reader waits behind a writer, so neither kind starves.</remarks>
public sealed class RaftReaderWriterLock : IDistributedReaderWriterLock
{
    private readonly LockClient client;
    private readonly LockTarget read, write;

    internal RaftReaderWriterLock(LockClient client, string name) =>
        (this.client, read, write) = (client, new(name, LockMode.Shared), new(name, LockMode.Exclusive));

    /// <inheritdoc/>
    public string Name => read.Name;

    /// <inheritdoc cref="RaftLock.TryAcquire"/>
    public RaftLockHandle? TryAcquireReadLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        LockClient.Wait(TryAcquireReadLockAsync(timeout, cancellationToken));

    /// <inheritdoc cref="RaftLock.TryAcquire"/>
    public ValueTask<RaftLockHandle?> TryAcquireReadLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        client.TryAcquireAsync(read, timeout, cancellationToken);

    /// <inheritdoc cref="RaftLock.Acquire"/>
    public RaftLockHandle AcquireReadLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        LockClient.Wait(AcquireReadLockAsync(timeout, cancellationToken));

    /// <inheritdoc cref="RaftLock.Acquire"/>
    public ValueTask<RaftLockHandle> AcquireReadLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        client.AcquireAsync(read, timeout, cancellationToken);

    /// <inheritdoc cref="RaftLock.TryAcquire"/>
    public RaftLockHandle? TryAcquireWriteLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        LockClient.Wait(TryAcquireWriteLockAsync(timeout, cancellationToken));

    /// <inheritdoc cref="RaftLock.TryAcquire"/>
    public ValueTask<RaftLockHandle?> TryAcquireWriteLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        client.TryAcquireAsync(write, timeout, cancellationToken);

    /// <inheritdoc cref="RaftLock.Acquire"/>
    public RaftLockHandle AcquireWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        LockClient.Wait(AcquireWriteLockAsync(timeout, cancellationToken));

    /// <inheritdoc cref="RaftLock.Acquire"/>
    public ValueTask<RaftLockHandle> AcquireWriteLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        client.AcquireAsync(write, timeout, cancellationToken);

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
