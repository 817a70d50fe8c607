namespace RxRaft.Storage;

/// <summary>The contents of a storage, as read from its files.</summary>
/// <param name="State">The durable state.</param>
/// <param name="Summary">The same state without entries, but with the file of the snapshot.</param>
/// <param name="Segments">The segments in use. New frames go into the last one.</param>
/// <param name="ActiveHeader">The header of the last segment.</param>
/// <param name="ActiveEnd">The end of the frames in the last segment.</param>
/// <param name="RecoveryReport">A report for operators.</param>
internal sealed record StorageContents(
    PersistentState State, LogSummary Summary, LogSegments Segments, SegmentHeader ActiveHeader, SegmentEnd ActiveEnd,
    StorageRecoveryReport RecoveryReport)
{
    /// <summary>The <see cref="ToleratedDamage"/> that was found; null if all files are intact.</summary>
    public StorageCorruptionException? Damage { get; init; }

    /// <summary>The highest library level that the format of the directory allows.</summary>
    public int LibraryLevel { get; init; } = LibraryLevels.First;
}
