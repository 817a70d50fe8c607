namespace RxRaft.Protocol;

/// <summary>The state with which a node handles a shortage of disk space.</summary>
/// <param name="Disk">The latest report of its storage.</param>
/// <param name="NeedsSnapshot">Whether the shortage has become worse since the last snapshot was started.</param>
/// <param name="LeaderRejectsCommands">From the leader's last <see cref="RaftMessage.AppendEntries"/>.</param>
/// <param name="RefusedTerm">The term of the leader whose commands the node has refused since that report; zero if none.</param>
/// <param name="IsStoringLastChunk">Whether the node waits for the result of the last chunk of a leader's snapshot.</param>
/// <param name="NextIncomingSnapshot">Until then the node accepts no snapshot, because the last one did not fit.</param>
[Experimental("RXRAFT001")]
public sealed record SpaceState(
    DiskSpace Disk, bool NeedsSnapshot, bool LeaderRejectsCommands, Term RefusedTerm, bool IsStoringLastChunk,
    MonotonicTime NextIncomingSnapshot)
{
    /// <summary>The state after a start.</summary>
    public static readonly SpaceState Initial = new(DiskSpace.Unlimited, false, false, Term.Zero, false, MonotonicTime.Zero);

    /// <summary>Whether less than the reserve is free.</summary>
    public bool IsShort => Disk >= DiskSpace.Low;
}
