namespace RxRaft.Tests;

/// <summary>Nodes to start a test with. All are results of <see cref="Raft.Step"/>, so their states are reachable.</summary>
internal static class Given
{
    /// <summary>
    /// The defaults: election timeouts of 150-300 ms, heartbeats every 50 ms, clock drift up to 5 %. The seed gives S1 a long first
    /// election timeout.
    /// </summary>
    public static readonly ProtocolOptions Settings = ProtocolOptions.Paper with { Seed = 2 };

    /// <summary><see cref="Settings"/> with other limits.</summary>
    public static ProtocolOptions SettingsWith(Limits limits) => Settings with { Limits = limits };

    /// <summary>S1 immediately after its start.</summary>
    public static NodeState Started(
        ulong term = 3, ClusterConfiguration? cluster = null, RaftLog? log = null, NodeId? votedFor = null,
        ProtocolOptions? settings = null) =>
        FoundedCluster.Boot(S1, cluster ?? ClusterOf(3), settings ?? Settings, new(T(term), votedFor.ToOption(), log ?? RaftLog.Empty))
            .State;

    /// <summary>The storage of a node after all its writes.</summary>
    public static PersistentState StorageOf(NodeState node) =>
        new(node.CurrentTerm, node.VotedFor, node.Log) { Metadata = node.Identity.Stored };

    /// <summary>S1 without a leader for the minimum election timeout: it may vote, and does not campaign yet.</summary>
    public static NodeState Follower(
        ulong term = 3, ClusterConfiguration? cluster = null, RaftLog? log = null, NodeId? votedFor = null,
        ProtocolOptions? settings = null)
    {
        var follower = Started(term, cluster, log, votedFor, settings).TickAt(Time(150)).State;
        return follower.NextDeadline > Time(200) ? follower : throw new InvalidOperationException("choose another seed");
    }

    /// <summary>S1, which has just received a heartbeat from its leader.</summary>
    public static NodeState FollowerOf(
        NodeId leader, ulong term = 3, ClusterConfiguration? cluster = null, RaftLog? log = null, NodeId? votedFor = null,
        ProtocolOptions? settings = null)
    {
        var state = Follower(term, cluster, log, votedFor, settings);
        return state.Receive(leader, Messages.Heartbeat(term, state.LastLog)).State;
    }

    /// <summary>S1 in the pre-vote phase for the term after this one.</summary>
    public static NodeState PreCandidate(
        ulong term = 3, ClusterConfiguration? cluster = null, RaftLog? log = null, ProtocolOptions? settings = null) =>
        Follower(term, cluster, log, settings: settings).TickAtDeadline().State;

    /// <summary>S1 as candidate in this term. By default its own vote is durable.</summary>
    public static NodeState Candidate(
        ulong term = 4, ClusterConfiguration? cluster = null, RaftLog? log = null, bool durable = true, ProtocolOptions? settings = null)
    {
        var state = PreCandidate(term - 1, cluster, log, settings);
        foreach (var voter in state.Configuration.MemberSet)
            if (state.Role is Role.PreCandidate && voter != S1)
                state = state.Receive(voter, Messages.PreVoteGranted(state)).State;

        return durable ? state.Persisted().State : state;
    }

    /// <summary>S1, just elected in this term. Its first entry is not durable, and no follower has replied to it.</summary>
    public static NodeState Leader(
        ulong term = 4, ClusterConfiguration? cluster = null, RaftLog? log = null, ProtocolOptions? settings = null)
    {
        var state = Candidate(term, cluster, log, settings: settings);
        foreach (var voter in state.Configuration.MemberSet)
            if (state.Role is Role.Candidate && voter != S1) state = state.Receive(voter, Messages.VoteGranted(term)).State;

        return state.Role is Role.Leader ? state : throw new InvalidOperationException("S1 did not win the election");
    }

    /// <summary>S1 as leader of this term. The logs of all followers match its log, and all entries are committed.</summary>
    public static NodeState EstablishedLeader(
        ulong term = 4, ClusterConfiguration? cluster = null, RaftLog? log = null, ProtocolOptions? settings = null)
    {
        var leader = Leader(term, cluster, log, settings).Persisted().State;
        return leader.Configuration.MemberSet.Remove(S1).Fold(leader, (state, follower) => state.AcknowledgedBy(follower));
    }

    /// <summary>S1 in each role. There are two followers: one without leader, and one with leader S3.</summary>
    public static NodeState[] EveryRole() => [Follower(), FollowerOf(S3), PreCandidate(), Candidate(), Leader()];

    private static Option<NodeId> ToOption(this NodeId? node) => node is { } some ? Some(some) : None;
}
