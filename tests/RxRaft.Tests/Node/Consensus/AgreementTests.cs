using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>All nodes agree on the committed commands, with 3 to 7 nodes and many seeds.</summary>
public sealed class AgreementTests
{
    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void All_nodes_apply_the_commands_of_any_node_in_the_same_order(string network) =>
        Campaign.RunEachSeed(network, (store, random) =>
        {
            store.StartAndAwaitLeader();
            for (var n = 0; n < 5; n++) store.Cluster.Await(store.Append(store.ChooseRunningNode(random), "all", $"{n} "));

            Assert.Equal("0 1 2 3 4 ", store.Cluster.Await(store.Get(store.ChooseRunningNode(random), "all")));
            store.WaitUntilCaughtUp();
        });

    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Isolated_follower_catches_up_after_it_reconnects(string network) => Campaign.RunEachSeed(network, (store, random) =>
    {
        store.StartAndAwaitLeader();
        store.Cluster.Await(store.Append(store.Leader, "all", "a"));
        var follower = store.Cluster.Nodes.Find(node => node != store.Leader).IfNone(store.Leader);
        store.Cluster.Network.IsolateNode(follower);
        for (var n = 0; n < 3; n++) store.Cluster.Await(store.Append(store.Leader, "all", "b"));
        store.Cluster.Network.ReconnectNode(follower);
        store.Cluster.Await(store.Append(follower, "all", "c"));

        Assert.Equal("abbbc", store.Cluster.Await(store.Get(store.ChooseRunningNode(random), "all")));
        store.WaitUntilCaughtUp();
    });

    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Crashed_leader_catches_up_after_its_restart(string network) => Campaign.RunEachSeed(network, (store, random) =>
    {
        store.StartAndAwaitLeader();
        store.Cluster.Await(store.Append(store.Leader, "all", "a"));
        var oldLeader = store.Leader;
        store.Cluster.PowerOff(oldLeader);
        store.Cluster.Await(store.Append(store.ChooseRunningNode(random), "all", "b"));
        store.Cluster.Restart(oldLeader);
        store.Cluster.Await(store.Append(oldLeader, "all", "c"));

        Assert.Equal("abc", store.Cluster.Await(store.Get(store.ChooseRunningNode(random), "all")));
        store.WaitUntilCaughtUp();
    });

    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Command_without_a_quorum_is_committed_once_there_is_one(string network) => Campaign.RunEachSeed(network, (store, _) =>
    {
        store.StartAndAwaitLeader();
        store.Cluster.Await(store.Append(store.Leader, "all", "a"));
        store.WaitUntilCaughtUp();
        var (leader, nodes) = (store.Leader, toSeq(store.Cluster.Nodes));
        var isolated = nodes.Filter(node => node != leader).Take(nodes.Count / 2 + nodes.Count % 2).Strict();
        isolated.Iter(store.Cluster.Network.IsolateNode);

        var request = store.Append(leader, "all", "b");
        store.RunForMilliseconds(1_500);
        Assert.False(request.IsCompleted);
        Assert.All(store.LatestStates.Values, latest => Assert.Equal("a", latest.State["all"]));

        isolated.Iter(store.Cluster.Network.ReconnectNode);
        store.Cluster.Await(request);
        Assert.Equal("ab", store.Cluster.Await(store.Get(leader, "all")));
        store.WaitUntilCaughtUp();
    });

    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Concurrent_commands_are_applied_exactly_once(string network) => Campaign.RunEachSeed(network, (store, random) =>
    {
        store.StartAndAwaitLeader();
        var requests = Enumerable.Range(0, 20).Select(n => store.Append(store.ChooseRunningNode(random), "all", $"{n:00} ")).ToArray();
        store.Cluster.Await(Task.WhenAll(requests));

        var all = store.Cluster.Await(store.Get(store.ChooseRunningNode(random), "all")).IfNone("");
        Assert.Equal(Enumerable.Range(0, 20).Select(n => $"{n:00}"), all.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order());
        store.WaitUntilCaughtUp();
    });

    [Theory]
    [MemberData(nameof(Campaign.Networks), MemberType = typeof(Campaign))]
    public void Isolated_leader_loses_its_uncommitted_commands(string network) => Campaign.RunEachSeed(network, (store, random) =>
    {
        store.StartAndAwaitLeader();
        store.Cluster.Await(store.Append(store.Leader, "all", "a"));
        var oldLeader = store.Leader;
        store.Cluster.Network.IsolateNode(oldLeader);
        using var cancellation = new CancellationTokenSource();
        var lostRequests = Enumerable.Range(0, 3).Select(_ => store.Append(oldLeader, "all", "x", cancellation.Token)).ToArray();
        store.RunForMilliseconds(1);
        cancellation.Cancel();                                          // otherwise the node proposes the commands again
        store.ExpectWithin(cluster => cluster.Leader.Exists(leader => leader != oldLeader), TimeSpan.FromSeconds(10), "other leader");
        store.Cluster.Await(store.Append(store.Leader, "all", "b"));
        store.Cluster.Network.ReconnectNode(oldLeader);
        store.Cluster.Await(store.Append(oldLeader, "all", "c"));

        Assert.Equal("abc", store.Cluster.Await(store.Get(store.ChooseRunningNode(random), "all")));
        Assert.All(lostRequests, request => Assert.True(request.IsCanceled));
        store.WaitUntilCaughtUp();
    });
}
