namespace RxRaft.Protocol;

/// <summary>Activates the highest feature level that all members support and allow.</summary>
/// <remarks>
/// An addition to §4.1. The level is part of a configuration entry, so every node changes its rules at the same index, also on replay.
/// </remarks>
internal static class FeatureLevels
{
    /// <summary>Returns the first entry of a term: a no-op, unless a new cluster can begin above level 1.</summary>
    /// <remarks>The level must come before the first command, which would otherwise be applied with the rules of level 1.</remarks>
    public static Payload CreateFirstPayload(NodeState state) =>
        state.LastLog == LogPosition.Zero && GetLowest(state, GetAllowedLevel) is > 1 and var level
            ? new Payload.Configure(state.Configuration with { Metadata = state.Configuration.Metadata with { FeatureLevel = level } })
            : Payload.Noop.Instance;

    /// <summary>Raises the library level or the feature level, if all members allow that and work with their current programs.</summary>
    /// <param name="state">Any node; a leader has just started a round.</param>
    /// <remarks>
    /// A level is never lowered. A member that is down, or cannot apply the log, may be the sign of a bad release.
    /// </remarks>
    public static Transition RaiseIfPossible(NodeState state)
    {
        if (state.Role is not Role.Leader leader || !Membership.IsIdle(state, leader)) return state.ToTransition();

        var check = leader.Requests.LevelCheck;
        if (FindHigherLevel(state) is not { } raised) return (check is null ? state : WithCheck(null)).ToTransition();
        if (check is null || state.Now > check.Deadline)
            return WithCheck(new(state.Round, check?.Index ?? state.CommitIndex, state.Now + 2 * SlowStorage.GetWriteRoundTimeout(state)))
                .ToTransition();

        var areAllReady = HasApplied(StateMachineStalls.CreateReport(state), check) && leader.Followers.Values.ForAll(follower =>
            follower.LastAnsweredRound >= check.Round && HasApplied(follower.Applied, check));
        return !areAllReady ? state.ToTransition()
            : Membership.AppendConfiguration(WithCheck(null), state.Configuration, raised).WithReason(
                raised.LibraryLevel > state.Configuration.Metadata.LibraryLevel
                    ? new Reason.LibraryLevelRaised(raised.LibraryLevel)
                    : new Reason.FeatureLevelRaised(raised.FeatureLevel));

        NodeState WithCheck(LevelCheck? next) =>
            state with { Role = leader with { Requests = leader.Requests with { LevelCheck = next } } };
    }

    /// <summary>Whether a node is known to lack the rules of the active level.</summary>
    public static bool IsTooOld(NodeState state, NodeId node) =>
        state.FindInfo(node).Exists(info => info.MaxFeatureLevel < state.Configuration.Metadata.FeatureLevel);

    /// <summary>Says why a feature level is not active, as far as this node knows.</summary>
    public static string DescribeInactive(NodeState state, int level)
    {
        var members = state.Configuration.MemberSet;
        var tooOld = members.Filter(member => !state.FindInfo(member).Exists(node => node.MaxFeatureLevel >= level));
        var limited = members.Filter(member => state.FindInfo(member).Exists(node => node.FeatureLevelLimit < level));
        return !tooOld.IsEmpty
            ? TextFormat.Invariant(
                $"{tooOld.Count} of {members.Count} nodes cannot apply level {level} yet: upgrade {TextFormat.Nodes(tooOld)}")
            : !limited.IsEmpty
            ? TextFormat.Invariant($"feature level {level} is held back by the FeatureLevelLimit of {TextFormat.Nodes(limited)}")
            : TextFormat.Invariant($"feature level {level} is not active yet: it will be when all members run and apply the log");
    }

    private static bool HasApplied(ApplyProgress progress, LevelCheck check) =>
        progress.LastApplied >= check.Index && progress.Load != StateMachineLoad.Blocked;

    /// <summary>Returns the metadata with a higher library level or feature level; null if both have to stay.</summary>
    private static ClusterMetadata? FindHigherLevel(NodeState state)
    {
        var (metadata, own) = (state.Configuration.Metadata, state.Identity.Info);
        if (own.LibraryLevel <= metadata.LibraryLevel && own.MaxFeatureLevel <= metadata.FeatureLevel) return null;
        if (GetLowest(state, node => node.FeatureLevelLimit ?? int.MaxValue) <= metadata.FeatureLevel) return null;

        var (libraryLevel, featureLevel) = (GetLowest(state, node => node.LibraryLevel), GetLowest(state, GetAllowedLevel));
        return libraryLevel > metadata.LibraryLevel ? metadata with { LibraryLevel = libraryLevel }
            : featureLevel > metadata.FeatureLevel ? metadata with { FeatureLevel = featureLevel }
            : null;
    }

    private static int GetAllowedLevel(NodeInfo node) => Math.Min(node.MaxFeatureLevel, node.FeatureLevelLimit ?? int.MaxValue);

    /// <summary>Returns the lowest level of all members. An unknown member counts as 1.</summary>
    private static int GetLowest(NodeState state, Func<NodeInfo, int> getLevel) =>
        state.Configuration.MemberSet.Fold(int.MaxValue, (lowest, member) => Math.Min(lowest, state.FindInfo(member).Match(getLevel, 1)));
}
