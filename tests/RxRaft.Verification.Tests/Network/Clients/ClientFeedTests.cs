using System.Linq;
using System.Threading;
using static RxRaft.Verification.Network.FeedReplies;

namespace RxRaft.Verification.Network;

/// <summary>How a subscription moves between nodes, and when it accepts a reset.</summary>
public sealed class ClientFeedTests
{
    [Fact]
    public void Feed_leaves_a_silent_node_and_keeps_its_position() => Script.Play(world =>
    {
        var ((client, nodes), limit, checks) = (ScriptedNode.StartGroup(world), 1_000 + world.Plan.Silence, 0);
        client.Connection.CheckClusterIdentity<Padded>(_ => checks++);
        world.Sockets.PartialProbability = 0;       // a partial frame counts as a full link
        var feed = client.Remote.ObserveFeed(Start).Record();
        world.Run(world.Draw(50, 900));
        nodes[0].Send(new() { Fragment = new() });
        nodes[0].Send(CreateMark(6));
        nodes[2].Announce(1, 0);
        world.Await(() => nodes[1].Requests.Count == 1, limit - 20, limit + 5, "A feed leaves a node whose mark is late");
        world.Check(nodes[1].Requests[0].Subscribe is { After: { Index: 6, Term: 3 }, AcceptsReset: false }, "A feed keeps its position");
        nodes[1].Send(new() { Fragment = new() { Data = Counter.Encode(1) } });
        world.Run(2 * limit);
        world.Check(nodes[0].Cancelled.Count == 1 && nodes[1].Cancelled.Count == 0, "A message may take any time");
        nodes[1].Lines[0].Socket.Dispose();
        world.Await(() => nodes[2].Requests.Count == 1, world.Plan.RoundTrip, "A feed leaves a lost node at once");
        nodes[2].Send(CreateReset(ResetCause.Upgrade));
        world.Check(feed.Items is [_, FeedItem<Padded>.Reset] && checks == 2, "An incomplete message is dropped");
        nodes[2].Send(new() { Retry = "" });
        world.Check(nodes[0].Requests.Count == 2, "After a message, a new round begins");
        nodes[0].Announce(2, 1);
        world.Check(nodes[0].Requests.Count == 3, "On a new route, a new round begins");
        feed.Unsubscribe();
        world.Run(2 * limit);
        world.Check(nodes[0].Cancelled.Count == 3 && world.Tap.Subscriptions == 5, "No subscription leaks");
    });

    [Fact]
    public void Slow_subscriber_keeps_its_node_and_its_unread_messages() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        using var cancellation = new CancellationTokenSource();
        var items = client.Remote.Client.ReadFeedAsync(Start, cancellationToken: cancellation.Token).GetAsyncEnumerator();
        var next = items.MoveNextAsync().AsTask();
        world.Run(50);
        for (var i = 1; i <= 8; i++)
        {
            nodes[0].Send(CreateMark(6));
            world.Check(next.IsCompleted && nodes[0].Granted == i / 2 * 2, "Credit returns for the messages that were read");
            if (i < 8) next = items.MoveNextAsync().AsTask();
        }

        nodes[0].Send(CreateMark(7));
        nodes[0].Send(CreateReset(ResetCause.Upgrade));
        world.Run(2_500 + 2 * world.Plan.Silence);
        world.Check(nodes[0] is { Granted: 8, Cancelled: [], Requests: [{ Subscribe.Credit: 4 }] }, "A slow subscriber keeps its node");
        nodes[1].Announce(2, 2);
        world.Check(nodes[1].Requests.Count == 0, "A subscriber with unread messages gets no more");
        world.Await(items.MoveNextAsync().AsTask(), 1, "Unread messages stay");
        world.Check(items.Current is FeedItem<Padded>.Reset, "A mark that has waited is skipped");
        world.Await(() => nodes[1].Requests.Count == 1, world.Plan.RoundTrip, "A feed continues when all is read");
        if (world.Pick(false, true))
        {
            nodes[1].Send(CreateMark(9));
            nodes[1].Send(ScriptedNode.CreateRefusal(RejectionCause.QueryFailed));
            world.Await(items.MoveNextAsync().AsTask(), 1, "A failure comes after the last message");
            world.Check(items.MoveNextAsync().AsTask().GetError().IsRejection(RejectionCause.QueryFailed), "A rejection ends a feed");
            return;
        }

        next = items.MoveNextAsync().AsTask();
        cancellation.Cancel();
        world.Await(() => next.IsCanceled && nodes[1].Cancelled.Count == 1, world.Plan.RoundTrip, "Cancellation ends a feed");
    });

    [Fact]
    public void Reset_comes_only_if_no_node_has_the_commands() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        foreach (var node in nodes)
        {
            node.Answer = request => request.Subscribe.AcceptsReset ? CreateReset(ResetCause.TooOld) : new() { ResetRequired = 1 };
            node.Status.Members[(ulong)node.Number] = $"{node.Address}";
        }

        var feed = client.Remote.ObserveFeed(Start).Record();
        world.Await(() => feed.Items.Count == 1, 4 * world.Plan.RoundTrip, "A reset comes if no node has the commands");
        world.Check(nodes.Select(node => node.Requests.Count).SequenceEqual([2, 1, 1]), "All nodes are asked before the best one resets");
        feed.Unsubscribe();
        feed = client.Remote.ObserveFeed(Start, allowReset: false).Record();
        world.Await(() => feed.Error.IsRejection(RejectionCause.ResetRequired), 100, "A subscriber may refuse resets");
        world.Check(nodes[0].Requests.Count == 3, "A refused state is not sent");
        _ = new ScriptedNode(world, 4) { IsMute = true };
        var patient = new CounterClient(world, 21, [1, 4]);
        feed = patient.Remote.ObserveFeed(Start).Record();
        world.Await(() => feed.Items.Count == 1, 5_000, 5_300, "A reset waits for the first attempt at each address");
        patient.Stop();
        System.Array.ForEach(nodes, node => node.Announce(1, 0));
        feed = client.Remote.ObserveFeed(Start).Record();
        world.Run(2_000);
        world.Check(feed.Items.Count == 0, "There is no reset without a leader");
        world.CheckRange(nodes[2].Requests.Count - 2, 10, 21, "Rounds back off");
        nodes[0].Announce(1, 1);
        world.Await(() => feed.Items.Count == 1, 4 * world.Plan.RoundTrip, "A new route ends a backoff");
        nodes[0].Answer = _ => CreateReset(ResetCause.Start);
        feed = client.Remote.ObserveFeed(allowReset: false).Record();
        world.Run(50);
        nodes[0].Send(CreateReset(ResetCause.Upgrade));
        world.Check(feed.Items.Count == 1 && feed.Error.IsRejection(RejectionCause.ResetRequired), "Only the first state is no reset");
    });

    [Fact]
    public void Only_a_new_feed_fails_if_all_nodes_are_full() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        var full = ScriptedNode.CreateRefusal(RejectionCause.TooManySubscribers);
        System.Array.ForEach(nodes, node => node.Answer = _ => full);
        var feed = client.Remote.ObserveFeed(Start).Record();
        world.Await(() => feed.Error.IsRejection(RejectionCause.TooManySubscribers), 50, "A new feed fails if all nodes are full");
        _ = new ScriptedNode(world, 4) { IsMute = true };
        var early = new CounterClient(world, 21, [1, 4]).Remote.ObserveFeed(Start).Record();
        nodes[2].Answer = _ => new() { Retry = "" };
        feed = client.Remote.ObserveFeed(Start).Record();
        world.Run(800);
        nodes[2].Answer = _ => CreateMark(6);
        world.Await(() => feed.Items.Count == 1, 300, "A feed finds the node that has room");
        nodes[2].Answer = _ => full;
        var asked = nodes[2].Requests.Count;
        nodes[2].Send(full);
        world.Await(() => nodes[2].Requests.Count > asked, 10 + 5 * world.Plan.RoundTrip, "A message ends the backoff");
        world.Run(500);
        world.Check(feed.Error is null && early.Error is null, "A feed waits for room if it was served, or a node is missing");
        client.Process.Shortage = "no thread is left";
        feed = client.Remote.ObserveFeed().Record();
        world.Await(() => feed.Error.IsRejection(RejectionCause.TooManySubscribers), 0.1, "A process at its limit takes no subscriber");
    });
}
