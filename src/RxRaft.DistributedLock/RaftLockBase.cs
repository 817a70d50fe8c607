namespace RxRaft.DistributedLock;

/// <summary>The methods that acquire a <see cref="RaftLock"/> or a <see cref="RaftSemaphore"/>. Thread-safe.</summary>
public abstract class RaftLockBase
{
    private readonly LockClient client;
    private readonly LockTarget target;

    private protected RaftLockBase(LockClient client, string name, LockMode mode, int maxCount = 1) =>
        (this.client, target, Name) = (client, new(LockNames.Map(name), mode, maxCount), name);

    /// <summary>The name that was given to the provider.</summary>
    public string Name { get; }

    /// <summary>Acquires the lock or a ticket, or returns null if it is not free in time.</summary>
    /// <param name="timeout">How long to wait in the queue. Default: zero. <see cref="Timeout.InfiniteTimeSpan"/> means no limit.</param>
    /// <param name="cancellationToken">Ends the wait with an <see cref="OperationCanceledException"/>. Nothing stays held.</param>
    /// <exception cref="RaftRequestException">
    /// The cluster has not answered within the timeout. Each request gets its whole <c>RequestTimeout</c>, so the call can take longer.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The cluster is full, its fencing tokens have gone back, or a semaphore is in use with another count. The message says what to do.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The provider was disposed.</exception>
    public RaftLockHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        client.Wait(() => TryAcquireAsync(timeout, cancellationToken));

    /// <inheritdoc cref="TryAcquire"/>
    public ValueTask<RaftLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        client.TryAcquireAsync(target, timeout, cancellationToken);

    /// <summary>Acquires the lock or a ticket, or fails if it is not free in time.</summary>
    /// <param name="timeout">How long to wait. By default there is no limit, even while the cluster has no quorum.</param>
    /// <param name="cancellationToken">Ends the wait with an <see cref="OperationCanceledException"/>. Nothing stays held.</param>
    /// <exception cref="TimeoutException">The lock or a ticket did not become free in time.</exception>
    /// <inheritdoc cref="TryAcquire" path="/exception"/>
    public RaftLockHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        client.Wait(() => AcquireAsync(timeout, cancellationToken));

    /// <inheritdoc cref="Acquire"/>
    public ValueTask<RaftLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        client.AcquireAsync(target, timeout, cancellationToken);
}
