using Medallion.Threading;

namespace RxRaft.DistributedLock;

/// <summary>A lock with up to <see cref="MaxCount"/> holders at a time. It serves waiters in the order of arrival. Thread-safe.</summary>
public sealed class RaftSemaphore : IDistributedSemaphore
{
    private readonly LockClient client;
    private readonly LockTarget target;

    internal RaftSemaphore(LockClient client, string name, int maxCount) =>
        (this.client, target) = (client, new(name, LockMode.Semaphore, maxCount));

    /// <inheritdoc/>
    public string Name => target.Name;

    /// <summary>The number of tickets. It can change only while the semaphore has neither holders nor waiters.</summary>
    public int MaxCount => target.MaxCount;

    /// <inheritdoc cref="RaftLock.TryAcquire"/>
    public RaftLockHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        LockClient.Wait(TryAcquireAsync(timeout, cancellationToken));

    /// <inheritdoc cref="RaftLock.TryAcquire"/>
    public ValueTask<RaftLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        client.TryAcquireAsync(target, timeout, cancellationToken);

    /// <inheritdoc cref="RaftLock.Acquire"/>
    public RaftLockHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        LockClient.Wait(AcquireAsync(timeout, cancellationToken));

    /// <inheritdoc cref="RaftLock.Acquire"/>
    public ValueTask<RaftLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        client.AcquireAsync(target, timeout, cancellationToken);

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
