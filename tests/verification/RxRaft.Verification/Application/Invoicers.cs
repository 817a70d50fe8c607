using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.DistributedLock;

namespace RxRaft.Verification.Application;

/// <summary>Locks, as in guides/locks.md: one that all take in turns, one that a process keeps, and one for each process.</summary>
internal sealed class Invoicers(Shop shop)
{
    private const string InTurns = "the lock 'invoices'", Kept = "the lock 'import'";

    private TimeSpan lastTurn;

    private Store Store => shop.Store;

    public static void AddTo(Shop shop) => new Invoicers(shop).AddRules();

    private void AddRules()
    {
        shop.Register((_, raft) => raft.AddLocks());
        Store.AddFaults();
        shop.AddJob(shop.HasWork, job => job.RepeatAsync(1, end => KeepAsync(job, Kept, end)));
        shop.AddJob(shop.HasWork, job => job.RepeatAsync(1, end => KeepAsync(job, $"the lock of {job.Process}", end)));
        var waiters = shop.AddJob(shop.HasWork, job => job.RepeatAsync(1, end => TakeTurnAsync(job, end)));
        shop.ExpectProgress("waiters get the lock", waiters, job => job.HasWaitedFor(20) && Store.CanBeServed(InTurns));
        shop.ExpectPromptly(
            "a lock passes on", () => Store.IsServed(Kept) || shop.MayDelayLeases() || !waiters.Any(job => job.Process.IsHealthy), 16);
        if (shop.Random.NextBool(0.4)) SharedLocks.AddTo(shop);
        shop.Swarm
            .Eventually("a free lock gets a holder", () => Store.IsServed(Kept) || !Store.CanBeServed(Kept), Shop.RecoveryLimit)
            .HoldsOrIsReported("a lock that nobody gets is reported", () => IsInUse() || !waiters.Any(), subject: "lock");
    }

    private bool IsInUse() => shop.Swarm.Now - lastTurn < TimeSpan.FromSeconds(5) || !Store.CanBeServed(InTurns);

    private async Task TakeTurnAsync(Job job, CancellationToken end)
    {
        if (shop.IsQuiet)
        {
            lastTurn = job.ServedAt = shop.Swarm.Now;
            return;
        }

        var invoices = job.Get<RaftLockProvider>().CreateLock(InTurns);
        await using var handle = await TryBrieflyAsync(job, invoices, end) ?? await invoices.AcquireAsync(cancellationToken: end);
        lastTurn = job.ServedAt = shop.Swarm.Now;
        using var turn = new CancellationTokenSource(TimeSpan.FromSeconds(1.5), job.Get<TimeProvider>());
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, turn.Token, end);
        await Store.RunAsync(new(job, InTurns, handle.FencingToken, stop.Token));
    }

    /// <summary>An attempt that gives up must leave nothing behind for which the others would wait.</summary>
    private async Task<RaftLockHandle?> TryBrieflyAsync(Job job, RaftLock invoices, CancellationToken end)
    {
        if (shop.Random.NextBool(0.6)) return null;

        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(shop.Choose(0.005, 0.3, 60, 60)), job.Get<TimeProvider>());
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, end);
        try
        {
            return await job.EndsWithinAsync(12, invoices.TryAcquireAsync(TimeSpan.FromSeconds(shop.Choose(0, 1)), stop.Token).AsTask());
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task KeepAsync(Job job, string name, CancellationToken end)
    {
        await using var handle = await job.Get<RaftLockProvider>().CreateLock(name).AcquireAsync(cancellationToken: end);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, end);
        using var watching = handle.HandleLostToken.Register(() => shop.OnLeaseLost(job, "a lock"));
        await Store.RunAsync(new(job, name, handle.FencingToken, stop.Token));
    }
}
