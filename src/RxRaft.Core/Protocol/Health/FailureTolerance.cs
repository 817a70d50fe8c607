namespace RxRaft.Protocol;

/// <summary>Says how many more voters may fail, and whether a given one may be stopped.</summary>
/// <remarks>§4.3: during a change of the voters, both majorities must remain.</remarks>
/// <param name="VoterGroups">See <see cref="ClusterConfiguration.VoterGroups"/>.</param>
/// <param name="Problems">The unavailable voters.</param>
internal sealed record FailureTolerance(
    Seq<NodeIds> VoterGroups, Map<Ascending<NodeId>, NodeId, VoterProblem> Problems)
{
    /// <summary>The number of further failures, of any voters, after which the cluster still has a quorum of available ones.</summary>
    public int Current => Math.Max(0, GetSpareCount(IsAvailable));

    /// <summary>The number if all voters are available.</summary>
    public int Max => GetSpareCount(_ => true);

    /// <summary>Whether the cluster can tolerate fewer failures than its size allows.</summary>
    public bool IsReduced => Current < Max;

    /// <summary>The members that are known to have run a moment ago. The advice must not be to remove them.</summary>
    public NodeIds Running { get; init; } = [];

    /// <summary>The voters that each voter with <see cref="VoterProblem.Partitioned"/> cannot reach.</summary>
    private Map<Ascending<NodeId>, NodeId, NodeIds> MissingLinks { get; init; } = [];

    /// <summary>Returns the view of one node; none if it has no leader, or no configuration yet.</summary>
    public static Option<FailureTolerance> Of(NodeState state) =>
        WithAllLinks(state).Map(tolerance => tolerance.WithMissingLinks(state.Self, state.Availability.Unreachable));

    /// <summary>The same without the node's own connections.</summary>
    public static Option<FailureTolerance> WithAllLinks(NodeState state)
    {
        if (state.LeaderId.IsNone || state.HasNeverJoined) return None;

        var groups = toSeq(state.Configuration.VoterGroups).Map(group => NodeSet.From(group)).Strict();
        var reported = state.Availability.Unavailable.Fold(
            new FailureTolerance(groups, []), (tolerance, voter) => tolerance.WithProblem(voter.Node, voter.Problem));
        return Availability.FindOwnProblem(state) is { } own ? reported.WithProblem(state.Self, own) : reported;
    }

    /// <summary>Whether a node is a voter without a problem.</summary>
    public bool IsAvailable(NodeId node) => IsVoter(node) && !Problems.ContainsKey(node);

    /// <summary>Sets the problem of a node, if it is a voter.</summary>
    public FailureTolerance WithProblem(NodeId node, VoterProblem problem) =>
        IsVoter(node) ? this with { Problems = Problems.AddOrUpdate(node, problem) } : this;

    /// <summary>Counts a voter as unavailable if it cannot reach an available one. No election can rely on both.</summary>
    public FailureTolerance WithMissingLinks(NodeId node, NodeIds unreachable) =>
        IsAvailable(node) && unreachable.Filter(IsAvailable) is { IsEmpty: false } missing
            ? WithProblem(node, VoterProblem.Partitioned) with { MissingLinks = MissingLinks.AddOrUpdate(node, missing) }
            : this;

    /// <summary>Says how many failures the cluster can tolerate. If that is reduced, also why, and what to do.</summary>
    public string Describe()
    {
        var summary = "The cluster can tolerate "
            + (Current == 0 ? "no more failures" : Current == 1 ? "1 more failure" : TextFormat.Invariant($"{Current} more failures"));
        if (!IsReduced) return summary;

        var advice = Problems.Exists((voter, problem) => problem == VoterProblem.Silent && !Running.Contains(voter))
                ? ". Start a silent voter or, if it is gone for good, run 'rxraft remove': taking it out of Peers does not remove it"
            : Problems.Values.Exists(problem => problem == VoterProblem.Rejected)
                ? ". If its alarm names the library level, upgrade RxRaft there. Run 'rxraft replace' for a voter with another disk"
            : "";
        return TextFormat.Invariant($"{summary}, although its size allows {Max}: {DescribeProblems(Problems)}{advice}");
    }

    /// <summary>Says why the cluster would stop working without a node; null if it would continue.</summary>
    public string? FindObstacleToStop(NodeId node)
    {
        if (!IsVoter(node) || GetSpareCount(voter => voter != node && (IsAvailable(voter) || SharesProblem(voter, node))) >= 0) return null;

        return GetSpareCount(voter => voter != node) < 0
            ? $"{node} cannot stop without an outage, because every quorum needs it: add voters, or accept the outage"
            : $"{node} must not stop now, because no quorum of available voters would be left: {DescribeProblems(Problems.Remove(node))}";
    }

    /// <remarks>Such voters still vote and store entries. If all have the problem, its remedy must be able to begin somewhere.</remarks>
    private bool SharesProblem(NodeId voter, NodeId other) =>
        Problems.Find(voter).Case is VoterProblem problem and (VoterProblem.Stalled or VoterProblem.ShortOfSpace or VoterProblem.Damaged)
        && Problems.Find(other).Is(problem);

    private bool IsVoter(NodeId node) => VoterGroups.Exists(group => group.Contains(node));

    /// <returns>Negative if the voters that count are no quorum.</returns>
    private int GetSpareCount(Func<NodeId, bool> counts) =>
        VoterGroups.Fold(int.MaxValue, (spare, group) => Math.Min(spare, group.Filter(counts).Count - Quorum.Majority(group.Count)));

    private string DescribeProblems(Map<Ascending<NodeId>, NodeId, VoterProblem> problems) =>
        string.Join(", ", toSeq(problems.Keys).Map(voter => $"{voter} {Describe(voter, problems[voter])}"));

    private string Describe(NodeId voter, VoterProblem problem) => problem switch
    {
        VoterProblem.Silent => "does not answer",
        VoterProblem.Rejected => "is rejected, for another disk or an old RxRaft",
        VoterProblem.Behind => "is behind",
        VoterProblem.Stalled => "is stalled or stopping",
        VoterProblem.ShortOfSpace => "is short of disk space, or its log is full",
        VoterProblem.Stopping => "is stopping",
        VoterProblem.Damaged => "has a damaged log, and could not start again",
        VoterProblem.Slow => "runs, but is too slow to report its status",
        VoterProblem.Partitioned => $"cannot reach {TextFormat.Nodes(MissingLinks.Find(voter).IfNone(NodeSet.Empty))}",
    };
}
