namespace RxRaft.Tests;

/// <summary>Variants of the algorithm without one rule, to check that the golden file about this rule detects it.</summary>
internal static class GoldenDefects
{
    /// <summary>§3.4: a candidate ignores the votes of other nodes.</summary>
    public static Transition IgnoreVotes(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.RequestVoteReply) ? state.ToTransition() : Raft.Step(state, input);

    /// <summary>§3.4: all nodes have the same election timeout ("chosen randomly from a fixed interval").</summary>
    public static Transition UseFixedElectionTimeout(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        return step.State.ElectionDeadline == state.ElectionDeadline ? step
            : step with { State = step.State with { ElectionDeadline = input.At + state.Options.MaxElectionTimeout } };
    }

    /// <summary>§6.2: a leader without answers from a quorum does not step down.</summary>
    public static Transition NeverStepDownWithoutQuorum(NodeState state, Input input) =>
        state.Role is Role.Leader leader
            ? Raft.Step(state with { Role = leader with { LastQuorumContact = input.At } }, input)
            : Raft.Step(state, input);

    /// <summary>§5.1: nodes take no snapshots.</summary>
    public static Transition TakeNoSnapshots(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        return step with { Effects = step.Effects.Filter(effect => effect is not Effect.TakeSnapshot).Strict() };
    }

    /// <summary>§4.3: during a membership change, voters that are to be removed ignore vote requests.</summary>
    public static Transition IgnoreVoteRequestsOnOldVoters(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.PreVote or RaftMessage.RequestVote)
        && state.Configuration is ClusterConfiguration.Joint joint && !joint.NewVoters.Contains(state.Self)
            ? state.ToTransition()
            : Raft.Step(state, input);

    /// <summary>§4.2.3: nodes with a leader also reject their vote to the target of a leadership transfer.</summary>
    public static Transition RejectVotesInTransfer(NodeState state, Input input) =>
        input is Input.Receive(var from, RaftMessage.RequestVote request)
            ? Raft.Step(state, new Input.Receive(from, request with { TransferRound = None }) { At = input.At })
            : Raft.Step(state, input);

    /// <summary>§6.4: a leader serves reads without a round of heartbeats.</summary>
    public static Transition ReadWithoutHeartbeats(NodeState state, Input input) =>
        Raft.Step(state with { Options = state.Options with { UseLeaseReads = true } }, input);
}
