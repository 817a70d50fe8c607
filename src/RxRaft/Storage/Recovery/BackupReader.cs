using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

namespace RxRaft.Storage;

/// <summary>Reads the parts of a backup file when they are needed, so that its log need not fit into memory. Not thread-safe.</summary>
internal sealed class BackupReader
{
    private readonly Stream file;
    private readonly string path;
    private readonly long entriesOffset;

    /// <summary>Checks the whole file.</summary>
    /// <param name="file">Must stay open while this object is used.</param>
    /// <param name="onProgress">Receives the number of bytes checked so far.</param>
    /// <exception cref="InvalidBackupException">The file is not a backup, or is incomplete, damaged or too new.</exception>
    public BackupReader(Stream file, string path, Action<long> onProgress)
    {
        (this.file, this.path) = (file, path);
        BackupFile.Check(file, path, onProgress, readText: () => Decode(() => Encoding.ASCII.GetString(ReadBlock(file.Position))));
        (Start, Digest) = Decode(() => BackupContents.DecodeStart(CreateReader(ReadBlock(file.Position))));
        entriesOffset = file.Position;
        SnapshotOffset = file.Length - SHA256.HashSizeInBytes - Snapshot.Size;
        if (SnapshotOffset < entriesOffset) throw BackupFile.CreateUnreadable(path, new EndOfStreamException());
    }

    /// <summary>The contents without the entries.</summary>
    public BackupContents Start { get; }

    /// <inheritdoc cref="BackupContents.ReplayDigest"/>
    public StateDigest? Digest { get; }

    public Snapshot Snapshot => Start.Log.Snapshot;

    public long SnapshotOffset { get; }

    public long FileBytes => file.Length;

    public ReadOnlySequence<byte> SnapshotBytes => file.AsLazySequence().Slice(SnapshotOffset, Snapshot.Size);

    /// <summary>Reads the entries after the snapshot, in blocks that are not empty. Several enumerations may alternate.</summary>
    /// <exception cref="InvalidBackupException">They cannot be decoded.</exception>
    public IEnumerable<LogEntries> ReadEntries()
    {
        var (offset, last) = (entriesOffset, Snapshot.LastIncluded);
        while (Decode(() => ReadBlock(offset)) is { Length: > 0 } block)
        {
            var entries = Decode(() => BackupContents.DecodeEntries(CreateReader(block), last));
            (offset, last) = (file.Position, entries[entries.Count - 1].Position);
            yield return entries;
        }

        if (file.Position != SnapshotOffset) throw BackupFile.CreateUnreadable(path, new EndOfStreamException());
    }

    /// <inheritdoc cref="BackupFile.ReadChunks"/>
    public IEnumerable<ReadOnlyMemory<byte>> ReadSnapshotChunks()
    {
        file.Position = SnapshotOffset;
        return BackupFile.ReadChunks(file, Snapshot.Size);
    }

    /// <summary>Returns the contents with some entries after the snapshot.</summary>
    public BackupContents CreateContents(IEnumerable<LogEntries> blocks)
    {
        var contents = Start with { Log = blocks.Aggregate(Start.Log, (log, entries) => log.Append(entries)) };
        return contents with { ReplayDigest = Digest };
    }

    private T Decode<T>(Func<T> decode)
    {
        try
        {
            return decode();
        }
        catch (Exception exception) when (exception is StorageCorruptionException or EndOfStreamException or ArgumentException)
        {
            throw BackupFile.CreateUnreadable(path, exception);
        }
    }

    private StorageByteReader CreateReader(byte[] block) => new(block, path, file.Position - block.Length);

    private byte[] ReadBlock(long offset)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(file.ReadRange(offset, sizeof(int)));
        return length >= 0 && length <= file.Length - file.Position
            ? file.ReadRange(file.Position, length)
            : throw new EndOfStreamException();
    }
}
