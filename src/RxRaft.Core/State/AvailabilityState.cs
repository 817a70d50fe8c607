namespace RxRaft.Protocol;

/// <summary>What a node knows about the voters on which its cluster cannot rely. It is not persistent.</summary>
/// <param name="Unavailable">The latest assessment of a leader, which may be this node. Ordered by id.</param>
/// <param name="Unreachable">The members to which this node's transport has had no connection for some seconds.</param>
[Experimental("RXRAFT001")]
public sealed record AvailabilityState(Seq<UnavailableVoter> Unavailable, NodeIds Unreachable)
{
    /// <summary>The state after a start.</summary>
    public static readonly AvailabilityState Initial = new([], []);
}

/// <summary>A voter that could not take the place of another one in a quorum now.</summary>
/// <param name="Node">The voter.</param>
/// <param name="Problem">The cause.</param>
[Experimental("RXRAFT001")]
public readonly record struct UnavailableVoter(NodeId Node, VoterProblem Problem);

/// <summary>Why a voter is unavailable.</summary>
/// <remarks>The numbers are part of the formats of messages and journals, and must not change.</remarks>
[Experimental("RXRAFT001")]
public enum VoterProblem
{
    /// <summary>It has not answered for the maximum election timeout.</summary>
    Silent = 0,

    /// <summary>Its answers do not count, usually because its disk was wiped or restored.</summary>
    Rejected = 1,

    /// <summary>It takes longer than the maximum election timeout to store the committed entries, or needs a snapshot.</summary>
    Behind = 2,

    /// <summary>Its load is <see cref="StateMachineLoad.Blocked"/>.</summary>
    Stalled = 3,

    /// <summary>It has a <see cref="Shortage"/>, so a quorum that needs it rejects ordinary commands.</summary>
    ShortOfSpace = 4,

    /// <summary>Its shutdown has begun. Only the voter itself can distinguish that from <see cref="Stalled"/>.</summary>
    Stopping = 5,

    /// <summary>It has the alarm <see cref="AlarmKind.LogDamaged"/>. Its leader does not learn that.</summary>
    Damaged = 6,

    /// <summary>It cannot reach another voter that is available, so the two cannot elect each other.</summary>
    Partitioned = 7,

    /// <summary>It sends Raft's messages, but has not reported its status in time. Only the node that has asked finds this.</summary>
    Slow = 8,
}

/// <summary>What a leader has observed about a follower, up to the last heartbeat.</summary>
/// <param name="AnsweredRound">The latest round that the follower had answered.</param>
/// <param name="LastAnswer">The first heartbeat after that answer.</param>
/// <param name="Goal">Inclusive: the commit index at <paramref name="GoalTime"/>. The follower has to store it next.</param>
/// <param name="GoalTime">The heartbeat at which the follower had reached its previous goal.</param>
[Experimental("RXRAFT001")]
public sealed record FollowerHealth(Round AnsweredRound, MonotonicTime LastAnswer, LogIndex Goal, MonotonicTime GoalTime)
{
    /// <summary>Whether the previous goal or the current one has taken longer than the maximum election timeout.</summary>
    /// <remarks>Also true for a learner that has not reached its first goal.</remarks>
    public bool IsBehind { get; init; }

    /// <summary>The <see cref="NodeInfo.StartId"/> of the follower. A quick restart changes nothing else.</summary>
    public ulong StartId { get; init; }

    /// <summary>Since when the follower could have been the leader without an interruption.</summary>
    public MonotonicTime HealthySince { get; init; }
}
