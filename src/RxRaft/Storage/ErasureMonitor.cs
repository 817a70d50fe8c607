using System.Threading;

namespace RxRaft.Storage;

/// <summary>Notices when all files from before an erasure are deleted, and makes that durable.</summary>
/// <param name="runInBackground">Runs actions soon, one after the other. The deletions run there too.</param>
internal sealed class ErasureMonitor(
    IFileSystem files, ObsoleteFiles obsoleteFiles, SnapshotStore snapshots, Action<Action> runInBackground)
{
    private readonly Lock gate = new();
    private LogIndex requested, finished;

    /// <summary>The latest erasure of which no file has anything left; zero if there is none. May be read on any thread.</summary>
    public LogIndex ErasedIndex
    {
        get { lock (gate) return finished; }
    }

    /// <summary>Notes that the storage needs no file from before an erasure, and has begun to delete them.</summary>
    public void OnDeletionsQueued(LogIndex erasure)
    {
        if (erasure <= ErasedIndex) return;

        runInBackground(() =>
        {
            requested = erasure;
            Check();
        });
    }

    /// <summary>Looks whether the deletions have ended. Call it in the background.</summary>
    public void Check()
    {
        if (requested == ErasedIndex || snapshots.IsBusy || !obsoleteFiles.Names.IsEmpty) return;

        files.SyncDirectory();
        lock (gate) finished = requested;
    }
}
