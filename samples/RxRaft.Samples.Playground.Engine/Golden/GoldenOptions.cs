using static LanguageExt.Prelude;

namespace RxRaft.Samples.Playground;

/// <summary>Reads the options of the commands <c>cluster</c> and <c>storage</c>.</summary>
internal static class GoldenOptions
{
    /// <summary>Reads the options of a cluster. Its clocks do not drift, and its latencies are constant.</summary>
    public static SimulatedClusterOptions ReadCluster(GoldenCommand command)
    {
        var nodes = command.ReadOption("nodes", command.ParseInteger, 3);
        var seed = command.ReadOption("seed", command.ParseSeed, 1UL);
        var networkLatency = command.ReadOption("network-latency", command.ParseDuration, TimeSpan.FromMilliseconds(5));
        var storageLatency = command.ReadOption("storage-latency", command.ParseDuration, TimeSpan.FromMilliseconds(1));
        return SimulatedClusterOptions.Create(nodes, seed) with
        {
            NewMembers = [.. command.ReadOption("new-members", command.ParseNodes, [])],
            Network = NetworkFaults.None with { MinLatency = networkLatency, MaxLatency = networkLatency },
            Storage = new StorageFaults { MinLatency = storageLatency, MaxLatency = storageLatency },
            MaxClockDrift = 0,
            Protocol = ReadSettings(command),
        };
    }

    /// <summary>Reads the initial storage of a node: its term, and the terms of its log entries.</summary>
    public static PersistentState ReadStorage(GoldenCommand command)
    {
        var term = command.ReadOption("term", command.ParseInteger, 0);
        var entryTerms = command.ReadOption("log", list => toSeq(list.Split(',')).Map(command.ParseInteger).Strict(), []);
        if (!entryTerms.IsEmpty && entryTerms.Max() > term)
            throw command.CreateError($"the log has an entry of term {entryTerms.Max()}, but term= is {term}");

        var entries = entryTerms.Select((entryTerm, index) => new LogEntry(
            new(new((ulong)entryTerm), new((ulong)index + 1)), Payload.Noop.Instance));
        return new(new((ulong)term), None, RaftLog.Empty.Append(toSeq(entries.ToArray())));
    }

    private static ProtocolOptions ReadSettings(GoldenCommand command)
    {
        var electionTimeout = command.ReadOption("election-timeout", text => ParseRange(command, text), (Min: 150, Max: 300));
        var (limits, snapshots) = (new Limits(), new SnapshotPolicy());
        return ProtocolOptions.Paper with
        {
            HoldUpgrades = true,        // at the first library level, the first entry is a no-op, as in the dissertation
            MinElectionTimeout = TimeSpan.FromMilliseconds(electionTimeout.Min),
            MaxElectionTimeout = TimeSpan.FromMilliseconds(electionTimeout.Max),
            Limits = limits with
            {
                MaxAppendBytes = command.ReadOption("max-append-bytes", command.ParseInteger, limits.MaxAppendBytes),
                MaxInflightAppends = command.ReadOption("max-inflight-appends", command.ParseInteger, limits.MaxInflightAppends),
                MaxBacklogBytes = command.ReadOption("max-backlog-bytes", command.ParseInteger, (int)limits.BacklogLimit),
            },
            Snapshots = snapshots with
            {
                Entries = command.ReadOption("snapshot-entries", command.ParseInteger, snapshots.Entries),
                TrailingEntries = command.ReadOption("trailing-entries", command.ParseInteger, snapshots.TrailingEntries),
            },
        };
    }

    private static (int Min, int Max) ParseRange(GoldenCommand command, string text) => text.Split('-') is [var min, var max]
        ? (command.ParseInteger(min), command.ParseInteger(max))
        : throw command.CreateError($"'{text}' is not a range of milliseconds such as 150-300");
}
