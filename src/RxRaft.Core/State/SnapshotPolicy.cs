using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>When a node takes a snapshot of its state machine, and how many entries then stay in the log.</summary>
/// <remarks>
/// §5.1.2. A snapshot is taken when either <see cref="Entries"/> or <see cref="Bytes"/> is reached. The log is in memory, so 10 s after
/// the last snapshot a tenth of either is enough, but not less than 5,000 entries or 4 MiB. After a snapshot of more than 1 MiB, the log
/// must also have grown to between 0.75 and 3 times its size. Once one of the two limits is reached, less is enough if snapshots are
/// quick: half as much if they then take a twentieth of the time, and so on. So that the snapshots of members do not coincide, some
/// wait up to 17 s instead of 10, and take large snapshots from 60 % of these sizes. The restore of a snapshot counts like taking it.
/// </remarks>
public sealed record SnapshotPolicy
{
    /// <summary>The default policy.</summary>
    public static readonly SnapshotPolicy Default = new();

    /// <summary>The number of entries since the last snapshot after which the next one is taken. Default: 50,000.</summary>
    public int Entries { get; init; } = 50_000;

    /// <summary>
    /// The size of the entries since the last snapshot after which the next one is taken, in bytes as counted by
    /// <see cref="LogEntry.Size"/>. Default: 64 MiB.
    /// </summary>
    public long Bytes { get; init; } = 64 << 20;

    /// <summary>
    /// How large the log may become before the next snapshot, as a multiple of a snapshot of more than 1 MiB. From a quarter of that, one
    /// is taken as soon as snapshots then use at most a tenth of the time. A higher value costs less work, but more memory and a longer
    /// restart. 0 ignores the size of the snapshot. Default: 3.
    /// </summary>
    [JsonInclude]       // simulations vary it, and the replay of their journals needs it
    internal double ExpansionFactor { get; init; } = 3;

    /// <summary>
    /// The size of the log that a node may keep in memory, in bytes as counted by <see cref="LogEntry.Size"/>. At three quarters
    /// of it, the node takes a snapshot, however large its state is. At the limit, commands wait for it; after 10 s, or if it has
    /// failed, only essential commands pass, up to one and a half times the limit. Above 0.
    /// Default: null, which means an eighth of the memory of the process, and at most 1 GiB.
    /// </summary>
    public long? MaxLogBytes { get; init; }

    /// <summary>
    /// The number of entries in the snapshot that also stay in the log, for followers that are only slightly behind. They take at most a
    /// quarter of <see cref="MaxLogBytes"/>, and at most 16 MiB or the size of the snapshot, whichever is more. Default: 1,000.
    /// </summary>
    public int TrailingEntries { get; init; } = 1_000;

    /// <summary>
    /// The largest serialized state, in bytes, that is read back and compared before its snapshot replaces log entries. A larger one is
    /// used unverified, with a warning, so a faulty serializer can lose data. 0 turns the check off. Default: null, which verifies every
    /// snapshot, and discards one with <see cref="AlarmKind.SnapshotFailed"/> if the copy of its state would need more than a third of the
    /// memory. With JSON, large immutable dictionaries of immutable items are not copied. Stored results are always read back.
    /// </summary>
    public long? MaxVerifiedBytes { get; init; }

    /// <summary>
    /// The maximum size of the entries that a leader keeps, on disk and in memory, for a follower that is catching up from a snapshot.
    /// In bytes as counted by <see cref="LogEntry.Size"/>, checked with each heartbeat. It must cover the writes during one transfer.
    /// Above 0; default: 256 MiB. At most twice <see cref="MaxLogBytes"/> counts.
    /// </summary>
    public long MaxCatchUpBytes { get; init; } = 256 << 20;

    /// <summary>The rate at which a follower must catch up, so that the leader keeps its entries. Above 0; default: 64 KiB.</summary>
    [JsonInclude]
    internal long MinCatchUpBytesPerSecond { get; init; } = 64 << 10;

    /// <summary>
    /// How far a follower that is catching up may fall behind a rate of 64 KiB per second, before the leader stops keeping entries for it.
    /// It must cover the time that the follower needs to restore its state. Above 0; default: 30 s.
    /// </summary>
    public TimeSpan CatchUpGracePeriod { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The <see cref="MaxLogBytes"/> in force.</summary>
    internal long LogLimit => MaxLogBytes ?? 1 << 30;

    /// <summary>Fewer than <see cref="TrailingEntries"/> stay in the log if they would have more bytes than this.</summary>
    /// <remarks>A follower that lacks more than the size of the snapshot gets there sooner with the snapshot.</remarks>
    internal long GetMaxTrailingBytes(long snapshotBytes) => Math.Min(LogLimit / 4, Math.Max(16 << 20, snapshotBytes));

    /// <summary>Returns this policy with defaults that fit a process with little memory.</summary>
    /// <remarks>In memory, entries take up to twice their <see cref="LogEntry.Size"/>.</remarks>
    internal SnapshotPolicy FitInto(long memoryBytes) => this with
    {
        MaxLogBytes = MaxLogBytes ?? (memoryBytes / 8 < LogLimit ? memoryBytes / 8 : null),
    };

    /// <summary>One text for each invalid value, with its name.</summary>
    internal Seq<string> Problems =>
        ProblemList.Of(
            (Entries <= 0, DescribeProblem(nameof(Entries), Entries, "above 0")),
            (Bytes <= 0, DescribeProblem(nameof(Bytes), Bytes, "above 0")),
            (ExpansionFactor is not (>= 0 and <= 1000), DescribeProblem(nameof(ExpansionFactor), ExpansionFactor, "0 to 1000")),
            (MaxLogBytes <= 0, DescribeProblem(nameof(MaxLogBytes), MaxLogBytes, "above 0")),
            (MaxVerifiedBytes < 0, DescribeProblem(nameof(MaxVerifiedBytes), MaxVerifiedBytes, "at least 0")),
            (MaxCatchUpBytes <= 0, DescribeProblem(nameof(MaxCatchUpBytes), MaxCatchUpBytes, "above 0")),
            (MinCatchUpBytesPerSecond <= 0, DescribeProblem(nameof(MinCatchUpBytesPerSecond), MinCatchUpBytesPerSecond, "above 0")),
            (CatchUpGracePeriod <= TimeSpan.Zero, DescribeProblem(nameof(CatchUpGracePeriod), CatchUpGracePeriod, "above 0")),
            (TrailingEntries < 0, DescribeProblem(nameof(TrailingEntries), TrailingEntries, "at least 0")));

    private static string DescribeProblem<T>(string name, T value, string expected) =>
        TextFormat.Invariant($"{nameof(ProtocolOptions.Snapshots)}.{name} is {value}: it must be {expected}");
}
