using Microsoft.Extensions.Options;
using RxRaft.Hosting;

namespace Workers;

/// <summary>Works on its share of twelve queues. Each queue is a partition, so it has one worker at a time.</summary>
internal sealed class QueueWorker(string name, RaftWorkers workers, IOptionsMonitor<JobOptions> options, JobTable table, TimeProvider time)
    : BackgroundService
{
    public const string Group = "queues";
    public const int Queues = 12;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await using var group = workers.Join(Group, Queues, value: name);
        await group.RunWhileOwnerAsync(WorkAsync, stoppingToken);
    }

    private async Task WorkAsync(OwnedPartition queue, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            // Stands for work that cannot be interrupted. It must be short: after the loss of a lease, it has 5 % of the lifetime.
            await Task.Delay(TimeSpan.FromMilliseconds(250), time, CancellationToken.None);

            // The process may have been paused since the check above. No check can exclude that, but the table can.
            table.Add($"queue {queue.Number}", options.CurrentValue.BatchSize, name, queue.FencingToken);
        }
    }
}
