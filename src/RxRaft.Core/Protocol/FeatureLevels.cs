namespace RxRaft.Protocol;

/// <summary>Activates the highest feature level that all members support and allow.</summary>
/// <remarks>
/// An addition to §4.1. The level is part of a configuration entry, so every node changes its rules at the same index, also on replay.
/// </remarks>
internal static class FeatureLevels
{
    /// <summary>Returns the first entry of a term: a no-op, unless a new cluster can begin above level 1.</summary>
    /// <remarks>The level must come before the first command, which would otherwise get rules that no member has asked for.</remarks>
    public static Payload CreateFirstPayload(NodeState state) =>
        state.LastLog == LogPosition.Zero && state.Configuration.Metadata is { LibraryLevel: >= ClusterMetadata.ApplyContextLevel } metadata
        && GetLowest(state, GetAllowedLevel) is > 1 and var level
            ? new Payload.Configure(state.Configuration with { Metadata = metadata with { FeatureLevel = level } })
            : Payload.Noop.Instance;

    /// <summary>Returns the metadata with a higher library level or feature level; null if both have to stay.</summary>
    /// <param name="state">A leader at library level 2 or above, whose configuration is committed.</param>
    public static ClusterMetadata? FindRaisedLevel(NodeState state, Role.Leader leader)
    {
        var (metadata, own) = (state.Configuration.Metadata, state.Identity!.Info);
        if (own.LibraryLevel <= metadata.LibraryLevel && own.MaxFeatureLevel <= metadata.FeatureLevel) return null;

        // There is no way back. So the release must have shown that it can apply the log, and no member may be away for a rollback.
        var hasAppliedLog = state.LastApplied >= leader.TermStartIndex && !state.HasAlarm(AlarmKind.ApplyStopped);
        var allReplicate = leader.Followers.Values.ForAll(progress =>
            progress is FollowerProgress.Replicate && progress.MatchIndex >= state.Log.ConfigurationIndex);
        var isHeldBack = GetLowest(state, node => node.FeatureLevelLimit ?? int.MaxValue) <= metadata.FeatureLevel;
        if (!hasAppliedLog || !allReplicate || isHeldBack) return null;

        var (libraryLevel, featureLevel) = (GetLowest(state, node => node.LibraryLevel), GetLowest(state, GetAllowedLevel));
        return libraryLevel > metadata.LibraryLevel ? metadata with { LibraryLevel = libraryLevel }
            : featureLevel > metadata.FeatureLevel ? metadata with { FeatureLevel = featureLevel }
            : null;
    }

    /// <summary>Says why a feature level is not active, as far as this node knows.</summary>
    public static string DescribeInactive(NodeState state, int level)
    {
        var members = state.Configuration.Members;
        var tooOld = members.Filter(member => !FindInfo(state, member).Exists(node => node.MaxFeatureLevel >= level));
        var limited = members.Filter(member => FindInfo(state, member).Exists(node => node.FeatureLevelLimit < level));
        return !tooOld.IsEmpty
            ? TextFormat.Invariant(
                $"{tooOld.Count} of {members.Count} nodes cannot apply level {level} yet: upgrade {TextFormat.Nodes(tooOld)}")
            : !limited.IsEmpty
            ? TextFormat.Invariant($"feature level {level} is held back by the FeatureLevelLimit of {TextFormat.Nodes(limited)}")
            : TextFormat.Invariant($"feature level {level} is not active yet: it will be when all members run and replicate");
    }

    private static int GetAllowedLevel(NodeInfo node) => Math.Min(node.MaxFeatureLevel, node.FeatureLevelLimit ?? int.MaxValue);

    /// <summary>Returns the lowest level of all members. An unknown member counts as 1.</summary>
    private static int GetLowest(NodeState state, Func<NodeInfo, int> getLevel) =>
        state.Configuration.Members.Fold(int.MaxValue, (lowest, member) => Math.Min(lowest, FindInfo(state, member).Match(getLevel, 1)));

    private static Option<NodeInfo> FindInfo(NodeState state, NodeId node) =>
        state.Identity is not { } identity ? None : node == state.Self ? identity.Info : identity.Stored.Peers.Find(node);
}
