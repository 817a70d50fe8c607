using System.Collections.Generic;

namespace RxRaft.TestSupport;

/// <summary>Variants of the algorithm, each with one defect.</summary>
/// <remarks>The numbered defects are those of a published solution of the MIT Raft lab.</remarks>
public static class Defects
{
    /// <summary>
    /// 1. A RequestVote of an earlier term is answered instead of rejected. The node may grant its vote, and its term decreases.
    /// </summary>
    public static Transition AcceptStaleVoteRequests(NodeState state, Input input)
    {
        if (input is not Input.Receive(var candidate, RaftMessage.RequestVote request) || request.Term >= state.CurrentTerm)
            return Raft.Step(state, input);

        var granted = state.VotedFor.ForAll(vote => vote == candidate) && request.LastLog >= state.LastLog;
        var voter = state with { CurrentTerm = request.Term, VotedFor = granted ? candidate : state.VotedFor, Now = input.At };
        return CreateTransition(state, voter, new Effect.Send(candidate, new RaftMessage.RequestVoteReply(request.Term, granted)));
    }

    /// <summary>2a. AppendEntries without the consistency check: the follower acknowledges entries that it does not have.</summary>
    public static Transition SkipConsistencyCheck(NodeState state, Input input) =>
        Raft.Step(state, input) is var step && input is Input.Receive(var from, RaftMessage.AppendEntries append)
            ? step with { Effects = step.Effects.Map(effect => ReplaceConflictBySuccess(effect, from, append)).Strict() }
            : step;

    private static Effect ReplaceConflictBySuccess(Effect effect, NodeId leader, RaftMessage.AppendEntries append) =>
        effect is Effect.Send(_, RaftMessage.AppendEntriesReply { Result: AppendResult.Conflict } reply)
            ? new Effect.Send(leader, reply with { Result = new AppendResult.Success(append.LastIndex) })
            : effect;

    /// <summary>2b. AppendEntries of a newer term: the node adopts the term, but keeps its vote of the earlier term.</summary>
    public static Transition KeepVoteOnNewerAppend(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.AppendEntries append) && append.Term > state.CurrentTerm
            ? RestoreVote(state, Raft.Step(state, input))
            : Raft.Step(state, input);

    /// <summary>3. The node replies before term and vote are persisted.</summary>
    public static Transition ReplyBeforePersisting(NodeState state, Input input) =>
        Raft.Step(state, input) is var step && step.Effects.HeadOrNone().Case is Effect.Persist persist
            ? step with { Effects = step.Effects.Tail.Add(persist) }
            : step;

    /// <summary>
    /// 4. The term is incremented in one critical section, and the election starts in another. A vote that the node grants in
    /// between is overwritten.
    /// </summary>
    public static Transition StartElectionInTwoParts(NodeState state, Input input)
    {
        if (state.Role is Role.Candidate { Votes.IsEmpty: true, RetryDeadline: var deadline } && deadline == state.ElectionDeadline)
            return input is Input.Tick && input.At >= deadline ? StartSecondPart(state, input) : StepBetweenParts(state, input, deadline);

        var step = Raft.Step(state, input);
        return step.State.Role is Role.Candidate candidate && state.Role is Role.PreCandidate
            ? StartFirstPart(state, step.State, candidate)
            : step;
    }

    /// <summary>5. An AppendEntries reply of a newer term: the node adopts the term, but keeps its vote of the earlier term.</summary>
    public static Transition KeepVoteOnRejectedAppend(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.AppendEntriesReply reply) && reply.Term > state.CurrentTerm
            ? RestoreVote(state, Raft.Step(state, input))
            : Raft.Step(state, input);

    /// <summary>
    /// 6. A heartbeat does not restart the election timer. When the timer expires, the node only checks whether there was a
    /// heartbeat, and if so waits for another full timeout.
    /// </summary>
    public static Func<NodeState, Input, Transition> PollElectionTimer()
    {
        var timerStarts = new Dictionary<NodeId, MonotonicTime>();
        return (state, input) =>
        {
            var timerStart = timerStarts.GetValueOrDefault(state.Self);
            if (state.Role is Role.Follower && input.At >= state.ElectionDeadline) timerStarts[state.Self] = input.At;
            return StepWithPolledTimer(state, input, timerStart);
        };
    }

    private static Transition StepWithPolledTimer(NodeState state, Input input, MonotonicTime timerStart)
    {
        var isExpired = state.Role is Role.Follower && input is Input.Tick && input.At >= state.ElectionDeadline;
        if (isExpired && state.LastLeaderContact > timerStart) return new(RestartElectionTimer(state, input), [], []);

        var step = Raft.Step(state, input);
        var isHeartbeat = input is Input.Receive(_, RaftMessage.AppendEntries) && state.Role is Role.Follower;
        return isHeartbeat ? step with { State = step.State with { ElectionDeadline = state.ElectionDeadline } } : step;
    }

    private static NodeState RestartElectionTimer(NodeState state, Input input)
    {
        var (timeout, randomness) = state.Randomness.NextBetween(state.Options.MinElectionTimeout, state.Options.MaxElectionTimeout);
        return state with { Now = input.At, ElectionDeadline = input.At + timeout, Randomness = randomness };
    }

    /// <summary>The leader commits every entry that is on a majority, also those of earlier terms (§3.6.2).</summary>
    public static Transition CommitEntriesOfAnyTerm(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        if (step.State.Role is not Role.Leader leader) return step;

        var quorumIndex = step.State.Configuration.GetQuorumValue(voter =>
            voter == step.State.Self ? step.State.DurableIndex : leader.Followers[voter].MatchIndex);
        if (quorumIndex <= step.State.CommitIndex) return step;

        var effects = step.Effects.Filter(effect => !IsDerived(effect));
        return CreateTransition(state, step.State with { CommitIndex = quorumIndex }, [.. effects]);
    }

    /// <summary>The node ignores its persistent vote when it restarts (§3.8).</summary>
    public static Transition ForgetVoteOnRestart(NodeState state, Input input) =>
        Raft.Step(state.Now == MonotonicTime.Zero ? state with { VotedFor = None } : state, input);

    /// <summary>The leader does not decrease the next index when a follower rejects entries (§3.5).</summary>
    public static Transition NeverDecreaseNextIndex(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.AppendEntriesReply { Result: AppendResult.Conflict }) && state.Role is Role.Leader
            ? new(state with { Now = input.At }, [], [])
            : Raft.Step(state, input);

    /// <summary>Every node serves reads at once from its own state (§6.4).</summary>
    public static Transition ServeStaleReads(NodeState state, Input input) =>
        input is Input.Read(var requests)
            ? new(state with { Now = input.At }, Seq1<Effect>(new Effect.ServeReads(requests)), [])
            : Raft.Step(state, input);

    private static Transition RestoreVote(NodeState before, Transition step) =>
        CreateTransition(before, step.State with { VotedFor = before.VotedFor }, [.. step.Effects.Filter(effect => !IsDerived(effect))]);

    private static bool IsDerived(Effect effect) => effect is Effect.Persist or Effect.Apply or Effect.RestoreSnapshot;

    /// <summary>Only the term changes. The candidate has no votes yet, not even its own.</summary>
    private static Transition StartFirstPart(NodeState before, NodeState after, Role.Candidate candidate)
    {
        var deadline = after.Now + TimeSpan.FromMilliseconds(30);
        return CreateTransition(before, after with
        {
            VotedFor = None,
            Role = candidate with { RetryDeadline = deadline },
            ElectionDeadline = deadline,
        });
    }

    /// <summary>The node processes messages as a follower: it may adopt a newer term and grant its vote.</summary>
    private static Transition StepBetweenParts(NodeState state, Input input, MonotonicTime deadline)
    {
        var candidate = (Role.Candidate)state.Role;
        var step = Raft.Step(state with { Role = new Role.Follower(None) }, input);
        return step with { State = step.State with { Role = candidate, ElectionDeadline = deadline } };
    }

    private static Transition StartSecondPart(NodeState state, Input input)
    {
        var role = (Role.Candidate)state.Role;
        var retryDeadline = input.At + state.Options.HeartbeatInterval;
        var candidate = RestartElectionTimer(state, input) with
        {
            VotedFor = state.Self,
            Role = role with { RetryDeadline = retryDeadline },
        };
        var requests = toSeq(state.Configuration.Members).Filter(member => member != state.Self)
            .Map(Effect (member) => new Effect.Send(member, new RaftMessage.RequestVote(candidate.CurrentTerm, candidate.LastLog)));
        return CreateTransition(state, candidate, [.. requests]);
    }

    private static Transition CreateTransition(NodeState before, NodeState after, params Effect[] effects) =>
        new Transition(after, toSeq(effects), []).WithDerivedEffects(before: before);
}
