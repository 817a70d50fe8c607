using System.IO;

namespace RxRaft.Storage;

/// <summary>Creates files and directories that only their owner can read, whatever the umask is.</summary>
/// <remarks>
/// The mode is set at the creation, because a handle that another user opens before a later change would stay valid. What exists keeps its
/// mode. On Windows, everything inherits the access rules of its parent directory.
/// </remarks>
internal static class OwnerOnly
{
    private const UnixFileMode ReadAndWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <remarks>Missing parents get the usual mode, because they may later hold the directories of other users.</remarks>
    public static DirectoryInfo CreateDirectory(string path) => OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, ReadAndWrite | UnixFileMode.UserExecute);

    /// <summary>Opens or creates a file, without a buffer.</summary>
    public static FileStream OpenFile(string path, FileMode mode, FileAccess access, FileShare share)
    {
        var options = new FileStreamOptions { Mode = mode, Access = access, Share = share, BufferSize = 0 };
        if (mode is not FileMode.Open && !OperatingSystem.IsWindows()) options.UnixCreateMode = ReadAndWrite;
        return new(path, options);
    }
}
