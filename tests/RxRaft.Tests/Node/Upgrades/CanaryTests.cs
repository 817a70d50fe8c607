using System.Linq;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>One node gets a changed rule that its replay does not show, because all payments so far were positive.</summary>
public sealed class CanaryTests : IDisposable
{
    private readonly VirtualCluster<Balances, Payment, int> test = Wallets.Start();

    public CanaryTests() => test.Pay(100);

    [Fact]
    public void Canary_with_other_data_stops_within_seconds_and_the_majority_serves()
    {
        Diverge(S3);

        Assert.Equal([S3], test.Stopped);
        Assert.Matches("differs from the majority.*runtime.*restart it with the release", GetStopMessage(S3));
        Assert.Throws<RaftRequestException>(() => Read(S3));
        Assert.Equal((95, 95), (Read(S1), Read(S2)));
    }

    [Fact]
    public void Stopped_canary_gives_no_stale_read()
    {
        Diverge(S3);

        Assert.ThrowsAny<Exception>(() => test.Await(test.Cluster.GetClient<Balances>(S3).ReadStaleStateAsync(), seconds: 60));
        Assert.Equal(95, test.Await(test.Cluster.GetClient<Balances>(S1).ReadStaleStateAsync()).State.ByAccount["Acme"]);
    }

    [Fact]
    public void Only_the_stopped_canary_may_be_stopped()
    {
        Diverge(S3);

        var tolerance = (FailureTolerance)FailureTolerance.Of(test.Cluster.GetState(test.Leader));

        Assert.Equal([S3], test.Cluster.Nodes.Where(node => tolerance.FindObstacleToStop(node) is null));
    }

    [Fact]
    public void Leader_with_other_data_hands_over_in_an_idle_cluster()
    {
        test.Deploy(Wallet.Changed, S3);
        test.Await(test.Cluster[test.Leader].Operators.TryTransferLeadership(S3));
        test.Pay(-5);

        test.RunUntil(() => test.Stopped is not [], "a node stops");
        test.Advance(1.5);

        Assert.Equal([S3], test.Stopped);
        Assert.NotEqual(S3, test.Leader);
    }

    [Fact]
    public void Restart_with_the_wrong_release_stops_at_the_replay_and_a_rollback_works()
    {
        Diverge(S3);

        test.Deploy(Wallet.Changed, S3);
        Assert.Contains("before the restart", GetStopMessage(S3), StringComparison.Ordinal);

        test.Deploy(new Wallet(), S3);
        Assert.Equal(95, Read(S3));
        Assert.All(test.Cluster.Nodes, node => Assert.Empty(test.Cluster[node].Status.Alarms));
    }

    [Fact]
    public void Rollback_before_any_comparison_needs_no_option()
    {
        DeployWithoutComparisons(S3);
        test.Pay(-5);
        test.Advance(2);
        Assert.Equal(105, Read(S3));

        test.Deploy(new Wallet(), S3);

        Assert.Equal(95, Read(S3));
    }

    [Fact]
    public void Canary_whose_snapshot_is_wrong_stops_again_after_its_rollback()
    {
        DeployWithoutComparisons(S3);
        test.Pay(-5);
        test.TakeSnapshots();

        test.ConfigureNode = node => node;
        test.Deploy(new Wallet());

        Assert.Contains("its snapshot is wrong: replace the node", GetStopMessage(S3), StringComparison.Ordinal);
    }

    [Fact]
    public void Faulty_majority_returns_to_the_old_rule_as_the_error_says()
    {
        test.Deploy(Wallet.Changed, S1, S2);
        test.Pay(-5);
        test.Advance(10);
        Assert.Contains("CheckReplay=false, and this node last", GetStopMessage(S3), StringComparison.Ordinal);

        test.ConfigureNode = node => node with { Protocol = node.Protocol with { CheckReplay = false } };
        foreach (var node in new[] { S1, S2, S3 }) test.Deploy(new Wallet(), node);
        test.Advance(30);

        Assert.Equal((95, 95, 95), (Read(S1), Read(S2), Read(S3)));
        Assert.All(test.Cluster.Nodes, node => Assert.Empty(test.Cluster[node].Status.Alarms));
    }

    [Fact]
    public void Nodes_whose_replay_has_failed_do_not_outvote_the_last_correct_one()
    {
        test.Pay(-5);
        test.Deploy(new Wallet(), S3);
        test.Advance(70);
        test.Pay(1);
        test.Advance(1);

        test.Deploy(Wallet.Changed, S1, S2);

        Assert.Equal([S1, S2], test.Stopped);
        Assert.Equal(96, Read(S3));
    }

    [Fact]
    public void First_start_of_a_cluster_causes_no_comparison()
    {
        test.Advance(60);

        Assert.Empty(test.Cluster.GetState(test.Leader).StateCheck.Digests);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void New_member_gets_the_snapshot_if_there_is_one_and_is_compared_at_once(bool hasSnapshot)
    {
        test.Pay(-5);
        if (hasSnapshot) test.TakeSnapshots();
        var node = test.Follower;
        test.Cluster.PowerOff(node);
        Assert.IsType<RequestOutcome.Done>(test.Await(test.Cluster[test.Leader].Operators.TryRemoveMember(node)));
        test.Cluster.WipeStorage(node);
        test.Start(node, Wallet.Changed);

        _ = test.Cluster[test.Leader].Operators.TryAddMember(node);
        test.Advance(5);

        Assert.Equal(hasSnapshot ? [] : [node], test.Stopped);
        Assert.Equal(3, test.Cluster.GetState(test.Leader).StateCheck.Digests.Count);
    }

    public void Dispose() => test.Dispose();

    private void Diverge(NodeId canary)
    {
        test.Deploy(Wallet.Changed, canary);
        test.Pay(-5);
        test.Advance(4);
    }

    private void DeployWithoutComparisons(NodeId canary)
    {
        test.ConfigureNode = node => node with { Protocol = node.Protocol with { StateCheckInterval = TimeSpan.Zero } };
        test.Deploy(new Wallet());
        test.Deploy(Wallet.Changed, canary);
    }

    private int Read(NodeId node) => test.Await(test[node].ReadAsync(state => state.ByAccount["Acme"]));

    private string GetStopMessage(NodeId node) =>
        test.Cluster[node].Status.Alarms.Single(alarm => alarm.Kind == AlarmKind.ApplyStopped).Message;
}
