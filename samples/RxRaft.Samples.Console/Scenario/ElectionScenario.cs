using System.Linq;

namespace RxRaft.Samples;

/// <summary>Five nodes elect a leader, replace it after a network failure, lose the quorum, and regain it.</summary>
internal static class ElectionScenario
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Long = TimeSpan.FromMilliseconds(800);     // enough for two elections

    public static readonly Seq<ScenarioStep> Steps = Seq(
        new ScenarioStep(
            Describe: _ => "Five nodes start without a leader. The node with the shortest election timeout requests votes.",
            Act: context => context.Cluster.Start(),
            DescribeExpectation: _ => "one node is leader, and all five nodes follow it",
            IsFulfilled: context => context.HaveCommonLeader(toSeq(context.Cluster.Nodes)),
            Duration: Short),

        new ScenarioStep(
            Describe: context => $"The leader {context.Leader} is isolated from the other nodes.",
            Act: context => context.Cluster.Network.IsolateNode(context.FirstLeader = context.Leader),
            DescribeExpectation: context =>
                $"the other four nodes follow a new leader, and {context.FirstLeader} has stepped down",
            IsFulfilled: context => context.HaveCommonLeader(context.NodesExcept(context.FirstLeader))
                && !context.Cluster.NodesInLeaderRole.Contains(context.FirstLeader),
            Duration: Long),

        new ScenarioStep(
            Describe: context => $"{context.FirstLeader} is reconnected. It missed an election, and could not win one itself.",
            Act: context =>
            {
                context.SecondLeader = context.Leader;
                context.SecondTerm = context.Cluster.GetState(context.SecondLeader).CurrentTerm;
                context.Cluster.Network.ReconnectNode(context.FirstLeader);
            },
            DescribeExpectation: context => $"{context.FirstLeader} causes no new election: "
                + $"all nodes follow {context.SecondLeader}, still in term {context.SecondTerm}",
            IsFulfilled: context => context.Cluster.Nodes.ForAll(
                node => context.Follows(node, context.SecondLeader, context.SecondTerm)),
            Duration: Short),

        new ScenarioStep(
            Describe: context =>
                $"The leader {context.SecondLeader} crashes, and two more nodes are isolated. Two of five are no quorum.",
            Act: context =>
            {
                context.IsolatedNodes = context.NodesExcept(context.SecondLeader, context.FirstLeader).Take(2).Strict();
                context.Cluster.PowerOff(context.SecondLeader);
                context.IsolatedNodes.Iter(context.Cluster.Network.IsolateNode);
            },
            DescribeExpectation: context => $"there is no leader, and the term is still {context.SecondTerm}: "
                + "without a quorum, no node can win a pre-vote",
            IsFulfilled: context => context.Cluster.NodesInLeaderRole.Count == 0 && context.Cluster.RunningNodes.ForAll(
                node => context.Cluster.GetState(node).CurrentTerm == context.SecondTerm),
            Duration: Long),

        new ScenarioStep(
            Describe: context => $"{context.IsolatedNodes[0]} is reconnected. Three of five nodes are a quorum.",
            Act: context => context.Cluster.Network.ReconnectNode(context.IsolatedNodes[0]),
            DescribeExpectation: _ => "one of the three nodes is leader, and the other two follow it",
            IsFulfilled: context => context.HaveCommonLeader(
                context.NodesExcept(context.SecondLeader, context.IsolatedNodes[1])),
            Duration: Short),

        new ScenarioStep(
            Describe: context => $"{context.SecondLeader} restarts, and {context.IsolatedNodes[1]} is reconnected.",
            Act: context =>
            {
                context.Cluster.Network.HealAll();
                context.Cluster.Restart(context.SecondLeader);
            },
            DescribeExpectation: _ => "one node is leader, and all five nodes follow it",
            IsFulfilled: context => context.HaveCommonLeader(toSeq(context.Cluster.Nodes)),
            Duration: Short));
}
