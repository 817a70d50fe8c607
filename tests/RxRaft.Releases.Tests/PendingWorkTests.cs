using System.Collections.Concurrent;
using RxRaft.Hosting;

namespace RxRaft.Releases;

/// <summary>A node finishes what an earlier release has begun.</summary>
public sealed class PendingWorkTests
{
    [Theory]
    [MemberData(nameof(Stored.Clusters), MemberType = typeof(Stored))]
    public async Task Stream_continues_after_its_last_command(string version, string cluster)
    {
        using var copy = ClusterCopy.Create(version, cluster);
        await using var node = await copy.OpenAsync();
        var position = (int)copy.Values["Stream"]!;
        var lines = AsyncEnumerable.Range(0, position + 2)
            .Select(line => line < position ? ShopHistory.CreateLine(line) : new Put($"line {line}", "today"));

        await node.Shop.ProposeResumable<string?>(ShopHistory.Stream, applied => lines.Skip((int)applied)).CountAsync();

        var values = await node.Shop.ReadAsync(Shop.AllValues);
        Assert.Equal([$"line {position}", $"line {position + 1}"], values.Keys.Where(key => values[key] == "today"));
    }

    [Theory]
    [MemberData(nameof(Stored.Clusters), MemberType = typeof(Stored))]
    public async Task Due_timers_fire_on_both_clocks(string version, string cluster)
    {
        using var copy = ClusterCopy.Create(version, cluster);
        var rounds = Enumerable.Range(1, ShopHistory.Rounds).ToList();
        var shop = new Shop(copy.Options.Shop.MaxFeatureLevel);

        await using var node = await copy.OpenAsync(copy.Options with { Shop = shop });
        await WaitUntil(async () => (await FindOrdersAsync(OrderStatus.Expired)).Count >= rounds.Count);
        await WaitUntil(async () => (await FindOrdersAsync(OrderStatus.Shipped)).Count >= rounds.Count);

        Assert.Equal(rounds.Select(ShopHistory.GetExpiringOrder), await FindOrdersAsync(OrderStatus.Expired));
        Assert.Equal(rounds.Select(ShopHistory.GetShippingOrder), await FindOrdersAsync(OrderStatus.Shipped));

        async Task<List<Guid>> FindOrdersAsync(OrderStatus status)
        {
            var state = await node.Shop.ReadStateAsync();
            return [.. state.Orders.Values.Where(order => order.Status == status).Select(order => order.Id).Order()];
        }
    }

    [Theory]
    [MemberData(nameof(Stored.Clusters), MemberType = typeof(Stored))]
    public async Task Outbox_delivers_its_items_with_their_old_keys(string version, string cluster)
    {
        using var copy = ClusterCopy.Create(version, cluster);
        var pending = copy.Values["Shop"]!["Receipts"]!["Items"]!.AsArray();
        var delivered = new ConcurrentDictionary<string, OutboxItem<Receipt>>();

        await using var node = await copy.OpenAsync(copy.Options with { Deliver = item => delivered[item.Key] = item });
        await WaitUntil(async () => (await node.Shop.ReadStateAsync()).Receipts.Items.IsEmpty);

        Assert.NotEmpty(pending);
        Assert.Equal(pending.Select(item => (string)item!["Key"]!).Order(), delivered.Keys.Order());
        Assert.All(pending, item => JsonAssert.HasAllValues(item, StoredValues.ToJson(delivered[(string)item!["Key"]!])));
    }

    [Theory]
    [MemberData(nameof(Stored.Versions), MemberType = typeof(Stored))]
    public async Task Learner_catches_up_and_becomes_a_voter(string version)
    {
        using var copy = ClusterCopy.Create(version, ReleaseFolder.WithSnapshot);
        await using var leader = await copy.OpenAsync();
        var address = FreePorts.GetEndPoint();
        var options = copy.Options with { DataDirectory = copy.GetPath("2"), Listen = address, Configure = ConfigureLearner };
        Assert.Equal([new NodeId(2)], leader.Node.Status.Membership.Learners);

        await using var learner = await ShopNode.StartAsync(options);
        await leader.Operations.AddLearnerAsync(learner.Node.Id, $"{address}");
        await WaitUntil(() => learner.Node.Status.AppliedIndex >= leader.Node.Status.CommitIndex);
        await leader.Operations.AddMemberAsync(learner.Node.Id);

        Assert.Equal([new(1), new NodeId(2)], leader.Node.Status.Membership.Voters);
        JsonAssert.HasAllValues(copy.Values["Shop"], StoredValues.Describe(await learner.Shop.ReadStateAsync()));
        ClusterCopy.AssertNoDataAlarm(learner);

        void ConfigureLearner(RaftOptions raft)
        {
            raft.Id = 2;
            raft.Join = true;
            raft.Peers["1"] = $"{leader.Address}";
            raft.Peers["2"] = $"{address}";
        }
    }
}
