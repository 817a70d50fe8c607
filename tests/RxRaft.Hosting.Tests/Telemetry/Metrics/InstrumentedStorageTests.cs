using System.Buffers;
using System.Diagnostics.Metrics;
using System.IO;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;

namespace RxRaft.Hosting;

public sealed class InstrumentedStorageTests : IDisposable
{
    private static readonly Effect.Persist Change = new(new Term(1), None, None, LogPosition.Zero, LogIndex.Zero, [], LogPosition.Zero);

    private readonly Meter meter = new("storage");
    private readonly Histogram<double> writeDuration;
    private readonly MetricCollector<double> durations;
    private readonly Subject<Unit> write = new();

    public InstrumentedStorageTests()
    {
        writeDuration = meter.CreateHistogram<double>("seconds");
        durations     = new(writeDuration);
    }

    public void Dispose()
    {
        durations.Dispose();
        meter.Dispose();
        write.Dispose();
    }

    [Fact]
    public void Write_is_measured_until_it_is_durable()
    {
        var storage = new InstrumentedStorage(new ControlledStorage(write), writeDuration, TimeProvider.System);
        Assert.Equal(TimeSpan.Zero, storage.CurrentWriteDuration);

        var completions = 0;
        using var subscription = storage.Persist(Change).Subscribe(_ => completions++);
        Assert.True(storage.CurrentWriteDuration > TimeSpan.Zero);
        Assert.Empty(durations.GetMeasurementSnapshot());

        write.OnNext(Unit.Default);
        Assert.Equal((1, TimeSpan.Zero), (completions, storage.CurrentWriteDuration));
        Assert.Single(durations.GetMeasurementSnapshot());
    }

    [Fact]
    public void Failed_write_is_not_measured_and_its_error_is_passed_on()
    {
        var storage = new InstrumentedStorage(new ControlledStorage(write), writeDuration, TimeProvider.System);
        Exception? failure = null;
        using var subscription = storage.Persist(Change).Subscribe(_ => { }, error => failure = error);

        write.OnError(new InvalidOperationException("full"));

        Assert.Equal(("full", TimeSpan.Zero), (failure?.Message, storage.CurrentWriteDuration));
        Assert.Empty(durations.GetMeasurementSnapshot());
    }

    [Fact]
    public void All_operations_are_passed_to_the_wrapped_storage()
    {
        var inner   = new InMemoryStorage();
        var storage = new InstrumentedStorage(inner, writeDuration, TimeProvider.System);

        Assert.Equal(new NodeId(7), new InstrumentedStorage(new ControlledStorage(write), writeDuration, TimeProvider.System).Owner);
        storage.Persist(Change).Wait();
        Assert.Equal(new Term(1), inner.Recover().CurrentTerm);
        Assert.Equal(inner.Recover(), storage.Recover());
        var snapshot = storage.SaveSnapshot(new(new Term(1), new LogIndex(1)), ClusterConfiguration.Of(1), _ => { }).Wait();
        Assert.Equal(new LogIndex(1), snapshot.LastIncluded.Index);
        Assert.True(storage.OpenSnapshot(snapshot).IsSome);
    }

    /// <summary>The storage of S7, whose writes complete when the test says so.</summary>
    private sealed class ControlledStorage(IObservable<Unit> completion) : IStorage
    {
        public Option<NodeId> Owner => new NodeId(7);

        public PersistentState Recover() => PersistentState.Empty;

        public IObservable<Unit> Persist(Effect.Persist change) => completion;

        public IObservable<Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk) => completion;

        public IObservable<Snapshot> SaveSnapshot(
            LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write) => Observable.Empty<Snapshot>();

        public Option<Stream> OpenSnapshot(Snapshot snapshot) => None;
    }
}
