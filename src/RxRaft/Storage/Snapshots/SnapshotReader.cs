using System.IO;
using System.Threading;

namespace RxRaft.Storage;

/// <summary>An open snapshot file with a reference count. The last reference closes the file.</summary>
internal sealed class SnapshotReader(IFileSystem files, SnapshotFile snapshot)
{
    private readonly string path = files.GetPath(StorageFileNames.ForSnapshot(snapshot.Number));
    private readonly IFile? file = snapshot.Number == 0 ? null : files.OpenRead(StorageFileNames.ForSnapshot(snapshot.Number));
    private int referenceCount = 1;

    public SnapshotFile SnapshotFile => snapshot;

    /// <summary>Damage that was found in the file. Nothing is read after that.</summary>
    public StorageCorruptionException? Damage { get; set; }

    /// <summary>
    /// Adds a reference, to be released with <see cref="ReleaseReference"/>. Not allowed after the last one was released.
    /// </summary>
    public void AddReference() => Interlocked.Increment(ref referenceCount);

    /// <summary>Releases a reference, and closes the file after the last one.</summary>
    public void ReleaseReference()
    {
        if (Interlocked.Decrement(ref referenceCount) == 0) file?.Dispose();
    }

    /// <summary>Reads and checks a range of the snapshot.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The range is not inside the snapshot.</exception>
    /// <exception cref="StorageCorruptionException">The file is too short, or its bytes have changed.</exception>
    public ReadOnlyMemory<byte> Read(long offset, int length)
    {
        var size = snapshot.Snapshot.Size;
        if (offset < 0 || length < 0 || offset > size - length)
            throw new ArgumentOutOfRangeException(
                nameof(offset), $"{length} bytes at offset {offset} are not inside a snapshot of {size} bytes");

        if (Damage is { } damage) throw damage;
        if (length == 0) return default;

        const int BlockSize = SnapshotChecksums.BlockSize;          // only whole blocks can be checked
        var start = offset / BlockSize * BlockSize;
        var end   = Math.Min(size, (offset + length + BlockSize - 1) / BlockSize * BlockSize);
        var bytes = GC.AllocateUninitializedArray<byte>((int)(end - start));
        var count = Read(file!, path, bytes, start);
        if (count < bytes.Length)
            throw new StorageCorruptionException(path, start + count, $"it has {start + count} bytes, not {size}");
        if (snapshot.BlockChecksums!.FindDamage(start, bytes) is { } damagedOffset)
            throw new StorageCorruptionException(path, damagedOffset, "its bytes have changed since they were written");

        return bytes.AsMemory((int)(offset - start), length);
    }

    /// <summary>Reads a whole snapshot file and checks it.</summary>
    /// <param name="readsDisk">Whether to bypass the page cache, which may still have the bytes as they were written.</param>
    /// <returns>The same snapshot with the checksums of its blocks.</returns>
    /// <exception cref="StorageCorruptionException">The file is missing or damaged.</exception>
    public static SnapshotFile Verify(IFileSystem files, SnapshotFile snapshot, bool readsDisk = false)
    {
        if (snapshot.Number == 0) return snapshot;

        var name = StorageFileNames.ForSnapshot(snapshot.Number);
        var size = snapshot.Snapshot.Size;
        if (!files.GetFileNames().Contains(name)) throw new StorageCorruptionException(files.GetPath(name), 0, "it is missing");

        using var file = files.OpenRead(name);
        if (file.Length != size)
            throw new StorageCorruptionException(
                files.GetPath(name), Math.Min(file.Length, size), $"it has {file.Length} bytes, not {size}");

        if (readsDisk) file.DropCache();
        var buffer = new byte[SnapshotChecksums.BlockSize];
        var (offset, checksums) = (0L, new SnapshotChecksums());
        for (int count; (count = Read(file, files.GetPath(name), buffer, offset)) > 0; offset += count)
            checksums.Append(buffer.AsSpan(0, count));
        if (checksums.FileChecksum != snapshot.Checksum)
            throw new StorageCorruptionException(
                files.GetPath(name), 0, Checksum.DescribeMismatch($"its {size} bytes", checksums.FileChecksum, snapshot.Checksum));

        return snapshot with { BlockChecksums = checksums };
    }

    /// <summary>A sector that cannot be read is damage. Unlike a failed write, it leaves no doubt about other files.</summary>
    private static int Read(IFile file, string path, Span<byte> destination, long offset)
    {
        try
        {
            return file.Read(destination, offset);
        }
        catch (IOException failure)
        {
            throw new StorageCorruptionException(path, offset, $"it cannot be read ({failure.Message})");
        }
    }
}
