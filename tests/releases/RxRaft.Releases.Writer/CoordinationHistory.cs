using System.Reactive.Linq;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.DistributedLock;
using RxRaft.Hosting;

namespace RxRaft.Releases.Writer;

/// <summary>The changes of locks, workers, jobs and settings. Each round adds a client, and data under new names.</summary>
public sealed class CoordinationHistory
{
    private readonly List<ShopClient> clients = [];

    /// <summary>Keeps the handles and the waits from the garbage collector.</summary>
    private readonly List<object> requests = [];

    /// <summary>Returns the name of a lock that has a holder and a waiter.</summary>
    public static string GetHeldLock(int round) => $"invoices/é/{round}";

    internal async Task WriteRoundAsync(ShopNode node, int round)
    {
        clients.Add(await ShopClient.StartAsync(node.Address, $"worker №{round}"));
        await WriteLocksAsync(node, round);
        await WaitForBalanceAsync(node);
        await WriteSettingsAsync(node.Services.GetRequiredService<RaftSettings>(), round);
        if (round == 1) await RunScheduledJobAsync(node.Operations);
        await RunManualJobAsync(node.Operations, author: $"operator {round}");
    }

    private static async Task WriteSettingsAsync(RaftSettings settings, int round)
    {
        var greeting = new SettingsChange().Set($"Round{round}:Greeting", "Grüß Gott");
        await settings.ChangeAsync(greeting.Set("Limits:Max", $"{round}").By("ada"));
        await settings.ChangeAsync(new SettingsChange().SetList("Limits:Partners", $"acme {round}", "initech").By("bob"));
        await settings.ChangeAsync(new SettingsChange().Remove($"Round{round - 1}").Set($"Round{round}:Empty", "").By("ada"));
        await settings.TryChangeAsync(new SettingsChange().If("limits:max", "none").Set("Limits:Max", "refused").By("eve"));
    }

    /// <remarks>The job ends in a pause. Otherwise it would become due, and its status would depend on the day of the test.</remarks>
    private static async Task RunScheduledJobAsync(RaftOperations operations)
    {
        await WaitForJobAsync(operations, job => job.History.Any(record => record.Outcome == JobOutcome.Completed));
        await operations.PauseJobAsync(ShopClient.Job, "ada");
        await WaitForJobAsync(operations, job => job.Phase == JobPhase.Paused);
    }

    private static async Task RunManualJobAsync(RaftOperations operations, string author)
    {
        await operations.RunJobAsync(ShopClient.Job, author);
        await WaitForJobAsync(operations, job => job.History.Any(record => record.IsManual && record.Author == author));
    }

    private static Task WaitForJobAsync(RaftOperations operations, Func<JobStatus, bool> condition) =>
        Polling.WaitUntilAsync(async () => (await operations.GetJobsAsync()).Any(condition));

    private async Task WaitForBalanceAsync(ShopNode node)
    {
        var owners = node.Services.GetRequiredService<RaftWorkers>().ObserveOwners(ShopClient.Group);
        await Polling.WaitUntilAsync(async () => IsBalanced(await owners.FirstAsync()));
    }

    private bool IsBalanced(IReadOnlyList<OwnedPartition> partitions)
    {
        var shares = partitions.CountBy(partition => partition.Owner.Id).Select(share => share.Value);
        return shares.SequenceEqual(Enumerable.Repeat(ShopClient.Partitions / clients.Count, clients.Count));
    }

    private async Task WriteLocksAsync(ShopNode node, int round)
    {
        var (first, latest) = (clients[0].Locks, clients[^1].Locks);

        // A release hands the lock to the first of two waiters.
        var name = GetHeldLock(round);
        var released = await first.CreateLock(name).AcquireAsync();
        var successor = await EnqueueAsync(node, () => latest.CreateLock(name).AcquireAsync());
        await EnqueueAsync(node, () => first.CreateLock(name).AcquireAsync());
        await released.DisposeAsync();
        await successor;

        // Two readers hold a lock, a writer waits for them, and a reader waits behind the writer.
        var catalog = latest.CreateReaderWriterLock($"catalog/{round}");
        requests.Add(await catalog.AcquireReadLockAsync());
        requests.Add(await first.CreateReaderWriterLock(catalog.Name).AcquireReadLockAsync());
        await EnqueueAsync(node, () => catalog.AcquireWriteLockAsync());
        await EnqueueAsync(node, () => catalog.AcquireReadLockAsync());

        // A full semaphore refuses a try, and queues a waiter.
        var printers = latest.CreateSemaphore($"printers/{round}", maxCount: 2);
        requests.Add(await printers.AcquireAsync());
        requests.Add(await printers.AcquireAsync());
        if (await printers.TryAcquireAsync() is not null) throw new InvalidOperationException("A full semaphore has given a ticket.");
        await EnqueueAsync(node, () => printers.AcquireAsync());
    }

    /// <summary>Begins to wait for a lock, and returns that wait when the cluster has queued it.</summary>
    private async Task<Task> EnqueueAsync(ShopNode node, Func<ValueTask<RaftLockHandle>> acquire)
    {
        var countBefore = (await StoredValues.ReadLockRequestsAsync(node)).Count;
        var wait = acquire().AsTask();
        requests.Add(wait);
        await Polling.WaitUntilAsync(async () => (await StoredValues.ReadLockRequestsAsync(node)).Count > countBefore);
        return wait;
    }
}
