using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Transfers leadership to a voter with a higher <see cref="ProtocolOptions.LeaderPriority"/>, or the majority's build.</summary>
/// <remarks>
/// §3.10: some servers are more suitable to lead than others. Elections ignore priorities, so these cannot
/// delay a failover, and safety depends on none of this. Priorities only rise from one such transfer to the next, so there is no cycle.
/// </remarks>
internal static class LeaderPreference
{
    /// <summary>The longest wait for a voter, as a multiple of <see cref="ProtocolOptions.PreferredLeaderDelay"/>.</summary>
    public const int MaxDelayFactor = 1 << MaxFailures;

    private const int MaxFailures = 6;

    /// <summary>Starts a transfer to the best voter that is ready for it. Called with each heartbeat.</summary>
    /// <param name="state">Any node, directly after <see cref="Availability.Assess"/>; does nothing unless it is the leader.</param>
    public static Transition TransferIfBetter(NodeState state)
    {
        if (state.Role is not Leader leader) return state.ToTransition();
        if (leader.Requests.Transfer.IsNone && state.Preference.Target.Case is NodeId failed)
            return OnTransferFailed(state, leader, failed);

        var mayTransfer = !state.Preference.IsChosen && !state.IsShuttingDown && Membership.IsIdle(state, leader);
        if (!mayTransfer || !HasPreferredFollower(state, leader)) return RaiseAlarmIfDue(state);
        if (SelectTarget(state, leader).Case is not NodeId target) return RaiseAlarmIfDue(state);

        Reason reason = HasMinorityBuild(state, leader, state.Self)
            ? new Reason.LeaderImpaired(state.Self, target, "the majority of the voters runs another build")
            : new Reason.PreferredLeaderFound(state.Self, state.Options.LeaderPriority, target, GetPriority(state, target));
        return (state with { Preference = state.Preference with { Target = target } })
            .WithReason(reason)
            .Then(LeadershipTransfer.StartAutomaticTransfer, target);
    }

    /// <summary>Records that the node has lost its leader, or has got one, which may be the node itself.</summary>
    /// <remarks>Followers count failures, too, because any of them may be the next leader.</remarks>
    public static Transition AfterStep(NodeState state, NodeState before)
    {
        if (state.LeaderId.IsSameAs(before.LeaderId)) return state.ToTransition();
        if (state.LeaderId.Case is not NodeId leader) return state.ClearAlarm(AlarmKind.NoLeaderWork);

        var preference = state.Preference;
        var failures = preference.Failures;
        if (preference.Target.Case is NodeId target && target != leader) failures = AddFailure(failures, target);
        if (preference.LastLeader.Case is NodeId previous && GetPriority(state, previous) > GetPriority(state, leader))
            failures = state.Now - preference.LeaderSince < MaxDelayFactor * state.Options.PreferredLeaderDelay
                ? AddFailure(failures, previous)
                : failures.Remove(previous);

        var since = preference.LastLeader.Is(leader) ? preference.LeaderSince : state.Now;
        var updated = preference with
        {
            LastLeader = leader,
            LeaderSince = since,
            Failures = failures,
            Target = None,
            IsChosen = preference.IsChosen && leader == state.Self,
        };
        return (state with { Preference = updated }).ClearAlarm(AlarmKind.NoLeaderWork);
    }

    /// <summary>Records whether an operator has chosen this node as the leader.</summary>
    public static NodeState SetChosen(NodeState state, bool isChosen) =>
        state with { Preference = state.Preference with { IsChosen = isChosen } };

    /// <summary>Returns the priority that a node, which may be this one, has last announced.</summary>
    public static int GetPriority(NodeState state, NodeId node) =>
        state.FindInfo(node).Match(info => info.LeaderPriority, () => ProtocolOptions.Default.LeaderPriority);

    /// <summary>Returns the priority of a node, or 0 if a quorum runs another build. Timers and the outbox follow the leader.</summary>
    public static int GetRank(NodeState state, Leader leader, NodeId node) =>
        HasMinorityBuild(state, leader, node) ? 0 : GetPriority(state, node);

    /// <remarks>Only voters that answer count. Two leaders could disagree about another one, and hand back and forth.</remarks>
    private static bool HasMinorityBuild(NodeState state, Leader leader, NodeId node)
    {
        return state.StateCheck.BuildsDiffer && state.Configuration.MemberSet.Exists(member =>
            ResultChecks.FindBuild(state, member) is not (null or 0) and var build && build != ResultChecks.FindBuild(state, node)
            && state.Configuration.GetQuorumValue(voter => Answers(voter) && ResultChecks.FindBuild(state, voter) == build));

        bool Answers(NodeId voter) => voter == state.Self
            || (Availability.IsAvailable(state, voter) && leader.Followers.Find(voter).Exists(known => known.MatchIndex != LogIndex.Zero));
    }

    /// <remarks>Usually all priorities are equal. Then this saves the search for a target with each heartbeat.</remarks>
    private static bool HasPreferredFollower(NodeState state, Leader leader)
    {
        var own = GetRank(state, leader, state.Self);
        foreach (var (node, _) in leader.Followers)
            if (GetRank(state, leader, node) > own) return true;
        return false;
    }

    private static Option<NodeId> SelectTarget(NodeState state, Leader leader)
    {
        if (!SpaceShortage.HasQuorumWithReserve(state, leader)) return None;

        var priority = GetRank(state, leader, state.Self);
        return leader.Health
            .Filter((node, _) => GetRank(state, leader, node) > priority && CanTakeOver(state, leader, node))
            .Filter((node, _) => priority == 0 || HasProvedItself(state, leader, node))
            .Fold(Option<NodeId>.None, (best, node, _) => best.Exists(other => Rank(other).CompareTo(Rank(node)) >= 0) ? best : node);

        // A leader with priority 0 does not wait, so it avoids voters that have failed before.
        (int, int) Rank(NodeId node) => (priority == 0 ? -CountFailures(state, node) : 0, GetPriority(state, node));
    }

    /// <summary>Whether a voter is available, and has answered and caught up since the previous heartbeat.</summary>
    /// <remarks>A new leader assumes that all have just answered. Only the match index shows whether this one really has.</remarks>
    private static bool CanTakeOver(NodeState state, Leader leader, NodeId node) =>
        state.Configuration.IsVoter(node) && Availability.IsAvailable(state, node)
        && leader.Followers[node].MatchIndex > LogIndex.Zero
        && leader.Health[node].LastAnswer == state.Now && leader.Health[node].GoalTime == state.Now
        && !LeadershipTransfer.HasTriedRecently(state, leader, node);

    private static bool HasProvedItself(NodeState state, Leader leader, NodeId node)
    {
        var delay = state.Options.PreferredLeaderDelay * (1 << CountFailures(state, node));
        return !LeaderFitness.WouldHandBack(state, leader, node) && state.Now - leader.Health[node].HealthySince >= delay;
    }

    private static Transition OnTransferFailed(NodeState state, Leader leader, NodeId target)
    {
        var health = leader.Health.Select((node, known) => node == target ? known with { HealthySince = state.Now } : known);
        var preference = state.Preference with { Target = None, Failures = AddFailure(state.Preference.Failures, target) };
        return (state with { Role = leader with { Health = health }, Preference = preference }).ToTransition();
    }

    /// <summary>A node with priority 0 normally leads for a few heartbeats. After an election timeout, an operator should know.</summary>
    private static Transition RaiseAlarmIfDue(NodeState state)
    {
        var isDue = state.Options.LeaderPriority == 0 && state.Now - state.Preference.LeaderSince > state.WriteRoundTimeout;
        if (!isDue) return state.ToTransition();

        var remedy = state.Preference.IsChosen
            ? "An operator has chosen it: run 'rxraft transfer'"
            : "Start or repair a voter with a higher priority";
        return state.RaiseAlarm(AlarmKind.NoLeaderWork,
            $"{state.Self} remains the leader, but has LeaderPriority 0, so no node runs leader work or the outbox. {remedy}");
    }

    private static int CountFailures(NodeState state, NodeId node) => state.Preference.Failures.Find(node).IfNone(0);

    private static Map<Ascending<NodeId>, NodeId, int> AddFailure(Map<Ascending<NodeId>, NodeId, int> failures, NodeId node) =>
        failures.AddOrUpdate(node, Math.Min(MaxFailures, failures.Find(node).IfNone(0) + 1));
}
