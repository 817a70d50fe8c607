namespace RxRaft.Protocol;

/// <summary>What a node knows about wall clocks, and about the entries of timers. It is not persistent.</summary>
/// <param name="WallClockStart">
/// The node's wall clock when its application clock was zero, as the time since the year 1 in UTC. It changes when the wall clock is set.
/// None if the node has no wall clock.
/// </param>
/// <param name="LastTimerEntry">The last entry that the node has appended for timers, as leader.</param>
/// <param name="Peers">The latest reading of each other voter's wall clock.</param>
[Experimental("RXRAFT001")]
public sealed record ClockState(
    Option<TimeSpan> WallClockStart, LogPosition LastTimerEntry, Map<Ascending<NodeId>, NodeId, PeerClock> Peers)
{
    /// <summary>The state of a node without a wall clock, at its start.</summary>
    public static readonly ClockState Initial = new(None, LogPosition.Zero, []);

    /// <summary>The <see cref="Input.ClockOffset"/> of the latest input.</summary>
    public TimeSpan Offset { get; init; }

    /// <summary>Like <see cref="WallClockStart"/> for the clock that timestamps commands. None before the first comparison.</summary>
    public Option<TimeSpan> ClusterClockStart { get; init; }

    /// <summary>Whether <see cref="ClusterClockStart"/> comes from an agreement of a majority, and of at least two clocks.</summary>
    public bool IsAgreed { get; init; }

    /// <summary>The first step from this time on reads the other clocks again.</summary>
    public MonotonicTime NextComparison { get; init; }

    /// <summary>Exclusive: until when the first election, or the commands of a new leader, wait for the first agreement.</summary>
    public MonotonicTime WaitEnd { get; init; }
}

/// <summary>The range in which another node's wall clock was when this node's application clock was zero.</summary>
/// <param name="ReadAt">When the reply arrived.</param>
/// <param name="Earliest">Inclusive, as the time since the year 1. It is right if the reply took no time.</param>
/// <param name="Latest">Inclusive. It is right if the request took no time.</param>
[Experimental("RXRAFT001")]
public readonly record struct PeerClock(MonotonicTime ReadAt, TimeSpan Earliest, TimeSpan Latest)
{
    /// <inheritdoc cref="RaftMessage.ReadClockReply.IsOutvoted"/>
    public bool IsOutvoted { get; init; }
}
