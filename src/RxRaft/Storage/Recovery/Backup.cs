using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>A consistent copy of a node's snapshot and log, ready to be written as one file.</summary>
/// <remarks>
/// Its content is fixed, whatever the node does later. Dispose it: until then its entries stay in memory, and its snapshot on the disk.
/// </remarks>
public sealed class Backup : IDisposable
{
    private readonly BackupContents contents;
    private readonly Stream snapshot;

    internal Backup(BackupContents contents, Stream snapshot)
    {
        (this.contents, this.snapshot) = (contents, snapshot);
        var logLength = contents.EncodeBlocks().Sum(block => sizeof(int) + (long)block.Length);
        Info = contents.Describe(BackupFile.HeaderLength + logLength + snapshot.Length + SHA256.HashSizeInBytes);
    }

    /// <summary>What the backup contains, and the exact number of bytes that <see cref="WriteToAsync"/> writes.</summary>
    public BackupInfo Info { get; }

    /// <summary>Writes the file, with asynchronous writes only. It is neither compressed nor encrypted.</summary>
    /// <param name="destination">Is flushed, but not synced to a disk or closed. It need not be seekable.</param>
    /// <param name="progress">Receives the number of bytes written so far.</param>
    /// <param name="cancellationToken">Ends the writing. The tool <c>rxraft</c> rejects the incomplete file.</param>
    /// <exception cref="StorageCorruptionException">The node's snapshot file is damaged.</exception>
    /// <exception cref="ObjectDisposedException">The backup was disposed.</exception>
    public async Task WriteToAsync(Stream destination, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);

        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var written = 0L;
        foreach (var part in GetParts())
        {
            ObjectDisposedException.ThrowIf(!snapshot.CanRead, this);
            hash.AppendData(part.Span);
            await destination.WriteAsync(part, cancellationToken).ConfigureAwait(false);
            written += part.Length;
            progress?.Report(written);
        }

        await destination.WriteAsync(hash.GetHashAndReset(), cancellationToken).ConfigureAwait(false);
        await destination.FlushAsync(cancellationToken).ConfigureAwait(false);
        progress?.Report(Info.FileBytes);
    }

    /// <summary>Releases the snapshot.</summary>
    public void Dispose() => snapshot.Dispose();

    private IEnumerable<ReadOnlyMemory<byte>> GetParts()
    {
        yield return BackupFile.CreateHeader(Info.FileBytes, Info.LibraryLevel);

        foreach (var block in contents.EncodeBlocks())
        {
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(length, block.Length);
            yield return length;
            yield return block;
        }

        for (var offset = 0L; offset < snapshot.Length; offset += SnapshotChecksums.BlockSize)
            yield return snapshot.ReadRange(offset, (int)Math.Min(SnapshotChecksums.BlockSize, snapshot.Length - offset));
    }
}
