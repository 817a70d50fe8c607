using Microsoft.Extensions.Hosting;
using RxRaft.DistributedLock;

namespace Locks;

/// <summary>Twenty jobs. Every process offers to run each, and a lock for each job lets one at a time do it.</summary>
internal sealed class Jobs(string process, RaftLockProvider locks, JobTable table) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(Enumerable.Range(1, 20).Select(job => RunAsync($"job-{job}", stoppingToken)));

    private async Task RunAsync(string job, CancellationToken stopping)
    {
        while (true)
        {
            // Waiters are served in order. So if each holder stops after a few steps, the jobs spread over all processes.
            await using var handle = await locks.CreateLock(job).AcquireAsync(cancellationToken: stopping);
            for (var steps = Random.Shared.Next(2, 10); steps > 0 && !handle.HandleLostToken.IsCancellationRequested; steps--)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(500), stopping);         // the work

                // The process may have been paused since the check above. No check can exclude that, but the table can.
                if (!table.TryAddStep(job, process, handle.FencingToken))
                    Console.WriteLine($"{process}: the table has rejected a write of {job} with the old token {handle.FencingToken}");
            }

            if (handle.HandleLostToken.IsCancellationRequested) Console.WriteLine($"{process}: has lost the lock of {job}");
        }
    }
}
