namespace RxRaft.Storage;

/// <summary>A record of the log. Each frame contains one or more records.</summary>
internal closed record LogRecord
{
    /// <summary>The state at the start of a segment, without entries. It allows the segments before it to be deleted.</summary>
    public sealed record Checkpoint(LogSummary Summary) : LogRecord;

    /// <summary>A change of the durable state.</summary>
    /// <param name="Persist">The change.</param>
    /// <param name="File">The file of the snapshot that the change names, if it names one.</param>
    public sealed record Change(Effect.Persist Persist, Option<SnapshotFile> File) : LogRecord;
}
