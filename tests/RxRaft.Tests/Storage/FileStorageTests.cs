using System.Buffers;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>What is durable in a directory is there when the storage is opened again.</summary>
public sealed class FileStorageTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private FileStorage storage;

    public FileStorageTests() => storage = directory.OpenStorage();

    public void Dispose()
    {
        storage.Dispose();
        directory.Dispose();
    }

    [Fact]
    public void New_storage_is_empty()
    {
        Assert.True(storage.RecoveryReport.IsNew);
        Assert.Equal(PersistentState.Empty, storage.Recover());

        Reopen();
        Assert.False(storage.RecoveryReport.IsNew);
        Assert.Equal(PersistentState.Empty, storage.Recover());
    }

    [Fact]
    public void Node_cannot_start_with_the_storage_of_another_node() =>
        Assert.Contains(
            $"Id is S9, but the storage belongs to {storage.Owner.Single()}",
            Assert.Throws<ArgumentException>(() => RaftNode.Start(new()
            {
                Id = new NodeId(9),
                InitialConfiguration = ClusterConfiguration.Of(9),
                Transport = new InMemoryNetwork(ClusterConfiguration.Of(9)).Connect(new NodeId(9)),
                Storage = storage,
                Protocol = ProtocolOptions.Paper,
            })).Message,
            StringComparison.Ordinal);

    [Fact]
    public async Task Dispose_waits_for_a_running_snapshot_and_rejects_later_ones()
    {
        Complete(storage.Persist(Entries(from: 1, 2)));
        using var isWriting = new ManualResetEventSlim();
        using var mayComplete = new ManualResetEventSlim();
        var saving = Task.Run(() => storage.SaveSnapshot(Entry2, ThreeVoters, writer =>
        {
            isWriting.Set();
            Assert.True(mayComplete.Wait(TimeSpan.FromSeconds(30)));
            writer.Write("two"u8);
        }).Wait());
        Assert.True(isWriting.Wait(TimeSpan.FromSeconds(30)));

        var disposing = Task.Run(storage.Dispose);
        Assert.False(disposing.IsCompleted);
        mayComplete.Set();
        await saving.WaitAsync(TimeSpan.FromSeconds(30));
        await disposing.WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Throws<ObjectDisposedException>(() => storage.SaveSnapshot(Entry2, ThreeVoters, _ => { }).Wait());
    }

    [Fact]
    public void Persisted_changes_are_recovered_after_reopening()
    {
        Complete(storage.Persist(Entries(from: 1, 2)));
        Complete(storage.Persist(Entries(from: 3, 1) with { VotedFor = new NodeId(2), CurrentTerm = new Term(4) }));

        var (firstResult, secondResult) = (storage.Recover(), storage.Recover());
        Reopen();
        var recovered = storage.Recover();

        Assert.Equal(PersistentState.Empty, firstResult);                           // the state when the storage was opened
        Assert.Equal(secondResult, recovered);                                      // later calls read the files again
        Assert.Equal((new Term(4), Some(new NodeId(2))), (recovered.CurrentTerm, recovered.VotedFor));
        Assert.Equal(new LogIndex(3), recovered.Log.LastIndex);
        var report = storage.RecoveryReport;
        Assert.Equal((2L, 3L, 1), (report.ChangeCount, report.EntryCount, report.SegmentCount));
    }

    [Fact]
    public void Change_is_written_on_subscription()
    {
        var write = storage.Persist(Entries(from: 1, 2));
        Assert.Equal(LogIndex.Zero, storage.Recover().Log.LastIndex);
        Assert.Equal(LogIndex.Zero, storage.Recover().Log.LastIndex);

        Complete(write);

        Assert.Equal(new LogIndex(2), storage.Recover().Log.LastIndex);
    }

    [Fact]
    public void Waiting_changes_are_acknowledged_in_their_order()
    {
        var acknowledged = Enumerable.Range(1, 500).Select(n => storage.Persist(Entries(from: (ulong)n, 1)).Select(_ => n))
            .ToObservable().SelectMany(write => write).ToArray().Wait();

        Assert.Equal(Enumerable.Range(1, 500), acknowledged);
        Reopen();
        Assert.Equal(new LogIndex(500), storage.Recover().Log.LastIndex);
    }

    [Fact]
    public void Saved_snapshot_becomes_current_when_a_change_names_it()
    {
        Complete(storage.Persist(Entries(from: 1, 2)));

        var snapshot = storage.SaveText("state").Wait();
        Assert.Equal(SnapshotOf5Bytes, snapshot);
        Assert.Equal(["state"], storage.ReadTexts(snapshot, 0, 5));         // for the verification

        Complete(storage.Persist(CreateSnapshotChange(snapshot)));
        Reopen();
        Assert.Equal(snapshot, storage.Recover().Log.Snapshot);
        Assert.Equal(["state"], storage.ReadTexts(snapshot, 0, 5));
        Assert.Equal(["tat"], storage.ReadTexts(snapshot, 1, 3));
    }

    [Fact]
    public void Snapshot_from_a_leader_consists_of_its_chunks()
    {
        Complete(storage.WriteSnapshotChunk(Chunk(SnapshotOf5Bytes, 0, "st")));
        Complete(storage.WriteSnapshotChunk(Chunk(SnapshotOf5Bytes, 2, "ate")));
        Complete(storage.Persist(CreateSnapshotChange(SnapshotOf5Bytes)));

        Reopen();
        Assert.Equal(["state"], storage.ReadTexts(SnapshotOf5Bytes, 0, 5));
    }

    [Fact]
    public void Saved_snapshot_that_no_change_names_is_deleted_at_the_next_start()
    {
        var first = storage.SaveText("first").Wait();
        Complete(storage.Persist(CreateSnapshotChange(first)));
        _ = storage.SaveText("later", PositionOf(5)).Wait();

        Reopen();

        Assert.Equal(first, storage.Recover().Log.Snapshot);
        Assert.Equal(["first"], storage.ReadTexts(first, 0, 5));
        Assert.Equal(Seq1("snapshot-0000000000000002"), storage.RecoveryReport.RemovedFiles);
    }

    [Fact]
    public void Change_that_names_an_unknown_snapshot_is_not_written_and_fails_the_storage()
    {
        Complete(storage.Persist(Entries(from: 1, 2)));

        var failure = Assert.Throws<StorageFailureException>(() => Complete(storage.Persist(CreateSnapshotChange(SnapshotOf5Bytes))));
        var later   = Assert.Throws<StorageFailureException>(() => Complete(storage.Persist(Entries(from: 3, 1))));

        Assert.Contains("The snapshot at T1#2 was never stored", failure.Message, StringComparison.Ordinal);
        Assert.Same(failure, later);
        Reopen();
        Assert.Equal(new LogIndex(2), storage.Recover().Log.LastIndex);
    }

    [Fact]
    public void Exception_of_a_snapshot_callback_does_not_fail_the_storage()
    {
        var first = storage.SaveText("first").Wait();

        var exception = Assert.Throws<InvalidOperationException>(() =>
            storage.SaveSnapshot(Entry2, ThreeVoters, _ => throw new InvalidOperationException("from the callback")).Wait());

        Assert.Equal("from the callback", exception.Message);
        Complete(storage.Persist(CreateSnapshotChange(first)));
        Assert.Equal(["first"], storage.ReadTexts(first, 0, 5));
    }

    [Fact]
    public void Replaced_snapshot_cannot_be_read()
    {
        var first = storage.SaveText("first").Wait();
        Complete(storage.Persist(CreateSnapshotChange(first)));
        var next = storage.SaveText("next", PositionOf(5)).Wait();
        Complete(storage.Persist(CreateSnapshotChange(next)));

        Assert.Empty(storage.ReadTexts(first, 0, 5));
        Assert.Equal(["next"], storage.ReadTexts(next, 0, 4));
        Assert.Throws<EndOfStreamException>(() => storage.ReadTexts(next, 1, 4));
    }

    [Fact]
    public void Disposed_storage_rejects_changes_and_can_be_disposed_again()
    {
        storage.Dispose();

        Assert.Throws<ObjectDisposedException>(() => Complete(storage.Persist(Entries(from: 1, 1))));
        storage.Dispose();
    }

    private void Reopen()
    {
        storage.Dispose();
        storage = directory.OpenStorage();
    }
}
