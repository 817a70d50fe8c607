namespace RxRaft.Protocol;

/// <summary>Keeps a leader while its heartbeats, or their replies, wait behind a long message on a slow link.</summary>
/// <remarks>
/// Otherwise an entry that needs longer than an election timeout deposes each leader that sends it. Only waits get longer. Leases and
/// promises still count from the messages themselves, so a false report cannot affect safety.
/// </remarks>
internal static class BusyLinks
{
    public static Transition OnLinkBusy(NodeState state, NodeId peer)
    {
        if (state.Role is Role.Leader leader) return (state with { Role = RecordProgress(state, leader, peer) }).ToTransition();

        return (state.LeaderId.Is(peer) ? WaitForLeader(state) : state).ToTransition();
    }

    /// <summary>A forwarded proposal that expired would be repeated, and put the same bytes on the link once more.</summary>
    private static NodeState WaitForLeader(NodeState state)
    {
        var (waiting, forwarded) = (state.ResetElectionDeadline(), state.ForwardedRequests);
        if (forwarded.Proposals.IsEmpty) return waiting;

        var deadline = state.Now + state.WriteRoundTimeout;
        var postponed = forwarded.Proposals.Keys.Fold(forwarded.Proposals, (all, request) => all.SetItem(request, deadline));
        return waiting with { ForwardedRequests = forwarded with { Proposals = postponed } };
    }

    /// <summary>One busy link is not enough: a leader that reaches only a minority must still step down (§6.2).</summary>
    private static Role.Leader RecordProgress(NodeState state, Role.Leader leader, NodeId peer)
    {
        var busyAt = leader.LinksBusyAt.AddOrUpdate(peer, state.Now).Filter((follower, _) => leader.Followers.ContainsKey(follower));
        return leader with { LinksBusyAt = busyAt, LastQuorumProgress = state.Configuration.GetQuorumValue(GetLastProgress) };

        MonotonicTime GetLastProgress(NodeId voter) =>
            voter == state.Self ? state.Now : MonotonicTime.Max(busyAt.Find(voter).IfNone(MonotonicTime.Zero), GetLastAnswer(voter));

        MonotonicTime GetLastAnswer(NodeId voter) => leader.PendingRounds.Fold(
            MonotonicTime.Zero, (latest, pending) => pending.Round <= leader.GetContactRound(voter) ? pending.StartTime : latest);
    }
}
