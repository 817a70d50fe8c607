using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Takes backups from running nodes.</summary>
public static class NodeBackups
{
    /// <summary>Takes a backup from a leader, follower or learner, while the node continues to work. Runs on the thread pool.</summary>
    /// <param name="node">The node. With a storage other than <see cref="FileStorage"/>, its snapshot is read into memory.</param>
    /// <param name="cluster">The name of the node's cluster, which a restored cluster gets by default.</param>
    /// <param name="allowStale">
    /// False makes a linearizable read first, so that the backup has every write that was acknowledged before the call. True needs no
    /// leader, and takes the node's whole log, because entries that look uncommitted may have been acknowledged.
    /// See <see cref="BackupInfo.MayBeStale"/>.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">
    /// <see cref="RaftNodeOptions.RequestTimeout"/> has passed, the read was rejected, or the node has not joined a cluster.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The node has stopped.</exception>
    public static Task<Backup> CreateBackupAsync(
        this RaftNode node, ClusterId cluster, bool allowStale = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(node);
        if (cluster == default) throw new ArgumentException("The cluster has no name", nameof(cluster));

        return Task.Run(() => CreateAsync(node, cluster, allowStale, cancellationToken), cancellationToken);
    }

    private static async Task<Backup> CreateAsync(RaftNode node, ClusterId cluster, bool allowStale, CancellationToken cancellationToken)
    {
        var deadline = node.Runtime.Clients.CreateDeadline();
        if (!allowStale) await ReadAsync(node, cancellationToken).ConfigureAwait(false);

        var state = node.State;
        var log   = allowStale ? state.Log : state.Log.TruncateAfter(state.CommitIndex);
        if (log.Configuration.IsEmpty) throw CreateRejection(RejectionCause.NoState, $"{node.Id} has not joined a cluster yet");

        // The log is immutable, and fits its own snapshot and every later one. So compaction never makes the backup start again.
        while (true)
        {
            node.Runtime.View.ThrowIfStopped(cancellationToken);
            var pinned = log.Snapshot.Size == 0
                ? new PinnedSnapshot(log.Snapshot, bytes: default)
                : await PinAsync(node, cancellationToken).ConfigureAwait(false);
            if (pinned is { Snapshot: var snapshot } && snapshot.LastIncluded >= log.Snapshot.LastIncluded)
            {
                var rest = log.WithSnapshot(snapshot, snapshot.LastIncluded);
                await Task.Yield();         // a thread of the node or its storage may have completed the last wait
                return new(new(cluster, node.Id, DateTimeOffset.UtcNow, allowStale, node.State.CurrentTerm, rest), pinned);
            }

            pinned?.Dispose();              // the write that names the node's snapshot is not durable yet
            await node.Runtime.Clients.WaitBeforeRetry(deadline, failures: 1, cancellationToken).ConfigureAwait(false);
        }
    }

    private static Task<bool> ReadAsync(RaftNode node, CancellationToken cancellationToken) =>
        node.Runtime.Clients.Repeat(deadline => node.TryReadAsync(cancellationToken, deadline), cancellationToken);

    private static async Task<PinnedSnapshot?> PinAsync(RaftNode node, CancellationToken cancellationToken)
    {
        var (storage, snapshot) = (node.Runtime.Options.Storage, node.State.Snapshot);
        if ((storage as ISnapshotPinning)?.PinSnapshot() is { } pinned) return pinned;

        await Task.Yield();                 // the read may block, which a thread of the node must not
        return await storage.ReadSnapshot(snapshot, offset: 0, checked((int)snapshot.Size))
            .Select(bytes => new PinnedSnapshot(snapshot, bytes)).FirstOrDefaultAsync().ToTask(cancellationToken).ConfigureAwait(false);
    }

    private static RaftRequestException CreateRejection(RejectionCause cause, string reason) =>
        new(new RequestOutcome.Rejected(cause, $"{reason}: take the backup from another node"));
}
