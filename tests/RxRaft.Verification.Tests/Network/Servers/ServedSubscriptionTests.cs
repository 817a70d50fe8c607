using System.Linq;
using RxRaft.Wire;

namespace RxRaft.Verification.Network;

/// <summary>What a node sends for observations and feeds, and when it stops.</summary>
public sealed class ServedSubscriptionTests
{
    [Fact]
    public void View_sends_all_results_and_then_only_those_that_change() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1).Start();
        var view = new View { Queries = { Array(9, 1).Select(divisor => ScriptedClient.CreateQuery(Counter.Divided, divisor)) } };
        var replies = new ScriptedClient(cluster.Leader).Send(new Request { Observe = new() { View = view } });
        world.Run(50);

        cluster.Propose();
        world.Run(50);

        Assert.Equal([[0, 1], [1]], replies.Select(reply => reply.Value.View.Results.Keys.Order().ToArray()));
    });

    [Fact]
    public void Value_is_sent_only_after_a_change_and_the_last_one_is_never_skipped() => Script.Play(world =>
    {
        var runs = 0;
        var halved = new RaftQuery<Padded, Padded>("halved", state =>
        {
            runs++;
            return new(state.Value / 2);
        })
        { ResultSerializer = Counter.Plain };
        var cluster = new Cluster(world, 1) { Queries = [halved] }.Start();
        var (client, request) = (new ScriptedClient(cluster.Leader), new Request { Observe = new() { Name = halved.Name } });
        var (values, wrong) = (client.Send(request), client.Send(new Request { Observe = new() { Name = "missing" } }));
        world.Run(50);
        for (var count = 1; count <= 6; count++)
        {
            cluster.Propose();
            world.Run(world.Plan.RoundTrip);
            world.Check(values.Count == 1 + count / 2, "A value is sent at once, and only if it has changed");
        }

        world.Check(runs <= 9 && wrong.Count == 1, "A query runs only after a change");
        (client.Line.IsReading, world.Sockets.BufferBytes) = (false, 20);
        for (var i = 0; i < 80; i++) cluster.Propose();
        (client.Line.IsReading, world.Sockets.BufferBytes) = (true, world.Plan.BufferBytes);
        world.Await(() => values[^1].Value.Value_ == Counter.Encode(43), 30, "The last value is not skipped");
        world.CheckRange(values.Count, 5, 8, "A slow client skips values");
        client.Send(new Request { Id = wrong[0].Id, Observe = new() });
        world.Await(() => wrong is [_, { Value: not null }], 50, "An observation that has ended frees its slot");
        if (world.Pick(false, true)) client.Line.Socket.Dispose();
        else client.Send(new Request { Id = request.Id, Cancel = new() });
        world.Run(50);
        runs = 0;
        cluster.Propose(2);
        world.Run(50);
        world.Check(runs == 0, "No observation leaks");
    });

    [Fact]
    public void Each_message_of_a_feed_needs_a_credit() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1) { Limits = new() { MaxFeedCommands = 32, MaxFeedSubscribers = 2 } }.Start();
        var (client, request) = (new ScriptedClient(cluster.Leader), new Request { Subscribe = new() { AcceptsReset = true } });
        var replies = client.Send(request);
        world.Check(Grant(0) == 0 && Grant(1) == 1, "A message needs a credit");
        var start = replies[^1].Fragment.Message.Position;
        world.Check(replies is [{ Fragment.Message: null }, _], "An empty fragment announces a state");
        cluster.Propose(20, padding: world.Draw(18_000, 21_000));
        world.Check(Grant(2) == 3 && Grant(1) == 4, "A message needs a credit");
        foreach (var fragment in replies.Select(reply => reply.Fragment).Where(fragment => fragment.Message?.Changes is not null))
        {
            var last = ChangeRecord.Read(fragment.Data.Memory[^ChangeRecord.Read(fragment.Data.Memory).Length..]);
            world.Check(fragment.Data.Length <= 64 << 10, "A message has at most 64 KiB of commands");
            world.Check(fragment.Message.Position.Index == last.Index.Value, "A position says how far a message goes");
        }

        world.Check(replies.Any(reply => reply.Fragment.Data.Length > 50_000), "Waiting commands share a message");
        cluster.Propose(100);
        Grant(20);
        world.Check(replies[^1].ResetRequired == 1 && replies.Count(reply => reply.HasResetRequired) == 1, "A later message is no reset");
        var foreign = new Subscription { After = new(start) { ClusterIdentity = 1 }, Credit = 1 };
        world.Check(client.Call(new() { Subscribe = foreign }).ResetRequired == 2, "A position of another history needs a reset");
        client.CheckRejected(RejectionCause.TooManySubscribers, new Request { Subscribe = new() });
        client.Send(new Request { Id = request.Id, Cancel = new() });
        replies = client.Send(request = new() { Subscribe = new() { After = start, AcceptsReset = true, Credit = 50 } });
        world.Run(2_200);
        world.CheckRange(Grant(0), 3, 5, "A current node sends a mark each second");
        client.Line.Socket.Dispose();
        client = new(cluster.Leader);
        replies = client.Send(request = new() { Subscribe = new() { Filter = ScriptedClient.CreateQuery(Counter.Multiples, 0) } });
        world.Check(Grant(9) > 0, "No subscription leaks");
        world.HasBadInput = true;
        cluster.Propose();
        world.Await(() => replies[^1].Rejected?.Cause == (int)RejectionCause.QueryFailed, 50, "A filter that throws ends only its feed");

        int Grant(uint credit)
        {
            client.Send(new Request { Id = request.Id, Credit = credit });
            world.Run(150);
            return replies.Count(reply => reply.Fragment?.Message is not null);
        }
    });

    [Fact]
    public void Slow_filter_or_query_does_not_silence_a_connection() => Script.Play(world =>
    {
        var filter = new FeedFilter<Padded, Padded>("none", (state, _) => state, (_, _, _) => Work() is null)
        {
            ArgumentSerializer = Counter.Plain,
        };
        var query = new RaftQuery<Padded, Padded>("slow", _ => Work()) { ResultSerializer = Counter.Plain };
        var cluster = new Cluster(world, 1) { Queries = [filter, query] }.Start();
        var client = new ScriptedClient(cluster.Leader);
        var request = new Request { Subscribe = new() { Filter = ScriptedClient.CreateQuery(filter, 1), Credit = 1 } };
        var replies = client.Send(request);
        world.Run(50);
        cluster.Propose(90);
        client.Send(new Request { Id = request.Id, Credit = 99 });
        world.Run(2_000);
        world.CheckRange(replies.Count(reply => reply.Fragment.Message?.Changes is not null), 2, 4, "A filter that skips reports progress");
        client.Send(new Request { Id = request.Id, Cancel = new() });
        world.Run(50);
        client.Line.Frames.Clear();
        client.Send([.. Enumerable.Range(0, 40).Select(_ => new Request { ReadStale = new() { Name = query.Name } })]);
        world.Await(() => client.Line.Frames.Any(frame => frame.Reply.Value is not null), 20, 300, "Slow replies do not hold earlier ones");
        client.Call(new() { Ping = new() }, limit: 400);
        world.Run(1_000);

        Padded Work()
        {
            world.Scheduler.Spend(20);
            return new(0);
        }
    });

    [Fact]
    public void Client_may_have_4096_subscriptions() => Script.Play(world =>
    {
        UseFastSockets(world);
        var client = new ScriptedClient(new Cluster(world, 1).Start().Leader);
        client.CheckRejected(RejectionCause.InvalidRequest, new Request { Subscribe = new() { Filter = new() } });
        var last = client.Send([.. Enumerable.Range(0, 4_096).Select(_ => new Request { Subscribe = new() })]);
        client.CheckRejected(RejectionCause.TooManySubscribers, new Request { Subscribe = new() });
        world.Check(last.Count == 0, "A client may have 4,096 subscriptions");
    });

    [Fact]
    public void Client_may_have_16_MiB_of_arguments() => Script.Play(world =>
    {
        UseFastSockets(world);
        var client = new ScriptedClient(new Cluster(world, 1).Start().Leader);
        var large = new Subscription { Filter = ScriptedClient.CreateQuery(Counter.Multiples, 1, 2_100_000), Credit = 1 };
        for (var i = 0; i < 8; i++)
            world.Check(client.Call(new() { Subscribe = large }).Rejected is null == i < 7, "A client may have 16 MiB of arguments");
        client.Send(new Request { Id = 1, Cancel = new() });
        world.Check(client.Call(new() { Subscribe = large }).Rejected is null, "A cancelled subscription frees its bytes");
    });

    [Fact]
    public void Connection_holds_about_16_MiB_of_states() => Script.Play(world =>
    {
        UseFastSockets(world);
        world.HasBadInput = true;       // an exception stops the check of a filter at a large state
        var copies = 0;
        var filter = new FeedFilter<Padded, Padded>("large", (_, _) => new(++copies, 8 << 20), (_, _, _) => true)
        {
            ArgumentSerializer = Counter.Plain,
        };
        var client = new ScriptedClient(new Cluster(world, 1) { Queries = [filter] }.Start().Leader);
        var large = new Subscription { Filter = ScriptedClient.CreateQuery(filter, 1), Credit = 1 };
        client.Line.IsReading = false;
        client.Send([.. Enumerable.Range(0, 5).Select(_ => new Request { Subscribe = large })]);
        world.Run(100);
        world.Check(copies == 2, "A connection holds about 16 MiB of states");
        client.Send(new() { Id = 1, Cancel = new() }, new() { Id = 3, Cancel = new() });
        client.Line.IsReading = true;
        world.Await(() => copies == 3, 100, "A cancelled state frees its bytes");
        world.Check(client.Line.Socket.BytesReceived < 6 << 20, "A cancelled state frees its bytes");
        world.Await(() => copies == 4, 500, "A sent state frees its bytes");
        world.Check(client.Line.Frames.All(frame => frame.Length < 257 << 10), "A state travels in small fragments");
    });

    [Fact]
    public void Sent_state_frees_its_unused_room_too() => Script.Play(world =>
    {
        UseFastSockets(world);
        var state = new Padded(1) { SpareBytes = 4 << 20 };
        var filter = new FeedFilter<Padded, Padded>("spare", (_, _) => state, (_, _, _) => true)
        {
            ArgumentSerializer = Counter.Plain,
        };
        var client = new ScriptedClient(new Cluster(world, 1) { Queries = [filter] }.Start().Leader);
        for (var i = 0; i < 6; i++)
        {
            var replies = client.Send(new Request { Subscribe = new() { Filter = ScriptedClient.CreateQuery(filter, 1), Credit = 1 } });
            world.Await(() => replies is [.., { Fragment.Message: not null }], 200, "A sent state frees its unused room, too");
        }
    });

    private static void UseFastSockets(World world) => (world.Sockets.BufferBytes, world.Sockets.PartialProbability) = (1 << 20, 0);
}
