using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>The pre-vote before an election: PreVote and its reply.</summary>
/// <remarks>
/// §9.6. A node starts an election only if a quorum would vote for it. A pre-vote changes no term and no vote, so a node
/// that was disconnected does not disturb the cluster when it returns.
/// </remarks>
internal static class PreVotePhase
{
    /// <summary>Handles the end of the election timeout: starts a pre-vote, if the node may campaign.</summary>
    /// <param name="state">Any node but a leader.</param>
    /// <remarks>
    /// A learner does not campaign. But it no longer has a leader, so <see cref="Raft.Step"/> answers the requests that it
    /// had forwarded.
    /// </remarks>
    public static Transition OnElectionTimeout(NodeState state)
    {
        Require(state.Role is not Leader);

        var waiting = EarlyElection.ForgetLostLeader(state).ResetElectionDeadline();
        var skipsFirstTimeout = state.LeaderId.IsSome && LeaderFitness.YieldsInElections(state);
        var leavesLeadershipToOthers = skipsFirstTimeout || (state.IsShuttingDown && !state.IsQuorumAlone);
        if (!state.CanCampaign || leavesLeadershipToOthers) return (waiting with { Role = new Follower(None) }).ToTransition();

        var round = state.Round.Next;
        var preCandidate = new PreCandidate(round, NodeMap.Of((state.Self, true)), state.Now);

        return (waiting with { Round = round, Role = preCandidate })
            .WithReason(GetCampaignReason(state))
            .WithReason(new Reason.PreVoteStarted(state.Self, Election.GetElectionTerm(state)))
            .Then(now => now.SendToAll(now.GetOtherVoters(), new PreVote(now.CurrentTerm, round, now.LastLog)))
            .Then(StartElectionIfWon);              // a cluster of one node has already won
    }

    /// <summary>Replies whether the node would vote for the pre-candidate in the term after the pre-candidate's current one.</summary>
    /// <param name="state">A node in any term. It does not adopt the term of the request, even if that is newer.</param>
    /// <returns>Exactly one reply. Only an early pre-candidate does more.</returns>
    public static Transition OnPreVote(NodeState state, NodeId candidate, PreVote request)
    {
        var newerTerm = request.Term > state.CurrentTerm ? request.Term : state.CurrentTerm;
        var rejection = request.Term < state.CurrentTerm ? new VoteRejectionCause.StaleTerm(state.CurrentTerm)
                    : state.HasNeverJoined ? new VoteRejectionCause.NeverJoined()
                    : state.WithholdsVote && !EarlyElection.Allows(state, request) ? state.GetWithholdingReason()       // §4.2.3
                    : request.LastLog < state.LastLog ? new VoteRejectionCause.LogBehind(request.LastLog, state.LastLog)
                    : EarlyElection.WinsTie(state, candidate, request) ? new VoteRejectionCause.LowerIdPreferred(state.Self)
                    : Option<VoteRejectionCause>.None;

        return state
            .Send(candidate, new PreVoteReply(newerTerm, request.Round, rejection.IsNone) { WriteTime = state.Storage.WriteTime })
            .WithReason(rejection.Match<Reason>(
                cause => new Reason.PreVoteRejected(candidate, request.Term.Next, cause),
                () => new Reason.PreVoteGranted(candidate, request.Term.Next)))
            .Then(EarlyElection.ResolveRivalry, candidate, request, rejection.IsNone);
    }

    /// <summary>Counts a pre-vote, and starts the election when a quorum has granted theirs.</summary>
    public static Transition OnPreVoteReply(NodeState state, NodeId voter, PreVoteReply reply)
    {
        if (state.Role is not PreCandidate preCandidate) return Ignore(IgnoreCause.UnexpectedReply);
        if (reply.Round != preCandidate.Round) return Ignore(IgnoreCause.EarlierRound);
        if (!state.Configuration.IsVoter(voter)) return Ignore(IgnoreCause.NotAMember);
        if (preCandidate.Votes.ContainsKey(voter)) return Ignore(IgnoreCause.AlreadyCounted);

        // The voter may lose the leader a moment later, so its rejection is not final.
        if (preCandidate.IsEarly && !reply.VoteGranted) return state.WithReason(new Reason.PreVoteCounted(voter, false));

        var counted = preCandidate with
        {
            Votes = preCandidate.Votes.Add(voter, reply.VoteGranted),
            WriteTime = reply.VoteGranted ? Durations.Max(preCandidate.WriteTime, reply.WriteTime) : preCandidate.WriteTime,
        };
        return (state with { Role = counted })
            .WithReason(new Reason.PreVoteCounted(voter, reply.VoteGranted))
            .Then(StartElectionIfWon);

        Transition Ignore(IgnoreCause cause) => state.WithReason(new Reason.MessageIgnored(voter, reply, cause));
    }

    /// <summary>Starts the election if the pre-vote is won. Otherwise the next election timeout starts another pre-vote.</summary>
    public static Transition StartElectionIfWon(NodeState state) =>
        state.Role is PreCandidate preCandidate && state.Configuration.CountVotes(preCandidate.Votes) is VoteResult.Won
        && !EarlyElection.AwaitsOtherVoters(state, preCandidate)
            ? StartElectionIfWallClockIsKnown(state, preCandidate)
            : state.ToTransition();

    /// <summary>Continues a first election that has waited for the clocks of the other voters.</summary>
    public static Transition OnClockRead(NodeState state) =>
        Election.SkipsToWallClock(state) ? StartElectionIfWon(state) : state.ToTransition();

    private static Transition StartElectionIfWallClockIsKnown(NodeState state, PreCandidate preCandidate)
    {
        if (!Election.SkipsToWallClock(state)) return Election.StartElection(state, preCandidate);

        var asking = state with { Clock = WallClocks.OnFirstPreVoteWon(state) };
        return WallClocks.AwaitsWallClock(asking) ? asking.ToTransition() : Election.StartElection(asking, preCandidate);
    }

    private static Reason GetCampaignReason(NodeState state) => state.Role switch
    {
        Follower follower => new Reason.LeaderTimedOut(follower.LeaderId, state.Now - state.LastLeaderContact),
        PreCandidate preCandidate => CreateUndecidedReason(state.CurrentTerm.Next, preCandidate.Votes),
        Candidate candidate => CreateUndecidedReason(state.CurrentTerm, candidate.Votes),
        Leader => throw Unreachable.Case(state.Role),
    };

    private static Reason.CampaignUndecided CreateUndecidedReason(Term term, Map<Ascending<NodeId>, NodeId, bool> votes) =>
        new(term, votes.SelectVoters(granted: true), votes.SelectVoters(granted: false));
}
