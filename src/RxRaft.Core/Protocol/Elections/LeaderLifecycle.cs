namespace RxRaft.Protocol;

/// <summary>Makes a node the leader, keeps it leader while a quorum answers, and makes it step down.</summary>
/// <remarks>
/// A leader steps down when no quorum answers (§6.2), when it is removed from the cluster (§4.2.2), and when it receives
/// a newer term (§3.3; see <see cref="Terms"/>). §3.4 describes how a candidate becomes leader.
/// </remarks>
internal static class LeaderLifecycle
{
    /// <summary>
    /// Makes a candidate the leader. It sends heartbeats at once, so that no other node starts an election.
    /// </summary>
    /// <param name="state">A candidate with the votes of a quorum.</param>
    /// <param name="candidate">Its current role.</param>
    /// <remarks>
    /// Figure 3.1: nextIndex starts directly after the leader's last entry, matchIndex at 0. The first entry of the term
    /// is a no-op (§6.4), or names the state machines of a new cluster. As soon as it is committed, all entries before it are, too.
    /// </remarks>
    public static Transition BecomeLeader(NodeState state, Role.Candidate candidate)
    {
        var noop = new LogEntry(new(state.CurrentTerm, state.Log.LastIndex.Next), FeatureLevels.CreateFirstPayload(state));
        var otherMembers = state.Configuration.MemberSet.Remove(state.Self);
        var initialProgress = ProgressTracker.CreateInitialProgress(state, noop.Index);
        var supporters = state.GetSupporters(candidate.Votes);

        var leader = new Role.Leader(
            Followers: otherMembers.Fold(
                NodeMap.Empty<FollowerProgress>(), (followers, member) => followers.Add(member, initialProgress)),
            PendingRounds: [],
            LastQuorumContact: state.Now,
            IsConfirmed: false,
            HeartbeatDeadline: state.Now,
            TermStartIndex: noop.Index,
            LeaderRequests.Empty)
        {
            StorageProgress = (state.DurableIndex, TimeSpan.Zero),
        };

        var duration = state.Now - candidate.CampaignStart;
        return (state with { Role = leader, Log = state.Log.Append(Seq1(noop)), Clock = WallClocks.OnElected(state) })
            .WithReason(new Reason.ElectionWon(state.Self, state.CurrentTerm, supporters, duration))
            .Then(LeaseHandover.OnElected)
            .Then(Replication.SendHeartbeats, leader);
    }

    /// <summary>Sends heartbeats, and continues pending transfers and membership changes.</summary>
    /// <remarks>
    /// <para>
    /// Steps down if the leader's own storage has completed none of its pending writes for too long. Such a leader would
    /// still send heartbeats, but nothing that depends on its writes, so the cluster needs another one. Time in which the
    /// whole process was paused does not count, because the storage could not report a completed write either.
    /// </para>
    /// <para>
    /// Also called before the heartbeat deadline, if the leader has just become the only voter and its last quorum contact is
    /// too old. No reply renews that contact any more, but starting a round does.
    /// </para>
    /// </remarks>
    public static Transition OnHeartbeatDue(NodeState state, Role.Leader leader)
    {
        var settings = state.Options;
        var delay = state.Now - leader.HeartbeatDeadline;
        var hasProgressed = state.DurableIndex > leader.StorageProgress.DurableIndex
                            || state.DurableIndex >= state.Log.LastIndex;
        var stallDuration = hasProgressed
            ? TimeSpan.Zero
            : leader.StorageProgress.StallDuration + settings.HeartbeatInterval
                + (delay < settings.MinElectionTimeout ? delay : TimeSpan.Zero);
        return stallDuration >= state.StorageStallTimeout && !state.IsQuorumAlone
            ? StepDown(state, leader, new StepDownCause.StorageStalled(stallDuration))
            : Replication.SendHeartbeats(state, leader with { StorageProgress = (state.DurableIndex, stallDuration) })
                .Then(LeadershipTransfer.RetryTransfer).Then(Membership.AdvanceChange).Then(MetadataUpdates.UpdateIfIdle)
                .Then(RestoredCluster.ConfirmIfJoined).Then(Upgrades.OnHeartbeat).Then(MemberAddresses.RecordIfIdle)
                .Then(Availability.Assess).Then(LeaderPreference.TransferIfBetter).Then(RestoredCluster.CorrectTerm);
    }

    /// <summary>Steps down because no quorum has answered for the maximum election timeout.</summary>
    /// <remarks>§6.2. The node keeps its term and its vote.</remarks>
    public static Transition StepDownWithoutQuorum(NodeState state, Role.Leader leader) =>
        StepDown(state, leader, new StepDownCause.QuorumLost(state.Now - leader.LastQuorumContact));

    /// <summary>Makes the leader a follower in the same term.</summary>
    /// <remarks>Its last quorum contact now counts as its last contact with a leader.</remarks>
    public static Transition StepDown(NodeState state, Role.Leader leader, StepDownCause cause)
    {
        var follower = state.ResetElectionDeadline() with
        {
            Role = new Role.Follower(None),
            LastLeaderContact = leader.LastQuorumContact,
        };

        return follower.WithReason(new Reason.SteppedDown(state.Self, state.CurrentTerm, cause));
    }

    /// <summary>
    /// Removes the pending rounds that a quorum has answered, and renews the lease. The lease counts from the start of the
    /// latest of these rounds.
    /// </summary>
    /// <remarks>
    /// §6.4.1. A follower withholds its vote for a limited time after it has received a heartbeat. It may have received the
    /// heartbeat directly after the start of the round, so the lease must not count from the arrival of the replies.
    /// </remarks>
    public static Transition ConfirmLeadership(NodeState state, Role.Leader leader)
    {
        var confirmedRound = state.GetQuorumRound(leader);

        var confirmedCount = 0;
        while (confirmedCount < leader.PendingRounds.Count
            && leader.PendingRounds[confirmedCount].Round <= confirmedRound)
            confirmedCount++;
        if (confirmedCount == 0) return LinearizableReads.OnRoundConfirmed(state with { Role = leader }, confirmedRound);

        var roundStart = leader.PendingRounds[confirmedCount - 1].StartTime;
        var confirmedLeader = leader with
        {
            PendingRounds = leader.PendingRounds.CopyLast(leader.PendingRounds.Count - confirmedCount),
            LastQuorumContact = roundStart,
            IsConfirmed = true,
            QuorumResponseTime = state.Now - roundStart,
        };

        var updated = state with { Role = confirmedLeader };
        var transition = leader.IsConfirmed || state.Failover.DelaysLease || state.IsServicePaused
            ? updated.ToTransition()
            : updated.WithReason(new Reason.LeaseGained(state.Self, state.CurrentTerm));
        return transition.Then(LinearizableReads.OnRoundConfirmed, confirmedRound);
    }
}
