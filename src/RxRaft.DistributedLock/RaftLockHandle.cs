using Medallion.Threading;
using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>A lock or a ticket of a semaphore that this process holds, until the handle is disposed or lost. Thread-safe.</summary>
/// <remarks>A handle that is never disposed keeps its lock as long as its provider lives, even if nothing refers to the handle.</remarks>
public sealed class RaftLockHandle : IDistributedSynchronizationHandle
{
    private readonly LockRequests requests;
    private readonly LockMetrics metrics;
    private readonly LeaseHandle lease;
    private int isDisposed;

    internal RaftLockHandle(LockRequests requests, LockMetrics metrics, LeaseHandle lease, long token) =>
        (this.requests, this.metrics, this.lease, FencingToken) = (requests, metrics, lease, token);

    /// <summary>A number that is higher than the tokens of all earlier holders. Store it in 64 bits.</summary>
    /// <remarks>
    /// A process can be paused between a check of <see cref="HandleLostToken"/> and a write. So send this token with each write, and let
    /// the store reject it if it has seen a higher one. Readers and holders of a semaphore each have their own token.
    /// After all voters have lost data, tokens continue from the wall clock: see <see cref="ProtocolOptions.MinTerm"/>. If a wrong clock
    /// makes the tokens go back, the cluster grants nothing to a process that has seen a higher token.
    /// </remarks>
    public long FencingToken { get; }

    /// <summary>Cancelled if the lock is lost, before the cluster can give it to another holder.</summary>
    /// <exception cref="ObjectDisposedException">The handle was disposed.</exception>
    /// <remarks>
    /// This guarantee holds while clock rates differ by at most the drift bound. After a process pause, a timer cancels the token at once.
    /// Reading this property checks the clock without waiting for that timer. Disposing does not cancel the token. Callbacks run on their
    /// own thread. A blocking callback delays the other callbacks of this token. It delays other locks only if 256 block at once.
    /// A command that is proposed with this token, or with one that is linked to it, is applied only while the lock is held.
    /// </remarks>
    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(Volatile.Read(ref isDisposed) != 0, this);
            return lease.Lost;
        }
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        var release = ReleaseAsync();
        if (requests.CanBlock) release.GetAwaiter().GetResult();
    }

    /// <summary>Releases the lock. Never fails; further calls do nothing.</summary>
    /// <remarks>
    /// Waits for the cluster at most until the lease would expire, and not at all if the lock is lost. If the release does not reach the
    /// cluster, the next renewal of the process ends the lock, or the lock expires with the lease.
    /// </remarks>
    public ValueTask DisposeAsync() => new(ReleaseAsync());

    private Task ReleaseAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) != 0) return Task.CompletedTask;

        metrics.AddHeld(-1);
        return requests.ReleaseAsync(lease, maxWait: TimeSpan.MaxValue);
    }
}
