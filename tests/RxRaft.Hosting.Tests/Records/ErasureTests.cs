using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Records;

/// <summary>The rules of an erasure, in virtual time.</summary>
public sealed class ErasureTests : IDisposable
{
    private const string Ada = "ada@example.org";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private SimulatedCluster cluster = Start(holdsLevel1: false);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Math.Min(CampaignSeeds.Count, 50))];

    private NodeId Leader => cluster.AwaitLeader();

    private NodeId Follower => cluster.Nodes.First(node => node != Leader);

    private IRaftClient<Customers> Client => cluster.GetClient<Customers>(Leader);

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Each_member_keeps_no_entry_before_the_erasure()
    {
        RegisterAndForget();

        var report = Erase(Follower);

        Assert.Equal([1UL, 2, 3], report.Finished);
        Assert.All(cluster.Nodes, node => Assert.Equal(report.Index, cluster.GetState(node).Log.Base.Index.Value));
    }

    [Fact]
    public void Key_still_prevents_a_duplicate_but_has_no_result()
    {
        RegisterAndForget();
        Erase(Leader);

        Assert.Throws<ResultLostException>(() => cluster.Await(Client.ProposeAsync(new Register(Ada), "signup-1")));
        Assert.Empty(cluster.Await(Client.ReadStateAsync()).ByAddress);
    }

    [Fact]
    public void Key_of_a_failed_command_loses_the_message()
    {
        Assert.Contains(Ada, Repeat().Message, StringComparison.Ordinal);

        Erase(Leader);

        Assert.DoesNotContain(Ada, Repeat().ToString(), StringComparison.Ordinal);

        CommandFailedException Repeat() =>
            Assert.Throws<CommandFailedException>(() => cluster.Await(Client.ProposeAsync(new Register(Ada, Register.Refused), "k")));
    }

    [Fact]
    public void Member_that_is_away_erases_at_its_return()
    {
        RegisterAndForget();
        var away = Follower;
        cluster.KillProcess(away);

        var report = Erase(Leader);
        cluster.Restart(away);
        cluster.RunFor(10 * Second);

        Assert.Equal([away.Value], report.Pending);
        var status = cluster.Await(cluster.Invoke(away, services => GetOperations(services).GetStatusAsync()));
        Assert.Equal((report.Index, report.Index), (status.ErasureIndex, status.Node.ErasedIndex));
    }

    [Fact]
    public void Change_feed_forgets_the_commands()
    {
        var start = Follow(after: null)[0].Position;
        RegisterAndForget();

        Erase(Leader);

        var items = Follow(start);
        Assert.Equal(ResetCause.TooOld, Assert.IsType<FeedItem<Customers>.Reset>(items[0]).Cause);
        Assert.Empty(items.OfType<FeedItem<Customers>.Applied>());
    }

    [Fact]
    public void Subscriber_that_has_all_commands_continues_without_a_reset()
    {
        var items = Follow(after: null);
        RegisterAndForget();
        var last = items.OfType<FeedItem<Customers>.Applied>().Last().Position;

        Erase(Leader);

        Assert.Single(items.OfType<FeedItem<Customers>.Reset>());
        Assert.Empty(Follow(last).OfType<FeedItem<Customers>.Reset>());
    }

    [Fact]
    public void Cluster_serves_during_an_erasure()
    {
        RegisterAndForget();
        var erasure = cluster.Invoke(Leader, services => GetOperations(services).EraseAsync());
        var count = 0;

        for (; !erasure.IsCompleted; cluster.RunFor(Second / 20))
            cluster.Await(cluster.GetClient<Customers>(Follower).ProposeAsync(new Register($"{++count}"), $"key-{count}"), Second);

        Assert.Empty(cluster.Await(erasure).Pending);
        Assert.Equal(count, cluster.Await(Client.ReadStateAsync()).ByAddress.Count);
    }

    [Fact]
    public void Leader_keeps_the_entries_for_a_follower_that_is_briefly_behind()
    {
        RegisterAndForget();
        var leader = Leader;
        cluster.Pause(Follower, Second / 2);

        var erasure = cluster.Invoke(leader, services => GetOperations(services).EraseAsync());
        cluster.RunFor(Second / 4);

        Assert.Equal(0UL, cluster.GetState(leader).Log.Base.Index.Value);
        Assert.Empty(cluster.Await(erasure).Pending);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Power_failures_during_erasures_lose_no_command(int seed)
    {
        var (random, count) = (new Random(seed), 0);
        foreach (var node in cluster.Nodes) cluster.SlowDownStorage(node, TimeSpan.FromMilliseconds(random.Next(1, 40)));
        for (var round = 0; round < 10; round++)
        {
            for (var i = 0; i < 3; i++) cluster.Await(Client.ProposeAsync(new Register($"{++count}"), $"key-{count}"));
            _ = cluster.Invoke(Leader, services => GetOperations(services).EraseAsync());
            var victims = cluster.Nodes.OrderBy(_ => random.Next()).Take(random.Next(1, 4)).ToList();
            foreach (var node in victims)
            {
                cluster.RunFor(TimeSpan.FromMilliseconds(random.Next(100)));
                cluster.PowerOff(node);
            }

            victims.ForEach(cluster.Restart);
            cluster.RunFor(5 * Second);
        }

        Assert.Empty(Erase(Leader).Pending);
        Assert.All(cluster.Nodes, node =>
            Assert.Equal(count, cluster.Await(cluster.GetClient<Customers>(node).ReadStateAsync()).ByAddress.Count));
    }

    [Fact]
    public void Erasure_is_refused_while_an_old_release_may_still_run()
    {
        cluster.Dispose();
        cluster = Start(holdsLevel1: true);

        var failure = Assert.Throws<RaftRequestException>(() => Erase(Leader));

        Assert.Contains("finish the upgrade", failure.Message, StringComparison.Ordinal);
    }

    private static SimulatedCluster Start(bool holdsLevel1)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) => services
            .AddRaft(node => node.Protocol = node.Protocol with { HoldUpgrades = holdsLevel1 }).AddStateMachine(new CustomerBook()));
        var started = new SimulatedCluster(options, new HistoricalScheduler(new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero))).Start();
        started.RunFor(5 * Second);
        return started;
    }

    private static RaftOperations GetOperations(IServiceProvider services) => services.GetRequiredService<RaftOperations>();

    private ErasureReport Erase(NodeId node) => cluster.Await(cluster.Invoke(node, services => GetOperations(services).EraseAsync()));

    private void RegisterAndForget()
    {
        cluster.Await(Client.ProposeAsync(new Register(Ada), "signup-1"));
        cluster.Await(Client.ProposeAsync(new Forget(Ada)));
        cluster.RunFor(Second);
    }

    /// <returns>A list that gets all later items too.</returns>
    private List<FeedItem<Customers>> Follow(FeedPosition? after)
    {
        var items = new List<FeedItem<Customers>>();
        Client.ObserveFeed(after).Subscribe(items.Add, onError: _ => { });
        cluster.RunFor(2 * Second);
        return items;
    }
}
