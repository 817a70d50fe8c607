using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using Medallion.Threading;

namespace RxRaft.DistributedLock;

/// <summary>Acquires and releases the locks of one provider. Thread-safe.</summary>
internal sealed class LockClient(
    LockConnection connection, TimeSpan expiry, double clockDriftBound, IScheduler scheduler, LockMetrics metrics) : IDisposable
{
    /// <summary>The longest time for which a cancelled attempt waits until it has left the queue.</summary>
    private static readonly TimeSpan WithdrawalTimeout = TimeSpan.FromSeconds(1);

    private readonly LeaseKeeper keeper = new(connection, expiry, clockDriftBound, scheduler, metrics);
    private readonly CancellationTokenSource disposed = new();
    private readonly SharedTimeout releaseTimeout = new(expiry, scheduler);

    /// <summary>False in virtual time, which stands still while a thread waits.</summary>
    public bool CanBlock => scheduler is LocalScheduler;

    public T Wait<T>(Func<ValueTask<T>> attempt) => CanBlock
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

    public void EndIfOverdue(Lease lease) => keeper.EndIfOverdue(lease);

    /// <inheritdoc cref="LeaseKeeper.CheckIdentity"/>
    public void CheckIdentity(ulong identity) => keeper.CheckIdentity(identity);

    /// <summary>Waits only for the first try. Never fails: the lock is no longer renewed, so it expires if no release arrives.</summary>
    public async Task ReleaseAsync(Lease lease)
    {
        metrics.AddHeld(-1);
        keeper.Remove(lease);
        var command = CreateRelease(lease);
        var timeout = releaseTimeout.GetToken();
        var firstTry = connection.Propose(command, timeout);
        await ((Task)firstTry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (firstTry.IsCompletedSuccessfully) keeper.OnReleased(await firstTry.ConfigureAwait(false));
        else if (disposed.IsCancellationRequested) await WithdrawAsync(lease).ConfigureAwait(false);    // the connection may still be open
        else _ = RepeatReleaseAsync(command, firstTry, timeout);
    }

    public void Dispose()
    {
        keeper.Dispose();
        disposed.Cancel();
        releaseTimeout.Dispose();
    }

    /// <returns>Null for no limit.</returns>
    private static TimeSpan? ToLimit(TimeSpan timeout) =>
        timeout == Timeout.InfiniteTimeSpan ? null
        : timeout >= TimeSpan.Zero && timeout.TotalMilliseconds <= int.MaxValue ? timeout
        : throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "Use a timeout from 0 to 24 days, or Timeout.InfiniteTimeSpan");

    private async Task<RaftLockHandle?> MeasureAttemptAsync(LockTarget target, TimeSpan? limit, CancellationToken cancellationToken)
    {
        var (start, outcome) = (keeper.Now, "failed");
        metrics.RecordAttemptStarted();
        try
        {
            var lease = await RepeatRequestAsync(target, start + limit, cancellationToken).ConfigureAwait(false);
            outcome = lease is null ? "timed_out" : "acquired";
            if (lease is null) return null;

            metrics.AddHeld(1);
            return new(this, lease);
        }
        catch (OperationCanceledException)
        {
            outcome = "cancelled";
            throw;
        }
        finally
        {
            metrics.RecordAttemptEnded(keeper.Now - start, outcome);
        }
    }

    /// <summary>Sends a new request, while there is time, if the group has not answered or has ended the place in the queue.</summary>
    private async Task<Lease?> RepeatRequestAsync(LockTarget target, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, disposed.Token);
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                if (await RequestAsync(target, deadline, stop.Token).ConfigureAwait(false) is { } lease) return lease;
            }
            catch (RaftRequestException failure) when (failure.Outcome is RequestOutcome.Unknown && HasTime(deadline))
            {
                // The client has already tried for its RequestTimeout, so this needs no pause.
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The next lines throw the exception that names the cause.
            }

            cancellationToken.ThrowIfCancellationRequested();
            ObjectDisposedException.ThrowIf(disposed.IsCancellationRequested, typeof(RaftLockProvider));
        }
        while (HasTime(deadline));
        return null;
    }

    private bool HasTime(TimeSpan? deadline) => deadline is null || keeper.Now < deadline;

    private async Task<Lease?> RequestAsync(LockTarget target, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        var (lease, sent, needsRelease) = (keeper.Add(target), keeper.Now, true);
        try
        {
            var command = new LockCommand.Acquire(new(connection.Client, lease.Number), target, expiry, Waits: HasTime(deadline))
            {
                SeenToken = keeper.SeenToken,
            };
            var result = await connection.Propose(command, cancellationToken).ConfigureAwait(false);
            if (result is not (LockResult.Granted or LockResult.Queued))
            {
                needsRelease = false;
                keeper.Remove(lease);
                return result is LockResult.Rejected(var reason)
                    ? throw new InvalidOperationException($"The {target.GetQueueName()} cannot be acquired. {reason}")
                    : null;
            }

            keeper.Confirm(lease, sent, (result as LockResult.Granted)?.Token ?? 0);

            // The answer was so late that little is left of the lease.
            if (result is LockResult.Granted && !lease.WaitEnded.Task.IsCompleted)
                await keeper.RenewAsync(lease, cancellationToken).ConfigureAwait(false);

            needsRelease = !await WaitAsync(lease, deadline, cancellationToken).ConfigureAwait(false);
            return needsRelease ? null : lease;
        }
        finally
        {
            if (needsRelease) await WithdrawAsync(lease).ConfigureAwait(false);
        }
    }

    private async Task<bool> WaitAsync(Lease lease, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        if (lease.WaitEnded.Task.IsCompleted) return await lease.WaitEnded.Task.ConfigureAwait(false);

        using (deadline is { } end ? scheduler.Schedule(end - keeper.Now, EndWait) : Disposable.Empty)
        using (cancellationToken.Register(EndWait))
            return await lease.WaitEnded.Task.ConfigureAwait(false);

        void EndWait() => lease.WaitEnded.TrySetResult(false);
    }

    private LockCommand.Release CreateRelease(Lease lease) =>
        new(new(connection.Client, lease.Number), expiry) { SeenToken = keeper.SeenToken };

    private async Task RepeatReleaseAsync(LockCommand.Release command, Task lastTry, CancellationToken timeout)
    {
        while (lastTry.Exception?.InnerException is RaftRequestException { Outcome: RequestOutcome.Unknown })
        {
            lastTry = connection.Propose(command, timeout);
            await lastTry.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the request of an attempt that has not got its lock, or of a disposed provider. Never fails.</summary>
    /// <remarks>It tries only once: in a long outage each attempt makes many requests, whose releases would fill the group.</remarks>
    private async Task WithdrawAsync(Lease lease)
    {
        keeper.Remove(lease);
        var waitEnded = new TaskCompletionSource(keeper.Continuations);
        using (scheduler.Schedule(WithdrawalTimeout, () => waitEnded.TrySetResult()))
        using (disposed.Token.Register(() => waitEnded.TrySetResult()))
            await Task.WhenAny(TryReleaseAsync(), waitEnded.Task).ConfigureAwait(false);

        async Task TryReleaseAsync()
        {
            var timeout = new CancellationTokenSource();
            using var timer = scheduler.Schedule(expiry, timeout.Cancel);
            var release = connection.Propose(CreateRelease(lease), timeout.Token);
            await ((Task)release).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (release.IsCompletedSuccessfully) keeper.OnReleased(await release.ConfigureAwait(false));
        }
    }
}
