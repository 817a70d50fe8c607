using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Activates new state machines when they are first used, and raises levels after a dry run on the real data.</summary>
/// <remarks>
/// A level is never lowered, and an <c>UpgradeState</c> that throws at a committed entry would stop all nodes. So first each member tries
/// it in the background, which tests its program. Then the leader makes commands wait and tries it once more, which tests the final states.
/// </remarks>
internal static class Upgrades
{
    /// <summary>Takes the next step towards higher levels, if there is one.</summary>
    /// <param name="state">Any node; a leader has just started a round.</param>
    public static Transition OnHeartbeat(NodeState state)
    {
        if (state.Role is not Leader leader) return state.ToTransition();
        if (leader.Requests.FinalDryRun is { } dryRun) return (state.Now < dryRun.Deadline ? state : AbandonDryRun(state)).ToTransition();

        var hasWork = leader.Requests.Upgrade is not null || FeatureLevels.SupportsMore(state);
        return hasWork && Membership.IsIdle(state, leader) ? Advance(state, leader) : state.ToTransition();
    }

    /// <summary>Tells the leader, with the next message, that this node needs a state machine.</summary>
    public static Transition OnStateMachineRequested(NodeState state, string name)
    {
        var info = state.Identity.Info;
        if (info.FindMachine(name) is not { IsRequested: false } wanted) return state.ToTransition();

        var machines = info.StateMachines.Map(machine => machine == wanted ? machine with { IsRequested = true } : machine);
        return state.WithInfo(info with { StateMachines = machines.ToValueList() }).ToTransition();
    }

    /// <summary>Records the result of a dry run. If it is the leader's final one and has succeeded, the levels rise.</summary>
    public static Transition OnUpgradeTried(NodeState state, Input.UpgradeTried dryRun)
    {
        var timed = state with { UpgradeDryRunDuration = dryRun.Duration };
        var recorded = dryRun.Problem.Case is string problem
            ? WithResult(timed, UpgradeDryRunResult.Failed).RaiseAlarm(AlarmKind.UpgradeFailed, UpgradeText.DescribeFailure(problem))
            : WithResult(timed, UpgradeDryRunResult.Passed).ClearAlarm(AlarmKind.UpgradeFailed);
        return recorded.Then(EndFinalDryRun, dryRun.Index);
    }

    /// <summary>Begins an operator's request. All members repeat their dry run, because the data may just have been corrected.</summary>
    public static Transition OnFinishUpgrade(NodeState state, RequestId request)
    {
        if (state.Role is not Leader leader) return state.Answer(request, new RequestOutcome.NotLeader(state.LeaderId));
        if (leader.Requests.Upgrade is not null) return state.Reject(request, RejectionCause.ChangeInProgress, "an upgrade is in progress");
        if (UpgradeText.DescribeOldPrograms(state).Case is string problem)
            return state.Reject(request, RejectionCause.UnsupportedFeatureLevel, problem);

        return StateChecks.StartCheck(Update(state, requests => requests with { Upgrade = new(request, GetDryRunDeadline(state)) }));
    }

    /// <summary>Answers the operator's request when the leader has stepped down.</summary>
    public static Transition AbandonRequest(NodeState state, LeaderRequests requests) =>
        requests.Upgrade is { } upgrade ? state.Answer(upgrade.Request, new RequestOutcome.Unknown()) : state.ToTransition();

    private static Transition Advance(NodeState state, Leader leader)
    {
        // The first use may come long after the rollout, so it must not need every member.
        var current = state.Configuration.Metadata;
        var requested = FeatureLevels.GetRequested(state);
        if (requested != current) return Append(state, requested);

        var target = GetTarget(state, leader);
        if (leader.Requests.Upgrade is { } upgrade && (target == current || state.Now >= upgrade.Deadline))
            return EndRequest(state, upgrade, isFinished: target == current);
        if (target == current || !HaveAllPassed(state, target)) return WithCheck(state, null).ToTransition();

        var check = leader.Requests.LevelCheck;
        if (check is null || state.Now > check.Deadline)
        {
            var deadline = state.Now + 2 * SlowStorage.GetWriteRoundTimeout(state);
            return WithCheck(state, new(state.Round, check?.Index ?? state.CommitIndex, deadline)).ToTransition();
        }

        if (!AreAllReady(state, leader, check)) return state.ToTransition();
        return FeatureLevels.GetChanges(state, target).IsEmpty ? Append(state, target) : StartFinalDryRun(state);
    }

    private static ClusterMetadata GetTarget(NodeState state, Leader leader) =>
        leader.Requests.Upgrade is null ? FeatureLevels.GetAllowed(state) : FeatureLevels.GetSupported(state);

    /// <remarks>The library level changes no state, so it waits for no dry run. But it must not prevent a rollback after one.</remarks>
    private static bool HaveAllPassed(NodeState state, ClusterMetadata target) => FeatureLevels.GetChanges(state, target).IsEmpty
        ? FeatureLevels.FindFailedDryRuns(state).IsEmpty
        : FeatureLevels.FindMembers(state, node => node.UpgradeDryRun != UpgradeDryRunResult.Passed).IsEmpty;

    /// <remarks>A member that is down, or cannot apply the log, may be the sign of a bad release.</remarks>
    private static bool AreAllReady(NodeState state, Leader leader, LevelCheck check)
    {
        return HasApplied(StateMachineStalls.CreateReport(state))
            && leader.Followers.Values.ForAll(follower => follower.LastAnsweredRound >= check.Round && HasApplied(follower.Applied));

        bool HasApplied(ApplyProgress progress) => progress.LastApplied >= check.Index && progress.Load != StateMachineLoad.Blocked;
    }

    /// <remarks>The runtime starts a dry run at each <see cref="Payload.CheckState"/>.</remarks>
    private static Transition StartFinalDryRun(NodeState before) => StateChecks.StartCheck(before).Then(state =>
    {
        if (state.Log.LastIndex == before.Log.LastIndex) return state.ToTransition();

        var dryRun = new FinalDryRun(state.Log.LastIndex, GetDryRunDeadline(state));
        return Update(state, requests => requests with { FinalDryRun = dryRun, LevelCheck = null }).ToTransition();
    });

    private static Transition EndFinalDryRun(NodeState state, LogIndex triedIndex)
    {
        if (state.Role is not Leader { Requests.FinalDryRun: { } dryRun } leader || triedIndex < dryRun.Index) return state.ToTransition();

        // A member may have restarted with another program meanwhile.
        var target = GetTarget(state, leader);
        var mayRaise = Membership.IsIdle(state, leader) && target != state.Configuration.Metadata && HaveAllPassed(state, target);
        var ended = Update(state, requests => requests with { FinalDryRun = null });
        return mayRaise ? Append(ended, target) : ended.ToTransition();
    }

    /// <summary>Lets commands continue. They will not wait again before the late dry run has ended.</summary>
    private static NodeState AbandonDryRun(NodeState state) =>
        WithResult(Update(state, requests => requests with { FinalDryRun = null }), UpgradeDryRunResult.None);

    /// <remarks>An earlier dry run may have to end first, and each may take twice as long as the last one.</remarks>
    private static MonotonicTime GetDryRunDeadline(NodeState state) =>
        state.Now + 2 * SlowStorage.GetWriteRoundTimeout(state) + 4 * state.UpgradeDryRunDuration;

    private static Transition Append(NodeState state, ClusterMetadata target)
    {
        var appended = Membership.AppendConfiguration(WithCheck(state, null), state.Configuration, target);
        if (target.LibraryLevel > state.Configuration.Metadata.LibraryLevel)
            appended = appended.WithReason(new Reason.LibraryLevelRaised(target.LibraryLevel));
        return FeatureLevels.GetChanges(state, target).Fold(appended, (transition, machine) =>
            transition.WithReason(new Reason.FeatureLevelRaised(machine.Name, machine.FeatureLevel)));
    }

    private static Transition EndRequest(NodeState state, PendingUpgrade upgrade, bool isFinished)
    {
        var ended = Update(state, requests => requests with { Upgrade = null });
        var problem = isFinished ? UpgradeText.DescribeOldPrograms(state) : UpgradeText.DescribeUnfinished(state);
        return problem.Case is string reason
            ? ended.Reject(upgrade.Request, RejectionCause.UnsupportedFeatureLevel, reason)
            : ended.Answer(upgrade.Request, new RequestOutcome.Done());
    }

    private static NodeState WithResult(NodeState state, UpgradeDryRunResult result) =>
        state.Identity.Info.UpgradeDryRun == result ? state : state.WithInfo(state.Identity.Info with { UpgradeDryRun = result });

    private static NodeState WithCheck(NodeState state, LevelCheck? check) =>
        Update(state, requests => requests with { LevelCheck = check });

    private static NodeState Update(NodeState state, Func<LeaderRequests, LeaderRequests> change) =>
        state.Role is Leader leader ? state with { Role = leader with { Requests = change(leader.Requests) } } : state;
}
