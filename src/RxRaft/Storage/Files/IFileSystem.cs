namespace RxRaft.Storage;

/// <summary>The files of one directory: the operations that the storage needs from an operating system.</summary>
/// <remarks>
/// <para>
/// The storage relies on these guarantees only: bytes are durable after <see cref="IFile.Sync"/>, and names after
/// <see cref="SyncDirectory"/>. Before that, a crash can keep any part of them, in any order, but each sector of 512 bytes is
/// either old or new. A rename is atomic.
/// </para>
/// <para>Opening, renaming and deleting wait for a file that another program uses, see <see cref="FileSharing"/>.</para>
/// <para>Tests implement this interface with files that can crash between any two calls.</para>
/// </remarks>
internal interface IFileSystem
{
    /// <summary>The name of the directory in messages.</summary>
    string Directory { get; }

    /// <summary>Returns the path of a file, for messages.</summary>
    string GetPath(string name);

    /// <summary>Returns all names in the directory.</summary>
    Seq<string> GetFileNames();

    /// <summary>Returns the number of bytes that new files may use; <see cref="long.MaxValue"/> if that is unknown.</summary>
    long GetFreeBytes();

    /// <summary>Whether a file is certainly gone. False if that is unknown.</summary>
    bool IsMissing(string name) => false;

    /// <summary>Creates a file that does not exist yet.</summary>
    IFile Create(string name);

    /// <summary>Opens an existing file for reading and writing.</summary>
    IFile Open(string name);

    /// <summary>Opens an existing file for reading. On Windows, other readers usually allow no more than that.</summary>
    IFile OpenRead(string name);

    /// <summary>Renames a file, and replaces an existing file of the new name.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file. Open handles can still read it.</summary>
    void Delete(string name);

    /// <summary>Deletes a file, or fails at once if it is in use.</summary>
    void DeleteWithoutWaiting(string name);

    /// <summary>Makes all creations, renames and deletions durable, if <see cref="CanSyncDirectory"/>.</summary>
    void SyncDirectory();

    /// <summary>Whether names can be made durable. On Windows they cannot, see formats.md.</summary>
    bool CanSyncDirectory { get; }

    /// <summary>Locks the directory until disposed; null if it is already locked, by this process or another one.</summary>
    /// <param name="name">The name of the lock file. It is created if it does not exist.</param>
    IDisposable? TryLock(string name);
}

/// <summary>An open file.</summary>
internal interface IFile : IDisposable
{
    /// <summary>The length in bytes.</summary>
    long Length { get; }

    /// <summary>Fills a buffer with the bytes from an offset, up to the end of the file.</summary>
    /// <returns>The number of bytes that were read.</returns>
    int Read(Span<byte> destination, long offset);

    /// <summary>Writes all bytes at an offset. The file grows if necessary.</summary>
    void Write(ReadOnlySpan<byte> bytes, long offset);

    /// <summary>Makes all written bytes durable.</summary>
    void Sync();

    /// <summary>Removes the durable pages of the file from the cache of the system, if it can. Reads then reach the disk.</summary>
    void DropCache() { }
}
