namespace RxRaft.Protocol;

/// <summary>Computes the state machines and the levels that all members support and allow. <see cref="Upgrades"/> activates them.</summary>
/// <remarks>
/// An addition to §4.1. The levels are part of a configuration entry, so every node changes its rules at the same index, also on replay.
/// </remarks>
internal static class FeatureLevels
{
    /// <summary>Returns the first entry of a term: a no-op, unless a new cluster must record its levels and contracts.</summary>
    /// <remarks>The level must come before the first command, which would otherwise be applied with the rules of level 1.</remarks>
    public static Payload CreateFirstPayload(NodeState state)
    {
        if (state.LastLog != LogPosition.Zero) return Payload.Noop.Instance;

        var first = Raise(state, state.Configuration.Metadata with { FeatureLevel = 0 }, HasHold(state), isSelected: _ => true);
        return first is { LibraryLevel: LibraryLevels.First, FeatureLevel: 1, StateMachines.Count: 0, Contracts.Count: 0 }
            ? Payload.Noop.Instance
            : new Payload.Configure(state.Configuration with { Metadata = first });
    }

    /// <summary>Whether this node's program supports more than is active, or its contract differs from the recorded one.</summary>
    /// <remarks>It allocates nothing, because it runs for each heartbeat.</remarks>
    public static bool SupportsMore(NodeState state)
    {
        var (metadata, own) = (state.Configuration.Metadata, state.Identity.Info);
        for (var i = 0; i < own.StateMachines.Count; i++)
        {
            var machine = own.StateMachines[i];
            var level = metadata.GetFeatureLevel(machine.Name);
            if (machine.MaxFeatureLevel > level) return true;
            if (machine.FindContractHash(level) is { } hash && hash != metadata.FindContract(machine.Name)?.Hash) return true;
        }

        return own.LibraryLevel > metadata.LibraryLevel;
    }

    /// <summary>Returns the metadata with all state machines and levels that every member supports.</summary>
    public static ClusterMetadata GetSupported(NodeState state) => Raise(state, RaiseLibraryLevel(state), isHeld: false, _ => true);

    /// <summary>Returns the metadata with the highest levels unless upgrades are held, but without a new state machine.</summary>
    public static ClusterMetadata GetAllowed(NodeState state) => IsHeld(state)
        ? state.Configuration.Metadata
        : Raise(state, RaiseLibraryLevel(state), isHeld: false, name => IsActive(state, name));

    /// <summary>Returns the metadata with the new state machines that any member needs, if the oldest programs allow them.</summary>
    public static ClusterMetadata GetRequested(NodeState state)
    {
        var metadata = state.Configuration.Metadata;
        var requested = Raise(state, metadata, HasHold(state), name => !IsActive(state, name) && IsRequested(name));
        if (requested == metadata || state.IsServicePaused) return metadata;

        var oldest = FindOldestMembers(state);
        var isRefused = FindHoldingMembers(state).Exists(oldest.Contains) || FindFailedDryRuns(state).Exists(oldest.Contains);
        var isTried = FindMembers(state, node => node.UpgradeDryRun == UpgradeDryRunResult.Passed).Exists(oldest.Contains);
        return isTried && !isRefused ? requested : metadata;

        bool IsRequested(string name) => !FindMembers(state, node => node.FindMachine(name) is { IsRequested: true }).IsEmpty;
    }

    /// <summary>Returns the state machines that are new in a target, or have a higher level there.</summary>
    public static Seq<StateMachineLevel> GetChanges(NodeState state, ClusterMetadata target) =>
        target.ActiveMachines.Filter(machine => machine.FeatureLevel > state.Configuration.Metadata.GetFeatureLevel(machine.Name)).Strict();

    /// <summary>Returns the members that hold upgrades. Then nothing changes without an operator.</summary>
    /// <remarks>A release is rolled back as a whole, so one new level or state machine would be enough to prevent that.</remarks>
    public static NodeIds FindHoldingMembers(NodeState state) => FindMembers(state, node => node.HoldUpgrades);

    /// <summary>Returns the members whose programs support the least.</summary>
    /// <remarks>A state machine that they have is not new in the release of a canary, so that canary need not hold it back.</remarks>
    public static NodeIds FindOldestMembers(NodeState state)
    {
        var least = GetLowest(state, CountLevels, ofUnknown: int.MaxValue);
        return FindMembers(state, node => CountLevels(node) == least);

        static int CountLevels(NodeInfo node) =>
            node.StateMachines.Fold(node.LibraryLevel, (count, machine) => count + machine.MaxFeatureLevel);
    }

    /// <summary>Returns the members whose contract for a level differs from that of this node.</summary>
    public static NodeIds FindContractMismatches(NodeState state, string name, int level) =>
        state.Identity.Info.FindMachine(name)?.FindContractHash(level) is { } own
            ? FindMembers(state, node => node.FindMachine(name)?.FindContractHash(level) is { } other && other != own)
            : [];

    public static NodeIds FindFailedDryRuns(NodeState state) =>
        FindMembers(state, node => node.UpgradeDryRun == UpgradeDryRunResult.Failed);

    /// <summary>Whether a node is known to lack an active state machine, or the rules of an active level.</summary>
    public static bool IsTooOld(NodeState state, NodeId node) => state.FindInfo(node).Exists(info =>
        state.Configuration.Metadata.ActiveMachines.Exists(machine => info.GetMaxFeatureLevel(machine.Name) < machine.FeatureLevel));

    public static NodeIds FindMembers(NodeState state, Func<NodeInfo, bool> isSelected) =>
        state.Configuration.MemberSet.Filter(member => state.FindInfo(member).Exists(isSelected));

    /// <summary>Returns the latest information about each member from which this node has ever had a message.</summary>
    public static Seq<NodeInfo> GetKnownMembers(NodeState state) =>
        toSeq(state.Configuration.Members).Choose(member => state.FindInfo(member)).Strict();

    /// <remarks>
    /// The first node of a restored cluster may be a canary, and must not shut the others out. Different states may need a rollback.
    /// </remarks>
    private static bool IsHeld(NodeState state) => HasHold(state) || state.IsServicePaused
        || !RestoredCluster.FindAwaitedPeers(state).IsEmpty || !state.StateCheck.Different.IsEmpty;

    private static bool IsActive(NodeState state, string name) => state.Configuration.Metadata.GetFeatureLevel(name) > 0;

    private static bool HasHold(NodeState state) => !FindHoldingMembers(state).IsEmpty;

    private static ClusterMetadata RaiseLibraryLevel(NodeState state)
    {
        var metadata = state.Configuration.Metadata;
        var level = GetLowest(state, node => node.LibraryLevel, ofUnknown: 1);
        return level > metadata.LibraryLevel ? metadata with { LibraryLevel = level } : metadata;
    }

    private static ClusterMetadata Raise(NodeState state, ClusterMetadata metadata, bool isHeld, Func<string, bool> isSelected) =>
        state.Identity.Info.StateMachines.Filter(machine => isSelected(machine.Name))
            .Fold(metadata, (raised, machine) => Raise(state, raised, machine.Name, GetCommonLevel(state, machine.Name, isHeld)));

    /// <summary>Activates a level and records its contract, unless a member has a different contract and would halt.</summary>
    /// <remarks>At the active level, this records a changed contract that all members have accepted on purpose.</remarks>
    private static ClusterMetadata Raise(NodeState state, ClusterMetadata metadata, string name, int level)
    {
        if (level < metadata.GetFeatureLevel(name) || !FindContractMismatches(state, name, level).IsEmpty) return metadata;

        var raised = metadata.RaiseLevel(name, level);
        var contract = state.Identity.Contracts.Find(own => own.StateMachine == name && own.FeatureLevel == level);
        return contract.Match(raised.WithContract, raised);
    }

    /// <summary>Returns the highest level of a state machine that all members support, or the lowest if it is held; 0 for none.</summary>
    /// <remarks>A member that has never run must not keep a new cluster from working, so it counts as having the lowest level.</remarks>
    private static int GetCommonLevel(NodeState state, string name, bool isHeld)
    {
        var min = GetKnownMembers(state).Fold(1, (level, node) => Math.Max(level, node.FindMachine(name)?.MinFeatureLevel ?? 1));
        var max = GetLowest(state, node => node.GetMaxFeatureLevel(name), ofUnknown: min);
        return min > max ? 0 : isHeld ? min : max;
    }

    private static int GetLowest(NodeState state, Func<NodeInfo, int> getLevel, int ofUnknown) =>
        state.Configuration.MemberSet.Fold(int.MaxValue, (lowest, member) =>
            Math.Min(lowest, state.FindInfo(member).Match(getLevel, ofUnknown)));
}
