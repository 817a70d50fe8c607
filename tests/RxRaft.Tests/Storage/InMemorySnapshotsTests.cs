using System.Text;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>The current snapshot, the last saved one, and one that a leader sends.</summary>
public sealed class InMemorySnapshotsTests
{
    private static readonly Snapshot Snapshot5 = new(PositionOf(5), ThreeVoters, 4);
    private static readonly Snapshot Snapshot9 = new(PositionOf(9), ThreeVoters, 4);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Chunk_that_overlaps_or_leaves_a_gap_is_rejected(int offset)
    {
        var partial = InMemorySnapshots.Empty.Add(Chunk(Snapshot5, 0, "ab"));

        var failure = Assert.Throws<InvalidOperationException>(() => partial.Add(Chunk(Snapshot5, offset, "c")));

        Assert.Equal($"A chunk at byte {offset} of the snapshot at T1#5 follows 2 bytes", failure.Message);
    }

    [Fact]
    public void First_chunk_discards_the_chunks_of_an_unfinished_snapshot()
    {
        var snapshots = InMemorySnapshots.Empty
            .Add(Chunk(Snapshot5, 0, "ab")).Add(Chunk(Snapshot9, 0, "12")).Add(Chunk(Snapshot9, 2, "34"));

        Assert.Equal("1234", GetText(snapshots.Apply(CreateSnapshotChange(Snapshot9)).Current));
        Assert.Throws<InvalidOperationException>(() => snapshots.Apply(CreateSnapshotChange(Snapshot5)));
    }

    [Fact]
    public void Later_chunk_of_another_snapshot_is_rejected()
    {
        var partial = InMemorySnapshots.Empty.Add(Chunk(Snapshot5, 0, "ab"));

        Assert.Throws<InvalidOperationException>(() => partial.Add(Chunk(Snapshot9, 2, "34")));
    }

    [Fact]
    public void Incomplete_snapshot_cannot_become_current()
    {
        var partial = InMemorySnapshots.Empty.Add(Chunk(Snapshot5, 0, "ab"));

        Assert.Throws<InvalidOperationException>(() => partial.Apply(CreateSnapshotChange(Snapshot5)));
    }

    [Fact]
    public void Change_without_a_snapshot_has_no_effect()
    {
        var snapshots = InMemorySnapshots.Empty.Add(Chunk(Snapshot5, 0, "ab")).Add(Snapshot9, GetBytes("1234"));

        Assert.Same(snapshots, snapshots.Apply(CreateSnapshotChange(Snapshot5) with { Snapshot = None }));
    }

    [Fact]
    public void Saved_snapshot_can_become_current_while_a_later_one_is_received()
    {
        var snapshots = InMemorySnapshots.Empty.Add(Snapshot5, GetBytes("own!")).Add(Chunk(Snapshot9, 0, "12"));

        var withSaved    = snapshots.Apply(CreateSnapshotChange(Snapshot5));
        var withReceived = withSaved.Add(Chunk(Snapshot9, 2, "34")).Apply(CreateSnapshotChange(Snapshot9));

        Assert.Equal("own!", GetText(withSaved.Current));
        Assert.Equal("1234", GetText(withReceived.Current));
    }

    [Fact]
    public void Snapshots_older_than_the_current_one_are_removed()
    {
        var snapshots = InMemorySnapshots.Empty
            .Add(Snapshot5, GetBytes("own!")).Add(Chunk(Snapshot9, 0, "1234")).Apply(CreateSnapshotChange(Snapshot9));

        Assert.Equal((true, true), (snapshots.Saved.IsNone, snapshots.Incoming.IsNone));
    }

    [Fact]
    public void Empty_snapshot_needs_no_chunks()
    {
        var empty = Snapshot5 with { Size = 0 };

        var snapshots = InMemorySnapshots.Empty.Apply(CreateSnapshotChange(empty));

        Assert.Equal(empty, snapshots.Current.Snapshot);
        Assert.True(Read(snapshots, empty, 0, 0).Exists(bytes => bytes.IsEmpty));
    }

    [Fact]
    public void Only_stored_snapshots_can_be_read()
    {
        var saved = InMemorySnapshots.Empty.Add(Snapshot5, GetBytes("abcd"));
        Assert.True(Read(saved, Snapshot5, 0, 4).IsSome);

        var current = saved.Apply(CreateSnapshotChange(Snapshot5));
        Assert.Equal("bc", Read(current, Snapshot5, 1, 2).Match(bytes => Encoding.UTF8.GetString(bytes.Span), () => "none"));
        Assert.True(Read(current, Snapshot9, 0, 4).IsNone);
    }

    /// <summary>A simulated crash returns to an earlier value.</summary>
    [Fact]
    public void Later_chunks_do_not_change_an_earlier_value()
    {
        var partial = InMemorySnapshots.Empty.Add(Chunk(Snapshot5, 0, "ab"));

        var complete = partial.Add(Chunk(Snapshot5, 2, "cd"));

        Assert.Equal("ab", partial.Incoming.Match(GetText, () => "none"));
        Assert.Equal("abcd", GetText(complete.Apply(CreateSnapshotChange(Snapshot5)).Current));
        Assert.Equal(Snapshot.Empty, complete.Current.Snapshot);
    }

    private static string GetText(StoredSnapshot stored) => Encoding.UTF8.GetString(stored.Bytes.Span);

    private static ReadOnlyMemory<byte> GetBytes(string text) => Encoding.UTF8.GetBytes(text);

    private static Option<ReadOnlyMemory<byte>> Read(InMemorySnapshots snapshots, Snapshot snapshot, long offset, int length) =>
        snapshots.Open(snapshot).Map(stream => new ReadOnlyMemory<byte>(stream.ReadRange(offset, length)));
}
