using System.Buffers;
using System.IO;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft;

/// <summary>Storage that lasts as long as the object: for clusters inside one process, and for tests.</summary>
/// <remarks>
/// Restart a node with the same object. With a new one it has lost its votes and entries, so the other nodes reject it until it is removed
/// and added again. For several processes use storage that survives them, such as <see cref="FileStorage"/>.
/// </remarks>
public sealed class InMemoryStorage : IStorage
{
    private readonly Lock gate = new();
    private readonly InMemoryDigests digests = new();
    private (PersistentState State, InMemorySnapshots Snapshots) durable = (PersistentState.Empty, InMemorySnapshots.Empty);
    private Option<NodeId> owner;

    /// <summary>The first node that was started on this storage. Options that are copied for another node need another storage.</summary>
    Option<NodeId> IStorage.Owner => owner;

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public PersistentState Recover() => Durable.State;

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<Unit> Persist(Effect.Persist change) =>
        Update(current => (current.State.Apply(change), current.Snapshots.Apply(change)));

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk) =>
        Update(current => (current.State, current.Snapshots.Add(chunk)));

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public IObservable<Snapshot> SaveSnapshot(
        LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) => Observable.Defer(() =>
    {
        var bytes = InMemorySnapshots.CaptureBytes(write);
        var snapshot = new Snapshot(last, configuration, bytes.Length);
        return Update(current => (current.State, current.Snapshots.Add(snapshot, bytes))).Select(_ => snapshot);
    });

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public Option<Stream> OpenSnapshot(Snapshot snapshot) => Durable.Snapshots.Open(snapshot);

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public void WriteDigests(long offset, ReadOnlySpan<byte> bytes) => digests.Write(offset, bytes);

    /// <inheritdoc/>
    [Experimental("RXRAFT001")]
    public int ReadDigests(long offset, Span<byte> destination) => digests.Read(offset, destination);

    /// <summary>Records the node that uses this storage.</summary>
    internal void SetOwner(NodeId node) => owner = node;

    private (PersistentState State, InMemorySnapshots Snapshots) Durable
    {
        get { lock (gate) return durable; }
    }

    private IObservable<Unit> Update(
        Func<(PersistentState State, InMemorySnapshots Snapshots), (PersistentState, InMemorySnapshots)> update) => Observable.Defer(() =>
    {
        lock (gate) durable = update(durable);
        return Observable.Return(Unit.Default);
    });
}
