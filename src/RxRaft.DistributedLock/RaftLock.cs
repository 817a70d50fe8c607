using Medallion.Threading;

namespace RxRaft.DistributedLock;

/// <summary>A lock with one holder at a time. It is not reentrant, and serves waiters in the order of arrival. Thread-safe.</summary>
/// <remarks>It is also the write lock of the <see cref="RaftReaderWriterLock"/> with the same name.</remarks>
public sealed class RaftLock : IDistributedLock
{
    private readonly LockClient client;
    private readonly LockTarget target;

    internal RaftLock(LockClient client, string name) => (this.client, target) = (client, new(name, LockMode.Exclusive));

    /// <inheritdoc/>
    public string Name => target.Name;

    /// <summary>Acquires the lock, or returns null if it is not free in time.</summary>
    /// <param name="timeout">How long to wait in the queue. By default not at all; <see cref="Timeout.InfiniteTimeSpan"/> for ever.</param>
    /// <param name="cancellationToken">Ends the wait with an <see cref="OperationCanceledException"/>. Nothing stays held.</param>
    /// <exception cref="RaftRequestException">
    /// The group has not answered within the timeout. Each request has its whole <c>RequestTimeout</c>, so this can take longer.
    /// </exception>
    /// <exception cref="InvalidOperationException">The group is full, or a semaphore is in use with another count.</exception>
    /// <exception cref="ObjectDisposedException">The provider was disposed.</exception>
    public RaftLockHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        LockClient.Wait(TryAcquireAsync(timeout, cancellationToken));

    /// <inheritdoc cref="RaftLock.TryAcquire"/>
    public ValueTask<RaftLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        client.TryAcquireAsync(target, timeout, cancellationToken);

    /// <summary>Acquires the lock, or fails if it is not free in time.</summary>
    /// <param name="timeout">How long to wait. By default for ever, also for a group that has no quorum.</param>
    /// <param name="cancellationToken">Ends the wait with an <see cref="OperationCanceledException"/>. Nothing stays held.</param>
    /// <exception cref="TimeoutException">It was not free in time.</exception>
    /// <inheritdoc cref="TryAcquire" path="/exception"/>
    public RaftLockHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        LockClient.Wait(AcquireAsync(timeout, cancellationToken));

    /// <inheritdoc cref="RaftLock.Acquire"/>
    public ValueTask<RaftLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        client.AcquireAsync(target, timeout, cancellationToken);

    IDistributedSynchronizationHandle? IDistributedLock.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquire(timeout, cancellationToken);

    IDistributedSynchronizationHandle IDistributedLock.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquire(timeout, cancellationToken);

    ValueTask<IDistributedSynchronizationHandle?> IDistributedLock.TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(TryAcquireAsync(timeout, cancellationToken));

    ValueTask<IDistributedSynchronizationHandle> IDistributedLock.AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        LockClient.ToInterface(AcquireAsync(timeout, cancellationToken)!)!;
}
