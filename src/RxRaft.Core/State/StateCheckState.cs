namespace RxRaft.Protocol;

/// <summary>What a node knows from comparing its state with those of the other members. It is not persistent.</summary>
/// <param name="LastCheckTime">When the node last started a check or computed a digest; before that, its start.</param>
/// <param name="LastAppended">The last <see cref="Payload.CheckState"/> entry that the node appended as leader.</param>
/// <param name="Digests">The latest digest of each member, including this node.</param>
/// <param name="Different">The members whose state differed from this node's at their latest comparison.</param>
[Experimental("RXRAFT001")]
public sealed record StateCheckState(
    MonotonicTime LastCheckTime, LogPosition LastAppended, Map<Ascending<NodeId>, NodeId, StateDigest> Digests,
    NodeIds Different)
{
    /// <summary>The state before the first check.</summary>
    public static readonly StateCheckState Initial = new(MonotonicTime.Zero, LogPosition.Zero, [], []);

    /// <summary>When the node last learned that a member has started, joined or installed a snapshot.</summary>
    public Option<MonotonicTime> LastMemberStart { get; init; }

    /// <summary>The time that the node needed to compute its latest digest.</summary>
    public TimeSpan DigestDuration { get; init; }

    /// <summary>Whether the node's state is proved to differ from that of a majority of the voters.</summary>
    public bool IsOutvoted { get; init; }

    /// <summary>The last index in the latest snapshot from a leader. The node's digests up to it describe a replaced state.</summary>
    public LogIndex InstalledIndex { get; init; }
}
