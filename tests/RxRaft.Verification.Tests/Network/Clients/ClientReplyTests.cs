using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;
using Cause = RxRaft.Transport.ConnectionRejectionReason;
using Item = RxRaft.FeedItem<RxRaft.Verification.Network.Padded>;

namespace RxRaft.Verification.Network;

/// <summary>All that a node says reaches the caller, also if it is rare or wrong.</summary>
public sealed class ClientReplyTests
{
    [Fact]
    public void Failure_reaches_the_caller_with_its_reason() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var (client, nodes) = ScriptedNode.StartGroup(world, timeout: 300);
        var (remote, node) = (client.Remote, nodes[0]);
        client.Connection.CheckClusterIdentity<Padded>(_ => { });
        var failure = Ask(client.Propose(), new() { Failed = new() { ExceptionType = "type", Message = "why" } });
        world.Check(failure is CommandFailedException { ExceptionType: "type" } && failure.Says("why"), "A failure has its reason");
        foreach (var reply in new Reply[] { new() { ResultLost = "why" }, new() { Rejected = new() { Reason = "why" } } })
            world.Check(Ask(client.Propose(), reply).Says("why"), "A failure has its reason");
        world.Check(Ask(client.Propose(), ScriptedNode.CreateRefusal((RejectionCause)999)).IsRejection(0), "An unknown cause is 0");
        var newer = new CounterClient(world, 21, [1], version: new((_, _) => { }) { MaxLevel = 3 });
        world.Run(50);
        Ask(newer.Remote.ProposeAsync(new(Counter.NeedsLevel2)), ScriptedNode.CreateValue(1));
        world.Check(node.Requests[^1].Command is { FeatureLevel: 2, Key: null }, "A command has its level");
        world.Check(node.Requests.All(request => request.OpenSession?.IsOrdered != true), "Single commands have no order");

        Reply[] misfits =
            [new() { Session = new() }, new() { AppliedCount = 1 }, new() { SessionExpired = new() }, new() { ResultLost = "" }];
        world.Check(misfits.All(reply => Ask(remote.ReadStateAsync(), reply).Says("does not know")), "A reply must fit its request");
        world.Check(
            Ask(remote.Client.ForgetStreamAsync("a"), ScriptedNode.CreateValue(1)).Says("does not know"), "A reply must fit its request");

        foreach (var reply in new Reply[] { new() { Retry = "why" }, new() { Unknown = "why" } })
        {
            // The deadline comes in the backoff after the reply.
            node.Answer = _ => null;
            var call = remote.ReadStateAsync();
            world.Run(298 - world.Plan.Latency);
            node.Send(reply);
            world.Await(() => call.GetError().Says("why"), 3, "A timeout names its cause");
        }

        failure = Ask(remote.ReadStateAsync(), reply: null);
        world.Check(failure.Says("has not answered") && !failure.Says("10.0.0"), "A timeout names no former cause");

        var foreign = new IOException("The identity is meant to be wrong");
        client.Connection.CheckClusterIdentity<Padded>(identity => throw (identity.Value == ScriptedNode.Identity ? foreign : new()));
        world.Check(Ask(remote.ReadStateAsync(), ScriptedNode.CreateValue(1)) == foreign, "A check of the identity fails a call");
        node.Answer = request => request.Subscribe is null ? ScriptedNode.CreateValue(1) : FeedReplies.CreateMark(1);
        var (values, feed) = (remote.States.Record(), remote.ObserveFeed().Record());
        world.Await(() => values.Error == foreign && feed.Error == foreign, 20, "A check of the identity fails a subscription");

        node.Lines[0].Send([.. BitConverter.GetBytes(8_181L), 61, 0, 0, 0]);
        world.Await(() => node.Lines[0].HasEnded, world.Plan.RoundTrip, "A client takes no frame that is too long");

        Exception? Ask(Task call, Reply? reply)
        {
            node.Answer = request => ScriptedNode.OpenSession(request) ?? reply;
            world.Await(() => call.IsCompleted, reply is null ? 305 : 50, "A call ends");
            return call.GetError();
        }
    });

    [Fact]
    public void Repeated_request_keeps_its_deadline_and_doubles_its_backoffs() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world, timeout: 300);
        var older = client.Remote.ReadStateAsync();
        world.Run(100);
        nodes[0].Announce(1, 0);
        nodes[0].Announce(1, 1);
        var younger = client.Remote.ReadStateAsync();
        var left = 196 - 2 * world.Plan.RoundTrip;
        world.Await(older.HasTimedOut, left - 1, left + 3, "A repeated request keeps its deadline");
        world.Await(younger.HasTimedOut, 297 - left, 303 - left, "A request ends at RequestTimeout");

        // The first deadline passes while the second request backs off, which then returns behind the third one.
        _ = client.Remote.ReadStateAsync();
        world.Run(100);
        older = client.Remote.ReadStateAsync();
        world.Run(198 - world.Plan.Latency);
        _ = client.Remote.ReadStateAsync();
        nodes[0].Send(new() { Retry = "" });
        world.Await(older.HasTimedOut, 95, 103, "A repeated request keeps its deadline");

        // This route is old, so it does not shorten the backoffs.
        nodes[0].Answer = _ => new() { Retry = "" };
        CheckBackoffs(() => client.Remote.ReadStateAsync());
        world.Run(300);
        CheckBackoffs(() => client.Remote.States.Record());

        void CheckBackoffs(Action start)
        {
            var (requests, trip) = (nodes[0].Requests, 2 * world.Plan.Latency);
            requests.Clear();
            start();
            world.Await(() => requests.Count == 1, 10, "A request is sent at once");
            for (var (count, backoff) = (2, 10); count < 6; (count, backoff) = (count + 1, 2 * backoff))
                world.Await(() => requests.Count == count, trip + backoff / 2, trip + backoff + 0.1, "Backoffs double from 10 ms");
        }
    });

    [Fact]
    public void Unreadable_item_ends_a_feed_but_an_unreadable_result_does_not() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var (client, nodes) = ScriptedNode.StartGroup(world);
        var (state, unknown, good) = (FeedReplies.CreateReset(ResetCause.Start), FeedReplies.CreateMark(1), Counter.Encode(4));
        state.Fragment.Data = ByteString.Empty;
        unknown.Fragment.Message.ClearKind();
        world.Check(Read(state).Error.IsRejection(RejectionCause.QueryFailed), "An unreadable state ends a feed");
        world.Check(Read(unknown).Error.Says("does not know"), "An unknown item ends a feed");
        world.Check(Read(CreateChange(ByteString.Empty, good)).Error.IsRejection(RejectionCause.QueryFailed), "A feed skips no command");
        world.Check(nodes[0].Cancelled.Count == 3, "No subscription leaks");
        var feed = Read(CreateChange(good, ByteString.Empty));
        world.Check(
            feed.Items is [Item.Applied { HasResult: false, Command: Plain<Padded>({ Value: 4 }) }], "An unreadable result is missing");
        world.Check(feed.Items[0].Position == FeedReplies.Start with { Index = new(7) }, "Each command has its own position");
        var (second, third) = (Read(CreateChange(good, good)), Read(CreateChange(good, good)));
        world.Check(second.Items is [Item.Applied { HasResult: true }], "A single subscription keeps no items");
        world.Check(ReferenceEquals(second.Items[0], third.Items[0]), "Subscriptions share their items");

        Recorder<Item> Read(Reply reply)
        {
            nodes[0].Answer = _ => reply;
            var items = client.Remote.ObserveFeed().Record();
            world.Run(30);
            return items;
        }
    });

    [Fact]
    public void Neither_a_late_reader_nor_a_full_link_is_a_silence_of_the_feed() => Script.Play(world =>
    {
        world.Sockets.PartialProbability = 0;
        var ((client, nodes), limit) = (ScriptedNode.StartGroup(world), 1_000 + world.Plan.Silence);
        using var cancellation = new CancellationTokenSource();
        var items = client.Remote.Client.ReadFeedAsync(FeedReplies.Start).GetAsyncEnumerator(cancellation.Token);
        _ = items.MoveNextAsync().AsTask();
        world.Await(() => nodes[1].Requests.Count == 1, limit, limit + 5, "A feed leaves a node that never answers");
        foreach (var index in new ulong[] { 5, 6, 7 })
        {
            nodes[1].Send(FeedReplies.CreateMark(index));
            world.Run(30);
        }

        nodes[1].Send(CreateChange(Counter.Encode(1), Counter.Encode(1)));
        world.Run(945);
        world.Check(Read() is Item.CaughtUp { Position.Index.Value: 7 }, "A mark is valid for a second");
        world.Run(world.Draw(200, 3_000));
        world.Check(Read() is Item.Applied, "Unread messages stay");
        world.Await(() => nodes[0].Requests.Count == 2, limit, limit + 5, "Silence counts from the last read");
        world.Check(nodes[0].Requests[1].Subscribe.After.Index == 8, "A feed continues after its last message");

        // Another reply fills the link.
        var frame = FrameParser.Encode((Proto.Kind)99, new byte[50]);
        foreach (var part in frame.Chunk(2))
        {
            nodes[0].IsMute = true;
            nodes[0].Lines[0].Send(part);
            world.Run(limit / 20);
        }

        nodes[0].IsMute = false;
        world.Check(nodes[0].Cancelled.Count == 1, "A full link keeps its subscription");
        for (var i = 0; i < 2; i++) nodes[0].Send(FeedReplies.CreateMark(9));
        nodes[0].Send(ScriptedNode.CreateRefusal(RejectionCause.QueryFailed));
        world.Check(nodes[0].Cancelled.Count == 2, "A failed feed frees its slot at once");
        Read();
        cancellation.Cancel();
        var last = items.MoveNextAsync().AsTask();
        world.Await(() => last.IsCanceled, 1, "Nothing is delivered after a cancellation");

        Item? Read() => world.Await(items.MoveNextAsync().AsTask(), 1, "Unread messages stay") ? items.Current : null;
    });

    [Fact]
    public void Best_node_that_offers_a_reset_sends_it() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        nodes[0].Answer = _ => ScriptedNode.CreateRefusal(RejectionCause.TooManySubscribers);
        nodes[1].Answer = _ => new() { ResetRequired = 1 };
        nodes[2].Answer = request => request.Subscribe.AcceptsReset ? null : new() { ResetRequired = 2 };
        nodes[1].Announce(1, 0);
        var feed = client.Remote.ObserveFeed(FeedReplies.Start, allowReset: false).Record();
        world.Await(() => feed.Error.Says("history"), 50, "The best node that offers a reset names its cause");
        client.Remote.ObserveFeed(FeedReplies.Start).Record();
        world.Run(50);
        world.Check(nodes[2].Requests[^1].Subscribe.AcceptsReset, "The best node that offers a reset sends it");
        nodes[0].Answer = _ => null;
        nodes[2].Send(new() { Retry = "" });
        world.Check(nodes[0].Requests is [_, _, { Subscribe.AcceptsReset: false }], "After a failed reset, a new round begins");

        client.Remote.States.Record();
        world.Run(20);
        nodes[1].Announce(1, 1);
        nodes[2].Lines[0].Socket.Dispose();
        world.Run(50);
        world.Check(nodes[0].Requests.Count == 4, "Changes of other nodes disturb no subscription");

        _ = new ScriptedNode(world, 4) { IsMute = true };
        nodes[1].Answer = _ => new() { Retry = "" };
        nodes[1].Requests.Clear();
        var second = new CounterClient(world, 21, [2, 4]);
        world.Await(() => second.Node == 2, 1_100, "A new client waits for a majority of its addresses only for a second");
        second.Remote.ObserveFeed().Record();
        world.Await(() => nodes[1].Requests.Count == 3, 1_000, "Only a reset waits for a missing node");
    });

    [Fact]
    public void Each_new_problem_is_reported_while_subscriptions_wait() => Script.Play(world =>
    {
        var client = new CounterClient(world, 20, [1, 1]);
        var feed = client.Remote.ObserveFeed().Record();
        world.Run(100);
        var node = new ScriptedNode(world, 1) { Rejection = Cause.NodeStarting };
        world.Await(() => client.Changes.Count == 2, 400, "Another problem is reported");
        node.Rejection = null;
        world.Await(() => node.Requests.Count == 1, 1_000, "A feed begins with the first connection");
        world.Run(2_100);
        world.Check(client.SocketCount == 1 && client.Changes.All(change => change.Address == $"{node.Address}"), "An address has a link");
        node.Rejection = Cause.NodeStarting;
        client.Attempts.Clear();
        node.Lines[0].Socket.Dispose();
        world.Await(() => client.Attempts.Count == 2, 20 + 3 * world.Plan.RoundTrip, "A lasting link ends the backoff");
        world.Check(feed.Error is null, "Subscriptions wait while a node may still serve");
    });

    /// <summary>Written from client.proto: the command at index 7, in a message that goes to index 8.</summary>
    private static Reply CreateChange(ByteString command, ByteString result)
    {
        var reply = FeedReplies.CreateMark(8);
        byte[] header = [.. BitConverter.GetBytes(7L), .. BitConverter.GetBytes(command.Length), .. BitConverter.GetBytes(result.Length)];
        reply.Fragment.Message.Changes = new();
        reply.Fragment.Data = ByteString.CopyFrom([.. header, 0, .. BitConverter.GetBytes(0L), .. command, .. result]);
        return reply;
    }
}
