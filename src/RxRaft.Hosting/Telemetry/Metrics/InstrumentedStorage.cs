using System.Buffers;
using System.Diagnostics.Metrics;
using System.IO;
using System.Reactive.Linq;
using System.Threading;

namespace RxRaft.Hosting;

/// <summary>Measures how long writes take until they are durable.</summary>
/// <param name="duration">Receives the durations in seconds.</param>
/// <param name="history">Receives them for the dashboard.</param>
/// <remarks>
/// The duration includes the time that the storage waits for its previous write. The node has at most one write in progress;
/// changes that arrive in the meantime are combined into the next one.
/// </remarks>
internal sealed class InstrumentedStorage(IStorage storage, Histogram<double> duration, TimeProvider time, NodeHistory? history = null)
    : IStorage
{
    private long writeStartedAt;
    private long meanTicks;

    /// <summary>The mean duration of about the last 16 writes, or that of the write in progress if it is longer.</summary>
    public TimeSpan Latency => TimeSpan.FromTicks(Math.Max(Volatile.Read(ref meanTicks), CurrentWriteDuration.Ticks));

    /// <summary>Duration of the write in progress; zero if there is none.</summary>
    public TimeSpan CurrentWriteDuration =>
        Interlocked.Read(ref writeStartedAt) is not 0 and var startedAt ? time.GetElapsedTime(startedAt) : TimeSpan.Zero;

    /// <inheritdoc/>
    public Option<NodeId> Owner => storage.Owner;

    /// <inheritdoc/>
    public IObservable<DiskSpace> DiskSpace => storage.DiskSpace;

    /// <inheritdoc/>
    public IObservable<DamagedFiles> Damage => storage.Damage;

    /// <inheritdoc/>
    public PersistentState Recover() => storage.Recover();

    /// <inheritdoc/>
    public IObservable<Unit> Persist(Effect.Persist change) => MeasureWrite(storage.Persist(change));

    /// <inheritdoc/>
    public IObservable<Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk) => storage.WriteSnapshotChunk(chunk);

    /// <inheritdoc/>
    public IObservable<Snapshot> SaveSnapshot(
        LogPosition lastIncluded, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) =>
        storage.SaveSnapshot(lastIncluded, configuration, write);

    /// <inheritdoc/>
    public Option<Stream> OpenSnapshot(Snapshot snapshot) => storage.OpenSnapshot(snapshot);

    /// <inheritdoc/>
    public void WriteDigests(long offset, ReadOnlySpan<byte> bytes) => storage.WriteDigests(offset, bytes);

    /// <inheritdoc/>
    public int ReadDigests(long offset, Span<byte> destination) => storage.ReadDigests(offset, destination);

    private IObservable<Unit> MeasureWrite(IObservable<Unit> write) => Observable.Defer(() =>
    {
        Interlocked.Exchange(ref writeStartedAt, time.GetTimestamp());
        return write.Do(onNext: _ => OnDurable(), onError: _ => Interlocked.Exchange(ref writeStartedAt, 0));
    });

    private void OnDurable()
    {
        var startedAt = Interlocked.Exchange(ref writeStartedAt, 0);
        if (startedAt != 0) RecordDuration(time.GetElapsedTime(startedAt));
    }

    private void RecordDuration(TimeSpan elapsed)
    {
        Volatile.Write(ref meanTicks, meanTicks == 0 ? elapsed.Ticks : meanTicks + (elapsed.Ticks - meanTicks) / 16);
        history?.Writes?.Record(elapsed);
        if (duration.Enabled) ExceptionSafeTelemetry.Invoke(() => duration.Record(elapsed.TotalSeconds));
    }
}
