using System.Collections.Generic;
using System.Linq;
using RxRaft.Wire;

namespace RxRaft.Verification.Network;

/// <summary>A node continues a feed exactly, however its messages are cut.</summary>
public sealed class ServedFeedTests
{
    [Fact]
    public void Feed_continues_at_each_position() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var limits = world.Pick(false, true) ? Cluster.UseSmallFrames(world) : Limits.Default;
        var cluster = new Cluster(world, 1) { Limits = limits, ResultPadding = 32_719 }.Start();
        var (server, client) = (cluster.Leader, new ScriptedClient(cluster.Leader));
        var start = Read(after: null, step: 1)[0].Position;

        // A record has 49 bytes besides the padding. So the first two fill a message exactly, and the next two exceed it.
        foreach (var padding in new[] { 0, 0, 0, 1, 0, 39_000 }) cluster.Propose(1, padding);
        world.Check(Read(start, 1).Where(each => each.Values.Count > 0).ToList() is [(_, [_, _]), (_, [_]), ..], "64 KiB fit");

        // This result is longer than a message, or is lost.
        var node = new PlainNode<Padded, Padded, Padded>(server.Node);
        world.Await(node.ProposeAsync(new(Counter.HasLongResult)), 100, "The leader applies commands");
        cluster.Propose(3);
        foreach (var step in new[] { 1, world.Pick(2, 7) })
        {
            var left = Enumerable.Range(1, 10).Where(place => place % step == 0).Select(place => cluster.Order[place - 1]).ToList();
            foreach (var (position, values) in Read(start, step).Prepend((start, [])))
            {
                left.RemoveRange(0, values.Count);
                world.Check(Read(position, step).SelectMany(each => each.Values).SequenceEqual(left), "A feed continues at each position");
            }
        }

        List<(Position Position, List<long> Values)> Read(Position? after, int step)
        {
            var filter = step == 1 ? null : ScriptedClient.CreateQuery(Counter.Multiples, step);
            var request = new Request { Subscribe = new() { After = after, Filter = filter, Credit = 20 } };
            var replies = client.Send(request);
            world.Await(() => replies is [.., { Fragment.Message.CaughtUp: not null }], 1_500, "Feeds become current");
            client.Send(new Request { Id = request.Id, Cancel = new() });
            return [.. Join(replies)];
        }
    });

    [Fact]
    public void Fragments_are_full_and_feeds_do_not_mix() => Script.Play(world =>
    {
        const int Room = (64 << 10) - 128;
        var excess = world.Pick(0, 1);
        var limits = Cluster.UseSmallFrames(world);
        var cluster = new Cluster(world, 1) { Limits = limits, StatePadding = 2 * Room - 12 + excess, ResultPadding = 35_000 }.Start();
        var client = new ScriptedClient(cluster.Leader);
        var requests = Enumerable.Range(0, 2).Select(_ => new Request { Subscribe = new() { Credit = 1 } }).ToList();
        var feeds = requests.ConvertAll(request =>
        {
            var replies = client.Send(request);
            world.Run(100);
            world.Check(replies.Count == 3 + excess && replies[^1].Fragment.Message is not null, "Fragments are full, and share a credit");
            cluster.Propose(2, padding: 32_700);
            return replies;
        });

        // Both feeds are within different messages at the same time.
        client.Send([.. requests.Select(request => new Request { Id = request.Id, Credit = 20 })]);
        world.Run(200);
        for (var i = 0; i < 2; i++)
            world.Check(Join(feeds[i]).SelectMany(each => each.Values).SequenceEqual(cluster.Order[(2 * i)..]), "Feeds do not mix");

        client.Send(new() { Id = 1, Cancel = new() }, new() { Id = 1, Credit = 5 }, new() { Id = 2, Credit = 5 });
        world.Run(20);
        feeds.ForEach(replies => replies.Clear());
        cluster.Propose();
        world.Run(50);
        world.Check(feeds[0].Count == 0 && feeds[1].Count > 0, "A cancellation ends only its feed");
    });

    [Fact]
    public void Filter_that_throws_ends_only_its_feed_and_skipped_commands_cost_no_message() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var filter = new FeedFilter<Padded, Padded>("none", (_, by) => new(1 / by.Value), (_, _, _) => false)
        {
            ArgumentSerializer = Counter.Plain,
        };
        var cluster = new Cluster(world, 1) { Queries = [filter] }.Start();
        var client = new ScriptedClient(cluster.Leader);
        var (failing, quiet) = (Subscribe(0), Subscribe(1));
        world.Run(50);
        world.Check(failing is [_, { Rejected.Cause: (int)RejectionCause.QueryFailed }], "A filter that throws ends only its feed");
        var start = quiet[^1].Fragment.Message.Position;
        var resumed = Subscribe(1, start);
        world.Run(300, 30, () => cluster.Propose());
        world.Check(quiet.Concat(resumed).All(reply => reply.Fragment.Message?.Changes is null), "Skipped commands cost no message");
        var last = cluster.Leader.Node.State.Log.LastIndex.Value;
        world.Await(() => quiet[^1].Fragment.Message.Position.Index == last, 1_000, "A mark covers the skipped commands");
        resumed = Subscribe(1, start);
        world.Await(() => resumed.Count > 0, 1_100, "Feeds become current");
        world.Check(resumed[0].Fragment.Message.CaughtUp is not null, "Skipped commands cost no message");

        var foreign = Subscribe(1, new(start) { ClusterIdentity = 1 });
        world.Await(() => foreign.Any(reply => reply.Fragment.Message?.Reset == 2), 1_100, "A reset has its cause");

        List<Reply> Subscribe(long argument, Position? after = null) => client.Send(new Request
        {
            Subscribe = new() { Filter = ScriptedClient.CreateQuery(filter, argument), After = after, AcceptsReset = true, Credit = 50 },
        });
    });

    /// <summary>Returns each message, with the values of its commands.</summary>
    private static IEnumerable<(Position Position, List<long> Values)> Join(List<Reply> replies)
    {
        ReadOnlyMemory<byte> data = default;
        foreach (var fragment in replies.Select(reply => reply.Fragment))
        {
            data = (byte[])[.. data.Span, .. fragment.Data.Span];
            if (fragment.Message is not { } message) continue;

            List<long> values = [];
            for (; message.Changes is not null && !data.IsEmpty; data = data[ChangeRecord.Read(data).Length..])
            {
                var record = ChangeRecord.Read(data);
                values.Add(Counter.Plain.Deserialize(record.Command).Value);
                if (!record.IsResultLost) Counter.Plain.Deserialize(record.Result);     // throws if it is damaged
            }

            data = default;
            yield return (message.Position, values);
        }
    }
}
