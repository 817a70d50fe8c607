using System.Linq;
using RxRaft.Verification.ModelChecking;

namespace RxRaft.Tests;

public sealed class NodeRunnerTests
{
    private readonly Verification.ModelChecking.NodeRunner runner = new(new CheckOptions
    {
        Configuration = ClusterConfiguration.Of(1, 2),
        ModelPreVoteMessages = false,
        Bounds = new Bounds { Reads = 3 },
    });

    [Fact]
    public void Read_requests_of_a_follower_have_different_rounds()
    {
        var (leader, voteRequests) = RunAction(Boot(1), ActionKind.ExpireDeadline, (int)DeadlineKind.Election);
        var (follower, votes)      = RunAction(Boot(2), ActionKind.DeliverAfterMinElectionTimeout, voteRequests[0].Id);
        var (_, appends)           = RunAction(leader, ActionKind.Deliver, votes[0].Id);
        (follower, _)              = RunAction(follower, ActionKind.Deliver, appends[0].Id);

        (follower, var firstRead)  = RunAction(follower, ActionKind.Read, 0);
        (follower, _)              = RunAction(follower, ActionKind.Read, 1);
        (follower, var secondRead) = RunAction(follower, ActionKind.DeliverAfterForwardingTimeout, appends[0].Id);
        (follower, _)              = RunAction(follower, ActionKind.Read, 2);
        (_, var thirdRead)         = RunAction(follower, ActionKind.DeliverAfterForwardingTimeout, appends[0].Id);

        Assert.Equal(3, Seq(firstRead, secondRead, thirdRead).Map(GetReadRound).Distinct().Count());
    }

    private NodeComponent Boot(int id)
    {
        var boot = runner.InitialCluster.Nodes[id - 1];
        return runner.GetComponent(boot.State, boot.Disks);
    }

    private (NodeComponent After, MessageComponent[] Sent) RunAction(NodeComponent node, ActionKind kind, int argument)
    {
        var outcome = runner.GetActionResult(node, kind, argument).Outcomes[0];
        return (outcome.NodeAfter, outcome.SentMessages);
    }

    private static Round GetReadRound(MessageComponent[] sent) =>
        sent.Select(component => component.Message.Body).OfType<RaftMessage.ReadIndex>().Single().Round;
}
