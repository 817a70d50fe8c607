using System.IO;
using System.Text;

namespace RxRaft.Storage;

/// <summary>Keeps older programs out of a directory whose log has a library level that they lack.</summary>
/// <remarks>
/// They would take an unknown kind of entry for damage. So the format in the identity file, which every program checks first, rises before
/// such a level is written to the log. It never falls, even if that entry is not committed.
/// </remarks>
internal static class StorageVersion
{
    /// <summary>Returns the highest library level in a change; 0 if it has no configuration.</summary>
    public static int GetLibraryLevel(Effect.Persist change)
    {
        var ofSnapshot = change.Snapshot.Match(static snapshot => snapshot.Configuration.Metadata.LibraryLevel, 0);
        return Math.Max(ofSnapshot, LibraryLevels.GetHighest(change.Entries));
    }

    /// <summary>Durably gives an existing identity file the format of a library level.</summary>
    /// <remarks>The file is within one sector, so overwriting it is atomic. Unlike a new file, that also works on a full disk.</remarks>
    public static void Raise(IFileSystem files, string identityName, ClusterName cluster, NodeId self, int libraryLevel)
    {
        if (LibraryLevels.FindRelease(libraryLevel) is { } release) WriteRelease(files, release);

        var identity = new ByteWriter();
        StorageIdentity.Write(identity, cluster, self, libraryLevel);
        using var file = files.Open(identityName);
        file.Write(identity.Written, 0);
        file.Sync();
    }

    /// <summary>Returns the release that the directory needs; null if its file names none that this program lacks.</summary>
    public static string? FindNewerRelease(IFileSystem files)
    {
        if (!files.GetFileNames().Contains(StorageFileNames.Release)) return null;

        using var file = files.OpenRead(StorageFileNames.Release);
        var buffer = new byte[2 * LibraryLevels.MaxReleaseLength];
        var release = LibraryLevels.ParseRelease(Encoding.ASCII.GetString(buffer, 0, file.Read(buffer, 0)));
        return LibraryRelease.IsNewer(release) ? release : null;
    }

    private static void WriteRelease(IFileSystem files, string release)
    {
        if (files.GetFileNames().Contains(StorageFileNames.Release)) files.Delete(StorageFileNames.Release);
        try
        {
            using var file = files.Create(StorageFileNames.Release);
            file.Write(Encoding.ASCII.GetBytes(release + "\n"), 0);
            file.Sync();
            files.SyncDirectory();
        }
        catch (IOException failure) when (DiskFullException.IsCause(failure))
        {
            // The file only improves a message. The level rises at all nodes at once, so it must not halt those with a full disk.
        }
    }
}
