using System.Buffers;
using System.IO;

namespace RxRaft.Tests;

/// <summary>Storage that starts empty. The test implements its writes; snapshots are kept in memory.</summary>
internal abstract class TestStorage : IStorage
{
    private readonly InMemoryStorage snapshots = new();

    /// <summary>Creates the storage that <see cref="FoundedCluster.CreateStorage"/> describes.</summary>
    public static InMemoryStorage CreateFounded(NodeId node, ClusterConfiguration members, ProtocolOptions settings)
    {
        var founded = FoundedCluster.CreateStorage(node, members, settings);
        var write = new Effect.Persist(Term.Zero, None, founded.Log.Snapshot, LogPosition.Zero, LogIndex.Zero, [], LogPosition.Zero);
        var storage = new InMemoryStorage();
        storage.Persist(write with { Metadata = founded.Metadata }).Subscribe();
        return storage;
    }

    public virtual PersistentState Recover() => PersistentState.Empty;

    public abstract IObservable<Unit> Persist(Effect.Persist change);

    public IObservable<Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk) => snapshots.WriteSnapshotChunk(chunk);

    public virtual IObservable<Snapshot> SaveSnapshot(
        LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) =>
        snapshots.SaveSnapshot(last, configuration, write);

    public virtual Option<Stream> OpenSnapshot(Snapshot snapshot) => snapshots.OpenSnapshot(snapshot);
}
