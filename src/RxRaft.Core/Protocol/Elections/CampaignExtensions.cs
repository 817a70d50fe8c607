namespace RxRaft.Protocol;

/// <summary>Functions that both pre-votes and elections use.</summary>
internal static class CampaignExtensions
{
    /// <summary>Returns all voters except this node.</summary>
    public static Seq<NodeId> GetOtherVoters(this NodeState state) =>
        state.Configuration.MemberSet.Fold(Seq<NodeId>(), (others, member) =>
            member != state.Self && state.Configuration.IsVoter(member) ? others.Add(member) : others);

    /// <summary>Sends the same message to several nodes.</summary>
    public static Transition SendToAll(this NodeState state, Seq<NodeId> receivers, RaftMessage message) =>
        new(state, receivers.Fold(Seq<Effect>(), (sends, to) => sends.Add(new Effect.Send(to, message))), []);

    /// <summary>
    /// Returns when to repeat the request to voters that have not answered. If all have, this is the election deadline.
    /// </summary>
    public static MonotonicTime GetRetryDeadline(this NodeState state, Seq<NodeId> unanswered) =>
        unanswered.IsEmpty ? state.ElectionDeadline : state.Now + state.Options.HeartbeatInterval;

    /// <summary>Returns the voters that granted their vote: this node first, then the others ordered by id.</summary>
    public static Seq<NodeId> GetSupporters(this NodeState state, Map<Ascending<NodeId>, NodeId, bool> votes) =>
        state.Self.Cons(votes.Remove(state.Self).SelectVoters(granted: true)).Strict();

    /// <summary>Returns the voters that granted, or rejected, the request for their vote, ordered by id.</summary>
    public static Seq<NodeId> SelectVoters(this Map<Ascending<NodeId>, NodeId, bool> votes, bool granted) =>
        votes.Fold(Seq<NodeId>(), (selected, voter, vote) => vote == granted ? selected.Add(voter) : selected);

    /// <summary>Returns why the node withholds its vote.</summary>
    /// <param name="state">A node with <see cref="NodeState.WithholdsVote"/> true.</param>
    public static VoteRejectionCause GetWithholdingReason(this NodeState state) =>
        state.Role is Role.Leader leader
            ? new VoteRejectionCause.LeaderAlive(state.Self, state.Now - leader.LastQuorumContact)
        : state.HasNoLeaderContact
            ? new VoteRejectionCause.JustStarted(state.Now.SinceStart)
            : new VoteRejectionCause.LeaderAlive(state.LeaderId, state.Now - state.LastLeaderContact);
}
