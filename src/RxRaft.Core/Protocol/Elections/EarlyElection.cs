using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Elects a leader before the election timeout, if the old one refuses the connections of a quorum.</summary>
/// <remarks>
/// <para>
/// An exception to §4.2.3. A node votes early only if it has lost the leader itself, and at most once per maximum election timeout.
/// The leader may be alive, so <see cref="LeaseHandover"/> protects its lease. The election timer keeps running as a fallback.
/// </para>
/// <para>
/// All followers lose the leader at about the same time, and no random timeout separates their campaigns. The pre-vote does that
/// instead: it prefers the most up-to-date log, and among equal logs the lowest id.
/// </para>
/// </remarks>
internal static class EarlyElection
{
    /// <summary>How long a pre-candidate waits for the voters beyond a quorum, one of which may be preferred to it.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMilliseconds(10);

    /// <summary>Gives the leader up and starts a pre-vote. <see cref="Raft.Step"/> answers the forwarded requests.</summary>
    public static Transition OnConnectionRefused(NodeState state, NodeId peer)
    {
        var failover = state.Failover;
        if (!state.Configuration.MemberSet.Contains(state.Self)) return state.ToTransition();
        if (state.Role is not Follower || !state.LeaderId.Is(peer)) return state.ToTransition();
        if (state.Now < failover.NextEarlyVote) return state.ToTransition();

        var lost = (state with { Role = new Follower(None), Failover = failover with { LostLeader = peer } })
            .WithReason(new Reason.LeaderRefusedConnection(peer));
        return WantsToLead(state) ? lost.Then(StartPreVote) : lost;
    }

    /// <summary>Notices that a message is from a new leader, or from the lost one. Called before the message is handled.</summary>
    public static NodeState ObserveSender(NodeState state, NodeId from, RaftMessage message)
    {
        var isFromLeader = message is AppendEntries or InstallSnapshot && message.Term >= state.CurrentTerm;
        if (isFromLeader && message.Term > state.LastLeaderTerm)
            return LeaseHandover.RecordLeader(state, message.Sender.ServesLeaseReads);
        if (!state.Failover.LostLeader.Is(from)) return state;

        var found = ForgetLostLeader(state);
        return isFromLeader || state.CurrentTerm > state.LastLeaderTerm ? found : found with { Role = new Follower(from) };
    }

    /// <summary>Ends the time in which the node votes early.</summary>
    public static NodeState ForgetLostLeader(NodeState state) =>
        state.Failover.LostLeader.IsSome ? state with { Failover = state.Failover with { LostLeader = None } } : state;

    /// <summary>Whether the node may grant a pre-vote although it has recently had contact with a leader.</summary>
    public static bool Allows(NodeState state, PreVote request) => request.IsEarly && HasLostLeaderBefore(state, request.Term.Next);

    /// <summary>Whether the node may vote early. The request must be early, too: other candidates ignore the old lease.</summary>
    public static bool Allows(NodeState state, RequestVote request) => request.IsEarly && HasLostLeaderBefore(state, request.Term);

    /// <summary>Records an early vote, for this node or another.</summary>
    public static NodeState RecordVote(NodeState state) =>
        state with { Failover = state.Failover with { LostLeader = None, NextEarlyVote = state.Now + state.Options.MaxElectionTimeout } };

    /// <summary>Whether this node is preferred to an early pre-candidate with an equal log.</summary>
    public static bool WinsTie(NodeState state, NodeId candidate, PreVote request) =>
        Allows(state, request) && WantsToLead(state) && request.LastLog == state.LastLog && state.Self.Value < candidate.Value;

    /// <summary>Decides between two early pre-candidates, after this node has answered the other one.</summary>
    /// <remarks>
    /// The preferred one asks again, because its first request may have arrived before the other had lost the leader. A node that has
    /// let the others campaign first starts now, if its log is longer.
    /// </remarks>
    public static Transition ResolveRivalry(NodeState state, NodeId rival, PreVote request, bool granted) =>
        !Allows(state, request) ? state.ToTransition()
        : state.Role is Follower && !granted && MayLead(state) && LeaderFitness.YieldsInElections(state) ? StartPreVote(state)
        : state.Role is not PreCandidate preCandidate ? state.ToTransition()
        : granted ? (state with { Role = new Follower(None) }).ToTransition()
        : state.Send(rival, CreateRequest(state, preCandidate));

    /// <summary>Whether a pre-candidate with a quorum waits for more pre-votes, because a second quorum could split the vote.</summary>
    public static bool AwaitsOtherVoters(NodeState state, PreCandidate preCandidate) =>
        preCandidate.IsEarly && state.Now < preCandidate.CampaignStart + GracePeriod && !GetMissingVoters(state, preCandidate).IsEmpty;

    /// <summary>Asks the voters that have not granted their pre-vote, at doubling intervals.</summary>
    public static Transition RequestPreVotes(NodeState state)
    {
        if (state.Role is not PreCandidate preCandidate) return state.ToTransition();

        var retry = MonotonicTime.Max(state.Now + GracePeriod, state.Now + (state.Now - preCandidate.CampaignStart));
        var isUseful = retry < state.WithholdingEnd || state.Now == preCandidate.CampaignStart;     // later, ordinary elections work
        return (state with { Role = preCandidate with { RetryDeadline = isUseful ? retry : MonotonicTime.Never } })
            .SendToAll(GetMissingVoters(state, preCandidate), CreateRequest(state, preCandidate));
    }

    private static Transition StartPreVote(NodeState state)
    {
        var preCandidate = new PreCandidate(state.Round.Next, NodeMap.Of((state.Self, true)), state.Now) { IsEarly = true };
        return (state with { Round = preCandidate.Round, Role = preCandidate })
            .WithReason(new Reason.PreVoteStarted(state.Self, state.CurrentTerm.Next))
            .Then(PreVotePhase.StartElectionIfWon)
            .Then(RequestPreVotes);
    }

    private static bool HasLostLeaderBefore(NodeState state, Term electionTerm) =>
        state.Failover.LostLeader.IsSome && electionTerm == state.LastLeaderTerm.Next;

    private static bool MayLead(NodeState state) => state.CanCampaign && !state.IsShuttingDown;

    private static bool WantsToLead(NodeState state) => MayLead(state) && !LeaderFitness.YieldsInElections(state);

    // Not the lost leader: it would never agree while it leads.
    private static Seq<NodeId> GetMissingVoters(NodeState state, PreCandidate preCandidate) =>
        state.GetOtherVoters().Filter(voter => !preCandidate.Votes.ContainsKey(voter) && !state.Failover.LostLeader.Is(voter)).Strict();

    private static PreVote CreateRequest(NodeState state, PreCandidate preCandidate) =>
        new(state.CurrentTerm, preCandidate.Round, state.LastLog) { IsEarly = true };
}
