namespace RxRaft.Samples.Playground;

/// <summary>The conditions of the command <c>run until</c>.</summary>
internal static class GoldenCondition
{
    private const string Examples = "a node is leader, S1 is leader, S1 follows S2, S1 has stored 2, S1 has committed 2, "
        + "all have committed 2, S1 has match index 2 for S2, S1 has a joint configuration, S1 has a simple configuration";

    /// <exception cref="GoldenException">There is no such condition.</exception>
    public static Func<bool> Parse(GoldenCommand command, SimulatedCluster cluster) => command.ReadAllArguments().ToArray() switch
    {
        ["a", "node", "is", "leader"] => () => cluster.Leader is not null,
        [var name, "is", "leader"] when command.ParseNode(name) is var node => () => cluster.GetState(node).Role is Role.Leader,
        [var name, "follows", var leaderName] when (command.ParseNode(name), command.ParseNode(leaderName)) is var (node, leader) =>
            () => cluster.GetState(node).LeaderId.Is(leader),
        ["all", "have", "committed", var text] when ParseIndex(command, text) is var index =>
            () => cluster.RunningNodes.ForAll(node => cluster.GetState(node).CommitIndex >= index),
        [var name, "has", "committed", var text] when (command.ParseNode(name), ParseIndex(command, text)) is var (node, index) =>
            () => cluster.GetState(node).CommitIndex >= index,
        [var name, "has", "stored", var text] when (command.ParseNode(name), ParseIndex(command, text)) is var (node, index) =>
            () => cluster.GetDurableState(node).Log.LastIndex >= index,
        [var name, "has", "match", "index", var text, "for", var followerName]
            when (command.ParseNode(name), command.ParseNode(followerName), ParseIndex(command, text)) is var (node, follower, index) =>
            () => cluster.GetState(node).Role is Role.Leader leader && leader.Followers[follower].MatchIndex >= index,
        [var name, "has", "a", "joint", "configuration"] when command.ParseNode(name) is var node =>
            () => cluster.GetState(node).Configuration is ClusterConfiguration.Joint,
        [var name, "has", "a", "simple", "configuration"] when command.ParseNode(name) is var node =>
            () => cluster.GetState(node).Configuration is ClusterConfiguration.Simple,
        _ => throw command.CreateError($"'{command.Text}' has an unknown condition. Examples of conditions: {Examples}"),
    };

    private static LogIndex ParseIndex(GoldenCommand command, string text) => new((ulong)command.ParseInteger(text));
}
