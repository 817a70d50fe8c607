using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Writes a backup beside its file and renames it, so that a failure never leaves half a backup, or destroys another.</summary>
internal static class BackupSaver
{
    public const string UnfinishedSuffix = ".part";

    /// <param name="prefix">The start of the path of the unfinished file.</param>
    /// <param name="choosePath">Gets the checked backup, and returns its path in the same directory. Throws to discard it.</param>
    /// <param name="progress">Receives the number of bytes checked so far.</param>
    public static async Task<BackupInfo> SaveAsync(
        string prefix, Func<Stream, Task> write, Func<BackupInfo, string> choosePath, bool mayReplace, IProgress<long>? progress,
        CancellationToken cancellationToken)
    {
        var unfinished = $"{prefix}.{Guid.NewGuid():N}{UnfinishedSuffix}";
        try
        {
            using (var file = OwnerOnly.OpenFile(unfinished, FileMode.CreateNew, FileAccess.Write, FileShare.Read))
            {
                await write(file).ConfigureAwait(false);
                if (OperatingSystem.IsWindows()) file.Flush(flushToDisk: true); else Libc.Sync(file.SafeFileHandle, prefix);
            }

            var info = BackupFile.Verify(unfinished, progress, cancellationToken);
            var path = Path.GetFullPath(choosePath(info));
            FileSharing.RetryChange(() => File.Move(unfinished, path, mayReplace));
            DirectorySync.Flush(Path.GetDirectoryName(path)!);
            return info;
        }
        finally
        {
            FileSharing.RetryChange(() => File.Delete(unfinished));
        }
    }
}
