using Microsoft.Extensions.DependencyInjection;
using RxRaft.DistributedLock;

namespace RxRaft.Releases;

/// <summary>A node starts on the data directory of an earlier release, and has all its data.</summary>
public sealed class DataDirectoryTests
{
    [Theory]
    [MemberData(nameof(Stored.Clusters), MemberType = typeof(Stored))]
    public async Task Node_reads_every_value_as_the_release_did(string version, string cluster)
    {
        using var copy = ClusterCopy.Create(version, cluster);
        await using var node = await copy.OpenAsync();

        JsonAssert.HasAllValues(copy.Values, await StoredValues.ReadAsync(node));
        ClusterCopy.AssertNoDataAlarm(node);
    }

    [Theory]
    [MemberData(nameof(Stored.Clusters), MemberType = typeof(Stored))]
    public async Task Values_survive_a_new_snapshot_and_a_restart(string version, string cluster)
    {
        using var copy = ClusterCopy.Create(version, cluster);
        await using (var first = await copy.OpenAsync()) await first.Operations.TakeSnapshotAsync();

        await using var node = await copy.OpenAsync();

        JsonAssert.HasAllValues(copy.Values, await StoredValues.ReadAsync(node));
    }

    [Theory]
    [MemberData(nameof(Stored.Clusters), MemberType = typeof(Stored))]
    public async Task Node_compares_its_replay_with_the_digest_of_the_release(string version, string cluster)
    {
        using var copy = ClusterCopy.Create(version, cluster);

        await using var node = await ShopNode.StartAsync(copy.Options with { Tickets = new TicketsWithChangedRule() });

        await WaitUntil(() => node.Node.Status.Alarms.Any(alarm => alarm.Kind == AlarmKind.ApplyStopped));
        var stopped = node.Node.Status.Alarms.First(alarm => alarm.Kind == AlarmKind.ApplyStopped);
        Assert.Contains("tickets", stopped.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Stored.Clusters), MemberType = typeof(Stored))]
    public async Task Repeated_key_gives_the_first_result_and_applies_nothing(string version, string cluster)
    {
        using var copy = ClusterCopy.Create(version, cluster);
        await using var node = await copy.OpenAsync();

        for (var round = 1; round <= ShopHistory.Rounds; round++)
            JsonAssert.HasAllValues(copy.Values["Keys"]![round - 1], StoredValues.ToJson(await ShopHistory.ProposeKeyedAsync(node, round)));

        JsonAssert.HasAllValues(copy.Values["Tickets"], StoredValues.ToJson(await node.Tickets.ReadStateAsync()));
    }

    [Theory]
    [MemberData(nameof(Stored.Clusters), MemberType = typeof(Stored))]
    public async Task Held_lock_stays_held_and_a_new_lock_gets_a_higher_token(string version, string cluster)
    {
        using var copy = ClusterCopy.Create(version, cluster);
        await using var node = await copy.OpenAsync();
        var locks = node.Services.GetRequiredService<RaftLockProvider>();

        await using var held = await locks.CreateLock(CoordinationHistory.GetHeldLock(round: 1)).TryAcquireAsync();
        await using var free = await locks.CreateLock("free").AcquireAsync();

        Assert.Null(held);
        Assert.True(free.FencingToken > copy.Values["Locks"]!.AsArray().Max(request => (long)request!["Token"]!));
    }

    [Theory]
    [MemberData(nameof(Stored.Versions), MemberType = typeof(Stored))]
    public async Task Next_feature_level_migrates_the_state(string version)
    {
        using var copy = ClusterCopy.Create(version, ReleaseFolder.WithoutSnapshot);
        var paidOrders = copy.Values["Shop"]!["Orders"]!.AsArray().Where(order => order!["Payment"] is not null);

        await using var node = await copy.OpenAsync(copy.Options with { Shop = new(maxFeatureLevel: 2) });
        await WaitUntil(async () => (await node.Shop.ReadStateAsync()).Revenue != 0);

        Assert.Equal(paidOrders.Sum(order => (decimal)order!["Price"]!), (await node.Shop.ReadStateAsync()).Revenue);
    }

    private sealed class TicketsWithChangedRule : Tickets
    {
        public override (TicketCounter State, TResult Result) Apply<TResult>(
            TicketCounter state, ICommand<TicketCounter, TResult> command, ApplyContext context) =>
            base.Apply(new(state.Next + 1), command, context);
    }
}
