using RxRaft.DistributedLock;

namespace Workers;

/// <summary>Every worker adds to one shared report from time to time. A lock lets one at a time do that.</summary>
internal sealed class Reporter(string name, RaftLockProvider locks, JobTable table, TimeProvider time) : BackgroundService
{
    public const string Report = "report";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(2), time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await using var handle = await locks.CreateLock(Report).AcquireAsync(cancellationToken: stoppingToken);
            await Task.Delay(TimeSpan.FromSeconds(1), time, stoppingToken);         // the work
            if (!handle.HandleLostToken.IsCancellationRequested) table.Add(Report, 1, name, handle.FencingToken);
        }
    }
}
