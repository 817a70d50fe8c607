using System.Linq;
using System.Reactive.Linq;
using System.Text.Json.Serialization;
using System.Threading;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;
using Item = RxRaft.FeedItem<RxRaft.Verification.Network.Padded>;

namespace RxRaft.Verification.Network;

/// <summary>Each parameter of each method of a client has its effect.</summary>
public sealed class ClientArgumentTests
{
    [Fact]
    public void Each_overload_of_the_feed_passes_its_arguments_on() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        var (remote, node, filter, argument) = (client.Remote, nodes[0], Counter.Multiples, new Padded(3));
        foreach (var allows in new[] { true, false })
        {
            Check(remote.ObserveFeed(FeedReplies.Start, allows).Record(), isFiltered: false, FeedReplies.Start, allows);
            Check(remote.Client.ReadFeedAsync(FeedReplies.Start, allows).Record(), isFiltered: false, FeedReplies.Start, allows);
            Check(
                remote.Client.ObserveFeed(filter.For(argument), FeedReplies.Start, allows).Record(),
                isFiltered: true, FeedReplies.Start, allows);
            Check(remote.Client.ReadFeedAsync(filter.For(argument), FeedReplies.Start, allows).Record(), true, FeedReplies.Start, allows);
        }

        Check(remote.ObserveFeed().Record(), isFiltered: false);
        Check(remote.Client.ReadFeedAsync().Record(), isFiltered: false);
        Check(remote.Client.ObserveFeed(filter.For(argument)).Record(), isFiltered: true);
        Check(remote.Client.ReadFeedAsync(filter.For(argument)).Record(), isFiltered: true);

        var open = remote.Client.ReadFeedAsync().Record();
        client.Stop();
        world.Check(open.IsCompleted, "Disposal completes subscriptions");

        void Check(Recorder<Item> feed, bool isFiltered, FeedPosition? after = null, bool allowsReset = true)
        {
            world.Run(20);
            var (sent, cause) = (node.Requests[^1], world.Pick(ResetCause.TooOld, ResetCause.OtherHistory, ResetCause.Upgrade));
            var expected = new Subscription { Credit = 4, Filter = isFiltered ? ScriptedClient.CreateQuery(filter, 3) : null };
            if (after is not null) expected.After = new() { ClusterIdentity = ScriptedNode.Identity, Term = 3, Index = 5 };
            world.Check(expected.Equals(sent.Subscribe), "A subscription has its arguments");

            node.Send(FeedReplies.CreateReset(cause));
            var reset = new Item.Reset { Position = FeedReplies.Start with { Index = new(9) }, State = new(9), Cause = cause };
            var isRefused = feed.Items.Count == 0 && feed.Error.Says(Item.Reset.CreateError(after, cause).Message);
            world.Check(allowsReset ? feed.Items.SequenceEqual([reset]) : isRefused, "allowReset decides about a reset");
            feed.Unsubscribe();
            world.Await(() => node.Cancelled.Contains(sent.Id), world.Plan.RoundTrip, "No subscription leaks");
        }
    });

    [Fact]
    public void Each_call_has_a_token_and_a_deadline() => Script.Play(world =>
    {
        foreach (var (hasSessions, cancels) in new[] { (false, false), (false, true), (true, false), (true, true) })
        {
            var node = new ScriptedNode(world, (int)world.NextNumber());
            node.Answer = request => hasSessions ? ScriptedNode.OpenSession(request) : null;
            var remote = new CounterClient(world, 20, [node.Number], timeout: 300).Remote;
            using var cancellation = new CancellationTokenSource();
            var token = cancellation.Token;
            world.Run(50);
            var feed = remote.Client.ReadFeedAsync(Counter.Multiples.For(new(1)), cancellationToken: token).Record();
            Task[] calls =
            [
                remote.ProposeAsync(new(1), token), remote.ProposeAsync(new(1), "key", token),
                remote.Client.ForgetStreamAsync("import", token),
                remote.ReadAsync(Counter.Divided.For(new(1)), token), remote.Client.ReadStaleAsync(Counter.Divided.For(new(1)), token),
            ];
            world.Run(cancels ? 100 : 299);
            world.Check(!calls.Any(call => call.IsCompleted), "A request waits for its reply");
            if (cancels) cancellation.Cancel();
            world.Await(() => calls.All(call => cancels ? call.IsCanceled : call.IsFaulted), 15, "A call has a token and a deadline");
            world.Await(() => feed.Error is OperationCanceledException == cancels, 1, "Cancellation ends a feed");
        }
    });

    [Fact]
    public void Query_passes_its_arguments_on() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var (client, nodes) = ScriptedNode.StartGroup(world);
        var (remote, node, query) = (client.Remote, nodes[0], ScriptedClient.CreateQuery(Counter.Divided, 3));
        node.Answer = _ => ScriptedNode.CreateValue(5);
        var stale = world.Await(remote.Client.ReadStaleAsync(Counter.Divided.For(new(3))), 20, "A query is answered");
        world.Check(stale is ({ Value: 6 }, { Value: 5 }) && query.Equals(node.Requests[^1].ReadStale), "A query has its arguments");
        var values = remote.Observe(Counter.Divided.For(new(3))).Record();
        world.Run(20);
        foreach (var value in new[] { 6, 5 }) node.Send(ScriptedNode.CreateValue(value));
        world.Check(values.Items.Count == 3 && query.Equals(node.Requests[^1].Observe), "An earlier value may return");
        values.Unsubscribe();
        world.Run(20);
        world.Check(node.Cancelled.SequenceEqual([node.Requests[^1].Id]), "No observation leaks");
    });

    [Fact]
    public void Request_may_fill_a_frame_exactly() => Script.Play(world =>
    {
        var (client, nodes) = ScriptedNode.StartGroup(world);
        var (remote, node) = (client.Remote, nodes[0]);
        node.Answer = _ => ScriptedNode.CreateValue(5);
        var sizes = Enumerable.Range(8_135, 24).Select(padding => remote.ReadAsync(Counter.Divided.For(new(1, padding)))).ToList();
        world.Await(() => sizes.All(call => call.IsCompleted), 200, "A query is answered");
        world.Check(node.Lines[0].Frames.Max(frame => frame.Length) == 8_192, "A request may fill a frame exactly");
    });

    [Fact]
    public void Client_skips_unknown_members() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var (client, nodes) = ScriptedNode.StartGroup(world);
        var (remote, node) = (client.Remote, nodes[0]);
        node.Answer = _ => new() { Value = new() { Value_ = ByteString.CopyFromUtf8("""{"Number":1,"Newer":2}""") } };
        world.Await(remote.ReadAsync(JsonQueries.Plain.For(1)), 20, "A client skips unknown members");
        world.Await(remote.ReadAsync(JsonQueries.Strict.For(1)), 20, "A client skips unknown members");
    });

    [Fact]
    public void Wrong_arguments_are_refused() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var remote = ScriptedNode.StartGroup(world).Client.Remote;
        Action[] mistakes =
        [
            () => remote.ProposeAsync(null!), () => remote.ProposeAsync(new(1), ""), () => remote.ProposeAsync(new(1), null!),
            () => remote.ReadAsync(Counter.Divided.For(null!)), () => remote.Observe<int>(null!),
            () => remote.Client.ObserveFeed(filter: null!),
        ];
        world.Check(mistakes.All(Outcomes.Throws<ArgumentException>), "Wrong arguments are refused");
    });

    [Fact]
    public void Single_caller_writes_at_once_and_many_write_together() => Script.Play(world =>
    {
        world.Sockets.PartialProbability = 0;
        var (client, nodes) = ScriptedNode.StartGroup(world);
        nodes[0].Answer = _ => ScriptedNode.CreateValue(1);
        var values = client.Remote.States.Record();
        world.Run(20.05);       // never at the instant of a ping, whose batch the request would join
        world.Check(CountWritten(1) == 1 && CountWritten(1) == 1, "A single caller writes at once");
        values.Unsubscribe();
        world.Run(20);
        world.Check(CountWritten(2) == 1 && CountWritten(3) == 0 && CountWritten(1) == 0, "Many callers write together");
        world.Check(CountWritten(1) == 1, "A single caller writes at once");

        nodes[0].Answer = ScriptedNode.OpenSession;
        client.Remote.ProposeInOrder(Observable.Range(1, 1_030).Select(value => new Padded(value))).Record();
        world.Run(100);
        world.CheckRange(nodes[0].Requests.Count(request => request.Command is not null), 1_024, 1_024, "1,024 commands may be open");

        int CountWritten(int calls)
        {
            var before = world.Tap.CountFrames(client, Proto.Kind.ClientRequest);
            for (var i = 0; i < calls; i++) _ = client.Remote.ReadStateAsync();
            var written = world.Tap.CountFrames(client, Proto.Kind.ClientRequest) - before;
            world.Run(20.3);
            return written;
        }
    });

    private static class JsonQueries
    {
        public static readonly RaftQuery<Padded, int, Answer> Plain = new("plain", (_, number) => new(number));
        public static readonly RaftQuery<Padded, int, StrictAnswer> Strict = new("strict", (_, number) => new(number));
    }

    private sealed record Answer(int Number);

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
    private sealed record StrictAnswer(int Number);
}
