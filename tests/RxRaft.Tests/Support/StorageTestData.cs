using System.Buffers;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Text;

namespace RxRaft.Tests;

/// <summary>Changes and snapshots for tests of storage. All entries are no-ops of term 1.</summary>
internal static class StorageTestData
{
    public static readonly ClusterConfiguration ThreeVoters = ClusterConfiguration.Of(1, 2, 3);

    /// <summary>The position of the last entry in most snapshots.</summary>
    public static readonly LogPosition Entry2 = PositionOf(2);

    /// <summary>A snapshot up to <see cref="Entry2"/> with a content of 5 bytes.</summary>
    public static readonly Snapshot SnapshotOf5Bytes = new(Entry2, ThreeVoters, 5);

    public static LogPosition PositionOf(ulong index) => new(new Term(1), new LogIndex(index));

    /// <summary>Saves a snapshot of the node's own state machine.</summary>
    public static IObservable<Snapshot> SaveText(this IStorage storage, string content, LogPosition? last = null) =>
        storage.SaveSnapshot(last ?? Entry2, ThreeVoters, writer => writer.Write(Encoding.UTF8.GetBytes(content)));

    /// <summary>Reads a range of a snapshot as one text. Empty if the storage does not have it.</summary>
    public static string[] ReadTexts(this IStorage storage, Snapshot snapshot, long offset, int length) =>
        [.. storage.OpenSnapshot(snapshot).Select(stream => Encoding.UTF8.GetString(stream.ReadAndClose(offset, length)))];

    /// <summary>Reads a range of a snapshot. Empty if the storage does not have it.</summary>
    public static byte[] ReadSnapshot(this StorageEngine engine, Snapshot snapshot, long offset, int length) =>
        engine.OpenSnapshot(snapshot).Match(stream => stream.ReadAndClose(offset, length), () => []);

    private static byte[] ReadAndClose(this Stream stream, long offset, int length)
    {
        using (stream) return stream.ReadRange(offset, length);
    }

    /// <summary>Subscribes to an operation, and waits until it completes with its value.</summary>
    public static void Complete(IObservable<Unit> operation) => Assert.Equal(Unit.Default, operation.Wait());

    /// <summary>A chunk of a snapshot that a leader sends.</summary>
    public static Effect.WriteSnapshotChunk Chunk(Snapshot snapshot, long offset, string content) =>
        new(snapshot, offset, Encoding.UTF8.GetBytes(content));

    /// <summary>A change that makes a snapshot the current one.</summary>
    public static Effect.Persist CreateSnapshotChange(Snapshot snapshot) =>
        new(new Term(1), None, snapshot, snapshot.LastIncluded, snapshot.LastIncluded.Index, [], snapshot.LastIncluded);

    /// <summary>A change that appends entries.</summary>
    public static Effect.Persist Entries(ulong from, int count)
    {
        var entries = toSeq(Enumerable.Range(0, count)
            .Select(n => new LogEntry(PositionOf(from + (ulong)n), Payload.Noop.Instance))).Strict();
        return new(new Term(1), None, None, LogPosition.Zero, new LogIndex(from - 1), entries, entries.Last.Position);
    }

    /// <summary>A change of the term, with a vote for S1.</summary>
    public static Effect.Persist Vote(ulong term) =>
        new(new Term(term), new NodeId(1), None, LogPosition.Zero, LogIndex.Zero, [], LogPosition.Zero);

    /// <summary>Returns whether two states are equal, including the snapshot and the configuration.</summary>
    public static bool IsSameAs(this PersistentState first, PersistentState second) =>
        first.CurrentTerm == second.CurrentTerm && first.VotedFor == second.VotedFor && first.Log.Equals(second.Log)
        && first.Log.Snapshot == second.Log.Snapshot && first.Log.Configuration == second.Log.Configuration
        && first.Log.ConfigurationIndex == second.Log.ConfigurationIndex;
}
