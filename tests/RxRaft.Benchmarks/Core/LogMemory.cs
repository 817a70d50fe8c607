using System.Diagnostics;
using System.Globalization;

namespace RxRaft.Benchmarks;

/// <summary>
/// Memory for a million log entries of 64 bytes, before and after a snapshot, and the time that a node needs to start with them and to
/// pass them to its state machine.
/// </summary>
internal static class LogMemory
{
    private const int Entries = 1_000_000;
    private static readonly NodeId S1 = new(1);
    private static readonly ClusterConfiguration SingleNode = ClusterConfiguration.Of(1);

    // Fields, because locals could keep objects alive that are no longer used.
    private static PersistentState storage = PersistentState.Empty;
    private static NodeState node = FoundedCluster.Boot(S1, SingleNode, ProtocolSettings.Paper, storage).State;

    public static void Run()
    {
        var emptySize = GetUsedMemory();
        MeasureTime("create the log, a hundred entries at a time", CreateLog);
        MeasureTime("start a node with it", StartNode);
        MeasureTime("become leader, and apply all entries", ElectLeader);
        var fullSize = GetUsedMemory() - emptySize;
        MeasureTime("take a snapshot, and drop all but 1,000 entries", TakeSnapshot);
        var compactedSize = GetUsedMemory() - emptySize;

        var remainingEntries = node.LastLog.Index.Value - node.Log.Base.Index.Value;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{"memory before and after the snapshot",-52} {fullSize / 1e6,8:F1} MB {compactedSize / 1e6,8:F2} MB: "
            + $"{(double)fullSize / Entries:F0} and {(double)compactedSize / remainingEntries:F0} bytes per entry"));
    }

    private static void CreateLog() => storage = PersistentState.Empty with
    {
        CurrentTerm = new(1),
        Log = LogLengthBenchmarks.CreateLog(Entries),
    };

    private static void StartNode()
    {
        node = FoundedCluster.Boot(S1, SingleNode, ProtocolSettings.Paper, storage).State;
        storage = PersistentState.Empty;
    }

    private static void ElectLeader()
    {
        var appliedEntries = 0;
        Step(new Input.Tick { At = node.NextDeadline });
        if (appliedEntries <= Entries) throw new InvalidOperationException($"Only {appliedEntries} entries were applied");

        void Step(Input input)
        {
            (node, var effects, _) = Raft.Step(node, input);
            foreach (var effect in effects)
                if (effect is Effect.Persist write)
                    Step(new Input.Persisted(write.CurrentTerm, write.VotedFor, write.LastLog) { At = node.Now });
                else if (effect is Effect.Apply(var entries))
                    appliedEntries += entries.Count;
        }
    }

    private static void TakeSnapshot()
    {
        var applied  = Raft.Step(node, new Input.Applied(node.CommitIndex) { At = node.Now });
        var request  = applied.Effects.Choose(effect => effect is Effect.TakeSnapshot take ? Some(take) : None).Single();
        var snapshot = new Snapshot(request.LastIncluded, request.Configuration, Size: 8);
        node = Raft.Step(applied.State, new Input.SnapshotTaken(snapshot) { At = node.Now }).State;
    }

    private static long GetUsedMemory() => GC.GetTotalMemory(forceFullCollection: true);

    private static void MeasureTime(string name, Action action)
    {
        var watch = Stopwatch.StartNew();
        action();
        var elapsed = watch.Elapsed;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{name,-52} {elapsed.TotalMilliseconds,8:F1} ms {elapsed.TotalNanoseconds / Entries,8:F0} ns per entry"));
    }
}
