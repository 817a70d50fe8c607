using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace RxRaft.DistributedLock;

/// <summary>Carries out what one <see cref="LockAttempt"/> decides. Neither it nor its caller runs on the thread that renews.</summary>
internal sealed class LockAttemptRunner(LockRequests requests, LockMetrics metrics, LockTarget target, CancellationToken stop)
{
    private static readonly LockInput Done = new LockInput.Done();

    private readonly TimeSpan start = requests.Now;
    private LocalRequest? request;
    private bool isWaitLogged;

    private TimeSpan Elapsed => requests.Now - start;

    /// <returns>Null if the lock was not free in time.</returns>
    public async Task<RaftLockHandle?> RunAsync(TimeSpan limit)
    {
        var attempt = new LockAttempt(target, limit);
        while (attempt.Effect is not (LockEffect.Succeed or LockEffect.TimeOut or LockEffect.Fail))
        {
            var input = await TryPerformAsync(attempt.Effect).ConfigureAwait(false);
            attempt = attempt.Step(input, Elapsed);
        }

        if (attempt.Effect is LockEffect.Fail(var failure)) ExceptionDispatchInfo.Throw(failure);
        if (attempt.Effect is not LockEffect.Succeed(var token)) return null;

        if (isWaitLogged) metrics.RecordEndOfLongWait(target, token, Elapsed, requests.CanBlock);
        metrics.AddHeld(1);
        return new(requests, metrics, TakeRequest().Lease, token);
    }

    private async ValueTask<LockInput> TryPerformAsync(LockEffect effect)
    {
        try
        {
            return await PerformAsync(effect).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            return new LockInput.Failed(failure);
        }
    }

    private ValueTask<LockInput> PerformAsync(LockEffect effect) => effect switch
    {
        LockEffect.AddClaim => AddClaimAsync(),
        LockEffect.Propose(var lease, var waits) => ProposeAsync(lease, waits),
        LockEffect.WaitInQueue(var until) => WaitInQueueAsync(until),
        LockEffect.WaitForKeeper(var token) => WaitForKeeperAsync(token),
        LockEffect.Withdraw(var maxWait) => WithdrawAsync(maxWait),
        LockEffect.Forget => new(Forget()),
        LockEffect.BackOff(var until) => BackOffAsync(until),
        LockEffect.LogWait(var reason, _) => new(LogWait(reason)),
        LockEffect.Succeed or LockEffect.TimeOut or LockEffect.Fail => throw new UnreachableException($"{effect} ends the attempt"),
    };

    private async ValueTask<LockInput> AddClaimAsync()
    {
        stop.ThrowIfCancellationRequested();
        await requests.ConfirmCurrentStateAsync(stop).ConfigureAwait(false);
        request = requests.Add(target.Name, (token, reason) => metrics.RecordLost(target.Name, token, reason, requests.CanBlock));
        var lease = await request.Lease.WaitForLeaseAsync(stop).ConfigureAwait(false);
        return new LockInput.LeaseOpened(lease.Number);
    }

    private async ValueTask<LockInput> ProposeAsync(long lease, bool waits) =>
        new LockInput.Answered(await requests.ProposeAsync(new(request!.Lease.Id, target, lease, waits), stop).ConfigureAwait(false));

    private async ValueTask<LockInput> WaitInQueueAsync(TimeSpan until)
    {
        using var observation = requests.Grants.Observe();
        return await WaitForGrantAsync(until == TimeSpan.MaxValue ? until : until - Elapsed).ConfigureAwait(false);
    }

    private ValueTask<LockInput> WaitForKeeperAsync(long token)
    {
        if (token > 0) request!.Lease.Hold(token);
        return WaitForGrantAsync(TimeSpan.MaxValue);
    }

    private async ValueTask<LockInput> WaitForGrantAsync(TimeSpan maxWait)
    {
        await requests.WaitAsync(request!.HeldOrLost, maxWait, stop).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();

        // The loss comes first, because a renewal may have brought the grant long ago.
        if (request.Lease.Lost.IsCancellationRequested) return new LockInput.Lost();

        return request.Token > 0 ? new LockInput.Held(request.Token) : Done;
    }

    private async ValueTask<LockInput> WithdrawAsync(TimeSpan maxWait)
    {
        await requests.ReleaseAsync(TakeRequest().Lease, maxWait).ConfigureAwait(false);
        return Done;
    }

    private LockInput Forget()
    {
        if (request is null) return Done;

        var lease = TakeRequest().Lease;
        lease.Dispose();
        lease.ConfirmRelease();
        return Done;
    }

    private async ValueTask<LockInput> BackOffAsync(TimeSpan until)
    {
        var never = new TaskCompletionSource().Task;
        await requests.WaitAsync(never, until - Elapsed, stop).ConfigureAwait(false);
        return Done;
    }

    private LockInput LogWait(string reason)
    {
        isWaitLogged = metrics.TryRecordLongWait(target, reason, requests.Now, requests.CanBlock);
        return Done;
    }

    private LocalRequest TakeRequest()
    {
        var taken = request!;
        request = null;
        requests.Grants.Forget(taken.Lease);
        return taken;
    }
}
