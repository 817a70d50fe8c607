using System.Buffers;
using System.IO;

namespace RxRaft.Storage;

/// <summary>Writes a snapshot file. Until it is finished, the file is temporary and the next start deletes it.</summary>
internal sealed class SnapshotWriter : IBufferWriter<byte>, IDisposable
{
    private const int BufferSize = 1 << 16;                 // below the large object heap, which only a full collection frees
    private const long MaxUnsyncedBytes = 1 << 20;          // an fsync of the log may have to wait for this many

    private readonly IFileSystem files;
    private readonly Action<string> delete;
    private readonly string name;
    private readonly IFile file;
    private readonly SnapshotChecksums checksums = new();
    private byte[] buffer = [];
    private int bufferedLength;
    private long writtenLength;
    private long syncedLength;

    /// <param name="delete">Deletes the file if it is abandoned.</param>
    public SnapshotWriter(IFileSystem files, ulong number, Action<string> delete)
    {
        this.delete = delete;
        (this.files, Number, name) = (files, number, StorageFileNames.ForSnapshot(number));
        try
        {
            file = files.Create(name + StorageFileNames.UnfinishedSuffix);
        }
        catch (IOException exception) when (DiskFullException.IsCause(exception))
        {
            throw CreateDiskFullException(exception);
        }
    }

    /// <summary>The number of the file.</summary>
    public ulong Number { get; }

    /// <summary>The number of bytes so far.</summary>
    public long Length => writtenLength + bufferedLength;

    /// <summary>The exception of a failed write or fsync; null if none has failed.</summary>
    public Exception? WriteError { get; private set; }

    public void Advance(int count)
    {
        if (count < 0 || count > buffer.Length - bufferedLength)
            throw new ArgumentOutOfRangeException(
                nameof(count), count, $"Cannot advance by {count} bytes: the buffer has {buffer.Length - bufferedLength} left");
        bufferedLength += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(sizeHint);
        if (buffer.Length - bufferedLength >= Math.Max(1, sizeHint)) return buffer.AsMemory(bufferedLength);

        Flush();
        if (buffer.Length < Math.Max(BufferSize, sizeHint)) buffer = new byte[Math.Max(BufferSize, sizeHint)];
        return buffer;
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>Writes bytes to the file without buffering them.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (WriteError is { } earlier) throw earlier;
        try
        {
            file.Write(bytes, writtenLength);
            writtenLength += bytes.Length;
            checksums.Append(bytes);
            if (writtenLength - syncedLength < MaxUnsyncedBytes) return;

            file.Sync();
            syncedLength = writtenLength;
        }
        catch (IOException exception) when (DiskFullException.IsCause(exception))
        {
            throw Drop(exception);
        }
        catch (Exception exception)
        {
            WriteError = exception;
            throw;
        }
    }

    /// <summary>Makes the file durable and gives it its final name.</summary>
    public SnapshotFile Finish(Snapshot snapshot)
    {
        Flush();
        try
        {
            file.Sync();
        }
        catch (IOException exception) when (DiskFullException.IsCause(exception))
        {
            throw Drop(exception);
        }
        file.Dispose();
        try
        {
            files.Rename(name + StorageFileNames.UnfinishedSuffix, name);
        }
        catch (IOException exception) when (FileSharing.IsViolation(exception))
        {
            Abandon();
            throw;
        }
        files.SyncDirectory();
        return new(snapshot, Number, checksums.FileChecksum) { BlockChecksums = checksums };
    }

    /// <summary>Closes and deletes the unfinished file.</summary>
    public void Abandon()
    {
        file.Dispose();
        delete(name + StorageFileNames.UnfinishedSuffix);
    }

    public void Dispose() => file.Dispose();

    /// <summary>Deletes a file that does not fit. Nothing depends on it, so even a failed fsync does no harm.</summary>
    private Exception Drop(IOException cause)
    {
        WriteError = cause;                                 // remains, and is final, if the deletion throws
        Abandon();
        return WriteError = CreateDiskFullException(cause);
    }

    private DiskFullException CreateDiskFullException(IOException cause) =>
        new($"The snapshot does not fit on the disk of {files.Directory}", cause);

    private void Flush()
    {
        if (bufferedLength > 0) Write(buffer.AsSpan(0, bufferedLength));
        bufferedLength = 0;
    }
}
