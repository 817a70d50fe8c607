using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Leader election: RequestVote and its reply.</summary>
/// <remarks>
/// §3.4 leader election, §3.6.1 election restriction. <see cref="Raft.Step"/> ensures that a vote is durable before the
/// reply is sent (§3.8). So an election needs two writes in turn, and with slow disks, the candidate and its voters wait longer for the
/// result. No other timeout of the election changes, because leases rely on them.
/// </remarks>
internal static class Election
{
    /// <summary>Starts an election: increments the term, votes for itself, and requests the votes of all other voters.</summary>
    /// <param name="state">A voter that has won the pre-vote.</param>
    /// <param name="preCandidate">Its current role.</param>
    /// <remarks>Term and vote change in the same step, so the node cannot vote for another candidate (§3.4).</remarks>
    public static Transition StartElection(NodeState state, PreCandidate preCandidate)
    {
        var candidate = BecomeCandidate(
            state, preCandidate.CampaignStart, transferRound: None, preCandidate.IsEarly, preCandidate.WriteTime);
        if (preCandidate.IsEarly)
            candidate = LeaseHandover.AddReport(EarlyElection.RecordVote(candidate), LeaseHandover.CreateVoteReport(state));

        var supporters = state.GetSupporters(preCandidate.Votes);
        return candidate
            .WithReason(new Reason.ElectionStarted(state.Self, candidate.CurrentTerm, supporters))
            .Then(now => SendVoteRequests(now, now.GetOtherVoters()));
    }

    /// <summary>Starts an election without a pre-vote, at the request of the leader.</summary>
    /// <param name="state">A voter that follows the leader.</param>
    /// <param name="leader">The leader that transfers its leadership.</param>
    /// <param name="request">The leader's request.</param>
    /// <remarks>§3.10.</remarks>
    public static Transition StartTransferElection(NodeState state, NodeId leader, TimeoutNow request)
    {
        var candidate = BecomeCandidate(state, state.Now, request.Round, isEarly: false, writeTimeOfVoters: TimeSpan.Zero);
        return LeaseHandover.AddReport(candidate, request.Leases)
            .WithReason(new Reason.TransferAccepted(leader, candidate.CurrentTerm))
            .Then(now => SendVoteRequests(now, now.GetOtherVoters()));
    }

    /// <summary>Returns the term of the node's next election.</summary>
    /// <remarks>
    /// An addition to §3.4, for fencing tokens: a node that knows no leader since its start cannot tell whether all voters have lost later
    /// terms. So it skips to the Unix time in milliseconds by the majority's clock, which grows faster than terms do. It skips at least to
    /// <see cref="ProtocolOptions.MinTerm"/>, plus the milliseconds since its start. Transfers and early elections
    /// rely on consecutive terms, but they need a known leader.
    /// </remarks>
    public static Term GetElectionTerm(NodeState state)
    {
        var next = state.CurrentTerm.Next;
        if (!SkipsToWallClock(state)) return next;

        var uptime = (ulong)state.Now.SinceStart.TotalMilliseconds;
        var now = Math.Max(state.Options.MinTerm.GetValueOrDefault() + uptime, WallClocks.GetUnixTime(state));

        // Rounded, so that two candidates usually have the same term. Otherwise the loser would depose the winner.
        var rounded = now - now % (ulong)Math.Ceiling(state.Options.MinElectionTimeout.TotalMilliseconds);

        // But never to a time before the start: a single voter is elected at once, and its previous process may have had that term.
        var atStart = now - uptime;
        return new(Math.Max(next.Value, Math.Max(atStart, rounded)));
    }

    /// <summary>Whether the term of the node's next election comes from the wall clock.</summary>
    public static bool SkipsToWallClock(NodeState state) => state.Options.MinTerm > 0 && state.LastLeaderTerm == Term.Zero;

    /// <summary>Counts the candidate's own vote as soon as it is durable.</summary>
    /// <remarks>
    /// §3.8. Waiting for the write matters only if no other vote is needed, as in a cluster of one node. Otherwise the other
    /// votes arrive only after the write, because the candidate does not request them before.
    /// </remarks>
    public static Transition OnPersisted(NodeState state, Input.Persisted persisted) =>
        state.Role is Candidate candidate
        && persisted.CurrentTerm == state.CurrentTerm
        && persisted.VotedFor.Exists(vote => vote == state.Self)
        && !candidate.Votes.ContainsKey(state.Self)
            ? RecordVote(state, candidate, state.Self, granted: true)
            : state.ToTransition();

    /// <summary>Sends the request again to the voters that have not answered, because messages may be lost (§3.3).</summary>
    public static Transition ResendVoteRequests(NodeState state, Candidate candidate)
    {
        var unanswered = state.GetOtherVoters().Filter(voter => !candidate.Votes.ContainsKey(voter)).Strict();
        var updated = state with { Role = candidate with { RetryDeadline = state.GetRetryDeadline(unanswered) } };

        return unanswered.IsEmpty
            ? updated.ToTransition()
            : updated.WithReason(new Reason.VoteRequestsResent(unanswered)).Then(SendVoteRequests, unanswered);
    }

    /// <summary>Whether the node has no leader, or may vote in spite of one (§4.2.3).</summary>
    public static bool MayReplaceLeader(NodeState state, RequestVote request) =>
        !state.WithholdsVote || state.IsAuthorizedTransfer(request) || EarlyElection.Allows(state, request);

    /// <summary>Ignores a vote request of a newer term, because there is, or may be, a leader.</summary>
    /// <remarks>
    /// §4.2.3: "it does not update its term or grant its vote". There is no reply, because every reply carries the
    /// sender's term.
    /// </remarks>
    public static Transition IgnoreVoteRequest(NodeState state, NodeId candidate, RequestVote request) =>
        state.WithReason(new Reason.VoteRejected(candidate, request.Term, state.GetWithholdingReason()));

    /// <summary>
    /// Answers a vote request. A node grants one vote per term, to the first candidate with a log at least as up-to-date
    /// as its own.
    /// </summary>
    /// <param name="state">A node in the request's term.</param>
    /// <returns>Exactly one reply.</returns>
    public static Transition OnRequestVote(NodeState state, NodeId candidate, RequestVote request)
    {
        Require(request.Term == state.CurrentTerm);

        var canVote = state.VotedFor.IsNone && !state.HasNeverJoined;
        var alreadyGranted = state.VotedFor.Exists(vote => vote == candidate);              // a repeated request
        var upToDate = request.LastLog >= state.LastLog;                                    // §3.6.1
        var mayReplaceLeader = MayReplaceLeader(state, request);                            // §4.2.3
        var granted = alreadyGranted || (canVote && upToDate && mayReplaceLeader);
        var voter = granted && canVote ? GrantVote(state, candidate, request) : state;
        if (granted && EarlyElection.Allows(state, request)) voter = EarlyElection.RecordVote(voter);
        var leases = granted && request.IsEarly ? LeaseHandover.CreateVoteReport(state) : default;

        return voter
            .Send(candidate, new RequestVoteReply(voter.CurrentTerm, granted) { Leases = leases })
            .WithReason(granted
                ? new Reason.VoteGranted(candidate, request.Term)
                : new Reason.VoteRejected(candidate, request.Term, GetVoteRejectionCause(state, request)));
    }

    /// <summary>Counts a vote. Votes that arrive after the election is decided are ignored.</summary>
    /// <param name="state">A node in the reply's term.</param>
    public static Transition OnRequestVoteReply(NodeState state, NodeId voter, RequestVoteReply reply)
    {
        if (state.Role is not Candidate candidate) return Ignore(IgnoreCause.UnexpectedReply);
        if (!state.Configuration.IsVoter(voter)) return Ignore(IgnoreCause.NotAMember);
        if (candidate.Votes.ContainsKey(voter)) return Ignore(IgnoreCause.AlreadyCounted);

        var informed = candidate.IsEarly && reply.VoteGranted ? LeaseHandover.AddReport(state, reply.Leases) : state;
        return RecordVote(informed, candidate, voter, reply.VoteGranted);

        Transition Ignore(IgnoreCause cause) => state.WithReason(new Reason.MessageIgnored(voter, reply, cause));
    }

    private static NodeState GrantVote(NodeState state, NodeId candidate, RequestVote request) =>
        state.ResetElectionDeadline(Durations.Max(request.WriteTime, state.Storage.WriteTime)) with
        {
            VotedFor = candidate,
            Role = new Follower(None),
        };

    private static VoteRejectionCause GetVoteRejectionCause(NodeState state, RequestVote request) =>
        state.VotedFor.Match<VoteRejectionCause>(
            other => new VoteRejectionCause.AlreadyVoted(other),
            () => state.HasNeverJoined ? new VoteRejectionCause.NeverJoined()
                : !MayReplaceLeader(state, request) ? state.GetWithholdingReason()
                : new VoteRejectionCause.LogBehind(request.LastLog, state.LastLog));

    private static NodeState BecomeCandidate(
        NodeState state, MonotonicTime campaignStart, Option<Round> transferRound, bool isEarly, TimeSpan writeTimeOfVoters)
    {
        Require(state.CanCampaign);

        var writeTime = Durations.Max(writeTimeOfVoters, state.Storage.WriteTime);
        return LeaseHandover.ClearReports(state).ResetElectionDeadline(writeTime) with
        {
            CurrentTerm = GetElectionTerm(state),
            VotedFor = state.Self,
            Clock = WallClocks.OnCampaign(state),
            Role = new Candidate([], campaignStart, state.Now + state.Options.HeartbeatInterval, transferRound)
            {
                IsEarly = isEarly,
                WriteTime = writeTime,
            },
        };
    }

    private static Transition RecordVote(NodeState state, Candidate candidate, NodeId voter, bool granted) =>
        (state with { Role = candidate with { Votes = candidate.Votes.Add(voter, granted) } })
            .WithReason(new Reason.VoteCounted(voter, granted))
            .Then(BecomeLeaderIfWon);

    // An undecided or lost election ends at the election deadline.
    private static Transition BecomeLeaderIfWon(NodeState state) =>
        state.Role is Candidate candidate && state.Configuration.CountVotes(candidate.Votes) is VoteResult.Won
            ? LeaderLifecycle.BecomeLeader(state, candidate)
            : state.ToTransition();

    private static Transition SendVoteRequests(NodeState state, Seq<NodeId> voters)
    {
        var candidate = (Candidate)state.Role;
        var request = new RequestVote(state.CurrentTerm, state.LastLog, candidate.TransferRound)
        {
            IsEarly = candidate.IsEarly,
            WriteTime = candidate.WriteTime,
        };
        return state.SendToAll(voters, request);
    }
}
