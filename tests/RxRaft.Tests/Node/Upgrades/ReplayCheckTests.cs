using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

public sealed class ReplayCheckTests : IDisposable
{
    private readonly VirtualCluster<Balances, Payment, int> test = Wallets.Start();

    public ReplayCheckTests() => test.Pay(100, -5);

    private string Alarm => test.Main.Status.Alarms.Single(alarm => alarm.Kind == AlarmKind.ApplyStopped).Message;

    [Fact]
    public void Changed_rule_is_noticed_after_all_nodes_were_stopped()
    {
        test.Deploy(Wallet.Changed);

        Assert.Equal([S1, S2, S3], test.Stopped);
        Assert.Matches("the main state machine a state that differs.*the release that it ran before", Alarm);
        Assert.Throws<RaftRequestException>(() => test.ReadBalance());
    }

    [Fact]
    public void Changed_rule_stops_only_the_first_node_of_a_rollout()
    {
        test.Deploy(Wallet.Changed, S3);
        test.Pay(-5);

        Assert.Equal([S3], test.Stopped);
        Assert.Equal(90, test.ReadBalance());
    }

    [Fact]
    public void Other_objects_with_the_same_data_stop_no_node()
    {
        test.Deploy(new Wallet { Compare = state => state with { ByAccount = state.ByAccount.Remove("Acme") } });
        test.Pay(-5);

        Assert.Equal(90, test.ReadBalance());
        Assert.Empty(test.Main.Status.Alarms);
    }

    [Fact]
    public void Wrong_replay_reaches_neither_a_stale_read_nor_the_feed()
    {
        var client = test.Start(S3, Wallet.Changed).Node.GetClient<Balances>();
        var items = new List<FeedItem<Balances>>();
        using var subscription = client.ObserveFeed().Subscribe(items.Add);
        test.Advance(6);

        var read = client.ReadStaleStateAsync();
        test.Advance(1);

        Assert.Empty(items);
        Assert.False(read.IsCompletedSuccessfully);
    }

    [Fact]
    public void Error_names_a_member_that_is_used_before_its_level()
    {
        using var old = new VirtualCluster(services => Register(services, setsNote: false));
        old.Call(S1, (IRaftClient<Plan> client) => client.ProposeAsync(new Touch()));
        old.Advance(2);

        old.Deploy(services => Register(services, setsNote: true), S3);

        Assert.Contains(old.Cluster[S3].Status.Alarms, alarm => alarm.Message.Contains("Note is added at", StringComparison.Ordinal));
    }

    [Fact]
    public void Member_that_all_nodes_use_before_its_level_raises_an_alarm_and_leaves_the_rollback_open()
    {
        using var held = new VirtualCluster(services => Register(services, setsNote: true));
        held.Call(S1, (IRaftClient<Plan> client) => client.ProposeAsync(new Touch()));
        held.Advance(2);
        Assert.Contains("Note is added at", Assert.Single(held.Cluster[S3].Status.Alarms).Message, StringComparison.Ordinal);

        held.Deploy(services => Register(services, setsNote: false), S1, S2, S3);

        Assert.DoesNotContain(held.Cluster[S1].Status.Alarms, alarm => alarm.Kind == AlarmKind.ApplyStopped);
    }

    private static void Register(IServiceCollection services, bool setsNote) =>
        services.AddRaft(raft => raft.Protocol = raft.Protocol with { HoldUpgrades = true }).AddStateMachine(new Plans(setsNote));

    [Fact]
    public void Changed_rule_of_a_named_state_machine_is_noticed()
    {
        test.DeployNamed(new Wallet());
        test.Pay(test.Named, "Acme", 100, -5);

        test.DeployNamed(Wallet.Changed);

        Assert.Contains("the state machine 'wallet' a state that differs", Alarm, StringComparison.Ordinal);
    }

    [Fact]
    public void Changed_rule_is_noticed_after_a_snapshot()
    {
        test.TakeSnapshots();
        test.Pay(-5);

        test.Deploy(Wallet.Changed, S1);

        Assert.Equal([S1], test.Stopped);
    }

    [Fact]
    public void Another_restart_does_not_accept_the_other_state()
    {
        test.Deploy(Wallet.Changed);
        test.Deploy(Wallet.Changed);

        Assert.Equal([S1, S2, S3], test.Stopped);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Previous_release_brings_the_state_back_although_a_snapshot_or_a_level_was_due(int level)
    {
        test.ConfigureNode = node => node with { Protocol = node.Protocol with { Snapshots = new() { Entries = 1, TrailingEntries = 0 } } };
        test.Deploy(new Wallet { GetAmount = Wallet.Changed.GetAmount, Levels = (1, level) });

        test.Deploy(new Wallet());

        Assert.Empty(test.Stopped);
        Assert.Equal(95, test.ReadBalance());
    }

    [Fact]
    public void One_start_without_the_check_accepts_the_other_state()
    {
        test.ConfigureNode = node => node with { Protocol = node.Protocol with { CheckReplay = false } };
        test.Deploy(Wallet.Changed);

        test.ConfigureNode = node => node;
        test.Deploy(Wallet.Changed);

        Assert.Empty(test.Stopped);
        Assert.Equal(105, test.ReadBalance());
    }

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(100, 4, 5)]
    public void Digest_is_stored_at_most_once_a_second_and_only_after_commands(int commands, int min, int max)
    {
        var count = 0;
        using var counter = test.Cluster.Events.OfType<SimulationEvent.Stepped>()
            .Where(step => step.Node == S1).Select(step => step.Transition.State.Identity.Stored.ReplayDigest)
            .DistinctUntilChanged().Skip(1).Subscribe(_ => count++);

        for (var i = 0; i < commands; i++)
            test.Cluster.Schedule(TimeSpan.FromMilliseconds(45 * i), () => _ = test.Main.ProposeAsync(new("Acme", 1)));
        test.Cluster.RunFor(TimeSpan.FromSeconds(10));

        Assert.InRange(count, min, max);
    }

    /// <summary>On real threads, because a stop does not wait in virtual time.</summary>
    [Fact]
    public async Task Node_that_stops_right_after_a_command_has_its_digest_on_the_disk()
    {
        var directory = Directory.CreateTempSubdirectory();
        try
        {
            await RunOnDisk(directory, new Wallet(), node => node.ProposeAsync(new("Acme", -5)));

            await RunOnDisk(directory, Wallet.Changed, async node =>
            {
                await Assert.ThrowsAsync<RaftRequestException>(() => node.ReadAsync(state => state));
                Assert.Contains(node.Status.Alarms, alarm => alarm.Message.Contains("a state that differs", StringComparison.Ordinal));
            });
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Restored_node_checks_its_replay_with_the_digest_of_the_backup()
    {
        var directory = Directory.CreateTempSubdirectory();
        try
        {
            var (original, restored) = (directory.CreateSubdirectory("original"), directory.CreateSubdirectory("restored"));
            var path = Path.Combine(directory.FullName, "backup");
            await RunOnDisk(original, new Wallet(), node => node.ProposeAsync(new("Acme", -5)));
            using (var backup = DataDirectory.CreateBackup(original.FullName))
            await using (var file = File.Create(path))
                await backup.WriteToAsync(file);

            await DataDirectory.RestoreAsync(path, restored.FullName, S1, new());

            await RunOnDisk(restored, Wallet.Changed, async node =>
            {
                await Waits.WaitUntil(() => node.Node.State.HasAlarm(AlarmKind.ApplyStopped));
                Assert.Contains(node.Status.Alarms, alarm => alarm.Message.Contains("a state that differs", StringComparison.Ordinal));
            });
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    public void Dispose() => test.Dispose();

    private static async Task RunOnDisk(DirectoryInfo directory, Wallet release, Func<PlainNode<Balances, Payment, int>, Task> use)
    {
        var members = ClusterConfiguration.Of(1);
        using var storage = FileStorage.Open(directory.FullName, new("wallet"), S1);
        var options = new RaftNodeOptions
        {
            Id = S1,
            InitialConfiguration = members,
            Transport = new InMemoryNetwork(members).Connect(S1),
            Storage = storage,
            Protocol = ProtocolOptions.Paper,
        };
        await using var node = RaftNode.Start(options, release);
        await use(new(node));
    }

    internal sealed record Plan(int Limit, [FeatureLevel(Added = 2)] string? Note = null);

    [RaftCommand("touch")]
    internal sealed record Touch : ICommand<Plan, int>
    {
        public (Plan State, int Result) Apply(Plan state, ApplyContext context) => (state with { Limit = state.Limit + 1 }, 0);
    }

    private sealed class Plans(bool setsNote) : RaftStateMachine<Plan>
    {
        public override Plan InitialState => new(5);

        public override (Plan State, TResult Result) Apply<TResult>(Plan state, ICommand<Plan, TResult> command, ApplyContext context) =>
            base.Apply(setsNote ? state with { Note = "early" } : state, command, context);
    }
}
