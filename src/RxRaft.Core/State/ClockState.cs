namespace RxRaft.Protocol;

/// <summary>What a node knows about wall clocks, and about the entries of timers. It is not persistent.</summary>
/// <param name="WallClockStart">
/// The node's wall clock at <see cref="MonotonicTime.Zero"/>, as the time since the year 1 in UTC. It changes when that clock is set.
/// None if the node has no wall clock.
/// </param>
/// <param name="LastTimerEntry">The last entry that the node has appended for timers, as leader.</param>
/// <param name="Peers">The latest reading of each other node's wall clock.</param>
[Experimental("RXRAFT001")]
public sealed record ClockState(Option<TimeSpan> WallClockStart, LogPosition LastTimerEntry, NodeMap<PeerClock> Peers)
{
    /// <summary>The state of a node without a wall clock, at its start.</summary>
    public static readonly ClockState Initial = new(None, LogPosition.Zero, []);
}

/// <summary>The range in which another node's wall clock was at this node's <see cref="MonotonicTime.Zero"/>.</summary>
/// <param name="Term">The term in which this node has asked, as leader.</param>
/// <param name="Earliest">Inclusive, as the time since the year 1. It is right if the reply took no time.</param>
/// <param name="Latest">Inclusive. It is right if the request took no time.</param>
[Experimental("RXRAFT001")]
public readonly record struct PeerClock(Term Term, TimeSpan Earliest, TimeSpan Latest);
