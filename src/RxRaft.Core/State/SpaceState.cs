namespace RxRaft.Protocol;

/// <summary>The state with which a node handles a shortage of disk space or memory.</summary>
/// <param name="Disk">The latest report of its storage.</param>
/// <param name="NeedsSnapshot">Whether the shortage has become worse since the last snapshot was started.</param>
/// <param name="LeaderShortage">The last <see cref="RaftMessage.AppendEntries.Shortage"/>.</param>
/// <param name="RefusedTerm">The term of the leader whose commands the node has refused since that report; zero if none.</param>
/// <param name="IsStoringLastChunk">Whether the node waits for the result of the last chunk of a leader's snapshot.</param>
/// <param name="NextIncomingSnapshot">Until then the node accepts no snapshot, because the last one did not fit.</param>
[Experimental("RXRAFT001")]
public sealed record SpaceState(
    DiskSpace Disk, bool NeedsSnapshot, Shortage LeaderShortage, Term RefusedTerm, bool IsStoringLastChunk,
    MonotonicTime NextIncomingSnapshot)
{
    /// <summary>The state after a start.</summary>
    public static readonly SpaceState Initial = new(DiskSpace.Unlimited, false, Shortage.None, Term.Zero, false, MonotonicTime.Zero);

    /// <summary>Null before the first measurement, and in virtual time without a <see cref="Limits.MaxStateBytes"/>.</summary>
    public StateSizes? Sizes { get; init; }

    /// <summary>Whether less than the reserve is free.</summary>
    public bool IsShort => Disk >= DiskSpace.Low;
}

/// <summary>Why a node has no room for ordinary commands.</summary>
/// <remarks>The numbers are part of the formats of messages and journals, and must not change.</remarks>
[Experimental("RXRAFT001")]
public enum Shortage
{
    /// <summary>It has room.</summary>
    None = 0,

    /// <summary>Its free disk space is below the reserve.</summary>
    Disk = 1,

    /// <summary>Its log has reached <see cref="SnapshotPolicy.MaxLogBytes"/>, and no snapshot can shorten it.</summary>
    FullLog = 2,

    /// <summary>Its states have reached <see cref="Limits.MaxStateBytes"/>.</summary>
    FullState = 3,

    /// <summary>The reserve of its disk is used up. Unlike the ones above, this also stops essential commands.</summary>
    CriticalDisk = 4,

    /// <summary>Its full log has grown by another half. That also stops essential commands.</summary>
    CriticalLog = 5,
}
