using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>Executes independent simulated runs in parallel. Not on the thread pool, which simulated hosts need.</summary>
internal static class SeedThreads
{
    /// <summary>Starts the runs in their order, and waits for their end.</summary>
    /// <param name="runs">Enumerated by one thread at a time, and only when that thread is free.</param>
    public static void ForEach<T>(IEnumerable<T> runs, int threadCount, Action<T> execute)
    {
        var shares = Partitioner.Create(runs, EnumerablePartitionerOptions.NoBuffering).GetPartitions(Math.Max(1, threadCount));
        Task.WaitAll([.. shares.Select(share => Task.Factory.StartNew(
            () => Execute(share), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))]);

        void Execute(IEnumerator<T> share)
        {
            using (share)
                while (share.MoveNext()) execute(share.Current);
        }
    }
}
