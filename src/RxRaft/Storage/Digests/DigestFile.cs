using System.IO;
using System.Threading;

namespace RxRaft.Storage;

/// <summary>The area of <see cref="IStorage.WriteDigests"/> in a data directory. Thread-safe.</summary>
/// <remarks>No error of this file stops a node. A full disk must not do that, and a broken one also fails the writes of the log.</remarks>
internal sealed class DigestFile(IFileSystem files) : IDisposable
{
    private readonly Lock gate = new();
    private IFile? file;
    private bool isClosed;

    /// <summary>Reads from the file of a stopped node, without changing its directory.</summary>
    public static int ReadOnce(IFileSystem files, long offset, Span<byte> destination)
    {
        if (files.IsMissing(StorageFileNames.Digests)) return 0;

        try
        {
            using var file = files.OpenRead(StorageFileNames.Digests);
            return file.Read(destination, offset);
        }
        catch (Exception failure) when (IsOfFile(failure))
        {
            return 0;
        }
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            lock (gate) Open()?.Write(bytes, offset);
        }
        catch (Exception failure) when (IsOfFile(failure))
        {
            // The digest of the state still covers these commands, a little later.
        }
    }

    public int Read(long offset, Span<byte> destination)
    {
        try
        {
            lock (gate) return Open()?.Read(destination, offset) ?? 0;
        }
        catch (Exception failure) when (IsOfFile(failure))
        {
            return 0;
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isClosed = true;
            file?.Dispose();
        }
    }

    private static bool IsOfFile(Exception failure) => failure is IOException or UnauthorizedAccessException;

    /// <returns>Null when the storage is closed. Another node may have the directory by then.</returns>
    private IFile? Open()
    {
        if (isClosed) return null;

        return file ??= files.IsMissing(StorageFileNames.Digests)
            ? files.Create(StorageFileNames.Digests)
            : files.Open(StorageFileNames.Digests);
    }
}
