using System.Collections.Generic;
using RxRaft.Verification.ModelChecking;

namespace RxRaft.Tests;

/// <summary>A known limit of the founding. It takes about twenty steps, too many for a search in a test.</summary>
public sealed class FounderWithTwoDisksTests
{
    private static readonly CheckOptions Options = new()
    {
        StartsBlank = true,
        Bounds = new() { Terms = 1, Timeouts = 2, Discoveries = 2, Wipes = 1, Returns = 1, InFlight = 16 },
        ModelPreVoteMessages = false,
    };

    private readonly Verification.ModelChecking.NodeRunner runner = new(Options);
    private readonly List<TraceStep> steps = [];
    private readonly NodeComponent[] nodes;
    private MessageComponent[] sent = [];

    public FounderWithTwoDisksTests() => nodes = [.. runner.InitialCluster.Nodes.Map(node => runner.GetComponent(node.State, node.Disks))];

    /// <summary>Each disk of S1 founds a cluster, and forms its quorum with one of the other nodes.</summary>
    [Fact]
    public void Founder_whose_disk_is_replaced_during_the_founding_and_returns_leaves_two_clusters()
    {
        Expire(1, DeadlineKind.Discovery);
        AnswerRequestsOf(1, 2, 3);                          // S1 founds a cluster, but its messages about that are lost

        Run(1, ActionKind.Wipe, 0, new TraceStep.Wipe(new NodeId(1)));
        AnswerRequestsOf(1, 2, 3);                          // the blank disk founds another one
        Deliver(sent, to: 3);
        Expire(1, DeadlineKind.Election);
        AnswerRequestsOf(1, 3);

        Run(1, ActionKind.ReturnDisk, 0, new TraceStep.DiskReturn(new NodeId(1), 0));
        Expire(2, DeadlineKind.Discovery);
        AnswerRequestsOf(2, 1);                             // S2 is still blank, and joins the first cluster
        Expire(1, DeadlineKind.Election);
        AnswerRequestsOf(1, 2);

        Assert.Equal(("One cluster", "S1 leads a second cluster"), new Trace(Options, toSeq(steps)).Replay());
    }

    private void Expire(int node, DeadlineKind deadline) =>
        Run(node, ActionKind.ExpireDeadline, (int)deadline, new TraceStep.DeadlineExpiry(new NodeId((ulong)node), deadline));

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
        Run(to, (ActionKind)delay, message.Id, new TraceStep.MessageDelivery(message.Message.To, message.Message, delay, false));
    }

    private void Run(int node, ActionKind kind, int argument, TraceStep step)
    {
        var outcome = runner.GetActionResult(nodes[node - 1], kind, argument).Outcomes[0];
        (nodes[node - 1], sent) = (outcome.NodeAfter, outcome.SentMessages);
        steps.Add(step);
    }
}
