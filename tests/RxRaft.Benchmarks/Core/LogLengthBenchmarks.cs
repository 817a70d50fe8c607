namespace RxRaft.Benchmarks;

/// <summary>Operations on logs of a thousand and of a million entries. The time should not depend on the length.</summary>
/// <remarks>
/// Truncating and compacting copy the list of chunks, which has one item for 1,024 entries. So these two do grow, but a thousand times
/// slower than the log.
/// </remarks>
[MemoryDiagnoser]
public class LogLengthBenchmarks
{
    private const int Appends = 10_000;
    private static readonly Term T1 = new(1);

    private RaftLog log = RaftLog.Empty;
    private Seq<Seq<LogEntry>> nextEntries;
    private LogIndex middle, nearEnd;
    private Snapshot snapshot = Snapshot.Empty;

    [Params(1_000, 1_000_000)]
    public int Entries { get; set; }

    /// <summary>Creates a log with commands of 64 bytes, which are appended in groups of a hundred.</summary>
    public static RaftLog CreateLog(int entryCount)
    {
        var log = RaftLog.Empty;
        while (log.LastIndex.Value < (ulong)entryCount)
            log = log.Append(CreateEntries(log.LastIndex, Math.Min(100, entryCount - (int)log.LastIndex.Value)));
        return log;
    }

    [GlobalSetup]
    public void Setup()
    {
        log = CreateLog(Entries);
        nextEntries = CreateEntries(log.LastIndex, Appends).Map(entry => Seq1(entry)).Strict();
        middle = new((ulong)Entries / 2);
        nearEnd = new((ulong)Entries - 10);
        snapshot = new(log.PositionAt(nearEnd), ClusterConfiguration.Of(1, 2, 3), Size: 8);
    }

    /// <summary>Appends entries one by one, each to the result of the last call, as a node does.</summary>
    [Benchmark(OperationsPerInvoke = Appends)]
    public RaftLog AppendOneEntry()
    {
        var longerLog = log;
        for (var i = 0; i < Appends; i++) longerLog = longerLog.Append(nextEntries[i]);
        return longerLog;
    }

    [Benchmark]
    public Option<Term> GetTermInTheMiddle() => log.TermAt(middle);

    [Benchmark]
    public LogEntries GetTenEntriesFromTheMiddle() => log.EntriesBetween(middle, middle + 10);

    [Benchmark]
    public LogPosition FindPossibleMatch() => log.FindPossibleMatch(new(T1, middle));

    [Benchmark]
    public RaftLog TruncateInTheMiddle() => log.TruncateAfter(middle);

    /// <summary>Drops all entries that a snapshot replaces, which are all except the last ten.</summary>
    [Benchmark]
    public RaftLog CompactToTenEntries() => log.WithSnapshot(snapshot, log.PositionAt(nearEnd));

    /// <summary>Creates the entries that follow an index.</summary>
    private static Seq<LogEntry> CreateEntries(LogIndex previousIndex, int count) => Range(1, count).Map(i =>
    {
        var index = previousIndex + i;
        return new LogEntry(new(T1, index), new Payload.Command(new(SessionId.None, index.Value), 0, new byte[64]));
    }).ToSeq().Strict();
}
