using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reactive.Linq;
using LanguageExt;
using RxRaft;
using RxRaft.Protocol;
using RxRaft.Storage;

namespace Examples;

// begin-snippet: storage-example
[Experimental("RXRAFT001")]
public sealed class ReportingStorage(IStorage inner, Action<LogPosition> onDurable) : IStorage
{
    public Option<NodeId> Owner => inner.Owner;

    public IObservable<DiskSpace> DiskSpace => inner.DiskSpace;

    public IObservable<DamagedFiles> Damage => inner.Damage;

    public PersistentState Recover() => inner.Recover();

    public IObservable<System.Reactive.Unit> Persist(Effect.Persist change) =>
        inner.Persist(change).Do(_ => onDurable(change.LastLog));

    public IObservable<System.Reactive.Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk) =>
        inner.WriteSnapshotChunk(chunk);

    public IObservable<Snapshot> SaveSnapshot(
        LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) =>
        inner.SaveSnapshot(last, configuration, write);

    public Option<Stream> OpenSnapshot(Snapshot snapshot) => inner.OpenSnapshot(snapshot);

    public void WriteDigests(long offset, ReadOnlySpan<byte> bytes) => inner.WriteDigests(offset, bytes);

    public int ReadDigests(long offset, Span<byte> destination) => inner.ReadDigests(offset, destination);
}
// end-snippet
