namespace RxRaft.Protocol;

/// <summary>Compares a leader's wall clock with those of the other voters, while a timer waits for a date.</summary>
/// <remarks>
/// Raft itself never uses a wall clock. A reading is kept relative to the leader's monotonic clock (Cristian, 1989), so a jump of the
/// leader's own wall clock is noticed without asking again.
/// </remarks>
internal static class WallClocks
{
    /// <summary>By how much two wall clocks may differ and still agree. With NTP they differ by milliseconds.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    /// <summary>Asks the other members for their clocks, if the node is the leader.</summary>
    public static Transition OnCompareWallClocks(NodeState state) => state.Role is Role.Leader
        ? state.Configuration.MemberSet.Remove(state.Self).Fold(
            state.ToTransition(), (transition, member) => transition.Send(member, new RaftMessage.ReadClock(state.CurrentTerm, state.Now)))
        : state.ToTransition();

    public static Transition OnReadClock(NodeState state, NodeId from, RaftMessage.ReadClock request) =>
        state.Send(from, new RaftMessage.ReadClockReply(state.CurrentTerm, request.SentAt, state.Clock.GetWallClock(state.Now)));

    /// <summary>Records a reading, unless it took so long that almost any clock would agree with it.</summary>
    public static Transition OnReadClockReply(NodeState state, NodeId from, RaftMessage.ReadClockReply reply)
    {
        if (state.Role is not Role.Leader || reply.SentAt > state.Now || state.Now - reply.SentAt > state.Settings.MaxElectionTimeout)
            return state.WithReason(new Reason.MessageIgnored(from, reply, IgnoreCause.UnexpectedReply));

        var wallClock = TimeSpan.FromMilliseconds(reply.WallClock);
        var reading = new PeerClock(state.CurrentTerm, wallClock - state.Now.SinceStart, wallClock - reply.SentAt.SinceStart);
        return (state with { Clock = state.Clock with { Peers = state.Clock.Peers.AddOrUpdate(from, reading) } }).ToTransition();
    }

    /// <summary>Returns whether a quorum, which may include the leader itself, agrees with the leader's wall clock.</summary>
    public static bool IsConfirmed(NodeState state) =>
        state.Configuration.CountVotes(GetDifferences(state).Map(Agrees).AddOrUpdate(state.Self, true)) == VoteResult.Won;

    /// <summary>Describes the clocks that disagree with the leader's, for an alarm; none if no such clock has answered.</summary>
    public static Option<string> DescribeDisagreement(NodeState state)
    {
        var others = GetDifferences(state).Filter(difference => !Agrees(difference));
        if (others.IsEmpty) return None;

        var directions = toSeq(others).Map(other => $"{(other.Item2 > TimeSpan.Zero ? "ahead of" : "behind")} that of {other.Item1}");
        return $"The wall clock of the leader {state.Self} is {string.Join(" and ", directions)}, so timers at a date are held back: "
            + "correct the wrong clock, or transfer the leadership to a node whose clock is right";
    }

    private static bool Agrees(TimeSpan difference) => difference.Duration() <= Tolerance;

    /// <summary>Returns by how much the leader's clock is certainly ahead of each one that it has read in its term.</summary>
    private static NodeMap<TimeSpan> GetDifferences(NodeState state)
    {
        var own = state.Clock.WallClockStart.IfNone(TimeSpan.Zero);
        return state.Clock.Peers
            .Filter((node, peer) => peer.Term == state.CurrentTerm && state.Configuration.IsVoter(node))
            .Map(peer => own > peer.Latest ? own - peer.Latest : own < peer.Earliest ? own - peer.Earliest : TimeSpan.Zero);
    }
}
