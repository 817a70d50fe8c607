using System.Collections.Generic;
using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>A node from which a <see cref="ContinuousBackup"/> reads. Each method fails if the node is silent for too long.</summary>
internal interface IBackupSource
{
    /// <summary>Reads the committed entries after a position, without end, and a confirmation about twice a second.</summary>
    /// <param name="after">If it is null, or the node does not have what follows it, the next block starts at its latest entry.</param>
    IAsyncEnumerable<EntryBlock> ReadEntriesAsync(ClusterPosition? after, CancellationToken cancellationToken);

    /// <summary>Writes a backup. It runs while entries are read.</summary>
    Task WriteBaseAsync(Stream destination, CancellationToken cancellationToken);

    /// <summary>Tells the node up to which time the backup can be restored, for its metrics.</summary>
    Task ReportAsync(DateTimeOffset savedUntil, CancellationToken cancellationToken);
}
