using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>A shipped client and a node on a link that is full.</summary>
public sealed class SlowClientTests
{
    [Fact]
    public void Full_link_keeps_its_connection_and_its_subscription() => Script.Play(world =>
    {
        world.UsesTls = world.Plan.PrefersTls;
        var bytes = 20 * (int)(2_000 + 1.5 * world.Plan.Silence);
        var cluster = new Cluster(world, 1) { StatePadding = world.Pick(0, bytes) }.Start();
        var client = new CounterClient(world, 20, [1]);
        client.PathTo(cluster.Leader).BytesPerSecond = cluster.Leader.PathTo(client).BytesPerSecond = 20_000;
        var (feed, limit) = (new FeedAudit(cluster, client), bytes / 20 + 500);
        world.Await(() => feed.IsCurrent, limit, "A long state arrives");
        var call = client.Propose(bytes);
        world.Await(() => cluster.Order.Count == 1, limit, "A long request arrives");
        world.Await(() => feed.IsCurrent && call.IsCompletedSuccessfully, limit, "A long command arrives in the feed");
        world.Check(client.Changes.Count == 1 && world.Tap.Subscriptions == 1, "A full link keeps its connection and its subscription");
    });

    [Fact]
    public void Full_lane_delays_another_by_one_batch() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1) { StatePadding = 33_000 }.Start();
        var client = new CounterClient(world, 20, [1]);
        var feeds = Enumerable.Range(0, 12).Select(_ => new FeedAudit(cluster, client)).ToList();
        var (first, second) = (client.Remote.ObserveFeed().Record(), client.Remote.ObserveFeed().Record());
        world.Run(300);
        world.Await(client.Propose(), 500, "A command completes");
        world.Await(() => feeds.All(feed => feed.IsCurrent), 500, "Feeds become current");
        world.Run(20);
        var items = first.Items.Concat(second.Items).OfType<FeedItem<Padded>.Applied>().ToList();
        world.Check(items is [var one, var other] && ReferenceEquals(one, other), "Subscriptions share their items");
        first.Unsubscribe();
        second.Unsubscribe();
        world.Sockets.BufferBytes = 16_000;
        cluster.Leader.PathTo(client).BytesPerSecond = 1_000_000;
        cluster.Propose(3, padding: 33_000);
        CheckQuick(client.Propose());
        CheckQuick(client.Remote.ReadAsync(Counter.Divided.For(new(1))));
        var values = client.Remote.Observe(Counter.Divided.For(new(1))).Record();
        world.Await(() => values.Items.Count > 0, 130, "A full lane delays another by one batch");
        world.Await(() => feeds.All(feed => feed.IsCurrent), 1_500, "Feeds become current");
        for (var i = 0; i < 16; i++) _ = client.Remote.ReadStateAsync();
        world.Run(20);
        CheckQuick(client.Propose());

        void CheckQuick(Task<Padded> call) => world.Await(call, 130, "A full lane delays another by one batch");
    });
}
