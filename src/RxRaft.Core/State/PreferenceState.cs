namespace RxRaft.Protocol;

/// <summary>What a node remembers across terms, so that leadership does not bounce. It is not persistent.</summary>
/// <param name="LastLeader">The latest leader that the node has known.</param>
/// <param name="LeaderSince">When the node first knew that leader.</param>
/// <param name="Failures">
/// How often each node has not taken over, or has soon lost its leadership to a node with a lower priority. Each doubles the wait for it.
/// </param>
[Experimental("RXRAFT001")]
public sealed record PreferenceState(Option<NodeId> LastLeader, MonotonicTime LeaderSince, Map<Ascending<NodeId>, NodeId, int> Failures)
{
    /// <summary>The state after a start.</summary>
    public static readonly PreferenceState Initial = new(None, MonotonicTime.Zero, []);

    /// <summary>The preferred voter to which this node has begun a transfer whose result is still open.</summary>
    public Option<NodeId> Target { get; init; }

    /// <summary>Whether an operator has chosen this node as the leader, and no other node has led since.</summary>
    public bool IsChosen { get; init; }

    /// <summary>Until then, this node does not hand over again for code that only a leader runs, such as its work or a timer.</summary>
    public MonotonicTime ToleratesStallsUntil { get; init; }

    /// <summary>Whether the latest such stall has begun in that time. The one that has caused a handover is never tolerated.</summary>
    public bool IsStallRepeated { get; init; }

    /// <summary>The term in which this node has last handed over because it was saturated.</summary>
    public Term SaturatedTerm { get; init; }

    /// <summary>Until this time, saturation in a later term causes no transfer. Any leader would have a load that returns.</summary>
    public MonotonicTime ToleratesLoadUntil { get; init; }
}
