using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using Medallion.Threading;
using RxRaft.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>Acquires and releases the locks of one provider. Thread-safe.</summary>
internal sealed class LockClient(LockConnection connection, LeaseKeeper keeper, IScheduler scheduler, LockMetrics metrics) : IDisposable
{
    /// <summary>The longest time for which a cancelled attempt waits until it has left the queue.</summary>
    private static readonly TimeSpan WithdrawalTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan InactiveBackoff = TimeSpan.FromMilliseconds(200);

    private readonly GrantObserver grants = new(connection.Grants, scheduler);
    private readonly IStopwatch clock = scheduler.StartStopwatch();
    private readonly CancellationTokenSource disposed = new();
    private readonly SharedTimeout releaseTimeout = new(keeper.Lifetime, scheduler);
    private volatile bool hasMissedAnswer;

    /// <summary>False in virtual time, which stands still while a thread waits.</summary>
    public bool CanBlock => keeper.CanBlock;

    /// <summary>Asynchronous, except in virtual time, where all must run on the thread of the scheduler.</summary>
    private TaskCreationOptions Continuations => CanBlock ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None;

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

    /// <summary>Never fails: if the release does not arrive, the next renewal ends the request, or it expires with the lease.</summary>
    public async Task ReleaseAsync(LeaseHandle lease)
    {
        metrics.AddHeld(-1);
        var isReleased = await TryReleaseAsync(lease, releaseTimeout.GetToken()).ConfigureAwait(false);
        if (!isReleased && disposed.IsCancellationRequested) await WithdrawAsync(lease).ConfigureAwait(false);      // it may be connected
    }

    public void Dispose()
    {
        disposed.Cancel();
        keeper.Dispose();
        releaseTimeout.Dispose();
    }

    /// <returns>Null for no limit.</returns>
    private static TimeSpan? ToLimit(TimeSpan timeout) =>
        timeout == Timeout.InfiniteTimeSpan ? null
        : timeout >= TimeSpan.Zero && timeout.TotalMilliseconds <= int.MaxValue ? timeout
        : throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "Use a timeout from 0 to 24 days, or Timeout.InfiniteTimeSpan");

    private async Task<RaftLockHandle?> MeasureAttemptAsync(LockTarget target, TimeSpan? limit, CancellationToken cancellationToken)
    {
        var (start, outcome) = (clock.Elapsed, "failed");
        metrics.RecordAttemptStarted();
        try
        {
            var request = await RepeatRequestAsync(target, start + limit, cancellationToken).ConfigureAwait(false);
            outcome = request is null ? "timed_out" : "acquired";
            if (request is null) return null;

            metrics.AddHeld(1);
            return new(this, request.Lease, request.Token);
        }
        catch (OperationCanceledException)
        {
            outcome = "cancelled";
            throw;
        }
        finally
        {
            metrics.RecordAttemptEnded(clock.Elapsed - start, outcome);
        }
    }

    /// <summary>Sends a new request, while there is time, if the cluster has not answered or has ended the place in the queue.</summary>
    private async Task<LocalRequest?> RepeatRequestAsync(LockTarget target, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, disposed.Token);
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                if (await RequestAsync(target, deadline, stop.Token).ConfigureAwait(false) is { } request) return request;
            }
            catch (RaftRequestException failure) when (failure.Failure != RequestFailure.Rejected && HasTime(deadline))
            {
                // The client has already tried for its RequestTimeout, so this needs no backoff.
            }
            catch (RaftRequestException failure)
                when (failure.Cause == RejectionCause.PartNotActive && HasTime(deadline - InactiveBackoff))
            {
                await WaitAsync(new(Continuations), clock.Elapsed + InactiveBackoff, stop.Token).ConfigureAwait(false);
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

    private bool HasTime(TimeSpan? deadline) => deadline is null || clock.Elapsed < deadline;

    private async Task<LocalRequest?> RequestAsync(LockTarget target, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(disposed.IsCancellationRequested, typeof(RaftLockProvider));
        if (hasMissedAnswer) await ConfirmCurrentStateAsync(cancellationToken).ConfigureAwait(false);

        var request = new LocalRequest(
            keeper, target.Name, Continuations, (token, reason) => metrics.RecordLost(target.Name, token, reason, CanBlock));
        var (lease, needsRelease, isHeld) = (request.Lease, false, false);
        using var expectation = grants.Expect(lease);
        try
        {
            var leaseId = await WaitForLeaseAsync(lease, target, cancellationToken).ConfigureAwait(false);
            var command = new LockCommand.Acquire(lease.Id, target, leaseId.Number, HasTime(deadline)) { SeenToken = keeper.SeenToken };
            needsRelease = true;
            var result = await ProposeAsync(command, cancellationToken).ConfigureAwait(false);
            needsRelease = result is LockResult.Granted or LockResult.Queued;
            if (result is LockResult.Rejected(var reason)) throw CreateRejection(target, reason);
            if (result is LockResult.Refused) return null;

            if (result is LockResult.Granted granted) lease.Hold(granted.Token);
            using var observation = result is LockResult.Queued ? grants.Observe() : null;

            // Other results wait only for the next renewal, which hands out a late grant, or ends the lease.
            var wasHeld = await WaitAsync(request.WaitEnded, result is LockResult.Queued ? deadline : null, cancellationToken)
                .ConfigureAwait(false);

            // A renewal may have brought the grant long before the result.
            isHeld = wasHeld && !lease.Lost.IsCancellationRequested;
            return isHeld ? request
                : result is LockResult.Queued || cancellationToken.IsCancellationRequested ? null
                : throw new RaftRequestException(RequestFailure.Unavailable, "This process has lost its lease during the request");
        }
        finally
        {
            if (!isHeld && needsRelease) await WithdrawAsync(lease).ConfigureAwait(false);
            else if (!isHeld) Forget(lease);
        }
    }

    private static void Forget(LeaseHandle lease)
    {
        lease.Dispose();
        lease.ConfirmRelease();
    }

    private static InvalidOperationException CreateRejection(LockTarget target, string reason) =>
        new($"The {target.GetQueueName()} cannot be acquired. {reason}");

    private static async Task<LeaseId> WaitForLeaseAsync(LeaseHandle lease, LockTarget target, CancellationToken cancellationToken)
    {
        try
        {
            return await lease.WaitForLeaseAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidOperationException refusal) when (refusal is not ObjectDisposedException)
        {
            throw CreateRejection(target, refusal.Message);
        }
    }

    private async Task<LockResult> ProposeAsync(LockCommand.Acquire command, CancellationToken cancellationToken)
    {
        try
        {
            return await connection.Propose(command, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or RaftRequestException { Failure: not RequestFailure.Rejected })
        {
            hasMissedAnswer = true;
            throw;
        }
    }

    /// <summary>A node that applies nothing may still forward commands. Each request would then block the lock, unused.</summary>
    private async Task ConfirmCurrentStateAsync(CancellationToken cancellationToken)
    {
        await connection.Read(cancellationToken).ConfigureAwait(false);
        hasMissedAnswer = false;
    }

    private async Task<bool> WaitAsync(TaskCompletionSource<bool> ended, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        if (ended.Task.IsCompleted) return await ended.Task.ConfigureAwait(false);

        using (deadline is { } end ? scheduler.Schedule(end - clock.Elapsed, EndWait) : Disposable.Empty)
        using (cancellationToken.Register(EndWait))
            return await ended.Task.ConfigureAwait(false);

        void EndWait() => ended.TrySetResult(false);
    }

    /// <summary>Never fails. A timeout ends a command on the thread that renews the locks, where no caller may continue.</summary>
    private async Task WaitForEndAsync(Task command)
    {
        await command.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (CanBlock && !command.IsCompletedSuccessfully) await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    private async Task<bool> TryReleaseAsync(LeaseHandle lease, CancellationToken timeout)
    {
        lease.Dispose();
        var release = connection.Propose(new LockCommand.Release(lease.Id), timeout);
        await WaitForEndAsync(release).ConfigureAwait(false);
        if (!release.IsCompletedSuccessfully) return false;

        lease.ConfirmRelease();
        grants.OnReleased(await release.ConfigureAwait(false));
        return true;
    }

    /// <summary>Ends the request of an attempt that has not got its lock, or of a disposed provider. Never fails.</summary>
    private async Task WithdrawAsync(LeaseHandle lease)
    {
        var waitEnded = new TaskCompletionSource(Continuations);
        using (scheduler.Schedule(WithdrawalTimeout, () => waitEnded.TrySetResult()))
        using (disposed.Token.Register(() => waitEnded.TrySetResult()))
            await Task.WhenAny(ReleaseInTimeAsync(), waitEnded.Task).ConfigureAwait(false);

        async Task ReleaseInTimeAsync()
        {
            var timeout = new CancellationTokenSource();
            using var timer = scheduler.Schedule(keeper.Lifetime, timeout.Cancel);
            await TryReleaseAsync(lease, timeout.Token).ConfigureAwait(false);
        }
    }
}

/// <summary>The connection of one provider to the cluster.</summary>
/// <param name="Propose">Applies a command at most once.</param>
/// <param name="Read">Makes a linearizable read, which shows that this process sees the current state.</param>
/// <param name="Grants">The values of <see cref="LockStateMachine.Grants"/> for this provider.</param>
internal sealed record LockConnection(
    Func<LockCommand, CancellationToken, Task<LockResult>> Propose, Func<CancellationToken, Task> Read, IObservable<Grant[]> Grants);
