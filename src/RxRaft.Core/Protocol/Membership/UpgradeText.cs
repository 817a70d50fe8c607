namespace RxRaft.Protocol;

/// <summary>Tells callers and operators why a state machine or a level is not active, as far as one node knows.</summary>
internal static class UpgradeText
{
    private const string Condition = "when all members run and apply the log";

    public static string DescribeLevels(Seq<StateMachineLevel> machines) =>
        string.Join(", ", machines.Map(machine => machine.Name == StateMachineLevel.Main
            ? TextFormat.Invariant($"feature level {machine.FeatureLevel}")
            : TextFormat.Invariant($"the state machine '{machine.Name}' at level {machine.FeatureLevel}")));

    /// <summary>Returns the outcome of a command for an inactive state machine. It is <c>Busy</c> if waiting is enough.</summary>
    public static RequestOutcome RefuseInactiveMachine(NodeState state, string name)
    {
        var lacking = FeatureLevels.FindMembers(state, node => node.FindMachine(name) is null);
        var oldest = FeatureLevels.FindOldestMembers(state);
        var failed = FeatureLevels.FindFailedDryRuns(state).Filter(oldest.Contains);
        var otherContract = FindContractObstacle(state, name, state.Identity.Info.GetMaxFeatureLevel(name));
        var obstacle = lacking.IsEmpty
            ? FindObstacle(failed, FeatureLevels.FindHoldingMembers(state).Filter(oldest.Contains)) | otherContract
            : $"not active, because it is missing at {TextFormat.Nodes(lacking)}: add it to every node";
        return obstacle.Case is string problem
            ? new RequestOutcome.Rejected(RejectionCause.StateMachineNotActive, $"{StateMachineLevel.Describe(name)} is {problem}")
            : new RequestOutcome.Busy(DescribeInactiveMachine(name));
    }

    public static string DescribeInactiveMachine(string name) => $"{StateMachineLevel.Describe(name)} is being activated";

    public static string DescribeInactiveLevel(NodeState state, int level, string name)
    {
        var members = state.Configuration.MemberSet;
        var tooOld = members.Filter(member => !state.FindInfo(member).Exists(node => node.GetMaxFeatureLevel(name) >= level));
        if (!tooOld.IsEmpty)
            return TextFormat.Invariant(
                $"{tooOld.Count} of {members.Count} nodes cannot apply level {level} yet: upgrade {TextFormat.Nodes(tooOld)}");

        var holding = FeatureLevels.FindHoldingMembers(state);
        var obstacle = FindObstacle(FeatureLevels.FindFailedDryRuns(state), holding) | FindContractObstacle(state, name, level);
        var problem = obstacle.IfNone($"not active yet: it will be {Condition}");
        return TextFormat.Invariant($"feature level {level} is {problem}");
    }

    /// <summary>Returns the line for the status; none if no member supports more than is active, or only unused state machines.</summary>
    public static Option<string> DescribeProgress(NodeState state)
    {
        var tooOld = state.Configuration.MemberSet.Filter(member => FeatureLevels.IsTooOld(state, member));
        if (!tooOld.IsEmpty)
            return $"No rollback is possible: {TextFormat.Nodes(tooOld)} must get a release that supports what is already active, "
                + $"which is {DescribeLevels(state.Configuration.Metadata.ActiveMachines)}";

        var holding = FeatureLevels.FindHoldingMembers(state);
        if (!FeatureLevels.FindFailedDryRuns(state).IsEmpty)
            return $"Upgrade failed: {DescribeUnfinished(state)}. After a correction, "
                + (holding.IsEmpty ? "the levels rise by themselves" : "the upgrade stays held");
        if (DescribeOldPrograms(state).Case is string problem) return $"Upgrade in progress: {problem}";

        var (current, supported) = (state.Configuration.Metadata, FeatureLevels.GetSupported(state));
        var couldRise = supported.UpgradeCount > current.UpgradeCount || supported.LibraryLevel > current.LibraryLevel;
        if (couldRise && RestoredCluster.FindAwaitedPeers(state) is { IsEmpty: false } awaited)
            return $"Upgrade held since the restore, for {TextFormat.Nodes(awaited)}: start such a node, take it out of Peers, "
                + "or run 'rxraft finish-upgrade'";

        if (couldRise && !state.StateCheck.Different.IsEmpty)
            return "Upgrade held, because the states of the nodes differ: roll back, or run 'rxraft finish-upgrade'";

        var target = holding.IsEmpty ? FeatureLevels.GetAllowed(state) : supported;
        if (target == current) return None;

        var levels = DescribeChanges(state, target);
        return holding.IsEmpty
            ? $"Upgrade in progress: {levels} will be active {Condition}"
            : $"Upgrade held by HoldUpgrades at {TextFormat.Nodes(holding)}: {levels}. "
                + "When you no longer need a rollback, run 'rxraft finish-upgrade'";
    }

    /// <summary>Names the members that lack a state machine or a level of another member, or whose contract for it differs.</summary>
    public static Option<string> DescribeOldPrograms(NodeState state)
    {
        var members = FeatureLevels.GetKnownMembers(state);
        var ofMachines = members.Bind(node => toSeq(node.StateMachines)).Choose(name => DescribeOldPrograms(state, name));
        var ofLibrary = members.Choose(node => DescribeOldLibraries(state, node));
        return ofMachines.HeadOrNone() | ofLibrary.HeadOrNone();
    }

    /// <summary>Says why the levels have not risen although all members support them.</summary>
    public static string DescribeUnfinished(NodeState state)
    {
        var failed = FeatureLevels.FindFailedDryRuns(state);
        return failed.IsEmpty
            ? $"not all members are ready for the upgrade: repeat the request {Condition}"
            : $"UpgradeState fails at {TextFormat.Nodes(failed)}, as the log there shows: correct the data or the program, or roll back";
    }

    public static string DescribeFailure(string problem) =>
        $"The cluster stays at its feature levels, and serves as before. Correct the data or the program, or roll back. {problem}";

    private static Option<string> DescribeOldPrograms(NodeState state, StateMachineSupport machine)
    {
        var tooOld = FeatureLevels.FindMembers(state, node => node.GetMaxFeatureLevel(machine.Name) < machine.MaxFeatureLevel);
        var others = FeatureLevels.FindContractMismatches(state, machine.Name, machine.MaxFeatureLevel);
        if (tooOld.IsEmpty && others.IsEmpty) return None;

        var problem = tooOld.IsEmpty ? DescribeContractMismatch(state, others) : $"is missing at {TextFormat.Nodes(tooOld)}";
        return TextFormat.Invariant($"{StateMachineLevel.Describe(machine.Name)} at level {machine.MaxFeatureLevel} {problem}")
            + ": deploy the same release to all members, or roll back if an upgraded member has an alarm";
    }

    private static Option<string> DescribeOldLibraries(NodeState state, NodeInfo newer) =>
        FeatureLevels.FindMembers(state, node => node.LibraryLevel < newer.LibraryLevel) is { IsEmpty: false } tooOld
            ? $"{LibraryLevels.Describe(newer)} is missing at {TextFormat.Nodes(tooOld)}: deploy the same release to all members"
            : None;

    private static string DescribeChanges(NodeState state, ClusterMetadata target)
    {
        var changes = FeatureLevels.GetChanges(state, target);
        var raisesLibrary = target.LibraryLevel > state.Configuration.Metadata.LibraryLevel;
        if (!raisesLibrary) return changes.IsEmpty ? "the accepted contract" : DescribeLevels(changes);

        var library = LibraryLevels.Describe(target.LibraryLevel);
        return changes.IsEmpty ? library : $"{DescribeLevels(changes)} and {library}";
    }

    private static string DescribeContractMismatch(NodeState state, NodeIds others) =>
        $"has a different contract at {TextFormat.Nodes(others)} than at {state.Self}";

    private static Option<string> FindContractObstacle(NodeState state, string name, int level) =>
        FeatureLevels.FindContractMismatches(state, name, level) is { IsEmpty: false } others
            ? $"not active, because it {DescribeContractMismatch(state, others)}: deploy the same release to all members"
            : None;

    private static Option<string> FindObstacle(NodeIds failed, NodeIds holding)
    {
        if (!failed.IsEmpty) return $"not active, because UpgradeState fails at {TextFormat.Nodes(failed)}";
        if (!holding.IsEmpty) return $"held back by HoldUpgrades at {TextFormat.Nodes(holding)}, until 'rxraft finish-upgrade'";
        return None;
    }
}
