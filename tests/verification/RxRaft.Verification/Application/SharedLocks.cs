using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.DistributedLock;

namespace RxRaft.Verification.Application;

/// <summary>Locks with several holders: a semaphore that two processes keep, and a catalog that many read and one writes.</summary>
internal sealed class SharedLocks(Shop shop)
{
    private const int Licenses = 2;

    private readonly List<Job> licensed = [];

    public static void AddTo(Shop shop) => new SharedLocks(shop).AddRules();

    private void AddRules()
    {
        var applicants = shop.AddJob(shop.HasWork, job => job.RepeatAsync(1, end => KeepLicenseAsync(job, end)));
        shop.ExpectProgress(
            "a semaphore is used in full", applicants, job => !licensed.Contains(job) && licensed.Count(one => one.IsAlive) < Licenses);

        var users = shop.AddJob(shop.HasWork, job => job.RepeatAsync(2, end => UseCatalogAsync(job, end)));
        shop.ExpectProgress("readers and writers get their turn", users, job => job.HasWaitedFor(15));
    }

    private async Task KeepLicenseAsync(Job job, CancellationToken end)
    {
        await using var handle = await job.Get<RaftLockProvider>().CreateSemaphore("licenses", Licenses).AcquireAsync(null, end);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, end);
        licensed.Add(job);
        await job.WaitAsync(TimeSpan.SecondsPerDay, stop.Token);
        licensed.Remove(job);
    }

    private async Task UseCatalogAsync(Job job, CancellationToken end)
    {
        var catalog = job.Get<RaftLockProvider>().CreateReaderWriterLock("catalog");
        await using var handle = shop.IsQuiet ? null
            : shop.Random.NextBool(0.2) ? await catalog.AcquireWriteLockAsync(null, end)
            : await catalog.AcquireReadLockAsync(null, end);
        job.ServedAt = shop.Swarm.Now;
        await job.WaitAsync(2, end);
    }
}
