using RxRaft.Verification.ModelChecking;

namespace RxRaft.Tests;

/// <summary>The founder loses its disk during the founding, and gets it back. That takes too many steps for a search in a test.</summary>
public sealed class FounderWithTwoDisksTests
{
    private static readonly CheckOptions Options = new()
    {
        StartsBlank = true,
        Bounds = new() { Terms = 1, Timeouts = 2, Discoveries = 2, Wipes = 1, Returns = 1, InFlight = 16 },
        ModelPreVoteMessages = false,
    };

    private readonly Verification.ModelChecking.NodeRunner runner = new(Options);
    private readonly NodeComponent[] nodes;
    private MessageComponent[] sent = [];

    public FounderWithTwoDisksTests() => nodes = [.. runner.InitialCluster.Nodes.Map(node => runner.GetComponent(node.State, node.Disks))];

    /// <summary>Each disk of S1 founds a cluster. Only the second may find a quorum.</summary>
    [Fact]
    public void Only_one_of_the_two_clusters_gets_a_leader()
    {
        Expire(1, DeadlineKind.Discovery);
        AnswerRequestsOf(1, 2, 3);                          // S1 founds a cluster, but its messages about that are lost

        Run(1, ActionKind.Wipe);
        AnswerRequestsOf(1, 2, 3);                          // the blank disk founds another one
        Deliver(sent, to: 3);
        Expire(1, DeadlineKind.Election);
        AnswerRequestsOf(1, 3);
        Assert.IsType<Role.Leader>(nodes[0].State.Role);

        Run(1, ActionKind.ReturnDisk);
        Expire(2, DeadlineKind.Discovery);
        AnswerRequestsOf(2, 1);                             // S2 is still blank, and learns of the first cluster
        Expire(1, DeadlineKind.Election);
        AnswerRequestsOf(1, 2);

        Assert.True(nodes[1].State.HasNeverJoined);
        Assert.IsNotType<Role.Leader>(nodes[0].State.Role);
    }

    private void Expire(int node, DeadlineKind deadline) => Run(node, ActionKind.ExpireDeadline, (int)deadline);

    private void AnswerRequestsOf(int sender, params int[] receivers)
    {
        var requests = sent;
        foreach (var receiver in receivers)
        {
            Deliver(requests, receiver);
            Deliver(sent, sender);
        }
    }

    private void Deliver(MessageComponent[] messages, int to)
    {
        var message = System.Array.Find(messages, each => each.ReceiverIndex == to - 1)!;
        var delay = message.DependsOnElectionTimeout ? MessageDelay.AfterMinElectionTimeout : MessageDelay.InTime;
        Run(to, (ActionKind)delay, message.Id);
    }

    private void Run(int node, ActionKind kind, int argument = 0)
    {
        var outcome = runner.GetActionResult(nodes[node - 1], kind, argument).Outcomes[0];
        (nodes[node - 1], sent) = (outcome.NodeAfter, outcome.SentMessages);
    }
}
