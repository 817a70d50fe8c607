using Microsoft.EntityFrameworkCore;
using RxRaft.DistributedLock;
using RxRaft.EntityFrameworkCore;

namespace Workers;

/// <summary>Every worker adds to one shared report from time to time. A lock lets one at a time do that.</summary>
internal sealed partial class Reporter(
    string name, RaftLockProvider locks, IDbContextFactory<BillingDb> databases, TimeProvider time, ILogger<Reporter> logger)
    : BackgroundService
{
    public const string Report = "report";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(2), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await using var handle = await locks.CreateLock(Report).AcquireAsync(cancellationToken: stoppingToken);
            try
            {
                await AddAsync(new(Report, handle.FencingToken), stoppingToken);
            }
            catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
            {
                LogFailure(failure);        // unlike work on a partition, this has no supervisor: an exception would stop the host
            }
        }
    }

    private async Task AddAsync(Fence fence, CancellationToken stop)
    {
        await using var db = await databases.CreateDbContextAsync(stop);
        await fence.ClaimAsync(db, stop);
        var report = await db.GetProgressAsync(Report, stop);
        await Task.Delay(TimeSpan.FromSeconds(1), time, stop);      // the work
        (report.Worker, report.Done) = (name, report.Done + 1);
        await fence.SaveChangesAsync(db, stop);
    }

    [LoggerMessage(LogLevel.Warning, "The report was not saved")]
    private partial void LogFailure(Exception failure);
}
