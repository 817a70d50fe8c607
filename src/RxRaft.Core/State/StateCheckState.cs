namespace RxRaft.Protocol;

/// <summary>The digest of a state machine's state at a <see cref="Payload.CheckState"/> entry.</summary>
/// <param name="Index">The index of that entry.</param>
/// <param name="Schema">
/// A digest of the declarations of the state's types. Only digests of the same schema can be compared: during a rolling upgrade,
/// nodes may store the same data in different members.
/// </param>
/// <param name="Value">A digest of the data.</param>
[Experimental("RXRAFT001")]
public readonly record struct StateDigest(LogIndex Index, ulong Schema, ulong Value);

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
}
