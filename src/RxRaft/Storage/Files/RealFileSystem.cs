using System.IO;
using System.Reactive.Disposables;
using Microsoft.Win32.SafeHandles;

namespace RxRaft.Storage;

/// <summary>The files of a directory of the operating system.</summary>
internal sealed class RealFileSystem : IFileSystem
{
    private static readonly bool IsUnix = !OperatingSystem.IsWindows();

    private RealFileSystem(string directory) => Directory = directory;

    public string Directory { get; }

    /// <summary>The owner that new files get; null if they belong to the user of this process.</summary>
    public (uint User, uint Group)? NewFileOwner { get; private init; }

    private FileAccess Access { get; init; } = FileAccess.ReadWrite;

    private Action<int>? OnRead { get; init; }

    /// <summary>Returns the files of a directory for an operator, whose account may differ from that of the node.</summary>
    /// <param name="access">With <see cref="FileAccess.Read"/>, the lock is shared with other readers, and creates no file.</param>
    /// <param name="onRead">Receives the number of bytes of each read.</param>
    /// <exception cref="StorageUnusableException">There is no such directory.</exception>
    public static RealFileSystem OpenExisting(string directory, FileAccess access, Action<int>? onRead = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(directory);
        var path = Path.GetFullPath(directory);
        if (!System.IO.Directory.Exists(path))
            throw StorageUnusableException.Create(
                path, $"{(File.Exists(path) ? "is a file" : "does not exist")}: name the data directory of a node");

        var owner = Environment.IsPrivilegedProcess
            ? Libc.FindOwner(Path.Combine(path, StorageFileNames.Identity)) ?? Libc.FindOwner(path) : null;
        return new(path) { Access = access, OnRead = onRead, NewFileOwner = owner };
    }

    /// <summary>Returns the files of a directory. Creates the directory if it does not exist.</summary>
    /// <exception cref="StorageUnusableException">The path is a file, or the directory cannot be created.</exception>
    public static RealFileSystem OpenOrCreate(string directory)
    {
        var path = Path.GetFullPath(directory);
        if (File.Exists(path)) throw new StorageUnusableException(path, "it is a file, not a directory");

        try
        {
            if (!System.IO.Directory.Exists(path)) CreateDirectory(path, OwnerOnly.CreateDirectory);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new StorageUnusableException(path, $"it cannot be created ({exception.Message})", exception);
        }

        return new(path);
    }

    public string GetPath(string name) => Path.Combine(Directory, name);

    public Seq<string> GetFileNames()
    {
        var paths = System.IO.Directory.GetFileSystemEntries(Directory);
        System.Array.Sort(paths, StringComparer.Ordinal);
        return toSeq(paths).Map(path => Path.GetFileName(path)).Strict();
    }

    public long GetFreeBytes()
    {
        try
        {
            var drive = new DriveInfo(Directory);
            return drive.TotalSize > 0 ? drive.AvailableFreeSpace : long.MaxValue;      // some file systems report no sizes
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return long.MaxValue;                           // for example, a network share on Windows
        }
    }

    public bool IsMissing(string name)
    {
        try
        {
            _ = File.GetAttributes(GetPath(name));          // File.Exists is also false after other errors
            return false;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return exception is FileNotFoundException or DirectoryNotFoundException;
        }
    }

    public IFile Create(string name) => OpenHandle(name, FileMode.CreateNew, Access);

    public IFile Open(string name) => OpenHandle(name, FileMode.Open, Access);

    public IFile OpenRead(string name) => OpenHandle(name, FileMode.Open, FileAccess.Read);

    public void Rename(string from, string to) => FileSharing.RetryChange(() => File.Move(GetPath(from), GetPath(to), overwrite: true));

    public void Delete(string name) => FileSharing.RetryChange(() => DeleteWithoutWaiting(name));

    public void DeleteWithoutWaiting(string name) => File.Delete(GetPath(name));

    public void SyncDirectory() => DirectorySync.Flush(Directory);

    /// <remarks>Windows flushes a directory only on some file systems.</remarks>
    public bool CanSyncDirectory => IsUnix;

    /// <remarks>
    /// The directory itself is locked, too: another process could delete the lock file, create a new one and lock that.
    /// </remarks>
    public IDisposable? TryLock(string name)
    {
        if (TryLockFile(name) is not { } file) return null;
        if (!IsUnix) return file;                           // Windows does not delete an open file

        IDisposable? directory = null;
        try
        {
            directory = Libc.TryLockDirectory(Directory, isShared: Access is FileAccess.Read);
            return directory is null ? null : new CompositeDisposable(directory, file);
        }
        finally
        {
            if (directory is null) file.Dispose();
        }
    }

    private IDisposable? TryLockFile(string name)
    {
        try
        {
            if (Access is FileAccess.Read) return File.Exists(GetPath(name)) ? File.OpenHandle(GetPath(name)) : Disposable.Empty;
            if (NewFileOwner is not null && !File.Exists(GetPath(name))) Create(name).Dispose();

            return OwnerOnly.OpenFile(GetPath(name), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException exception) when (exception.HResult == (IsUnix ? Libc.WouldBlockError : FileSharing.Violation))
        {
            return null;
        }
    }

    /// <summary>Creates a directory and its missing parents, and makes their names durable.</summary>
    private static void CreateDirectory(string path, Func<string, DirectoryInfo> create)
    {
        var parent = Path.GetDirectoryName(path);
        if (parent is not null && !System.IO.Directory.Exists(parent)) CreateDirectory(parent, System.IO.Directory.CreateDirectory);
        create(path);
        if (parent is not null) DirectorySync.Flush(parent);
    }

    private RealFile OpenHandle(string name, FileMode mode, FileAccess access)
    {
        var path = GetPath(name);
        var file = FileSharing.RetryOpen(() => OwnerOnly.OpenFile(path, mode, access, FileShare.ReadWrite | FileShare.Delete));
        if (mode is FileMode.CreateNew && NewFileOwner is { } owner) Libc.TrySetOwner(file.SafeFileHandle, owner);
        return new(file, path, OnRead, syncsOwner: NewFileOwner is not null);
    }

    private sealed class RealFile(FileStream stream, string path, Action<int>? onRead, bool syncsOwner) : IFile
    {
        private readonly SafeFileHandle handle = stream.SafeFileHandle;

        public long Length => RandomAccess.GetLength(handle);

        public int Read(Span<byte> destination, long offset)
        {
            var total = 0;
            while (total < destination.Length && RandomAccess.Read(handle, destination[total..], offset + total) is var count and > 0)
                total += count;
            onRead?.Invoke(total);
            return total;
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset) => RandomAccess.Write(handle, bytes, offset);

        public void Sync()
        {
            if (IsUnix) Libc.Sync(handle, path, isDataOnly: !syncsOwner);
            else RandomAccess.FlushToDisk(handle);
        }

        public void DropCache() => Libc.TryDropCache(handle);

        public void Dispose() => stream.Dispose();
    }
}
