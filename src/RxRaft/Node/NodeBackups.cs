using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Takes backups from running nodes.</summary>
public static class NodeBackups
{
    /// <summary>Takes a backup from a leader, follower or learner, while the node continues to work. Runs on the thread pool.</summary>
    /// <param name="node">The node.</param>
    /// <param name="cluster">The name of the node's cluster, which a restored cluster gets by default.</param>
    /// <param name="allowStale">
    /// False makes a linearizable read first, so that the backup has every write that was acknowledged before the call. True needs no
    /// leader, and takes the node's whole log, because entries that look uncommitted may have been acknowledged.
    /// See <see cref="BackupInfo.MayBeStale"/>.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">
    /// <see cref="CommonNodeOptions.RequestTimeout"/> has passed, the read was rejected, or the node has not joined a cluster.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The node has stopped.</exception>
    public static Task<Backup> CreateBackupAsync(
        this RaftNode node, ClusterName cluster, bool allowStale = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(node);
        if (cluster == default) throw new ArgumentException("The cluster has no name", nameof(cluster));

        return Task.Run(() => CreateAsync(node, cluster, allowStale, cancellationToken), cancellationToken);
    }

    private static async Task<Backup> CreateAsync(RaftNode node, ClusterName cluster, bool allowStale, CancellationToken cancellationToken)
    {
        var deadline = node.Runtime.Clients.CreateDeadline();
        if (!allowStale)
        {
            await ReadAsync(node, cancellationToken).ConfigureAwait(false);

            // UpgradeTest can check only the commands that the digest covers. The second read waits until the digest is stored.
            if (await node.Runtime.TryUpdateDigestAsync(cancellationToken).ConfigureAwait(false))
                await ReadAsync(node, cancellationToken).ConfigureAwait(false);
        }

        var state = node.State;
        var log   = allowStale ? state.Log : state.Log.TruncateAfter(state.CommitIndex);
        if (log.Configuration.IsEmpty) throw CreateRejection(RejectionCause.NoState, $"{node.Id} has not joined a cluster yet");

        // The log is immutable, and fits its own snapshot and every later one. So compaction never makes the backup start again.
        while (true)
        {
            node.Runtime.View.ThrowIfStopped(cancellationToken);
            await Task.Yield();             // a thread of the node or its storage may have completed the last wait
            var snapshot = node.State.Snapshot;
            var stream = snapshot.Size == 0 ? new SnapshotStream(bytes: default) : node.Runtime.Options.Storage.OpenSnapshot(snapshot).Case;
            if (stream is Stream bytes)
            {
                var rest = log.WithSnapshot(snapshot, snapshot.LastIncluded);
                var contents = new BackupContents(cluster, node.Id, DateTimeOffset.UtcNow, allowStale, node.State.CurrentTerm, rest);
                return new(contents with { ReplayDigest = state.Identity.Stored.ReplayDigest }, bytes);
            }

            // The snapshot is not stored yet, or has just been replaced.
            await node.Runtime.Clients.WaitBeforeRetry(deadline, failures: 1, mayHaveEffect: false, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Makes a linearizable read.</summary>
    internal static Task<bool> ReadAsync(RaftNode node, CancellationToken cancellationToken) =>
        node.Runtime.Clients.Repeat(deadline => node.TryReadAsync(cancellationToken, deadline), cancellationToken);

    private static RaftRequestException CreateRejection(RejectionCause cause, string reason) =>
        new(new RequestOutcome.Rejected(cause, $"{reason}: take the backup from another node"));
}
