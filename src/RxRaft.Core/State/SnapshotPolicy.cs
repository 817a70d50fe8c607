namespace RxRaft;

/// <summary>When a node takes a snapshot of its state machine, and how many entries then stay in the log.</summary>
/// <remarks>§5.1.2. A snapshot is taken when either <see cref="Entries"/> or <see cref="Bytes"/> is reached.</remarks>
public sealed record SnapshotPolicy
{
    /// <summary>The default policy.</summary>
    public static readonly SnapshotPolicy Default = new();

    /// <summary>The number of entries since the last snapshot after which the next one is taken. Default: 50,000.</summary>
    public int Entries { get; init; } = 50_000;

    /// <summary>
    /// The size of the entries since the last snapshot after which the next one is taken, in bytes as counted by
    /// <see cref="LogEntry.Size"/>. Default: 16 MiB.
    /// </summary>
    public long Bytes { get; init; } = 16 << 20;

    /// <summary>
    /// The number of entries in the snapshot that also stay in the log, for followers that are only slightly behind.
    /// Default: 1,000.
    /// </summary>
    public int TrailingEntries { get; init; } = 1_000;

    /// <summary>
    /// The largest serialized state, in bytes, that is read back and compared before its snapshot replaces log entries. That needs
    /// memory for a second copy of the state. A larger state is used unverified, with a warning. 0 turns it off. Default: 64 MiB.
    /// The results that are stored for retries are always read back.
    /// </summary>
    public long MaxVerifiedBytes { get; init; } = 64 << 20;

    /// <summary>
    /// The maximum size of the entries that a leader keeps, on disk and in memory, for a follower that is catching up from a snapshot.
    /// In bytes as counted by <see cref="LogEntry.Size"/>, checked with each heartbeat. It must cover the writes during one transfer.
    /// Above 0; default: 256 MiB.
    /// </summary>
    public long MaxCatchUpBytes { get; init; } = 256 << 20;

    /// <summary>The rate at which a follower must catch up, so that the leader keeps its entries. Above 0; default: 64 KiB.</summary>
    public long MinCatchUpBytesPerSecond { get; init; } = 64 << 10;

    /// <summary>
    /// The maximum delay of a follower compared with <see cref="MinCatchUpBytesPerSecond"/>, for example while it restores its state
    /// machine. Above 0; default: 30 s.
    /// </summary>
    public TimeSpan CatchUpGracePeriod { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>One text for each invalid value, with its name.</summary>
    internal Seq<string> Problems =>
        Seq<(bool IsInvalid, string Text)>(
            (Entries <= 0, DescribeProblem(nameof(Entries), Entries, "above 0")),
            (Bytes <= 0, DescribeProblem(nameof(Bytes), Bytes, "above 0")),
            (MaxVerifiedBytes < 0, DescribeProblem(nameof(MaxVerifiedBytes), MaxVerifiedBytes, "at least 0")),
            (MaxCatchUpBytes <= 0, DescribeProblem(nameof(MaxCatchUpBytes), MaxCatchUpBytes, "above 0")),
            (MinCatchUpBytesPerSecond <= 0, DescribeProblem(nameof(MinCatchUpBytesPerSecond), MinCatchUpBytesPerSecond, "above 0")),
            (CatchUpGracePeriod <= TimeSpan.Zero, DescribeProblem(nameof(CatchUpGracePeriod), CatchUpGracePeriod, "above 0")),
            (TrailingEntries < 0, DescribeProblem(nameof(TrailingEntries), TrailingEntries, "at least 0")))
        .Filter(problem => problem.IsInvalid).Map(problem => problem.Text).Strict();

    private static string DescribeProblem<T>(string name, T value, string expected) =>
        TextFormat.Invariant($"{nameof(ProtocolSettings.Snapshots)}.{name} is {value}: it must be {expected}");
}
