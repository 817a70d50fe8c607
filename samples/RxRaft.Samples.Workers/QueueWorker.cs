using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Options;
using RxRaft.Coordination;
using RxRaft.EntityFrameworkCore;

namespace Workers;

/// <summary>Writes the invoices for its share of twelve endless queues of orders. Each queue is a partition.</summary>
internal sealed class QueueWorker(
    string name, RaftWorkers workers, IOptionsMonitor<BillingOptions> options, IDbContextFactory<BillingDb> databases, TimeProvider time)
    : BackgroundService
{
    public const string Group = "queues";
    public const int Queues = 12;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await using var group = workers.Join(Group, Queues, value: name);
        await group.RunWhileOwnerAsync(WorkAsync, stoppingToken);
    }

    private async Task WorkAsync(PartitionContext queue, CancellationToken stop)
    {
        var fence = new Fence($"queue {queue.Number}", queue.FencingToken);
        await using var db = await databases.CreateDbContextAsync(stop);
        try
        {
            await fence.ClaimAsync(db, stop);
            while (!stop.IsCancellationRequested)
            {
                await InvoiceBatchAsync(db, fence, stop);
                queue.ReportProgress();
            }
        }
        catch (FencedException)
        {
            await db.CountRejectionAsync(fence.Name);
            throw;
        }
    }

    private async Task InvoiceBatchAsync(BillingDb db, Fence fence, CancellationToken stop)
    {
        db.ChangeTracker.Clear();
        var progress = await db.GetProgressAsync(fence.Name, stop);

        // Stands for work that cannot be interrupted. It must be short: after the loss of a lease, it has 5 % of the lifetime.
        await Task.Delay(TimeSpan.FromMilliseconds(250), time, CancellationToken.None);
        progress.Worker = name;
        for (var i = 0; i < options.CurrentValue.BatchSize; i++)
            db.Invoices.Add(new(fence.Name, Order: ++progress.Done, time.GetUtcNow().UtcDateTime));

        // The process may have been paused since it has read. No check of its own can exclude that, but the database can.
        await fence.SaveChangesAsync(db, CancellationToken.None);
    }
}
