using System.Reactive.Concurrency;
using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>Sends the requests of all attempts and handles of one provider. Thread-safe.</summary>
internal sealed class LockRequests(LockConnection connection, LeaseKeeper keeper, IScheduler scheduler) : IDisposable
{
    private readonly IStopwatch clock = scheduler.StartStopwatch();
    private readonly CancellationTokenSource disposed = new();
    private volatile bool hasMissedAnswer;

    public GrantObserver Grants { get; } = new(connection.Grants, scheduler);

    public TimeSpan Now => clock.Elapsed;

    public CancellationToken Disposed => disposed.Token;

    /// <summary>False in virtual time, which stands still while a thread waits.</summary>
    public bool CanBlock => keeper.CanBlock;

    /// <summary>Asynchronous, except in virtual time, where all must run on the thread of the scheduler.</summary>
    private TaskCreationOptions Continuations => CanBlock ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None;

    public LocalRequest Add(string name, Action<long, string> onLost)
    {
        var request = new LocalRequest(keeper, name, Continuations, onLost);
        Grants.Expect(request.Lease);
        return request;
    }

    /// <summary>A node that applies nothing may still forward commands. Each request would then block the lock, unused.</summary>
    public async Task ConfirmCurrentStateAsync(CancellationToken cancellationToken)
    {
        if (!hasMissedAnswer) return;

        await connection.Read(cancellationToken).ConfigureAwait(false);
        hasMissedAnswer = false;
    }

    public async Task<LockResult> ProposeAsync(LockCommand.Acquire command, CancellationToken cancellationToken)
    {
        try
        {
            return await connection.Propose(command with { SeenToken = keeper.SeenToken }, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or RaftRequestException { Failure: not RequestFailure.Rejected })
        {
            hasMissedAnswer = true;
            throw;
        }
    }

    /// <summary>Ends a claim. Waits for the cluster only while the claim would last, and so not at all after a loss. Never fails.</summary>
    /// <remarks>A lost claim is released too: after a revocation, that lets the next holder begin early.</remarks>
    public Task ReleaseAsync(LeaseHandle lease, TimeSpan maxWait)
    {
        var remaining = lease.RemainingTime;
        lease.Dispose();
        var release = SendReleaseAsync(lease);
        return WaitAsync(release, remaining < maxWait ? remaining : maxWait, Disposed);
    }

    /// <summary>Waits for a task, a time or a token, whichever comes first. Never fails.</summary>
    /// <param name="maxWait">The maximum for no limit.</param>
    public async Task WaitAsync(Task task, TimeSpan maxWait, CancellationToken cancellationToken)
    {
        if (task.IsCompleted || maxWait <= TimeSpan.Zero) return;

        var ended = new TaskCompletionSource(Continuations);
        using var timer = maxWait == TimeSpan.MaxValue ? null : scheduler.Schedule(maxWait, EndWait);
        using var registration = cancellationToken.Register(EndWait);
        await Task.WhenAny(task, ended.Task).ConfigureAwait(false);

        void EndWait() => ended.TrySetResult();
    }

    public void Dispose()
    {
        disposed.Cancel();
        keeper.Dispose();
    }

    private async Task SendReleaseAsync(LeaseHandle lease)
    {
        try
        {
            var result = await connection.Propose(new LockCommand.Release(lease.Id), CancellationToken.None).ConfigureAwait(false);
            lease.ConfirmRelease();
            Grants.OnReleased(result);
        }
        catch (Exception)
        {
            // The next renewal ends the claim, or it expires with the lease.
        }
    }
}

/// <summary>The connection of one provider to the cluster.</summary>
/// <param name="Propose">Applies a command at most once.</param>
/// <param name="Read">Makes a linearizable read, which shows that this process sees the current state.</param>
/// <param name="Grants">The values of <see cref="LockStateMachine.Grants"/> for this provider.</param>
internal sealed record LockConnection(
    Func<LockCommand, CancellationToken, Task<LockResult>> Propose, Func<CancellationToken, Task> Read, IObservable<Grant[]> Grants);
