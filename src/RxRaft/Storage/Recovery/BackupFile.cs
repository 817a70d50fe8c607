using System.Collections.Generic;
using System.IO;
using System.Security.Cryptography;
using System.Threading;

namespace RxRaft.Storage;

/// <summary>Reads the files that <see cref="Backup"/> writes. The manual's page about formats describes the format.</summary>
internal static class BackupFile
{
    internal const int HeaderLength = 24;

    /// <summary>The format of the first library level. Each later level has the next one, which names its release.</summary>
    private const uint FirstFormat = 5;

    private const uint MaxFormat = FirstFormat + ClusterMetadata.MaxLibraryLevel - LibraryLevels.First;
    private const string Advice = "copy it again, or use another backup";

    private static ReadOnlySpan<byte> Magic => "RaftBack"u8;

    /// <summary>Reads a whole backup on the calling thread, and checks its length, its checksum and its log.</summary>
    /// <param name="path">The file.</param>
    /// <param name="progress">Receives the number of bytes checked so far.</param>
    /// <param name="cancellationToken">Ends the check.</param>
    /// <exception cref="InvalidBackupException">The file is missing, not a backup, incomplete, damaged or too new.</exception>
    /// <exception cref="IOException">Reading failed.</exception>
    public static BackupInfo Verify(string path, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        using var file = Open(path);
        return Read(file, path, bytes =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            progress?.Report(bytes);
        }).Describe(file.Length);
    }

    internal static byte[] CreateHeader(long fileLength, int libraryLevel)
    {
        var header = new ByteWriter();
        header.WriteBytes(Magic);
        header.WriteUInt32(FirstFormat + (uint)(libraryLevel - LibraryLevels.First));
        header.WriteUInt64((ulong)fileLength);
        header.WriteUInt32(Checksum.Compute(header.Written));
        return header.Written.ToArray();
    }

    internal static FileStream Open(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        if (Directory.Exists(path)) throw new InvalidBackupException(path, "is a directory: name a backup file");

        try
        {
            return File.OpenRead(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            var isMissing = exception is FileNotFoundException or DirectoryNotFoundException;
            throw new InvalidBackupException(
                path, isMissing ? "does not exist: name a backup" : $"cannot be read: {exception.Message}", exception);
        }
    }

    /// <summary>Checks a backup and reads its log. Afterwards the stream is at the first byte of the snapshot.</summary>
    internal static BackupContents Read(Stream file, string path, Action<long> onProgress)
    {
        var reader = new BackupReader(file, path, onProgress);
        var contents = reader.CreateContents(reader.ReadEntries());
        file.Position = reader.SnapshotOffset;
        return contents;
    }

    /// <summary>Checks the length, the checksum and the format of a backup. Afterwards the stream is at the start of its log.</summary>
    /// <param name="readText">Reads the block at the position of the stream.</param>
    internal static void Check(Stream file, string path, Action<long> onProgress, Func<string> readText)
    {
        var format = CheckHeader(file, path);
        CheckHash(file, path, onProgress);
        if (format < FirstFormat) throw CreateUnreadable(path, $"has format {format}, which is older than RxRaft 0.1.0");

        file.Position = HeaderLength;
        var release = format > FirstFormat ? LibraryLevels.ParseRelease(readText()) : null;
        if (format > MaxFormat) throw CreateTooNew(path, format, release);
    }

    /// <summary>Creates the error for a file whose checksum is right, but whose content cannot be decoded.</summary>
    internal static InvalidBackupException CreateUnreadable(string path, Exception cause) =>
        CreateUnreadable(path, $"is intact, but has content that RxRaft {LibraryRelease.Own} cannot read", cause);

    /// <summary>Reads the next bytes of a stream. Each chunk is valid until the next one is read.</summary>
    internal static IEnumerable<ReadOnlyMemory<byte>> ReadChunks(Stream file, long length)
    {
        var buffer = new byte[Math.Min(length, 1 << 20)];
        for (var remaining = length; remaining > 0; remaining -= buffer.Length)
        {
            var chunk = buffer.AsMemory(0, (int)Math.Min(remaining, buffer.Length));
            file.ReadExactly(chunk.Span);
            yield return chunk;
        }
    }

    /// <returns>The format.</returns>
    private static uint CheckHeader(Stream file, string path)
    {
        if (!file.CanSeek) throw new InvalidBackupException(path, "is not a regular file: save the backup to a file first");

        var header = new byte[HeaderLength];
        var count  = file.ReadAtLeast(header, HeaderLength, throwOnEndOfStream: false);
        if (!Magic.StartsWith(header.AsSpan(0, Math.Min(count, Magic.Length))))
            throw new InvalidBackupException(path, "is not a backup of RxRaft: check the name, and unpack the file if it is compressed");
        if (file.Length < HeaderLength + SHA256.HashSizeInBytes)
            throw new InvalidBackupException(path, $"is cut off after {file.Length} bytes: {Advice}");

        var fields = new StorageByteReader(header.AsMemory(Magic.Length), path, Magic.Length);
        var (version, length, actual) = (fields.ReadUInt32(), fields.ReadUInt64(), (ulong)file.Length);
        var problem = fields.ReadUInt32() != Checksum.Compute(header.AsSpan(..^sizeof(uint))) ? $"is damaged in its header: {Advice}"
            : actual < length ? $"is cut off after {actual} of {length} bytes: {Advice}"
            : actual > length ? $"is too long, with {actual} instead of {length} bytes: {Advice}"
            : null;
        return problem is null ? version : throw new InvalidBackupException(path, problem);
    }

    private static void CheckHash(Stream file, string path, Action<long> onProgress)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        file.Position = 0;
        foreach (var chunk in ReadChunks(file, file.Length - SHA256.HashSizeInBytes))
        {
            hash.AppendData(chunk.Span);
            onProgress(file.Position);
        }

        if (!hash.GetHashAndReset().AsSpan().SequenceEqual(file.ReadRange(file.Position, SHA256.HashSizeInBytes)))
            throw new InvalidBackupException(path, $"is damaged, because its checksum is wrong: {Advice}");
        onProgress(file.Position);
    }

    private static InvalidBackupException CreateTooNew(string path, uint format, string? release) =>
        new(path, LibraryRelease.DescribeNewerData(release, $"format {format}", $"format {MaxFormat}")) { IsIntact = true };

    private static InvalidBackupException CreateUnreadable(string path, string problem, Exception? cause = null) =>
        new(path, $"{problem}: use the version of RxRaft that wrote it", cause) { IsIntact = true };
}
