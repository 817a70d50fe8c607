using System.Threading.Tasks;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Two versions of a state machine in one cluster.</summary>
public sealed class FeatureLevelTests
{
    [Fact]
    public void Command_of_a_higher_level_is_rejected_while_a_member_is_old()
    {
        using var cluster = StartOld();
        cluster.Deploy(new NewAccount(), S1);
        cluster.Await(cluster[cluster.Leader!.Value].Operators.TryTransferLeadership(S1));
        Assert.Equal(11, cluster.Await(cluster.New(S1).ProposeAsync(new NewAccount.Deposit(1))));

        Assert.StartsWith(
            "2 of 3 nodes cannot apply level 2 yet: upgrade S2 S3. ", cluster.AwaitRejection(Reset(cluster, S1)), StringComparison.Ordinal);
        Assert.IsType<RequestOutcome<long>.Rejected>(cluster.Await(cluster.New(S1).TryProposeAsync(new NewAccount.Reset())));
        Assert.Equal(12, cluster.Await(cluster.Old(S2).ProposeAsync(new OldAccount.Deposit(1))));
    }

    [Fact]
    public void Level_rises_when_the_last_member_is_upgraded()
    {
        using var cluster = StartOld();

        cluster.Deploy(new NewAccount(), S1, S2, S3);

        Assert.Equal(0, cluster.Await(Reset(cluster, S2)));
    }

    [Fact]
    public void Node_that_has_just_started_does_not_reject_a_command_of_the_active_level()
    {
        using var cluster = StartOld();
        cluster.Deploy(new NewAccount(), S1, S2, S3);

        cluster.Redeploy(S2, () => { });

        Assert.Equal(0, cluster.Await(Reset(cluster, S2)));
    }

    [Fact]
    public void Corrected_rule_does_not_change_old_commands_on_replay()
    {
        using var cluster = StartOld();
        cluster.Await(cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(-3)));

        cluster.Deploy(new NewAccount(), S1, S2, S3, S1);

        Assert.Equal(7, cluster.Await(cluster.New(S1).ProposeAsync(new NewAccount.Deposit(-3))));
    }

    [Fact]
    public void Limit_of_one_member_holds_the_level_back_so_that_a_rollback_works()
    {
        using var cluster = StartOld();
        cluster.SetHoldUpgrades(S2, true);
        cluster.Deploy(new NewAccount(), S1, S2, S3);
        Assert.StartsWith(
            "feature level 2 is held back by HoldUpgrades at S2, until 'rxraft finish-upgrade'. ",
            cluster.AwaitRejection(Reset(cluster, S1)), StringComparison.Ordinal);

        cluster.Deploy(new OldAccount(), S1, S2, S3);

        Assert.Equal(11, cluster.Await(cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(1))));
    }

    [Fact]
    public void Level_waits_for_a_member_that_is_down()
    {
        using var cluster = StartOld();
        cluster.Deploy(new NewAccount(), S1, S2);
        cluster.Await(cluster[cluster.Leader!.Value].Operators.TryTransferLeadership(S2));
        cluster.RunFor(TimeSpan.FromSeconds(1));
        cluster.PowerOff(S1);

        cluster.Deploy(new NewAccount(), S3);

        Assert.Matches("when all members run", cluster.AwaitRejection(Reset(cluster, S2)));
    }

    [Fact]
    public void Release_that_cannot_apply_the_log_can_be_rolled_back()
    {
        using var cluster = StartOld();
        cluster.Deploy(new NewAccount(minLevel: 2), S1, S2);
        cluster.Deploy(new NewAccount(), S3);
        Assert.Matches("supports feature level 1; this one supports 2 to 2", cluster.AwaitAlarm(S1));

        cluster.Deploy(new OldAccount(), S1, S2, S3);

        Assert.Equal(11, cluster.Await(cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(1))));
    }

    [Theory]
    [InlineData(ClusterOrigin.Blank)]
    [InlineData(ClusterOrigin.Bootstrapped)]
    public void New_cluster_begins_at_the_level_of_its_members(ClusterOrigin origin)
    {
        using var cluster = Accounts.Start(new NewAccount(), origin: origin);

        Assert.Equal(0, cluster.Await(cluster.New(S1).ProposeAsync(new NewAccount.Deposit(-3))));
        Assert.Equal(2, cluster.GetState(S1).Log.ConfigurationAt(new(1)).Metadata.FeatureLevel);
    }

    [Theory]
    [InlineData("entry")]
    [InlineData("snapshot")]
    public void Node_that_is_too_old_says_which_level_it_needs(string place)
    {
        using var cluster = UpgradeUntilS2HasStoredTheLevel();
        if (place == "snapshot") cluster.RunFor(TimeSpan.FromSeconds(1));

        cluster.Deploy(new OldAccount(), S2);

        const string reason = "S2 has stopped applying, and its log says why; use another node";
        Assert.Matches($"the {place} at .* supports feature level 2; this one supports 1 to 1", cluster.AwaitAlarm(S2));
        Assert.Equal(reason, cluster.AwaitRejection(cluster.Old(S2).ProposeAsync(new OldAccount.Deposit(1))));
        Assert.Equal(reason, cluster.AwaitRejection(cluster.Old(S2).ReadAsync(state => state.Balance)));
    }

    [Fact]
    public void Node_that_drops_a_level_before_its_snapshot_recovers_with_the_previous_release()
    {
        using var cluster = UpgradeUntilS2HasStoredTheLevel();
        cluster.Deploy(new NewAccount(minLevel: 2), S2);
        Assert.Matches("supports feature level 1; this one supports 2 to 2", cluster.AwaitAlarm(S2));
        Assert.Equal(1, cluster[S2].Status.SnapshotFeatureLevel);

        cluster.Deploy(new NewAccount(), S2);
        cluster.Deploy(new NewAccount(minLevel: 2), S2);

        Assert.Equal(10, cluster.Await(cluster.New(S2).ReadAsync(state => state.Balance)));
    }

    [Fact]
    public void State_is_upgraded_once_for_each_level_above_the_lowest_one()
    {
        using var cluster = Accounts.Start(new LevelList(throwsAt: 0));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        cluster.Deploy(new LevelList(throwsAt: 0), S1);

        Assert.Equal("34", cluster.Await(cluster.GetPlainNode<string, int, long>(S1).ReadAsync(levels => levels)));
    }

    [Fact]
    public void Exception_in_an_upgrade_of_the_state_stops_the_node_until_it_is_corrected()
    {
        using var cluster = Accounts.Start(new LevelList(throwsAt: 4));
        Assert.Matches("cannot apply the entry at #.*FormatException", cluster.AwaitAlarm(S1));

        cluster.Deploy(new LevelList(throwsAt: 0), S1);

        Assert.Equal("34", cluster.Await(cluster.GetPlainNode<string, int, long>(S1).ReadAsync(levels => levels)));
    }

    [Fact]
    public void Two_nodes_that_cannot_read_a_command_keep_the_quorum_and_catch_up_later()
    {
        using var cluster = StartOld(Accounts.FrequentSnapshots with { Limits = new() { MaxBacklogBytes = 500 } });
        cluster.Deploy(new NewAccount(declaresReset: false), S1);
        _ = Reset(cluster, S1);
        Assert.All(Seq(S2, S3), node => Assert.Matches("cannot apply the entry at #.*JsonException", cluster.AwaitAlarm(node)));

        // The commands are committed, but their results wait for a second node that applies them.
        cluster.Deploy(new NewAccount(), S1);
        var deposits = toSeq(Range(1, 30)).Map(_ => cluster.New(S1).ProposeAsync(new NewAccount.Deposit(1))).Strict();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(30, cluster.Await(cluster.New(S1).ReadAsync(state => state.Balance)));
        Assert.DoesNotContain(deposits, deposit => deposit.IsCompleted);
        cluster.Deploy(new NewAccount(), S2);

        Assert.All(deposits, deposit => cluster.Await(deposit));
        Assert.Equal(30, cluster.Await(cluster.New(S2).ReadAsync(state => state.Balance)));
    }

    [Fact]
    public void Node_that_is_too_old_does_not_become_a_voter()
    {
        var options = SimulatedClusterOptions.Create(1, seed: 1).WithStateMachine(new NewAccount()) with { NewMembers = [S2] };
        using var cluster = new SimulatedCluster(options, new System.Reactive.Concurrency.HistoricalScheduler()).Start();
        cluster.Deploy(new OldAccount(), S2);

        var outcome = cluster.Await(cluster[S1].Operators.TryAddMember(S2));

        Assert.Matches("S2 cannot apply feature level 2", Assert.IsType<RequestOutcome.Rejected>(outcome).Reason);
    }

    [Fact]
    public void Stopped_node_continues_from_a_snapshot_that_it_can_read()
    {
        using var cluster = StartOld(Accounts.FrequentSnapshots);
        cluster.Deploy(new NewAccount(declaresReset: false), S1, S2);
        cluster.Await(Reset(cluster, S1));
        cluster.AwaitAlarm(S3);

        cluster.Network.IsolateNode(S3);
        for (var i = 0; i < 10; i++) cluster.Await(cluster.New(S1).ProposeAsync(new NewAccount.Deposit(1)));
        cluster.Network.HealAll();
        cluster.RunFor(TimeSpan.FromSeconds(2));

        Assert.Equal(11, cluster.Await(cluster.Old(S3).ProposeAsync(new OldAccount.Deposit(1))));
    }

    [Fact]
    public void Node_does_not_start_with_an_empty_range_of_levels()
    {
        var failure = Assert.Throws<ArgumentException>(() => Accounts.Start(new NewAccount(minLevel: 3)));

        Assert.Matches("MinFeatureLevel is 3: it must be from 1 to MaxFeatureLevel, 2", failure.Message);
    }

    private static Task<long> Reset(SimulatedCluster cluster, NodeId node) => cluster.New(node).ProposeAsync(new NewAccount.Reset());

    private static SimulatedCluster StartOld(ProtocolOptions? settings = null)
    {
        var cluster = Accounts.Start(new OldAccount(), settings);
        cluster.Await(cluster.Old(S1).ProposeAsync(new OldAccount.Deposit(10)));
        return cluster;
    }

    private static SimulatedCluster UpgradeUntilS2HasStoredTheLevel()
    {
        var cluster = StartOld();
        cluster.Deploy(new NewAccount(), S1, S3);
        cluster.Redeploy(S2, () => cluster.SetStateMachine(S2, new NewAccount()));
        cluster.TryRunUntil(_ => cluster.GetDurableState(S2).Log.Configuration.Metadata.FeatureLevel == 2, TimeSpan.FromSeconds(5));
        return cluster;
    }

    /// <summary>Its state lists the levels to which it was upgraded.</summary>
    private sealed class LevelList(int throwsAt) : PlainStateMachine<string, int, long>
    {
        public override string InitialState => "";

        public override int MinFeatureLevel => 2;

        public override int MaxFeatureLevel => 4;

        public override string UpgradeState(string state, int featureLevel) =>
            featureLevel == throwsAt ? throw new FormatException($"level {featureLevel}") : $"{state}{featureLevel}";

        public override (string State, long Result) Apply(string state, int command, ApplyContext context) => (state, 0);
    }
}
