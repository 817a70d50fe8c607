using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Work that runs on each partition of a member. Thread-safe.</summary>
/// <param name="run">Gets the partition, a function that says whether the lease is still held, and a token that stops it.</param>
/// <param name="onEnded">Called once, after the last run, with the first failure or null.</param>
internal sealed class PartitionWork(Func<OwnedPartition, Func<bool>, CancellationToken, Task> run, Action<Exception?> onEnded)
{
    private Exception? firstFailure;

    /// <summary>Whether a run that has failed is started again. Otherwise its failure ends the work on all partitions.</summary>
    public bool Restarts { get; init; }

    /// <returns>The exception of the run, if it has failed.</returns>
    public async Task<Option<Exception>> RunAsync(OwnedPartition partition, LeaseHandle lease, CancellationToken stop)
    {
        try
        {
            // The start may have waited in a queue, or through a pause of the process.
            if (IsHeld() && !stop.IsCancellationRequested) await run(partition, IsHeld, stop).ContinueInline();
            return None;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested || !IsHeld())
        {
            return None;
        }
        catch (Exception failure)
        {
            return failure;
        }

        bool IsHeld() => !lease.Lost.IsCancellationRequested;
    }

    public void RecordFailure(Exception failure) => Interlocked.CompareExchange(ref firstFailure, failure, null);

    /// <param name="groupFailure">Why the member has ended; null if it has not, or has left on request.</param>
    public void End(Exception? groupFailure) => onEnded(firstFailure ?? groupFailure);
}
