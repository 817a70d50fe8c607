using System.IO;

namespace RxRaft.Storage;

/// <summary>Makes the names in a directory durable. Without this, a new file can lose its name in a power failure.</summary>
internal static class DirectorySync
{
    /// <summary>FILE_FLAG_BACKUP_SEMANTICS, without which Windows opens no directory. .NET accepts it, but has no name for it.</summary>
    private const FileOptions BackupSemantics = (FileOptions)0x02000000;

    /// <summary>ERROR_INVALID_FUNCTION, ERROR_NOT_SUPPORTED and ERROR_INVALID_PARAMETER as HRESULTs.</summary>
    private const int InvalidFunction = unchecked((int)0x80070001), NotSupported = unchecked((int)0x80070032),
        InvalidParameter = unchecked((int)0x80070057);

    /// <exception cref="IOException">The names may not be durable.</exception>
    public static void Flush(string directory)
    {
        if (OperatingSystem.IsWindows()) FlushOnWindows(directory);
        else Libc.SyncDirectory(directory);
    }

    /// <summary>Whether an error of Windows means that the directory cannot be flushed at all, and not that a write has failed.</summary>
    /// <remarks>Network shares lack the call. It also needs write access, which an account may lack for the parent of its data.</remarks>
    public static bool IsUnsupportedOnWindows(Exception failure) =>
        failure is UnauthorizedAccessException or IOException { HResult: InvalidFunction or NotSupported or InvalidParameter };

    private static void FlushOnWindows(string directory)
    {
        const FileShare Sharing = FileShare.ReadWrite | FileShare.Delete;
        try
        {
            using var handle = FileSharing.RetryOpen(
                () => File.OpenHandle(directory, FileMode.Open, FileAccess.Write, Sharing, BackupSemantics));
            RandomAccess.FlushToDisk(handle);
        }
        catch (Exception failure) when (IsUnsupportedOnWindows(failure))
        {
            // The names are then as durable as the file system makes them by itself.
        }
    }
}
