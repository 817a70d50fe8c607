namespace RxRaft.Protocol;

/// <summary>Handles messages of newer and of earlier terms.</summary>
/// <remarks>§3.3. Terms act as a logical clock.</remarks>
internal static class Terms
{
    /// <summary>Adopts a newer term: the node becomes a follower that has not voted yet.</summary>
    /// <param name="state">A node in an earlier term.</param>
    /// <param name="from">The sender of the newer term.</param>
    /// <param name="newerTerm">The newer term.</param>
    /// <remarks>
    /// The election deadline stays the same. Otherwise a candidate that cannot win could prevent other nodes from
    /// starting an election. Only a leader, which has no election deadline, gets a new one.
    /// </remarks>
    public static Transition AdoptTerm(NodeState state, NodeId from, Term newerTerm)
    {
        Require(newerTerm > state.CurrentTerm);

        var transition = state.Role is Role.Leader leader
            ? LeaseHandover.RecordOwnLease(state, leader).ResetElectionDeadline()
                .WithReason(new Reason.SteppedDown(
                    state.Self, state.CurrentTerm, new StepDownCause.NewerTerm(newerTerm, from)))
            : state.ToTransition();

        return transition.WithReason(new Reason.TermAdopted(state.CurrentTerm, newerTerm, from)) with
        {
            State = transition.State with { CurrentTerm = newerTerm, VotedFor = None, Role = new Role.Follower(None) },
        };
    }

    /// <summary>
    /// Handles a message of an earlier term. Requests of former candidates and leaders are rejected, with the current term in
    /// the reply. Client requests and digests are handled as usual, and all other messages are ignored.
    /// </summary>
    /// <param name="state">A node in a newer term.</param>
    public static Transition OnStaleMessage(NodeState state, NodeId from, RaftMessage message)
    {
        Require(message.Term < state.CurrentTerm);

        return message switch
        {
            RaftMessage.RequestVote request => state
                .Send(from, new RaftMessage.RequestVoteReply(state.CurrentTerm, VoteGranted: false))
                .WithReason(new Reason.VoteRejected(from, request.Term, new VoteRejectionCause.StaleTerm(state.CurrentTerm))),

            RaftMessage.AppendEntries request => RejectFormerLeader(state, from, message, request.Round),
            RaftMessage.InstallSnapshot request => RejectFormerLeader(state, from, message, request.Round),

            // Client requests and digests do not depend on the term.
            RaftMessage.ReadIndex request => LinearizableReads.OnReadIndex(state, from, request),
            RaftMessage.Forward request => Proposals.OnForward(state, from, request),
            RaftMessage.ReportDigest report => StateChecks.OnDigest(state, from, report.Digest),
            RaftMessage.CompareResults request => ResultChecks.OnCompareResults(state, from, request),
            RaftMessage.CompareResultsReply reply => ResultChecks.OnCompareResultsReply(state, from, reply),
            RaftMessage.ShareResults shared => ResultChecks.OnShareResults(state, shared),

            RaftMessage.PreVoteReply or RaftMessage.RequestVoteReply or RaftMessage.AppendEntriesReply
                or RaftMessage.InstallSnapshotReply or RaftMessage.TimeoutNow
                or RaftMessage.ReadIndexReply or RaftMessage.ForwardReply =>
                state.WithReason(new Reason.MessageIgnored(from, message, IgnoreCause.EarlierTerm)),

            RaftMessage.PreVote => throw Unreachable.Case(message),     // Raft handles it for every term
            RaftMessage.ReadClock or RaftMessage.ReadClockReply => throw Unreachable.Case(message),
            RaftMessage.Discover or RaftMessage.DiscoverReply or RaftMessage.SenderRejected => throw Unreachable.Case(message),
        };
    }

    private static Transition RejectFormerLeader(NodeState state, NodeId formerLeader, RaftMessage message, Round round) =>
        state
            .Send(formerLeader, new RaftMessage.AppendEntriesReply(state.CurrentTerm, round, new AppendResult.StaleTerm()))
            .WithReason(new Reason.StaleRequestRejected(formerLeader, message, state.CurrentTerm));
}
