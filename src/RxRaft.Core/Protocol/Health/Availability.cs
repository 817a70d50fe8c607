using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Finds the voters on which the cluster cannot rely. The leader does that with each heartbeat, and tells its followers.</summary>
/// <remarks>
/// Safety does not depend on the result. <see cref="FailureTolerance"/>, <see cref="LeaderPreference"/> and promotions use it.
/// </remarks>
internal static class Availability
{
    /// <summary>Updates the health of all followers, and the list of unavailable voters.</summary>
    /// <param name="state">Any node; does nothing unless it is the leader.</param>
    public static Transition Assess(NodeState state)
    {
        if (state.Role is not Leader leader) return state.ToTransition();

        var assessed = leader with { Health = leader.Followers.Select((node, progress) => Observe(state, leader, node, progress)) };
        var unavailable = Seq<UnavailableVoter>();
        foreach (var voter in state.Configuration.MemberSet)
        {
            if (!state.Configuration.IsVoter(voter)) continue;

            var problem = voter == state.Self ? FindOwnProblem(state) : FindProblem(state, assessed, voter, assessed.Health[voter]);
            if (problem is { } cause) unavailable = unavailable.Add(new(voter, cause));
        }

        return Record(state with { Role = assessed }, unavailable).ToTransition();
    }

    /// <summary>Records the assessment that a follower has received.</summary>
    public static NodeState RecordAppend(NodeState state, AppendEntries request) => Record(state, request.UnavailableVoters);

    /// <summary>Whether the latest assessment has found no problem with a voter.</summary>
    public static bool IsAvailable(NodeState state, NodeId voter) => !state.Availability.Unavailable.Exists(other => other.Node == voter);

    /// <summary>Returns the problem that the node's own state shows; null if there is none.</summary>
    public static VoterProblem? FindOwnProblem(NodeState state) =>
        state.IsShuttingDown ? VoterProblem.Stopping
        : StateMachineStalls.CreateReport(state).Load == StateMachineLoad.Blocked ? VoterProblem.Stalled
        : SpaceShortage.IsUnfit(SpaceShortage.GetOwn(state)) ? VoterProblem.ShortOfSpace
        : state.Now - state.Storage.SlowWriteStart > state.WriteRoundTimeout ? VoterProblem.Behind
        : state.HasAlarm(AlarmKind.LogDamaged) ? VoterProblem.Damaged
        : null;

    private static FollowerHealth Observe(NodeState state, Leader leader, NodeId node, FollowerProgress progress)
    {
        var health = leader.Health.Find(node).Case as FollowerHealth ?? CreateHealth(state, node, progress);
        var contact = leader.GetContactRound(node);
        if (contact > health.AnsweredRound) health = health with { AnsweredRound = contact, LastAnswer = state.Now };

        // Time, not a number of entries: under load, a healthy follower always lacks many of them.
        var isOverdue = state.Now - health.GoalTime > state.WriteRoundTimeout;
        health = progress.MatchIndex >= health.Goal
            ? health with { Goal = state.CommitIndex, GoalTime = state.Now, IsBehind = isOverdue }
            : health with { IsBehind = health.IsBehind || isOverdue };

        var startId = state.FindInfo(node).Case is NodeInfo info ? info.StartId : 0;
        var hasSlowerDisk = contact > progress.LastAnsweredRound && !state.Storage.IsSlow;          // it has sent only a receipt
        var couldHaveLed = FindProblem(state, leader, node, health) is null && startId == health.StartId && !hasSlowerDisk
            && state.Now - health.LastAnswer < state.Options.MinElectionTimeout;
        return couldHaveLed ? health : health with { StartId = startId, HealthySince = state.Now };
    }

    /// <summary>Continues the assessment of the previous leader, so that an election alone does not change the result.</summary>
    private static FollowerHealth CreateHealth(NodeState state, NodeId node, FollowerProgress progress)
    {
        var wasUnavailable = state.Availability.Unavailable.Exists(voter => voter.Node == node);
        var since = wasUnavailable ? state.Now + -2 * state.WriteRoundTimeout : state.Now;
        var hasAnswered = progress.MatchIndex > LogIndex.Zero;
        return new(hasAnswered ? Round.Zero : progress.LastAnsweredRound, since, state.CommitIndex, since)
        {
            HealthySince = state.Now,
            IsBehind = !state.Configuration.IsVoter(node),      // a learner must first show that it keeps up
        };
    }

    private static VoterProblem? FindProblem(NodeState state, Leader leader, NodeId node, FollowerHealth health)
    {
        var progress = leader.Followers[node];
        if (progress is FollowerProgress.Excluded) return VoterProblem.Rejected;
        if (state.Now - health.LastAnswer > state.Options.MaxElectionTimeout)
            return Identification.WasRejectedRecently(state, node) ? VoterProblem.Rejected : VoterProblem.Silent;

        return progress.Applied.Load == StateMachineLoad.Blocked ? VoterProblem.Stalled
            : SpaceShortage.IsUnfit(SpaceShortage.GetReported(leader, node)) ? VoterProblem.ShortOfSpace
            : health.IsBehind || progress is FollowerProgress.Install ? VoterProblem.Behind
            : null;
    }

    /// <remarks>Runs for every append, so it allocates nothing while the assessment stays the same.</remarks>
    private static NodeState Record(NodeState state, Seq<UnavailableVoter> unavailable)
    {
        var known = state.Availability.Unavailable;
        var isSame = known.Count == unavailable.Count;
        for (var i = 0; isSame && i < known.Count; i++) isSame = known[i] == unavailable[i];
        return isSame ? state : state with { Availability = state.Availability with { Unavailable = unavailable } };
    }
}
