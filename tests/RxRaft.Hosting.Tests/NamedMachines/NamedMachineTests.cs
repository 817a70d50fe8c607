using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;
using CounterClient = RxRaft.TestSupport.PlainClient<int, int, int>;
using NotesClient = RxRaft.TestSupport.PlainClient<string, string, string>;

namespace RxRaft.Hosting.NamedMachines;

public sealed class NamedMachineTests
{
    private static readonly Counter NamedCounter = new() { GivenName = "counter" };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void State_machine_has_its_own_state_keys_streams_and_queries(bool isRemote)
    {
        using var test = new VirtualCluster(AddBoth);
        var process = GetProcess(test, isRemote);

        Assert.Equal(5, test.Call(process, (CounterClient counter) => counter.ProposeAsync(5, "key")));
        Assert.Equal("a", test.Call(process, (NotesClient notes) => notes.ProposeAsync("a", "key")));
        Assert.Equal("a", test.Call(process, (NotesClient notes) => notes.ProposeAsync("a", "key")));
        Assert.Equal(["ab", "abb"], test.Call(process, (NotesClient notes) =>
            notes.ProposeResumable("stream", _ => AsyncEnumerable.Repeat("b", 2)).ToListAsync().AsTask()));
        Assert.Equal(3, test.Call(process, (NotesClient notes) => notes.ReadAsync(Notes.Length)));
        Assert.Equal(5, Add(test, process, 0));
    }

    [Fact]
    public void Remote_client_keeps_the_client_of_a_state_machine()
    {
        using var test = new VirtualCluster(AddBoth);

        var client = test.Use(GetProcess(test, isRemote: true), (IRaftClient<int> counter) => counter.GetOwner());

        Assert.Same(client.GetClient<string>(), client.GetClient<string>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Feeds_have_only_their_own_commands_and_catch_up_past_the_others(bool isRemote)
    {
        using var test = new VirtualCluster(AddBoth);
        var process = GetProcess(test, isRemote);
        List<FeedItem<int>> numbers = [];
        List<FeedItem<string>> texts = [];
        test.Use(process, (CounterClient counter) => counter.ObserveFeed(allowReset: false).Subscribe(numbers.Add));
        test.Use(process, (NotesClient notes) => notes.ObserveFeed(allowReset: false).Subscribe(texts.Add));
        test.Advance(1);

        Add(test, process, 1);
        Write(test, process, "a");
        test.Cluster.KillProcess(test.Leader);
        Add(test, process, 2);
        Write(test, process, "b");
        test.Advance(5);

        Assert.Equal([1, 2], numbers.OfType<FeedItem<int>.Applied>().Select(item => ((Plain<int>)item.Command).Value));
        Assert.Equal(["a", "b"], texts.OfType<FeedItem<string>.Applied>().Select(item => ((Plain<string>)item.Command).Value));
        Assert.Equal(texts[^1].Position, Assert.IsType<FeedItem<int>.CaughtUp>(numbers[^1]).Position);
    }

    [Fact]
    public void Commands_of_one_state_machine_run_no_observed_query_of_another()
    {
        var runs = 0;
        var query = new RaftQuery<string, int>("runs", _ => ++runs);
        using var test = new VirtualCluster(services => AddMain(services).AddStateMachine(new Notes { GivenQueries = [query] }));
        test.Use(GetProcess(test, isRemote: true), (NotesClient notes) => notes.Observe(query).Subscribe());
        test.Advance(1);
        var before = runs;

        for (var i = 0; i < 5; i++) Add(test, S1, 1);

        Assert.NotEqual(0, before);
        Assert.Equal(before, runs);
    }

    [Fact]
    public void Snapshot_has_all_state_machines_in_whatever_order_a_program_adds_them()
    {
        using var test = new VirtualCluster(services =>
            services.AddRaft(_ => { }).AddStateMachine(new Notes()).AddStateMachine(NamedCounter));
        Add(test, S1, 7);
        test.Call(S1, (NotesClient notes) => notes.ProposeAsync("a", "key"));
        test.TakeSnapshots();

        test.Deploy(services => services.AddRaft(_ => { }).AddStateMachine(NamedCounter).AddStateMachine(new Notes()), S1, S2, S3);

        Assert.Equal("a", test.Call(S2, (NotesClient notes) => notes.ProposeAsync("a", "key")));
        Assert.Equal((8, "ab"), (Add(test, S3, 1), Write(test, S3, "b")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void State_machine_becomes_active_when_a_rolling_upgrade_has_reached_all_nodes(bool hasMain)
    {
        using var test = new VirtualCluster(services => AddNode(services, hasMain));
        test.TakeSnapshots();

        test.Deploy(services => AddNode(services, hasMain).AddStateMachine(new Notes()), S1, S2);

        Assert.Equal("", Read(test, S1));
        AssertRejected(RejectionCause.StateMachineNotActive, "missing at S3", () => Write(test, S1, "early"));
        test.Deploy(services => AddNode(services, hasMain).AddStateMachine(new Notes()), S3);
        Assert.Equal("a", Write(test, S1, "a"));
    }

    [Fact]
    public void State_machine_has_the_same_clocks_whether_its_node_has_begun_with_a_snapshot_or_with_the_log()
    {
        using var test = new VirtualCluster(services => AddMain(services));
        Add(test, S1, 1);
        test.Advance(30);
        Add(test, S1, 1);
        test.Call(S1, (RaftNode node) => node.Operators.TryTakeSnapshot());
        test.Deploy(AddBoth, S1, S2, S3);

        Write(test, S1, "time");

        Assert.Equal(Read(test, S2), Read(test, S1));
        Assert.InRange(TimeSpan.Parse(Read(test, S1).Split(' ')[0], null).TotalSeconds, 30, 60);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Node_that_lacks_an_active_state_machine_says_so_and_loses_nothing(bool hasMain, bool hasSnapshot)
    {
        using var test = new VirtualCluster(services => AddNode(services, hasMain).AddStateMachine(new Notes()));
        Write(test, S1, "a");
        if (hasSnapshot) test.TakeSnapshots();

        test.Deploy(services => AddNode(services, hasMain), S3);
        Write(test, S1, "b");

        var alarm = Assert.Single(test.Cluster[S3].Status.Alarms, alarm => alarm.Kind == AlarmKind.ApplyStopped);
        Assert.Contains("the state machine 'notes', which this program lacks", alarm.Message, StringComparison.Ordinal);
        test.Call(S3, (RaftNode node) => node.Operators.TryTakeSnapshot());
        test.Deploy(services => AddNode(services, hasMain).AddStateMachine(new Notes()), S3);
        Assert.Equal("ab", Read(test, S3));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Node_that_has_only_named_state_machines_stops_at_data_of_the_main_one(bool hasSnapshot)
    {
        using var test = new VirtualCluster(AddBoth);
        Add(test, S1, 1);
        if (hasSnapshot) test.TakeSnapshots();

        test.Deploy(services => services.AddRaft(_ => { }).AddStateMachine(new Notes()), S3);

        Assert.Contains(test.Cluster[S3].Status.Alarms, alarm => alarm.Message.Contains("main state machine", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Main_state_machine_takes_no_command_before_all_members_have_it(bool hasNamed)
    {
        using var test = new VirtualCluster(services => AddProgram(services, hasMain: false));
        if (hasNamed) Write(test, S1, "a");

        test.Deploy(services => AddProgram(services, hasMain: true), S3);
        AssertRejected(RejectionCause.StateMachineNotActive, "missing at S1", () => Add(test, S3, 1));
        test.TakeSnapshots();
        test.Deploy(services => AddProgram(services, hasMain: true), S1, S2);

        Assert.Equal(2, Add(test, S1, 2));
        test.TakeSnapshots();
        test.Deploy(services => AddProgram(services, hasMain: true), S2);
        Assert.Equal(2, Add(test, S2, 0));
        if (hasNamed) Assert.Equal("a", Read(test, S2));

        void AddProgram(IServiceCollection services, bool hasMain)
        {
            var raft = AddNode(services, hasMain);
            if (hasNamed) raft.AddStateMachine(new Notes());
        }
    }

    [Fact]
    public void Rollback_to_a_program_without_any_state_machine_raises_alarms_and_keeps_the_data()
    {
        using var test = new VirtualCluster(services => AddMain(services));
        Add(test, S1, 7);

        test.Deploy(services => services.AddRaft(_ => { }), S1, S2, S3);

        foreach (var node in test.Cluster.Nodes)
        {
            Assert.Contains(test.Cluster[node].Status.Alarms, alarm => alarm.Kind == AlarmKind.ApplyStopped);
            Assert.IsType<RequestOutcome.Rejected>(test.Call(node, (RaftNode own) => own.Operators.TryTakeSnapshot()));
        }
        test.Deploy(services => AddMain(services), S1, S2, S3);
        Assert.Equal(7, Add(test, S2, 0));
    }

    [Fact]
    public void Release_can_be_rolled_back_while_its_new_state_machines_have_had_no_command()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }).AddStateMachine(new Notes()));
        test.Deploy(services => AddMain(services).AddStateMachine(new Notes()).AddWorkers().AddSettings(), S1, S2, S3);
        test.Call(S1, (CounterClient counter) => counter.ReadStateAsync());
        Write(test, S1, "a");
        test.TakeSnapshots();

        test.Deploy(services => services.AddRaft(_ => { }).AddStateMachine(new Notes()), S1, S2, S3);

        Assert.Equal("ab", Write(test, S1, "b"));
    }

    [Fact]
    public void New_state_machine_that_begins_with_a_timer_needs_no_caller()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }));

        test.Deploy(services => services.AddRaft(_ => { }).AddStateMachine(new Ticker(start: 4_999)), S1, S2, S3);
        test.Advance(70);

        Assert.Equal(5_000, test.Call(S1, (CounterClient counter) => counter.ReadStateAsync()));
    }

    [Fact]
    public void Status_shows_the_levels_of_the_state_machines_of_idle_clients()
    {
        using var test = new VirtualCluster(AddBoth);
        foreach (var notes in new[] { new Notes(), new Notes(maxLevel: 2) })
        {
            var name = $"w{notes.MaxFeatureLevel}";
            var client = test.Cluster.AddClient(name, services => services.AddRaftClient(_ => { }).AddStateMachine(notes));
            test.Use(client, (NotesClient own) => own);
        }
        test.Advance(2);

        var clients = test.Call(S1, (RaftOperations operations) => operations.GetStatusAsync()).Clients;

        Assert.Equal([("notes", 1), ("notes", 2)], clients.Select(one => (one.StateMachine, one.MaxFeatureLevel)));
    }

    [Fact]
    public void Feature_level_of_a_state_machine_rises_alone_and_is_saved_in_a_snapshot()
    {
        var next = new Notes(maxLevel: 2);
        using var test = new VirtualCluster(AddBoth);
        Write(test, S1, "old");

        test.Deploy(services => AddMain(services).AddStateMachine(next), S1, S2);
        AssertRejected(RejectionCause.UnsupportedFeatureLevel, "upgrade S3", () => Write(test, S1, "new"));
        test.Deploy(services => AddMain(services).AddStateMachine(next), S3);

        Assert.Equal("OLDnew", Write(test, S1, "new"));
        var status = test.Call(S1, (RaftOperations operations) => operations.GetStatusAsync());
        Assert.Equal(1, status.FeatureLevel);
        Assert.All(status.Members, member =>
            Assert.Equal(
                [new() { Name = "notes", FeatureLevel = 2, SnapshotFeatureLevel = 2, MaxFeatureLevel = 2 }], member.Node!.StateMachines));
    }

    [Fact]
    public void Limit_of_the_feature_level_holds_a_new_state_machine_back()
    {
        using var test = new VirtualCluster(services => AddMain(services));

        test.Deploy(services => services.AddRaft(Limit).AddStateMachine(new Counter()).AddStateMachine(new Notes()), S1, S2, S3);

        AssertRejected(RejectionCause.StateMachineNotActive, "HoldUpgrades", () => Write(test, S1, "a"));
        static void Limit(RaftOptions options) => options.Protocol = options.Protocol with { HoldUpgrades = true };
    }

    [Fact]
    public void Timer_of_a_named_state_machine_does_not_wait_for_all_those_of_the_main_one()
    {
        using var test = new VirtualCluster(services =>
            services.AddRaft(_ => { }).AddStateMachine(new Ticker()).AddStateMachine(new Notes()));
        Write(test, S1, "a?");
        test.Advance(50);
        Assert.Equal("a?", Read(test, S1));

        test.Cluster.RunUntil(_ => test.Cluster[S1].Machines.Get<string>().LatestState.State == "a!", TimeSpan.FromSeconds(15));

        Assert.InRange(test.Cluster.GetPlainNode<int, int, int>(S1).LatestState.State, 1, 1_000);
    }

    [Fact]
    public void Nodes_compare_the_states_of_their_state_machines()
    {
        var drawn = 0;
        using var test = new VirtualCluster(services =>
            services.AddRaft(CheckOften).AddStateMachine(new Ticker(start: ++drawn / 3) { GivenName = "odd" }));

        Add(test, S1, 1);
        test.Advance(10);

        Assert.Contains(test.Cluster[S3].Status.Alarms, alarm => alarm.Kind == AlarmKind.StateDiverged);
        static void CheckOften(RaftOptions options) => options.Protocol = options.Protocol with { StateCheckInterval = Second };
    }

    [Fact]
    public void Serving_a_named_state_machine_does_not_open_the_main_one_to_clients()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { })
            .AddStateMachine(new Counter()).AddStateMachine(new Notes(), notes => notes.ServeClients()));
        var client = GetProcess(test, isRemote: true);

        Assert.Equal("a", Write(test, client, "a"));
        AssertRejected(RejectionCause.InvalidRequest, "ServeClients", () => Add(test, client, 1));
        AssertRejected(RejectionCause.InvalidRequest, "ServeClients", () => test.Call(client, (CounterClient own) => own.ReadStateAsync()));
    }

    [Fact]
    public void Named_state_machine_is_not_served_with_the_main_one_alone()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { })
            .AddStateMachine(new Counter(), counter => counter.ServeClients()).AddStateMachine(new Notes()));
        var client = GetProcess(test, isRemote: true);

        Assert.Equal((1, "a"), (Add(test, client, 1), Write(test, S1, "a")));
        AssertRejected(RejectionCause.InvalidRequest, "ServeClients", () => Write(test, client, "b"));
        AssertRejected(RejectionCause.InvalidRequest, "ServeClients", () => Read(test, client));
    }

    [Fact]
    public void Client_is_told_which_state_machine_the_nodes_lack()
    {
        using var test = new VirtualCluster(services => AddMain(services));
        var client = test.Cluster.AddClient("w1", services => services.AddRaftClient(_ => { }).AddStateMachine(new Notes()));

        AssertRejected(RejectionCause.StateMachineNotActive, "has no state machine 'notes'", () => Write(test, client, "a"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("Notes")]
    [InlineData("a-name-of-more-than-24-letters")]
    public void Invalid_name_is_refused(string name) =>
        Assert.Throws<ArgumentException>(() => DefinitionCheck.ToCheckedList([new Counter { GivenName = name }]));

    [Fact]
    public void Two_state_machines_with_one_name_are_refused()
    {
        var twin = new Counter { GivenName = "notes" };

        var failure = Assert.Throws<ArgumentException>(() => DefinitionCheck.ToCheckedList([new Notes(), twin]));

        Assert.StartsWith("Notes and Counter both have the name 'notes'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void State_machine_with_leases_is_refused_without_their_monitor()
    {
        using var services = new ServiceCollection().AddRaft(_ => { })
            .AddStateMachine(WorkerStateMachine.Instance).Services.BuildServiceProvider();

        var failure = Assert.Throws<InvalidOperationException>(services.GetRequiredService<NodeStateMachine>);

        Assert.EndsWith("AddLeaseStateMachine", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void State_machine_with_the_types_of_another_is_refused() =>
        Assert.Throws<InvalidOperationException>(() => AddMain(new ServiceCollection()).AddStateMachine(NamedCounter));

    private static RaftBuilder AddMain(IServiceCollection services) =>
        services.AddRaft(_ => { }).AddStateMachine(new Counter()).ServeClients();

    private static RaftBuilder AddNode(IServiceCollection services, bool hasMain) =>
        hasMain ? AddMain(services) : services.AddRaft(_ => { });

    private static void AddBoth(IServiceCollection services) => AddMain(services).AddStateMachine(new Notes());

    private static object GetProcess(VirtualCluster test, bool isRemote) => isRemote
        ? test.Cluster.AddClient("w1", services =>
            services.AddRaftClient(_ => { }).AddStateMachine(new Counter()).AddStateMachine(new Notes()))
        : test.Follower;

    private static int Add(VirtualCluster test, object process, int amount) =>
        test.Call(process, (CounterClient counter) => counter.ProposeAsync(amount));

    private static string Write(VirtualCluster test, object process, string text) =>
        test.Call(process, (NotesClient notes) => notes.ProposeAsync(text));

    private static string Read(VirtualCluster test, object process) => test.Call(process, (NotesClient notes) => notes.ReadStateAsync());

    private static void AssertRejected(RejectionCause cause, string reason, Action request)
    {
        var rejected = Assert.IsType<RequestOutcome.Rejected>(Assert.Throws<RaftRequestException>(request).Rejection);
        Assert.Equal(cause, rejected.Cause);
        Assert.Contains(reason, rejected.Reason, StringComparison.Ordinal);
    }

    /// <summary>Counts its commands. 5,000 timers are due at the same time as that of <see cref="Notes"/>.</summary>
    private sealed class Ticker(int start = 0) : PlainStateMachine<int, int, int>
    {
        public override int InitialState => start;

        public override RaftTimer<int>? GetNextTimer(int state) => state < 5_000 ? At(TimeSpan.FromSeconds(60), state) : null;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) => (state + 1, 0);
    }
}
