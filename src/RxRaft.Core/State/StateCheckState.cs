using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>What a node knows from comparing its state and its results with those of the other members. It is not persistent.</summary>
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

    /// <summary>Whether it is proved that no state has a majority of the voters.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasNoMajority { get; init; }

    /// <summary>Whether so many voters with the same build are <see cref="NodeInfo.IsContradicted"/> that the rest is no quorum.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBuildRefuted { get; init; }

    /// <summary>Whether the node applies commands, but gives no answers.</summary>
    internal bool WithholdsAnswers => HasNoMajority || IsBuildRefuted;

    /// <summary>Whether a voter has announced another <see cref="NodeInfo.Build"/> than this node. 0 does not count.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool BuildsDiffer { get; init; }

    /// <summary>The results that wait for a quorum; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ResultRound? Round { get; init; }

    /// <summary>The results that wait for a comparison of the states; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ResultDifference? Difference { get; init; }
}
