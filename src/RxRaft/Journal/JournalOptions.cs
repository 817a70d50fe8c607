namespace RxRaft.Recording;

/// <summary>The limits of a <see cref="Journal"/>.</summary>
public record JournalOptions
{
    private const long MinBytes = 64 << 10;

    /// <summary>The options with their default values.</summary>
    public static readonly JournalOptions Default = new();

    /// <summary>
    /// The maximum size of all files together, in bytes. The oldest files are deleted first. At least 64 KiB, by default 256 MiB.
    /// </summary>
    /// <remarks>
    /// Each file begins with the whole state of the node, including its log. A node whose state takes more than half of this
    /// size is not recorded, and <see cref="Journal.Problems"/> reports it.
    /// </remarks>
    public long MaxBytes { get; init; } = 256 << 20;

    /// <summary>
    /// The maximum number of inputs, and of entries in them, that wait to be written. Above it, steps are dropped. By default
    /// 65,536. Each KiB of their data counts as one more, so by default at most 64 MiB wait.
    /// </summary>
    public int MaxQueuedInputs { get; init; } = 65_536;

    /// <summary>
    /// The interval, on the node's clock, at which a digest of its state is recorded. A replay compares its state with it. By
    /// default 1 s.
    /// </summary>
    internal TimeSpan DigestInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>A message for each option that is out of range, with its value.</summary>
    internal Seq<string> Problems => Seq<(bool IsWrong, string Message)>(
            (MaxBytes < MinBytes, TextFormat.Invariant($"{nameof(MaxBytes)} is {MaxBytes}: it must be at least {MinBytes}")),
            (MaxQueuedInputs <= 0, TextFormat.Invariant($"{nameof(MaxQueuedInputs)} is {MaxQueuedInputs}: it must be above 0")),
            (DigestInterval <= TimeSpan.Zero,
                $"{nameof(DigestInterval)} is {TextFormat.Milliseconds(DigestInterval)}: it must be above 0 ms"))
        .Filter(problem => problem.IsWrong).Map(problem => problem.Message).Strict();
}
