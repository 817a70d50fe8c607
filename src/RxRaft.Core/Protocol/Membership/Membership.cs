using static RxRaft.ClusterConfiguration;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Membership changes by joint consensus.</summary>
/// <remarks>
/// §4.3. New members first join as learners, and become voters after they have caught up (§4.2.1). A change consists of
/// several configurations, appended one at a time: each after the one before is committed, and the first after an entry
/// of the leader's own term is committed. Any later leader completes a joint configuration, even if another leader
/// started the change.
/// </remarks>
internal static class Membership
{
    /// <summary>Starts a change at the request of an operator.</summary>
    public static Transition OnChangeMembership(NodeState state, RequestId request, MembershipChange requestedChange) =>
        StartChange(state, request, requestedChange, ClusterPauses.None);

    /// <summary>Starts a change that keeps the members. The pauses are part of the configuration.</summary>
    public static Transition OnEndPause(NodeState state, RequestId request, ClusterPauses pause) =>
        StartChange(state, request, new MembershipChange.Add(state.Self), pause);

    /// <summary>Starts a change that keeps the members, and whose configuration marks an erasure.</summary>
    public static Transition OnErase(NodeState state, RequestId request) =>
        state.Role is Leader && state.Configuration.Metadata.LibraryLevel < LibraryLevels.Erasure
            ? state.Reject(request, RejectionCause.UnsupportedFeatureLevel,
                $"an erasure needs {LibraryLevels.Describe(LibraryLevels.Erasure)}: upgrade all members, and finish the upgrade")
            : StartChange(state, request, new MembershipChange.Add(state.Self), ClusterPauses.None, erases: true);

    private static Transition StartChange(
        NodeState state, RequestId request, MembershipChange requestedChange, ClusterPauses endedPause, bool erases = false)
    {
        if (state.Role is not Leader leader) return state.Answer(request, new RequestOutcome.NotLeader(state.LeaderId));

        // The first entry of a cluster may be a configuration, but it changes no members. The change waits for it, as for a no-op.
        var isChanging = HasUncommittedConfiguration(state) && state.Log.ConfigurationIndex != leader.TermStartIndex;
        if (leader.Requests.Change.IsSome || isChanging || state.Configuration is not Simple current)
            return state.Reject(
                request, RejectionCause.ChangeInProgress, $"another membership change is in progress ({state.Configuration})");

        if (leader.Requests.Transfer.Case is PendingTransfer transfer)
            return state.Reject(request, RejectionCause.ChangeInProgress,
                $"a leadership transfer to {transfer.Target} is in progress; repeat the change when it has ended");

        var target = endedPause == ClusterPauses.None && !erases ? requestedChange.ApplyTo(current) : current;
        if ((FindProblem(target) || MemberAddresses.FindProblem(current.Metadata, requestedChange)).Case is string problem)
            return state.Reject(request, RejectionCause.InvalidRequest, problem);

        var change = new PendingMembershipChange(request, target.Voters, target.Learners, GetCatchUpDeadline(state))
        {
            Address = requestedChange.NamedAddress,
            EndedPause = endedPause,
            MinErasureIndex = erases ? state.Log.LastIndex.Next : LogIndex.Zero,
        };
        return WithChange(state, leader, change)
            .WithReason(new Reason.MembershipChangeStarted(change.TargetConfiguration))
            .Then(AdvanceChange);
    }

    /// <summary>
    /// Continues a change if the conditions for its next configuration are met. Called whenever one of them may have changed.
    /// </summary>
    /// <param name="state">Any node; does nothing unless it is the leader.</param>
    public static Transition AdvanceChange(NodeState state)
    {
        if (state.Role is not Leader leader) return state.ToTransition();

        // §3.10: with another entry, the log of the transfer's target would be behind, and it would lose its election.
        if (leader.Requests.Transfer.IsSome) return state.ToTransition();
        if (MembershipRollback.IsDue(state, leader)) return MembershipRollback.RollBack(state, leader);
        if (HasUncommittedConfiguration(state) || state.CommitIndex < leader.TermStartIndex) return state.ToTransition();

        return state.Configuration switch
        {
            Joint joint => AppendConfiguration(state, new Simple(joint.NewVoters, joint.Learners)),
            Simple when !state.IsVoter => LeaderLifecycle.StepDown(state, leader, new StepDownCause.Removed()),
            Simple simple => leader.Requests.Change.Case is PendingMembershipChange change
                ? ContinueChange(state, leader, simple, change)
                : state.ToTransition(),
        };
    }

    /// <summary>Answers the operator's request when the leader has stepped down.</summary>
    /// <remarks>Unless the change is already committed, its outcome is unknown: a later leader may complete it.</remarks>
    public static Transition AbandonChange(NodeState state, LeaderRequests leaderRequests)
    {
        if (leaderRequests.Change.Case is not PendingMembershipChange change) return state.ToTransition();

        var isCommitted = state.Configuration.Equals(change.TargetConfiguration) && !HasUncommittedConfiguration(state)
            && !MemberAddresses.IsPending(state.Configuration, change) && !state.Configuration.Metadata.IsPaused(change.EndedPause)
            && state.Configuration.Metadata.ErasureIndex >= change.MinErasureIndex;
        return state.Answer(change.Request, isCommitted ? new RequestOutcome.Done() : new RequestOutcome.Unknown());
    }

    /// <summary>Whether the leader could append a configuration now, and has no request of an operator to finish.</summary>
    public static bool IsIdle(NodeState state, Leader leader) =>
        leader.Requests is { Change.IsNone: true, Transfer.IsNone: true } && state.Configuration is Simple
        && !HasUncommittedConfiguration(state) && state.CommitIndex >= leader.TermStartIndex;

    private static bool HasUncommittedConfiguration(NodeState state) => state.Log.ConfigurationIndex > state.CommitIndex;

    private static Transition ContinueChange(NodeState state, Leader leader, Simple current, PendingMembershipChange change)
    {
        if (MemberAddresses.IsPending(current, change)) return AppendConfiguration(state, current);
        if (current.Metadata.IsPaused(change.EndedPause)) return RestoredCluster.EndPause(state, change.EndedPause);
        if (current.Metadata.ErasureIndex < change.MinErasureIndex)
            return AppendConfiguration(state, current, current.Metadata with { ErasureIndex = state.Log.LastIndex.Next });
        if (current.Equals(change.TargetConfiguration)) return EndChange(state, leader, change, new RequestOutcome.Done());
        if (change.RollbackCause.Case is NodeIds missing)
            return EndChange(state, leader, change, new RequestOutcome.Rejected(RejectionCause.NoQuorum,
                $"{TextFormat.Nodes(missing)} did not store the change in time, so the cluster has returned to {current}"));
        if (change.CheckRound != Round.Zero) return AppendJointIfReachable(state, leader, current, change);

        var newVoters = change.Voters.Except(current.Voters);
        var newMembers = newVoters.Except(current.Learners);
        if (!newMembers.IsEmpty)
            return AppendConfiguration(state, current with { Learners = current.Learners.Union(newMembers) });

        if (newVoters.Filter(node => FeatureLevels.IsTooOld(state, node)) is { IsEmpty: false } tooOld)
            return EndChange(state, leader, change, new RequestOutcome.Rejected(RejectionCause.UnsupportedFeatureLevel,
                $"{TextFormat.Nodes(tooOld)} cannot apply {UpgradeText.DescribeLevels(current.Metadata.ActiveMachines)}: "
                + "a voter needs a newer program"));

        var behind = newVoters.Filter(node => !HasCaughtUp(state, leader, node));
        if (behind.IsEmpty)
            return current.Voters.Equals(change.Voters)                 // same quorums: no joint configuration needed
                ? AppendConfiguration(state, new Simple(change.Voters, change.Learners))
                : change.Voters.Contains(state.Self) ? StartReachabilityCheck(state, leader, change)
                : DrainBeforeRemoval(state, leader, change);

        return state.Now < change.Deadline
            ? state.ToTransition()
            : EndChange(state, leader, change, RejectLearners(behind, "did not catch up in time and"));
    }

    /// <summary>Waits for the work of a leader that will be no voter: see <see cref="LeaderDrain"/>.</summary>
    private static Transition DrainBeforeRemoval(NodeState state, Leader leader, PendingMembershipChange change)
    {
        if (change.DrainDeadline.Case is MonotonicTime deadline)
            return LeaderDrain.IsNeeded(state, leader) && state.Now < deadline
                ? state.ToTransition()
                : StartReachabilityCheck(state, leader, change);
        if (!LeaderDrain.IsNeeded(state, leader)) return StartReachabilityCheck(state, leader, change);

        var timeout = leader.Requests.DrainTimeout;
        var draining = change with { DrainDeadline = state.Now + timeout, Deadline = change.Deadline + timeout };
        return WithChange(state, leader, draining).ToTransition();
    }

    /// <summary>Starts a round for the change. Earlier replies prove nothing: their senders may have failed since.</summary>
    private static Transition StartReachabilityCheck(NodeState state, Leader leader, PendingMembershipChange change) =>
        Replication.StartRoundWithAll(WithChange(state, leader, change with
        {
            CheckRound = state.Round.Next,
            Deadline = state.Now + SlowStorage.GetWriteRoundTimeout(state),
        }));

    /// <summary>
    /// Appends the joint configuration as soon as a quorum of it, and every node that becomes a voter, has answered the check
    /// and accepts entries. Without that quorum, nothing could be committed any more.
    /// </summary>
    private static Transition AppendJointIfReachable(
        NodeState state, Leader leader, Simple current, PendingMembershipChange change)
    {
        var joint = new Joint(current.Voters, change.Voters, change.Learners);
        var missing = current.Voters.Union(change.Voters).Remove(state.Self).Filter(node =>
            leader.Followers[node] is not FollowerProgress.Replicate progress || progress.LastAnsweredRound < change.CheckRound);
        var unready = change.Voters.Except(current.Voters).Filter(node => missing.Contains(node) || !HasCaughtUp(state, leader, node));
        var isQuorumReachable = joint.GetQuorumValue(voter => !missing.Contains(voter));

        if (isQuorumReachable && unready.IsEmpty)
            return AppendConfiguration(WithChange(state, leader, change with { Deadline = GetCatchUpDeadline(state) }), joint);
        if (state.Now < change.Deadline) return state.ToTransition();

        if (!unready.IsEmpty) return EndChange(state, leader, change, RejectLearners(unready, "did not answer or fell behind, and"));

        return EndChange(state, leader, change, new RequestOutcome.Rejected(RejectionCause.NoQuorum,
            $"the voters {TextFormat.Nodes(change.Voters)} would have no quorum: {TextFormat.Nodes(missing)} did not answer or "
            + "cannot accept entries; repair or remove such nodes first"));
    }

    private static RequestOutcome.Rejected RejectLearners(NodeIds learners, string problem)
    {
        var consequence = learners.Count == 1 ? "remains a learner" : "remain learners";
        return new(RejectionCause.NotCaughtUp, $"{TextFormat.Nodes(learners)} {problem} {consequence}");
    }

    /// <summary>Replaces the leader's pending change.</summary>
    public static NodeState WithChange(NodeState state, Leader leader, PendingMembershipChange change) =>
        state with { Role = leader with { Requests = leader.Requests with { Change = change } } };

    /// <summary>
    /// Appends a configuration, which is in force at the leader immediately. New members receive it with the entry.
    /// </summary>
    /// <param name="metadata">By default, it follows from the change of the members.</param>
    public static Transition AppendConfiguration(NodeState state, ClusterConfiguration members, ClusterMetadata? metadata = null)
    {
        var configuration = members with { Metadata = metadata ?? MetadataUpdates.GetMetadataFor(state, members) };
        var position = new LogPosition(state.CurrentTerm, state.Log.LastIndex.Next);
        var log = state.Log.Append(Seq1(new LogEntry(position, new Payload.Configure(configuration))));
        return (state with { Log = log, Role = UpdateFollowers((Leader)state.Role, state, configuration) })
            .WithReason(new Reason.ConfigurationAppended(configuration, position.Index))
            .Then(MemberAddresses.ReportChanges, state.Configuration.Metadata)
            .Then(Replication.ContactNewMembers)
            .Then(Commitment.AdvanceCommitIndex);           // a smaller quorum may already store more entries
    }

    private static Leader UpdateFollowers(Leader leader, NodeState state, ClusterConfiguration configuration) => leader with
    {
        Followers = configuration.MemberSet.Remove(state.Self).Fold(NodeMap.Empty<FollowerProgress>(), (followers, member) =>
            followers.Add(member, leader.Followers.Find(member)
                .IfNone(() => ProgressTracker.CreateInitialProgress(state, state.Log.LastIndex.Next)))),
    };

    /// <summary>Whether a learner may become a voter.</summary>
    /// <remarks>
    /// It must have the current configuration, however short the log is, because a node without a configuration does not
    /// vote. And it must keep up, or lack at most <see cref="Limits.MaxPromotionLag"/> committed entries. Uncommitted entries do not
    /// count, because the voters may lack them, too.
    /// </remarks>
    public static bool HasCaughtUp(NodeState state, Leader leader, NodeId node) =>
        leader.Followers.Find(node).Case is FollowerProgress.Replicate { MatchIndex: var matchIndex }
        && !FeatureLevels.IsTooOld(state, node)
        && matchIndex >= state.Log.ConfigurationIndex
        && (state.CommitIndex.Value <= matchIndex.Value + (ulong)state.Options.Limits.MaxPromotionLag || KeepsUp(leader, node));

    /// <summary>Whether a learner has stored its latest round of committed entries within an election timeout (§4.2.1).</summary>
    /// <remarks>Under load, a learner that is further away than the quorum always lacks many entries.</remarks>
    private static bool KeepsUp(Leader leader, NodeId node) => leader.Health.Find(node).Exists(health => !health.IsBehind);

    private static Transition EndChange(
        NodeState state, Leader leader, PendingMembershipChange change, RequestOutcome outcome) =>
        (state with { Role = leader with { Requests = leader.Requests with { Change = None } } })
            .WithReason(new Reason.MembershipChangeEnded(change.TargetConfiguration, outcome is RequestOutcome.Done))
            .Answer(change.Request, outcome);

    private static Option<string> FindProblem(Simple target) =>
        target.Voters.IsEmpty ? Some("a cluster needs at least one voter")
        : target.Voters.Intersect(target.Learners) is { IsEmpty: false } both
            ? Some($"{TextFormat.Nodes(both)} cannot be both voter and learner")
        : None;

    // §4.2.1: a change fails if a new member never catches up, so that it does not block later changes.
    private static MonotonicTime GetCatchUpDeadline(NodeState state) => state.Now + SlowStorage.GetWriteRoundTimeout(state) * 10;
}
