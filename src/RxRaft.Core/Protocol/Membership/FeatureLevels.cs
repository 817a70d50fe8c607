using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>Activates the parts that all members have, and the highest feature levels that they support and allow.</summary>
/// <remarks>
/// An addition to §4.1. The level is part of a configuration entry, so every node changes its rules at the same index, also on replay.
/// </remarks>
internal static class FeatureLevels
{
    /// <summary>Returns the first entry of a term: a no-op, unless a new cluster can begin with parts, or above level 1.</summary>
    /// <remarks>The level must come before the first command, which would otherwise be applied with the rules of level 1.</remarks>
    public static Payload CreateFirstPayload(NodeState state)
    {
        if (state.LastLog != LogPosition.Zero) return Payload.Noop.Instance;

        var metadata = state.Configuration.Metadata with { FeatureLevel = GetLowest(state, GetAllowedLevel) };
        var first = FindHigherParts(state).Fold(metadata, (current, part) => WithPart(state, current, part));
        return first is { FeatureLevel: 1, Parts.Count: 0 }
            ? Payload.Noop.Instance
            : new Payload.Configure(state.Configuration with { Metadata = first });
    }

    /// <summary>Raises the library level or the feature level, if all members allow that and work with their current programs.</summary>
    /// <param name="state">Any node; a leader has just started a round.</param>
    /// <remarks>
    /// A level is never lowered. A member that is down, or cannot apply the log, may be the sign of a bad release.
    /// </remarks>
    public static Transition RaiseIfPossible(NodeState state)
    {
        if (state.Role is not Role.Leader leader || !Membership.IsIdle(state, leader)) return state.ToTransition();

        var check = leader.Requests.LevelCheck;
        if (FindHigherLevel(state) is not var (raised, reason)) return (check is null ? state : WithCheck(null)).ToTransition();
        if (check is null || state.Now > check.Deadline)
            return WithCheck(new(state.Round, check?.Index ?? state.CommitIndex, state.Now + 2 * SlowStorage.GetWriteRoundTimeout(state)))
                .ToTransition();

        var areAllReady = HasApplied(StateMachineStalls.CreateReport(state), check) && leader.Followers.Values.ForAll(follower =>
            follower.LastAnsweredRound >= check.Round && HasApplied(follower.Applied, check));
        return !areAllReady ? state.ToTransition()
            : Membership.AppendConfiguration(WithCheck(null), state.Configuration, raised).WithReason(reason);

        NodeState WithCheck(LevelCheck? next) =>
            state with { Role = leader with { Requests = leader.Requests with { LevelCheck = next } } };
    }

    /// <summary>Whether a node is known to lack an active part, or the rules of an active level.</summary>
    public static bool IsTooOld(NodeState state, NodeId node) =>
        state.FindInfo(node).Exists(info => info.MaxFeatureLevel < state.Configuration.Metadata.FeatureLevel
            || state.Configuration.Metadata.Parts.Exists(part => info.GetMaxFeatureLevel(part.Name) < part.FeatureLevel));

    /// <summary>Says what the program of a voter must support.</summary>
    public static string DescribeActive(ClusterMetadata metadata) => metadata.Parts.Fold(
        TextFormat.Invariant($"feature level {metadata.FeatureLevel}"),
        (text, part) => TextFormat.Invariant($"{text}, with the part '{part.Name}' at level {part.FeatureLevel}"));

    /// <summary>Returns the outcome of a command for a part that is not active. It may be repeated if no program must change.</summary>
    public static RequestOutcome RefuseInactivePart(NodeState state, string part)
    {
        var lacking = FindMembers(state, node => node.GetMaxFeatureLevel(part) == 0);
        var limited = FindMembers(state, node => node.FeatureLevelLimit <= state.Configuration.Metadata.FeatureLevel);
        return !lacking.IsEmpty ? Reject($"is not active, because it is missing at {TextFormat.Nodes(lacking)}: add it to every node")
            : !limited.IsEmpty ? Reject($"is held back by the FeatureLevelLimit of {TextFormat.Nodes(limited)}")
            : new RequestOutcome.Busy(DescribePending(part));

        RequestOutcome Reject(string problem) => new RequestOutcome.Rejected(RejectionCause.PartNotActive, $"the part '{part}' {problem}");
    }

    public static string DescribePending(string part) => $"the part '{part}' is not active until all members run with it";

    /// <summary>Says why a feature level is not active, as far as this node knows.</summary>
    public static string DescribeInactive(NodeState state, int level, string part = PartLevel.Main)
    {
        var members = state.Configuration.MemberSet;
        var tooOld = members.Filter(member => !state.FindInfo(member).Exists(node => node.GetMaxFeatureLevel(part) >= level));
        var neededLimit = part == PartLevel.Main ? level : state.Configuration.Metadata.FeatureLevel + 1;
        var limited = FindMembers(state, node => node.FeatureLevelLimit < neededLimit);
        return !tooOld.IsEmpty
            ? TextFormat.Invariant(
                $"{tooOld.Count} of {members.Count} nodes cannot apply level {level} yet: upgrade {TextFormat.Nodes(tooOld)}")
            : !limited.IsEmpty
            ? TextFormat.Invariant($"feature level {level} is held back by the FeatureLevelLimit of {TextFormat.Nodes(limited)}")
            : TextFormat.Invariant($"feature level {level} is not active yet: it will be when all members run and apply the log");
    }

    private static bool HasApplied(ApplyProgress progress, LevelCheck check) =>
        progress.LastApplied >= check.Index && progress.Load != StateMachineLoad.Blocked;

    /// <summary>Returns the metadata with one higher level or new part; null if all have to stay.</summary>
    private static (ClusterMetadata, Reason)? FindHigherLevel(NodeState state)
    {
        var (metadata, own) = (state.Configuration.Metadata, state.Identity.Info);
        var parts = FindHigherParts(state);
        if (own.LibraryLevel <= metadata.LibraryLevel && own.MaxFeatureLevel <= metadata.FeatureLevel && parts.IsEmpty) return null;
        if (GetLowest(state, node => node.FeatureLevelLimit ?? int.MaxValue) <= metadata.FeatureLevel) return null;

        var (libraryLevel, featureLevel) = (GetLowest(state, node => node.LibraryLevel), GetLowest(state, GetAllowedLevel));
        if (libraryLevel > metadata.LibraryLevel)
            return (metadata with { LibraryLevel = libraryLevel }, new Reason.LibraryLevelRaised(libraryLevel));
        if (featureLevel > metadata.FeatureLevel)
            return (metadata with { FeatureLevel = featureLevel }, new Reason.FeatureLevelRaised(featureLevel));
        if (parts.IsEmpty) return null;
        return (WithPart(state, metadata, parts.Head), new Reason.PartActivated(parts.Head.Name, parts.Head.FeatureLevel));
    }

    /// <summary>Returns the parts of which all members support more than is active. An unknown member has no part.</summary>
    private static Seq<PartLevel> FindHigherParts(NodeState state)
    {
        return state.Identity.Info.Parts.Exists(IsHigher)
            ? toSeq(state.Identity.Info.Parts).Map(own => own with { FeatureLevel = GetCommonLevel(own.Name) }).Filter(IsHigher).Strict()
            : [];

        bool IsHigher(PartLevel part) => part.FeatureLevel > state.Configuration.Metadata.GetFeatureLevel(part.Name);
        int GetCommonLevel(string part) => GetLowest(state, node => node.GetMaxFeatureLevel(part), ofUnknown: 0);
    }

    private static ClusterMetadata WithPart(NodeState state, ClusterMetadata metadata, PartLevel part)
    {
        var parts = new List<PartLevel>(metadata.Parts);
        if (metadata.FindPartNumber(part.Name).Case is int number) parts[number - 1] = part;
        else parts.Add(part);
        var hasOnlyParts = metadata.Parts.Count > 0 ? metadata.HasOnlyParts : FindMembers(state, node => !node.HasOnlyParts).IsEmpty;
        return metadata with { Parts = parts, HasOnlyParts = hasOnlyParts };
    }

    private static Set<Ascending<NodeId>, NodeId> FindMembers(NodeState state, Func<NodeInfo, bool> isSelected) =>
        state.Configuration.MemberSet.Filter(member => state.FindInfo(member).Exists(isSelected));

    private static int GetAllowedLevel(NodeInfo node) => Math.Min(node.MaxFeatureLevel, node.FeatureLevelLimit ?? int.MaxValue);

    /// <summary>Returns the lowest level of all members.</summary>
    private static int GetLowest(NodeState state, Func<NodeInfo, int> getLevel, int ofUnknown = 1) =>
        state.Configuration.MemberSet.Fold(int.MaxValue, (lowest, member) =>
            Math.Min(lowest, state.FindInfo(member).Match(getLevel, ofUnknown)));
}
