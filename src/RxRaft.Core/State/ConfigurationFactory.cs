namespace RxRaft.Protocol;

/// <summary>
/// Creates configurations from lists of ids that were read from storage or the network, and checks the lists.
/// </summary>
/// <remarks>
/// §4.1, §4.3. The rules are those of <see cref="ProtocolOptions.FindProblems(NodeId, ClusterConfiguration)"/> for the
/// first members of a cluster; in addition, <see cref="ClusterConfiguration.Empty"/> is valid.
/// </remarks>
internal static class ConfigurationFactory
{
    /// <summary>Creates a simple configuration. Without any ids it is <see cref="ClusterConfiguration.Empty"/>.</summary>
    /// <returns>The configuration, or a text that describes the first problem and names the ids.</returns>
    public static Either<string, ClusterConfiguration> CreateSimple(Seq<NodeId> voters, Seq<NodeId> learners) =>
        FindFirstProblem(
            FindDuplicate("Voters", voters), FindDuplicate("Learners", learners), FindOverlap(voters, learners),
            voters.IsEmpty && !learners.IsEmpty
                ? $"Learners {TextFormat.Nodes(learners)} without voters: a cluster needs at least one voter"
                : None)
        .Match<Either<string, ClusterConfiguration>>(
            problem => problem, () => new ClusterConfiguration.Simple(NodeSet.From(voters), NodeSet.From(learners)));

    /// <summary>Creates a joint configuration.</summary>
    /// <returns>The configuration, or a text that describes the first problem and names the ids.</returns>
    public static Either<string, ClusterConfiguration> CreateJoint(
        Seq<NodeId> oldVoters, Seq<NodeId> newVoters, Seq<NodeId> learners) =>
        FindFirstProblem(
            FindDuplicate("Old voters", oldVoters), FindDuplicate("New voters", newVoters), FindDuplicate("Learners", learners),
            FindOverlap(newVoters, learners),
            oldVoters.IsEmpty || newVoters.IsEmpty
                ? $"Old voters {TextFormat.Nodes(oldVoters)}, new voters {TextFormat.Nodes(newVoters)}: "
                    + "a joint configuration needs at least one of each"
                : None)
        .Match<Either<string, ClusterConfiguration>>(
            problem => problem,
            () => new ClusterConfiguration.Joint(NodeSet.From(oldVoters), NodeSet.From(newVoters), NodeSet.From(learners)));

    private static Option<string> FindFirstProblem(params ReadOnlySpan<Option<string>> problems)
    {
        foreach (var problem in problems)
            if (problem.IsSome) return problem;
        return None;
    }

    private static Option<string> FindDuplicate(string name, Seq<NodeId> nodes)
    {
        var seen = NodeSet.Empty;
        foreach (var node in nodes)
        {
            if (seen.Contains(node)) return $"{name} contain {node} twice";
            seen = seen.TryAdd(node);
        }

        return None;
    }

    private static Option<string> FindOverlap(Seq<NodeId> voters, Seq<NodeId> learners)
    {
        if (learners.IsEmpty) return None;

        var voterSet = NodeSet.From(voters);
        return learners.Find(voterSet.Contains).Map(node => $"{node} is both voter and learner");
    }
}
