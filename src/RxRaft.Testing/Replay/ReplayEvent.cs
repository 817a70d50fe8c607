namespace RxRaft.Testing;

/// <summary>An event in the replay of a journal: see <see cref="JournalReplay"/>.</summary>
/// <param name="Number">The number of the last step so far, counted from the start of the node; 0 at the start.</param>
/// <param name="File">The path of the journal file.</param>
/// <param name="Offset">The offset of the record in the file, in bytes.</param>
[Experimental("RXRAFT001")]
public closed record ReplayEvent(ulong Number, string File, long Offset)
{
    /// <summary>
    /// The replay continues from a recorded state: at the start of the node, or where earlier steps are missing.
    /// </summary>
    /// <param name="State">The recorded state.</param>
    /// <param name="IsNodeStart">Whether the node started here.</param>
    /// <param name="DroppedSteps">The number of steps just before that were not recorded, because there were too many.</param>
    /// <param name="LibraryVersion">The version of RxRaft that recorded the journal.</param>
    /// <param name="WrittenAt">The time at which the file was created.</param>
    public sealed record StateLoaded(
        ulong Number, string File, long Offset, NodeState State, bool IsNodeStart, ulong DroppedSteps, string LibraryVersion,
        DateTimeOffset WrittenAt) : ReplayEvent(Number, File, Offset)
    {
        /// <summary>The number of steps before the dropped ones that are in a missing file.</summary>
        public ulong MissingSteps { get; init; }
    }

    /// <summary>A step was replayed with the recorded result.</summary>
    public sealed record Stepped(
        ulong Number, string File, long Offset, NodeState StateBefore, Input Input, Transition Transition)
        : ReplayEvent(Number, File, Offset);

    /// <summary>A step halted the node, in the recording and in the replay.</summary>
    /// <param name="Cause">The exception of the replay.</param>
    public sealed record Halted(
        ulong Number, string File, long Offset, NodeState StateBefore, Input Input, Exception Cause)
        : ReplayEvent(Number, File, Offset);

    /// <summary>The replay differs from the recording. Steps after this one are not replayed.</summary>
    /// <param name="Description">The difference.</param>
    public sealed record Diverged(ulong Number, string File, long Offset, string Description)
        : ReplayEvent(Number, File, Offset);

    /// <summary>The node stopped, and the replay has the recorded state.</summary>
    public sealed record Stopped(ulong Number, string File, long Offset, NodeState State)
        : ReplayEvent(Number, File, Offset);

    /// <summary>The last record of the file is incomplete, because the process was killed.</summary>
    /// <param name="DiscardedBytes">The size of the incomplete record, which is ignored.</param>
    public sealed record Torn(ulong Number, string File, long Offset, long DiscardedBytes) : ReplayEvent(Number, File, Offset);
}
