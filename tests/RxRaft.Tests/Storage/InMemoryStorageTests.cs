using System.Reactive.Linq;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>In-memory storage keeps what is durable for the next start of a node, and nothing else.</summary>
public sealed class InMemoryStorageTests
{
    private readonly InMemoryStorage storage = new();

    [Fact]
    public void New_storage_is_empty() => Assert.Same(PersistentState.Empty, storage.Recover());

    [Fact]
    public void Persisted_changes_are_recovered()
    {
        Complete(storage.Persist(Entries(from: 1, 2)));
        Complete(storage.Persist(Entries(from: 3, 1) with { VotedFor = new NodeId(2), CurrentTerm = new Term(4) }));

        var recovered = storage.Recover();

        Assert.Equal((new Term(4), Some(new NodeId(2))), (recovered.CurrentTerm, recovered.VotedFor));
        Assert.Equal(new LogIndex(3), recovered.Log.LastIndex);
    }

    [Fact]
    public void Changes_and_snapshots_are_written_on_subscription()
    {
        var write = storage.Persist(Entries(from: 1, 2));
        var save  = storage.SaveText("state");
        Assert.Same(PersistentState.Empty, storage.Recover());

        Complete(write);

        Assert.Equal(new LogIndex(2), storage.Recover().Log.LastIndex);
        Assert.Throws<InvalidOperationException>(() => Complete(storage.Persist(CreateSnapshotChange(SnapshotOf5Bytes))));  // never saved
        Assert.NotNull(save);
    }

    [Fact]
    public void Saved_snapshot_becomes_current_when_a_change_names_it()
    {
        Complete(storage.Persist(Entries(from: 1, 2)));

        var snapshot = storage.SaveText("state").Wait();
        Assert.Equal(SnapshotOf5Bytes, snapshot);
        Assert.Equal(Snapshot.Empty, storage.Recover().Log.Snapshot);
        Assert.Equal(["state"], storage.ReadTexts(snapshot, 0, 5));         // for the verification

        Complete(storage.Persist(CreateSnapshotChange(snapshot)));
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

        Assert.Equal(["state"], storage.ReadTexts(SnapshotOf5Bytes, 0, 5));
    }

    [Fact]
    public void Saved_snapshot_that_no_change_names_is_not_recovered()
    {
        var first = storage.SaveText("first").Wait();
        Complete(storage.Persist(CreateSnapshotChange(first)));
        _ = storage.SaveText("later", PositionOf(5)).Wait();

        var recovered = storage.Recover();

        Assert.Equal(first, recovered.Log.Snapshot);
        Assert.Equal(["first"], storage.ReadTexts(first, 0, 5));
    }

    [Fact]
    public void Change_that_names_an_unknown_snapshot_fails_and_has_no_effect()
    {
        Complete(storage.Persist(Entries(from: 1, 2)));
        var before = storage.Recover();

        var failure = Assert.Throws<InvalidOperationException>(() => Complete(storage.Persist(CreateSnapshotChange(SnapshotOf5Bytes))));

        Assert.Contains("was never stored", failure.Message, StringComparison.Ordinal);
        Assert.Same(before, storage.Recover());
    }

    [Fact]
    public void Exception_of_a_snapshot_callback_does_not_change_the_storage()
    {
        var first = storage.SaveText("first").Wait();

        Assert.Throws<InvalidOperationException>(() =>
            storage.SaveSnapshot(Entry2, ThreeVoters, _ => throw new InvalidOperationException("from the callback")).Wait());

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
    }
}
