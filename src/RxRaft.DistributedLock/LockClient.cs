using System.Reactive.Concurrency;
using Medallion.Threading;
using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>Starts a <see cref="LockAttempt"/> for each call of one provider. Thread-safe.</summary>
internal sealed class LockClient(LockConnection connection, LeaseKeeper keeper, IScheduler scheduler, LockMetrics metrics) : IDisposable
{
    private readonly LockRequests requests = new(connection, keeper, scheduler);

    public T Wait<T>(Func<ValueTask<T>> attempt) => requests.CanBlock
        ? attempt().AsTask().GetAwaiter().GetResult()
        : throw new NotSupportedException("Virtual time stands still while a thread waits for a lock: use the method that ends in Async");

    public static async ValueTask<IDistributedSynchronizationHandle?> ToInterface(ValueTask<RaftLockHandle?> attempt) =>
        await attempt.ConfigureAwait(false);

    public ValueTask<RaftLockHandle?> TryAcquireAsync(LockTarget target, TimeSpan timeout, CancellationToken cancellationToken) =>
        new(MeasureAttemptAsync(target, ToLimit(timeout), cancellationToken));

    public ValueTask<RaftLockHandle> AcquireAsync(LockTarget target, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        return RequireAsync(TryAcquireAsync(target, timeout ?? Timeout.InfiniteTimeSpan, cancellationToken));

        async ValueTask<RaftLockHandle> RequireAsync(ValueTask<RaftLockHandle?> attempt) => await attempt.ConfigureAwait(false)
            ?? throw new TimeoutException($"The {target.GetQueueName()} was not free within {timeout}");
    }

    public void Dispose() => requests.Dispose();

    /// <returns>The maximum for no limit.</returns>
    private static TimeSpan ToLimit(TimeSpan timeout) =>
        timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue
        : timeout >= TimeSpan.Zero && timeout.TotalMilliseconds <= int.MaxValue ? timeout
        : throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "Use a timeout from 0 to 24 days, or Timeout.InfiniteTimeSpan");

    private async Task<RaftLockHandle?> MeasureAttemptAsync(LockTarget target, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, requests.Disposed);
        var (start, outcome) = (requests.Now, "failed");
        metrics.RecordAttemptStarted();
        try
        {
            var handle = await new LockAttemptRunner(requests, metrics, target, stop.Token).RunAsync(limit).ConfigureAwait(false);
            outcome = handle is null ? "timed_out" : "acquired";
            return handle;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            ObjectDisposedException.ThrowIf(!cancellationToken.IsCancellationRequested, typeof(RaftLockProvider));
            outcome = "cancelled";
            throw new OperationCanceledException(cancellationToken);
        }
        finally
        {
            metrics.RecordAttemptEnded(requests.Now - start, outcome);
        }
    }
}
