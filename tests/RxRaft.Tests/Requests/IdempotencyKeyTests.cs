using System.Reactive.Concurrency;
using System.Threading.Tasks;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>A request that its client repeats at other nodes is applied once.</summary>
public sealed class IdempotencyKeyTests
{
    [Fact]
    public void Result_and_failure_of_a_key_survive_snapshots_and_restarts()
    {
        using var cluster = Accounts.Start(new OldAccount(), Accounts.FrequentSnapshots);
        cluster.Await(Deposit(cluster, S1, "first"));
        Assert.Throws<CommandFailedException>(() => cluster.Await(Deposit(cluster, S1, "bad", amount: 0)));
        for (var i = 0; i < 5; i++) cluster.Await(Deposit(cluster, S1, $"{i}"));

        cluster.Deploy(new OldAccount(), S1, S2, S3);

        Assert.Equal(1, cluster.Await(Deposit(cluster, S2, "first")));
        var failure = Assert.Throws<CommandFailedException>(() => cluster.Await(Deposit(cluster, S3, "bad", amount: 0)));
        Assert.Equal(("System.ArgumentException", "nothing to deposit"), (failure.ExceptionType, failure.Message));
    }

    [Fact]
    public void Key_outlasts_its_lifetime_and_restarts()
    {
        using var cluster = Accounts.Start(new OldAccount(), ShortLived);
        cluster.Await(Deposit(cluster, S1, "key"));
        cluster.RunFor(TimeSpan.FromSeconds(11));
        for (var i = 0; i < 5; i++) cluster.Await(Deposit(cluster, S1, $"{i}"));

        cluster.Deploy(new OldAccount(), S1, S2, S3);

        Assert.Equal(1, cluster.Await(Deposit(cluster, S2, "key")));
    }

    [Fact]
    public void Retry_of_an_isolated_node_is_not_applied_after_the_cluster_has_forgotten_the_key()
    {
        using var cluster = Accounts.Start(new OldAccount(), ShortLived with { Limits = new() { MaxIdempotencyKeys = 2 } });
        cluster.Await(Deposit(cluster, S1, "first"));
        cluster.Network.IsolateNode(S1);
        var isolated = Deposit(cluster, S1, "key");
        cluster.Await(Deposit(cluster, S2, "key"));
        cluster.RunFor(TimeSpan.FromSeconds(11));
        foreach (var key in new[] { "replaces the first", "replaces the key" }) cluster.Await(Deposit(cluster, S2, key));

        cluster.Network.HealAll();

        Assert.Equal(RequestFailure.Unknown, Assert.Throws<RaftRequestException>(() => cluster.Await(isolated)).Failure);
        Assert.Equal(4, cluster.Await(cluster.Old(S1).ReadAsync(state => state.Balance)));
    }

    /// <summary>The repetition is forwarded in time, but waits at a leader that is paused, and keeps its leadership.</summary>
    [Fact]
    public void Attempt_that_is_delayed_beyond_the_lifetime_is_not_applied_again()
    {
        var settings = Accounts.FrequentSnapshots with { IdempotencyKeyLifetime = TimeSpan.FromMilliseconds(60), HoldUpgrades = true };
        using var cluster = Accounts.Start(new OldAccount(), settings);
        cluster.TryRunUntil(current => current.Leader is not null, TimeSpan.FromSeconds(5));
        var leader = cluster.Leader!.Value;
        var follower = leader == S1 ? S2 : S1;
        cluster.Await(Deposit(cluster, follower, "key"));

        cluster.Pause(leader, TimeSpan.FromMilliseconds(90));
        var repetition = Deposit(cluster, follower, "key");

        Assert.Matches("forgotten", Assert.Throws<RaftRequestException>(() => cluster.Await(repetition)).Message);
        Assert.Equal(1, cluster.Await(cluster.Old(S1).ReadAsync(state => state.Balance)));
    }

    [Fact]
    public void Node_with_a_longer_lifetime_does_not_apply_a_key_that_has_expired_with_a_shorter_one()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new OldAccount()) with
        {
            CustomizeProtocol = (node, settings) => node == S2 ? ShortLived with { Limits = new() { MaxIdempotencyKeys = 1 } } : settings,
        };
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        cluster.Await(Deposit(cluster, S2, "key"));
        cluster.Network.IsolateNode(S1);
        var repetition = Deposit(cluster, S1, "key");
        cluster.RunFor(TimeSpan.FromSeconds(11));
        cluster.Await(Deposit(cluster, S2, "replaces the key"));

        cluster.Network.HealAll();

        Assert.Equal(RequestFailure.Unknown, Assert.Throws<RaftRequestException>(() => cluster.Await(repetition)).Failure);
        Assert.Equal(2, cluster.Await(cluster.Old(S1).ReadAsync(state => state.Balance)));
    }

    [Fact]
    public void First_key_after_a_quiet_period_is_applied_without_a_backoff()
    {
        using var cluster = Accounts.Start(new OldAccount(), ShortLived with { HoldUpgrades = true });
        cluster.Await(Deposit(cluster, S1, "old"));
        cluster.RunFor(TimeSpan.FromSeconds(11));
        var start = cluster.Now;

        Assert.Equal(2, cluster.Await(Deposit(cluster, cluster.Leader!.Value, "new")));
        Assert.InRange(cluster.Now - start, TimeSpan.Zero, ShortLived.HeartbeatInterval / 2);
    }

    [Fact]
    public void Full_table_rejects_new_keys_instead_of_dropping_old_ones()
    {
        using var cluster = Accounts.Start(new OldAccount(), ShortLived with { Limits = new() { MaxIdempotencyKeys = 1 } });
        cluster.Await(Deposit(cluster, S1, "old"));

        Assert.Matches("MaxIdempotencyKeys .* allow 1 keys", cluster.AwaitRejection(Deposit(cluster, S1, "new")));
        Assert.Equal(1, cluster.Await(Deposit(cluster, S2, "old")));
        cluster.Deploy(new OldAccount(), S3);
        cluster.RunFor(TimeSpan.FromSeconds(11));
        Assert.Equal(2, cluster.Await(Deposit(cluster, S3, "new")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Requests_sent_to_all_nodes_are_applied_once_while_nodes_crash(ulong seed)
    {
        using var cluster = Accounts.Start(new OldAccount(), Accounts.FrequentSnapshots, seed: seed);
        var random = new SeededRandom(seed);
        for (var i = 1; i <= 30; i++)
        {
            foreach (var node in cluster.Nodes) _ = Deposit(cluster, node, $"{i}");
            cluster.RunFor(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(10)));
            cluster.Redeploy(cluster.Nodes[random.NextInt(3)], () => { });

            Assert.Equal(i, cluster.Await(Deposit(cluster, cluster.Nodes[random.NextInt(3)], $"{i}")));
        }
    }

    private static ProtocolOptions ShortLived => Accounts.FrequentSnapshots with { IdempotencyKeyLifetime = TimeSpan.FromSeconds(10) };

    private static Task<long> Deposit(SimulatedCluster cluster, NodeId node, string key, long amount = 1) =>
        cluster.Old(node).ProposeAsync(new OldAccount.Deposit(amount), key);
}
