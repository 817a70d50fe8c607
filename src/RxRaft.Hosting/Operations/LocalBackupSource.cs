using System.Collections.Generic;
using System.IO;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>The node of this host as the source of a continuous backup, in this process or behind an endpoint.</summary>
internal sealed class LocalBackupSource(RaftOperations operations, RaftHost host) : IBackupSource
{
    /// <exception cref="RaftRequestException">The node does not run, or is not current.</exception>
    public async IAsyncEnumerable<EntryBlock> ReadEntriesAsync(
        ClusterPosition? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var node = await operations.GetNodeAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var block in CommittedEntries.ReadAsync(node, after, cancellationToken).ConfigureAwait(false)) yield return block;
    }

    public async Task WriteBaseAsync(Stream destination, CancellationToken cancellationToken)
    {
        using var backup = await operations.CreateBackupAsync(allowStale: false, cancellationToken).ConfigureAwait(false);
        await backup.WriteToAsync(destination, progress: null, cancellationToken).ConfigureAwait(false);
    }

    public Task ReportAsync(DateTimeOffset savedUntil, CancellationToken cancellationToken)
    {
        host.Running?.BackupLag.Report(savedUntil);
        return Task.CompletedTask;
    }

    public override string ToString() => "this node";
}
