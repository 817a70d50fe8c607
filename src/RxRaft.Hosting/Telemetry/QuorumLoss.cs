namespace RxRaft.Hosting;

/// <summary>Tells an operator which voters a node lacks for a quorum, and what to do.</summary>
internal static class QuorumLoss
{
    /// <summary>Describes the running pre-vote of a node.</summary>
    public static Option<string> Describe(NodeState state) =>
        state.Role is Role.PreCandidate campaign ? Describe(state, toSeq(campaign.Votes.Keys)) : None;

    /// <param name="answered">The voters that have answered the node's campaign.</param>
    /// <returns>None during an ordinary election, and at a node that is rejected itself: it must not be recovered.</returns>
    public static Option<string> Describe(NodeState state, Seq<NodeId> answered)
    {
        if (state.Now - state.LastLeaderContact < 3 * state.Options.MaxElectionTimeout || state.HasAlarm(AlarmKind.IdentityRejected)
            || state.Configuration.GetQuorumValue(voter => answered.Contains(voter)))
            return None;

        var missing = state.GetOtherVoters().Filter(voter => !answered.Contains(voter))
            .Map(voter => Identification.WasRejectedRecently(state, voter)
                ? $"{voter} has answered with another disk or an old RxRaft"
                : $"{voter} does not answer");
        return $"{state.Self} has no quorum: {string.Join(", ", missing)}. Start these nodes with their data, and check the network. "
            + "Only if their data is permanently lost, stop all nodes and run 'rxraft recover' on the directory of a survivor";
    }
}
