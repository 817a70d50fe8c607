using System.Collections.Generic;
using System.IO;

namespace RxRaft.Storage;

/// <summary>Writes the state of a new cluster into an empty directory, completely or not at all.</summary>
/// <remarks>
/// The identity file is written first, under the name <see cref="StorageFileNames.Restoring"/>, and renamed last. So no node starts on an
/// unfinished restore, and the next restore knows that it may delete the files.
/// </remarks>
internal sealed class BackupRestorer(IFileSystem files, ClusterName cluster, NodeId self, int segmentBytes)
{
    /// <param name="state">Its log has no entries that are also in its snapshot.</param>
    /// <param name="snapshotChunks">The bytes of the snapshot.</param>
    /// <param name="onProgress">Called between the writes. An exception ends the restore.</param>
    public void Restore(PersistentState state, IEnumerable<ReadOnlyMemory<byte>> snapshotChunks, Action onProgress)
    {
        RequireEmpty();                     // also before the lock, which creates a file
        using var directoryLock = StoppedStorage.Lock(files);
        RequireEmpty();
        try
        {
            DeleteData();
            WriteMarker();
            if (state.Log.Configuration.Metadata.LibraryLevel is > LibraryLevels.First and var level)
                StorageVersion.Raise(files, StorageFileNames.Restoring, cluster, self, level);
            WriteLog(state, WriteSnapshot(state.Log.Snapshot, snapshotChunks, onProgress), onProgress);
        }
        catch (Exception)
        {
            TryUndo();
            throw;
        }

        files.Rename(StorageFileNames.Restoring, StorageFileNames.Identity);
        files.SyncDirectory();
    }

    private void RequireEmpty()
    {
        var names = files.GetFileNames().Filter(name => !StorageFileNames.IsIgnored(name)).Strict();
        if (names.Contains(StorageFileNames.Restoring))
            names = names.Filter(name => name != StorageFileNames.Restoring && !StorageFileNames.IsData(name)).Strict();
        if (names.IsEmpty) return;

        throw StorageUnusableException.Create(files.Directory, names.Contains(StorageFileNames.Identity)
            ? "already belongs to a node, and a restore overwrites nothing: stop the node, and move its files away"
            : $"is not empty, because it has {names.Head}: restore into an empty or new directory");
    }

    private void WriteMarker()
    {
        var identity = new ByteWriter();
        StorageIdentity.Write(identity, cluster, self);
        if (files.GetFileNames().Contains(StorageFileNames.Restoring)) files.Delete(StorageFileNames.Restoring);

        using var file = files.Create(StorageFileNames.Restoring);
        file.Write(identity.Written, 0);
        file.Sync();
        files.SyncDirectory();
    }

    private SnapshotFile WriteSnapshot(Snapshot snapshot, IEnumerable<ReadOnlyMemory<byte>> chunks, Action onProgress)
    {
        if (snapshot.Size == 0) return SnapshotFile.ForEmptySnapshot(snapshot);

        using var writer = new SnapshotWriter(files, number: 1, files.Delete);
        foreach (var chunk in chunks)
        {
            writer.Write(chunk.Span);
            onProgress();
        }

        return writer.Finish(snapshot);
    }

    private void WriteLog(PersistentState state, SnapshotFile snapshot, Action onProgress)
    {
        var (term, log) = (state.CurrentTerm, state.Log);
        var allocator = NewCluster.CreateAllocator(files, cluster, self, segmentBytes);
        var first     = allocator.CreateSegment(number: 1);
        var empty     = new StorageContents(
            PersistentState.Empty, LogSummary.Empty, LogSegments.Empty.Add(1, LogIndex.Zero), first.Header,
            new SegmentEnd { Offset = first.Header.FirstFrameOffset }, new(IsNew: true, SegmentCount: 1, 0, 0, None, []));
        NewCluster.Write(empty, first, allocator, writer =>
        {
            writer.Add(new(term, None, log.Snapshot, log.Base, log.Base.Index, [], log.Base) { Metadata = state.Metadata }, snapshot);
            foreach (var change in BackupContents.SplitIntoChanges(term, log))
            {
                onProgress();
                writer.Add(change, None);
            }
        });
    }

    private void DeleteData()
    {
        foreach (var name in files.GetFileNames().Filter(name => StorageFileNames.IsData(name) || name == StorageFileNames.Release))
            files.Delete(name);
        files.SyncDirectory();
    }

    private void TryUndo()
    {
        try
        {
            DeleteData();
            files.Delete(StorageFileNames.Restoring);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The marker stays, as after a crash.
        }
    }
}
