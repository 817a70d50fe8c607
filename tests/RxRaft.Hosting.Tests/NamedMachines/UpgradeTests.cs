using System.Buffers;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using static RxRaft.TestSupport.ServiceCluster;
using NamesClient = RxRaft.TestSupport.PlainClient<string, string, int>;

namespace RxRaft.Hosting.NamedMachines;

/// <summary>Upgrades as an operator sees them. Level 2 turns names into lower case, and throws if two of them become equal.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class UpgradeTests : IDisposable
{
    private readonly VirtualCluster test = new(Release(level: 1));

    private ClusterStatus Status => test.Call(test.Follower, (RaftOperations operations) => operations.GetStatusAsync());

    public void Dispose() => test.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Migration_that_throws_leaves_the_cluster_serving_and_the_rollback_works(bool holds)
    {
        Set("Acme acme");

        test.Deploy(Release(level: 2, holds), S1, S2, S3);

        Assert.Equal(1, Set("Acme acme Initech"));
        Assert.StartsWith("Upgrade failed", Status.UpgradeDescription, StringComparison.Ordinal);
        AssertCannotFinish("UpgradeState fails at S1");
        test.Deploy(Release(level: 1), S1, S2, S3);
        Assert.Equal(1, Set("Acme"));
        Assert.All(Status.Members, member => Assert.Empty(member.Node!.Alarms));
    }

    [Fact]
    public void First_upgraded_node_names_the_migration_and_shows_no_data()
    {
        Set("Acme acme");

        test.Deploy(Release(level: 2), S1);

        var alarm = Assert.Single(test.Cluster[S1].Status.Alarms);
        Assert.Matches("UpgradeState of the state machine 'names' to level 2 throws.*ArgumentException", alarm.Message);
        Assert.DoesNotContain("acme", alarm.Message, StringComparison.Ordinal);
        Assert.Equal(["UpgradeFailed"], Status.Members[0].Node!.Alarms);
        Assert.DoesNotContain("acme", Status.Members[0].Node!.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Migration_to_a_state_that_no_snapshot_could_hold_fails_its_dry_run()
    {
        using var numbers = new VirtualCluster(services => services.AddRaft(_ => { }).AddStateMachine(new Reciprocal(level: 1)));

        numbers.Deploy(services => services.AddRaft(_ => { }).AddStateMachine(new Reciprocal(level: 2)), S1, S2, S3);

        Assert.Equal(AlarmKind.UpgradeFailed, Assert.Single(numbers.Cluster[S1].Status.Alarms).Kind);
    }

    [Fact]
    public void Level_rises_when_the_data_is_corrected()
    {
        Set("Acme acme");
        test.Deploy(Release(level: 2), S1, S2, S3);

        Set("Acme");
        test.Advance(5);

        Assert.Equal("acme", test.Call(S1, (NamesClient names) => names.ReadStateAsync()));
        Assert.Empty(test.Cluster[S1].Status.Alarms);
    }

    [Theory]
    [InlineData(2), InlineData(3)]
    public void Migration_whose_state_is_not_read_back_unchanged_raises_no_level(int level)
    {
        test.Deploy(CreateRelease(1), S1, S2, S3);
        test.Call(test.Leader, (PlainClient<long, long, int> client) => client.ProposeAsync(100));

        test.Deploy(CreateRelease(level), S1, S2, S3);

        Assert.Equal(1, test.Call(test.Leader, (PlainClient<long, long, int> client) => client.ProposeAsync(100)));
        Assert.All(Status.Members, member => Assert.Equal(["UpgradeFailed"], member.Node!.Alarms));

        static Action<IServiceCollection> CreateRelease(int level) => services =>
            services.AddRaft(_ => { }).AddStateMachine(new Truncating(level)).AddStateMachine(new Names(level: 1));
    }

    [Fact]
    public void Bad_data_that_arrives_while_the_level_is_held_raises_the_alarm()
    {
        test.Deploy(Release(level: 2, holds: true), S1, S2, S3);

        Set("Acme");
        Set("Acme acme");
        test.Advance(3);

        Assert.All(Status.Members, member => Assert.Equal(["UpgradeFailed"], member.Node!.Alarms));
    }

    [Theory]
    [InlineData(0.03)]
    [InlineData(0.06)]
    [InlineData(0.1)]
    [InlineData(0.15)]
    public void Bad_data_that_arrives_just_before_the_level_rises_stops_no_node(double delay)
    {
        test.Deploy(Release(level: 2, holds: true), S1, S2, S3);
        Set("Acme");
        _ = test.Cluster[test.Leader].Operators.TryFinishUpgrade();
        test.Advance(delay);

        var level = Set("Acme acme");
        test.Advance(10);

        Assert.Equal(level, Set("Initech"));
    }

    [Fact]
    public void Operator_finishes_a_held_upgrade_and_the_same_option_holds_the_next()
    {
        test.Deploy(Release(level: 2, holds: true), S1, S2, S3);
        Assert.Matches("held.*'names' at level 2.*finish-upgrade", Status.UpgradeDescription);

        Finish();

        Assert.Null(Status.UpgradeDescription);
        test.Deploy(Release(level: 3, holds: true), S1, S2, S3);
        Assert.Equal(2, Set("acme"));
    }

    [Fact]
    public void Upgrade_cannot_be_finished_in_the_middle_of_its_rollout()
    {
        test.Deploy(Release(level: 2, holds: true), S1, S2);

        AssertCannotFinish("missing at S3");
    }

    [Fact]
    public void Request_that_was_refused_because_a_member_is_down_has_no_later_effect()
    {
        test.Deploy(Release(level: 2, holds: true), S1, S2, S3);
        var down = test.Follower;
        test.Cluster.KillProcess(down);

        AssertCannotFinish("not all members are ready");
        test.Deploy(Release(level: 2, holds: true), down);

        Assert.Equal(1, Set("acme"));
    }

    private static Action<IServiceCollection> Release(int level, bool holds = false) => services => services
        .AddRaft(options => options.Protocol = options.Protocol with { HoldUpgrades = holds })
        .AddStateMachine(new Names(level));

    /// <returns>The level at which the command was applied.</returns>
    private int Set(string names) => test.Call(test.Leader, (NamesClient client) => client.ProposeAsync(names));

    private void Finish() => test.Cluster.Await(test.Use(test.Follower, (RaftOperations operations) => operations.FinishUpgradeAsync()));

    private void AssertCannotFinish(string reason) =>
        Assert.Contains(reason, Assert.Throws<RaftRequestException>(Finish).Message, StringComparison.OrdinalIgnoreCase);

    /// <summary>JSON has no infinity.</summary>
    private sealed class Reciprocal(int level) : PlainStateMachine<double, int, int>
    {
        public override double InitialState => 0;

        public override int MaxFeatureLevel => level;

        public override double UpgradeState(double state, int featureLevel) => 1 / state;

        public override (double State, int Result) Apply(double state, int command, ApplyContext context) => (command, 0);
    }

    /// <summary>Its serializer keeps one byte. That is too little at level 2, and enough again at level 3.</summary>
    private sealed class Truncating(int level) : PlainStateMachine<long, long, int>, ISerializer<long>
    {
        public override long InitialState => 0;

        public override int MaxFeatureLevel => level;

        public override ISerializer<long> StateFormat => this;

        public override ISerializer<long> CommandFormat => this;

        public override long UpgradeState(long state, int featureLevel) => featureLevel == 2 ? 100 * state : state / 100;

        public override (long State, int Result) Apply(long state, long command, ApplyContext context) => (command, context.FeatureLevel);

        public void Serialize(long value, IBufferWriter<byte> writer) => writer.Write([(byte)value]);

        public long Deserialize(ReadOnlyMemory<byte> bytes) => bytes.Span[0];
    }

    private sealed class Names(int level) : PlainStateMachine<string, string, int>
    {
        public override string Name => "names";

        public override string InitialState => "";

        public override int MaxFeatureLevel => level;

        public override string UpgradeState(string state, int featureLevel) =>
            string.Join(' ', state.Split(' ').ToDictionary(name => name.ToLowerInvariant()).Keys);

        public override (string State, int Result) Apply(string state, string command, ApplyContext context) =>
            (command, context.FeatureLevel);
    }
}
