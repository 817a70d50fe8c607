using System.Reactive;
using System.Threading.Tasks;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>Runs a storage engine without threads on simulated files, and counts its changes.</summary>
internal sealed class StorageEngineDriver
{
    public static readonly ClusterName Cluster = new("orders");
    public static readonly NodeId Self = new(1);

    public StorageEngineDriver(SimulatedFileSystem files, FileStorageOptions? options = null) => Engine = StorageEngine.Open(
        files, Cluster, Self, options ?? TemporaryDirectory.SmallSegments, work => work(), files.CreateSalt);

    public StorageEngine Engine { get; }

    /// <summary>The state that the engine found when it was opened.</summary>
    public PersistentState RecoveredState => Engine.RecoveredState;

    /// <summary>The number of changes that were passed to the engine.</summary>
    public int SubmittedCount { get; private set; }

    /// <summary>The number of changes that the engine has reported as durable.</summary>
    public int AcknowledgedCount { get; private set; }

    /// <summary>The last failure that the engine has reported; null if there was none.</summary>
    public Exception? Failure { get; private set; }

    public void Execute(StorageOperation operation)
    {
        if (operation is StorageOperation.SaveSnapshot save) SaveSnapshot(save.Snapshot);
        else Engine.ProcessBatch(operation is StorageOperation.PersistBatch writes
            ? [.. writes.Changes.Select(change => new StorageWorkItem.PersistChange(change, CountAcknowledgement()))]
            : [new StorageWorkItem.WriteSnapshotChunk(((StorageOperation.WriteSnapshotChunk)operation).Chunk, RecordFailure())]);
    }

    public void Execute(Effect.Persist change) => Execute(new StorageOperation.PersistBatch(Seq1(change)));

    /// <summary>Reads the durable state again while the storage is open.</summary>
    public PersistentState Recover()
    {
        var state = new TaskCompletionSource<PersistentState>();
        Engine.ProcessBatch([new StorageWorkItem.RecoverState(state)]);
        return state.Task.GetAwaiter().GetResult();
    }

    private void SaveSnapshot(Snapshot snapshot)
    {
        try
        {
            var saved = Engine.SaveSnapshot(snapshot.LastIncluded, snapshot.Configuration, writer =>
            {
                var bytes = StorageScenario.GetContent(snapshot);
                bytes.CopyTo(writer.GetSpan(bytes.Length));
                writer.Advance(bytes.Length);
            });
            Assert.Equal(snapshot, saved);
        }
        catch (StorageFailureException failure)
        {
            Failure = failure;
        }
    }

    private IObserver<Unit> CountAcknowledgement()
    {
        SubmittedCount++;
        return Observer.Create<Unit>(_ => AcknowledgedCount++, failure => Failure = failure);
    }

    private IObserver<Unit> RecordFailure() => Observer.Create<Unit>(_ => { }, failure => Failure = failure);
}
