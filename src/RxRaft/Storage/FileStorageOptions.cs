namespace RxRaft.Storage;

/// <summary>The sizes and checks of a <see cref="FileStorage"/>. They may change from one start to the next.</summary>
public sealed record FileStorageOptions
{
    /// <summary>The minimum of <see cref="SegmentBytes"/>: 4 KiB.</summary>
    public const int MinSegmentBytes = 4096;

    /// <summary>The maximum of <see cref="SegmentBytes"/>: 1 GiB.</summary>
    public const int MaxSegmentBytes = 1 << 30;

    /// <summary>The options with their default values.</summary>
    public static readonly FileStorageOptions Default = new();

    /// <summary>
    /// The size of a log segment file, in bytes, rounded up to a multiple of 512. From 4 KiB to 1 GiB, by default 16 MiB.
    /// </summary>
    /// <remarks>
    /// Segments are created before they are needed, and a few are kept for reuse. So the files can take up to six times this size more than
    /// the log needs. A change that is larger than a segment gets a file of its own size.
    /// </remarks>
    public int SegmentBytes { get; init; } = 16 << 20;

    /// <summary>
    /// The maximum size of the waiting changes that share one write and one fsync, in bytes. From 1 byte, which means one
    /// change at a time, to 1 GiB, by default 4 MiB. A larger change is written alone.
    /// </summary>
    /// <remarks>A node merges its changes only up to 1/16 of <see cref="Limits.MaxBacklogBytes"/>, or 1 MiB if that is more.</remarks>
    internal int MaxBatchBytes { get; init; } = 4 << 20;

    /// <summary>
    /// The free space that commands leave on the disk, in bytes, in addition to the size of the current snapshot. At least 0, by
    /// default 64 MiB.
    /// </summary>
    /// <remarks>
    /// With less free space, the storage reports <see cref="DiskSpace.Low"/>, until the free space exceeds that sum by an eighth of the
    /// reserve. The reserve is for essential commands, for commands that are already accepted, and for the growth of the next snapshot. Use
    /// several times <see cref="SegmentBytes"/>.
    /// </remarks>
    public long ReservedBytes { get; init; } = 64 << 20;

    /// <summary>
    /// The pause between two checks of all files of a running node, for each 64 MiB of them. At most one day, by default one minute.
    /// Zero turns the checks off.
    /// </summary>
    /// <remarks>So by default the checks read about 1 MiB per second at most. On Linux they read the disk, not the page cache.</remarks>
    public TimeSpan CheckInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Whether to open a directory that another node has proved to be an old copy. Off by default.</summary>
    /// <remarks>The node then runs, but counts in no quorum before <see cref="RaftNode.TrustStorageAsync"/>.</remarks>
    public bool AllowOldCopy { get; init; }

    /// <summary>Returns these options if all are valid.</summary>
    /// <exception cref="ArgumentException">An option is out of range; the message names each such option and its value.</exception>
    internal FileStorageOptions Validate()
    {
        var problems = Problems;
        return problems.IsEmpty ? this : throw new ArgumentException(string.Join("; ", problems));
    }

    /// <summary>A message for each option that is out of range, with its value.</summary>
    internal Seq<string> Problems => Seq(
            FindRangeProblem(nameof(SegmentBytes), SegmentBytes, MinSegmentBytes),
            FindRangeProblem(nameof(MaxBatchBytes), MaxBatchBytes, minimum: 1),
            CheckInterval >= TimeSpan.Zero && CheckInterval <= TimeSpan.FromDays(1)
                ? None
                : Some($"{nameof(CheckInterval)} is {CheckInterval}: it must be at least 0 and at most one day"),
            ReservedBytes >= 0 ? None : Some(TextFormat.Invariant($"{nameof(ReservedBytes)} is {ReservedBytes}: it must be at least 0")))
        .Somes().Strict();

    private static Option<string> FindRangeProblem(string name, int value, int minimum) =>
        value >= minimum && value <= MaxSegmentBytes
            ? None
            : TextFormat.Invariant($"{name} is {value}: it must be {minimum} to {MaxSegmentBytes} bytes");
}
