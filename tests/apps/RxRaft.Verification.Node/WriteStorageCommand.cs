using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;

namespace RxRaft.Verification;

/// <summary>
/// Writes entries to the storage in a directory, several changes at a time, until the process is killed. Prints each change when it
/// is durable. At the start it checks and prints what the storage contains.
/// </summary>
internal static class WriteStorageCommand
{
    private const string Description = """
        Writes log entries to a directory until the process is killed, for tests of the storage.
        Lines: 'found INDEX TERM.' once, for the storage at the start; 'durable INDEX TERM.' for each change; 'rejected REASON' if
        the storage cannot be opened or contains other entries. The exit code is then 1.
        """;

    private const int BatchSize = 4;

    public static Cli.Command Create()
    {
        var directory = new Cli.Argument<string>("directory") { Description = "The directory of the storage." };
        var seed = new Cli.Argument<int>("seed") { Description = "Determines the changes." };
        var command = new Cli.Command("write-storage", Description) { directory, seed };
        command.SetAction(input => Run(input.GetRequiredValue(directory), input.GetValue(seed)));
        return command;
    }

    /// <returns>An <see cref="ExitCode"/>, if the storage cannot be used.</returns>
    private static int Run(string directory, int seed)
    {
        try
        {
            using var storage = FileStorage.Open(
                directory, new ClusterName("orders"), new NodeId(1), new FileStorageOptions { SegmentBytes = 64 << 10 });
            var state = storage.Recover();
            CheckContent(storage, state);
            Console.WriteLine($"found {state.Log.LastIndex.Value} {state.CurrentTerm.Value}.");
            var random = new Random(seed);
            while (true) state = WriteBatch(storage, state, random);
        }
        catch (Exception fault) when (fault is StorageUnusableException or StorageCorruptionException or InvalidOperationException)
        {
            Console.WriteLine($"rejected {fault.Message}");
            return ExitCode.Failure;
        }
    }

    /// <summary>Writes several changes at the same time, and sometimes a snapshot after them.</summary>
    private static PersistentState WriteBatch(FileStorage storage, PersistentState state, Random random)
    {
        var changes = new List<Effect.Persist>();
        while (changes.Count < BatchSize)
        {
            changes.Add(CreateChange(state, random.Next(0, 4)));
            state = state.Apply(changes[^1]);
        }

        changes.Select(change => storage.Persist(change).Do(_ => PrintDurable(change))).ToObservable().SelectMany(write => write).Wait();
        if (random.Next(20) > 0 || state.Log.Last == state.Log.Snapshot.LastIncluded) return state;

        var snapshot = storage.SaveSnapshot(
            state.Log.Last, ClusterConfiguration.Of(1, 2, 3), writer => writer.Write(GetContent(state.Log.LastIndex))).Wait();
        var compaction = new Effect.Persist(
            state.CurrentTerm, None, snapshot, snapshot.LastIncluded, snapshot.LastIncluded.Index, [], snapshot.LastIncluded);
        storage.Persist(compaction).Wait();
        return state.Apply(compaction);
    }

    /// <summary>The full stop at the end shows the reader that the line is complete.</summary>
    private static void PrintDurable(Effect.Persist change) =>
        Console.WriteLine($"durable {change.LastLog.Index.Value} {change.CurrentTerm.Value}.");

    /// <summary>Creates new entries, or a new term if the count is 0.</summary>
    private static Effect.Persist CreateChange(PersistentState state, int count)
    {
        var term = count == 0 || state.CurrentTerm.Value == 0 ? state.CurrentTerm.Next : state.CurrentTerm;
        var last = state.Log.LastIndex;
        var entries = Enumerable.Range(1, count).Select(n => new LogEntry(
            new(term, last + n), new Payload.Command(new(SessionId.None, 1), 0, GetContent(last + n)))).ToArray();
        return new(
            term, None, None, LogPosition.Zero, last, toSeq(entries), count == 0 ? state.Log.Last : entries[^1].Position);
    }

    /// <summary>Returns the content of the entry or snapshot at an index. It depends only on the index.</summary>
    private static byte[] GetContent(LogIndex index)
    {
        var bytes = new byte[10 + (int)(index.Value * 7919 % 600)];
        new Random((int)index.Value).NextBytes(bytes);
        return bytes;
    }

    private static void CheckContent(FileStorage storage, PersistentState state)
    {
        var log = state.Log;
        foreach (var entry in log.EntriesAfter(log.Base.Index))
            if (entry.Payload is not Payload.Command command || !command.Bytes.Span.SequenceEqual(GetContent(entry.Index)))
                throw new InvalidOperationException($"the entry at {entry.Position} has a wrong content");

        if (log.Snapshot.Size == 0) return;
        using var snapshot = storage.OpenSnapshot(log.Snapshot).Single();
        if (!snapshot.ReadRange(0, (int)log.Snapshot.Size).SequenceEqual(GetContent(log.Snapshot.LastIncluded.Index)))
            throw new InvalidOperationException($"the snapshot at {log.Snapshot.LastIncluded} has a wrong content");
    }
}
