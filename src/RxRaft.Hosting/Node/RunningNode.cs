using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>A started node with the resources that it uses.</summary>
/// <param name="Storage">Wraps the storage of the node and measures its writes.</param>
internal sealed record RunningNode(
    RaftNode Node, NodeResources Resources, InstrumentedStorage Storage, NodeTelemetry Telemetry, LogQueue Log)
{
    private static readonly TimeSpan MaxLogWait = TimeSpan.FromSeconds(2);

    public required BackupLag BackupLag { get; init; }

    /// <summary>Stops the node, then closes its journal, its transport and its storage.</summary>
    /// <param name="cancellationToken">
    /// Ends the wait: the node stops at once, and the other resources are closed in the background.
    /// </param>
    /// <returns>Whether everything was stopped and closed before the cancellation.</returns>
    public async Task<bool> StopAsync(CancellationToken cancellationToken)
    {
        var nodeStopped = Node.StopAsync();
        await nodeStopped.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var stoppedInTime = nodeStopped.IsCompleted;
        if (!stoppedInTime) Node.StopImmediately();

        try
        {
            // On another thread, because closing the storage is synchronous and may hang.
            await Task.Run(Resources.CloseAsync, CancellationToken.None).WaitAsync(cancellationToken).ConfigureAwait(false);
            await Log.Drained.WaitAsync(MaxLogWait, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return stoppedInTime;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}
