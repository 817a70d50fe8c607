using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Coordination;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;
using CounterClient = RxRaft.IRaftClient<int, int, int>;
using NotesClient = RxRaft.IRaftClient<string, string, string>;

namespace RxRaft.Hosting.Parts;

public sealed class PartTests
{
    private static readonly RaftPart<int, int, int> CounterPart = new("counter", new Counter());

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Part_has_its_own_state_keys_streams_and_queries(bool isRemote)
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
    public void Disposing_a_part_leaves_its_node_running()
    {
        using var test = new VirtualCluster(AddBoth);
        var node = test.Cluster[test.Leader];

        test.Cluster.Await(node.GetPart(Notes.Part).DisposeAsync());

        Assert.False(node.Completion.IsCompleted);
        Assert.Equal(1, Add(test, node.Id, 1));
    }

    [Fact]
    public void Remote_client_keeps_the_client_of_a_part()
    {
        using var test = new VirtualCluster(AddBoth);

        var client = test.Use(GetProcess(test, isRemote: true), (RaftClient<int, int, int> remote) => remote);

        Assert.Same(client.GetPart(Notes.Part), client.GetPart(Notes.Part));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Feeds_have_only_their_own_commands_and_catch_up_past_the_others(bool isRemote)
    {
        using var test = new VirtualCluster(AddBoth);
        var process = GetProcess(test, isRemote);
        List<FeedItem<int, int, int>> numbers = [];
        List<FeedItem<string, string, string>> texts = [];
        test.Use(process, (CounterClient counter) => counter.ObserveChanges(allowReset: false).Subscribe(numbers.Add));
        test.Use(process, (NotesClient notes) => notes.ObserveChanges(allowReset: false).Subscribe(texts.Add));
        test.Advance(1);

        Add(test, process, 1);
        Write(test, process, "a");
        test.Cluster.KillProcess(test.Leader);
        Add(test, process, 2);
        Write(test, process, "b");
        test.Advance(5);

        Assert.Equal([1, 2], numbers.OfType<FeedItem<int, int, int>.Applied>().Select(item => item.Command));
        Assert.Equal(["a", "b"], texts.OfType<FeedItem<string, string, string>.Applied>().Select(item => item.Command));
        Assert.Equal(texts[^1].Position, Assert.IsType<FeedItem<int, int, int>.CaughtUp>(numbers[^1]).Position);
    }

    [Fact]
    public void Commands_of_one_state_machine_run_no_observed_query_of_another()
    {
        var runs = 0;
        var query = new RaftQuery<string, int>("runs", _ => ++runs);
        using var test = new VirtualCluster(services =>
            AddMain(services).AddPart(new RaftPart<string, string, string>("notes", new Notes(), query)));
        test.Use(GetProcess(test, isRemote: true), (NotesClient notes) => notes.Observe(query).Subscribe());
        test.Advance(1);
        var before = runs;

        for (var i = 0; i < 5; i++) Add(test, S1, 1);

        Assert.NotEqual(0, before);
        Assert.Equal(before, runs);
    }

    [Fact]
    public void Snapshot_has_all_parts_in_whatever_order_a_program_adds_them()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }).AddPart(Notes.Part).AddPart(CounterPart));
        Add(test, S1, 7);
        test.Call(S1, (NotesClient notes) => notes.ProposeAsync("a", "key"));
        test.TakeSnapshots();

        test.Deploy(services => services.AddRaft(_ => { }).AddPart(CounterPart).AddPart(Notes.Part), S1, S2, S3);

        Assert.Equal("a", test.Call(S2, (NotesClient notes) => notes.ProposeAsync("a", "key")));
        Assert.Equal((8, "ab"), (Add(test, S3, 1), Write(test, S3, "b")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Part_becomes_active_when_a_rolling_upgrade_has_reached_all_nodes(bool hasMain)
    {
        using var test = new VirtualCluster(services => AddNode(services, hasMain));
        test.TakeSnapshots();

        test.Deploy(services => AddNode(services, hasMain).AddPart(Notes.Part), S1, S2);

        Assert.Equal("", Read(test, S1));
        AssertRejected(RejectionCause.PartNotActive, "missing at S3", () => Write(test, S1, "early"));
        test.Deploy(services => AddNode(services, hasMain).AddPart(Notes.Part), S3);
        Assert.Equal("a", Write(test, S1, "a"));
    }

    [Fact]
    public void Part_has_the_same_clocks_whether_its_node_has_begun_with_a_snapshot_or_with_the_log()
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
    public void Node_that_lacks_an_active_part_says_so_and_loses_nothing(bool hasMain, bool hasSnapshot)
    {
        using var test = new VirtualCluster(services => AddNode(services, hasMain).AddPart(Notes.Part));
        Write(test, S1, "a");
        if (hasSnapshot) test.TakeSnapshots();

        test.Deploy(services => AddNode(services, hasMain), S3);
        Write(test, S1, "b");

        var alarm = Assert.Single(test.Cluster[S3].Status.Alarms, alarm => alarm.Kind == AlarmKind.ApplyStopped);
        Assert.Contains("the part 'notes', which this program lacks", alarm.Message, StringComparison.Ordinal);
        test.Call(S3, (RaftNode node) => node.Operators.TryTakeSnapshot());
        test.Deploy(services => AddNode(services, hasMain).AddPart(Notes.Part), S3);
        Assert.Equal("ab", Read(test, S3));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Node_that_has_only_the_parts_stops_at_data_of_the_main_state_machine(bool hasSnapshot)
    {
        using var test = new VirtualCluster(AddBoth);
        Add(test, S1, 1);
        if (hasSnapshot) test.TakeSnapshots();

        test.Deploy(services => services.AddRaft(_ => { }).AddPart(Notes.Part), S3);

        Assert.Contains(test.Cluster[S3].Status.Alarms, alarm => alarm.Message.Contains("main state machine", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Main_state_machine_takes_no_command_before_all_members_have_it(bool hasPart)
    {
        using var test = new VirtualCluster(services => AddProgram(services, hasMain: false));
        if (hasPart) Write(test, S1, "a");

        test.Deploy(services => AddProgram(services, hasMain: true), S3);
        AssertRejected(RejectionCause.PartNotActive, "missing at S1", () => Add(test, S3, 1));
        test.TakeSnapshots();
        test.Deploy(services => AddProgram(services, hasMain: true), S1, S2);

        Assert.Equal(2, Add(test, S1, 2));
        test.TakeSnapshots();
        test.Deploy(services => AddProgram(services, hasMain: true), S2);
        Assert.Equal(2, Add(test, S2, 0));
        if (hasPart) Assert.Equal("a", Read(test, S2));

        void AddProgram(IServiceCollection services, bool hasMain)
        {
            var raft = AddNode(services, hasMain);
            if (hasPart) raft.AddPart(Notes.Part);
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
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }).AddPart(Notes.Part));
        test.Deploy(services => AddMain(services).AddPart(Notes.Part).AddWorkers().AddSettings(), S1, S2, S3);
        test.Call(S1, (CounterClient counter) => counter.ReadStateAsync());
        Write(test, S1, "a");
        test.TakeSnapshots();

        test.Deploy(services => services.AddRaft(_ => { }).AddPart(Notes.Part), S1, S2, S3);

        Assert.Equal("ab", Write(test, S1, "b"));
    }

    [Fact]
    public void New_state_machine_that_begins_with_a_timer_needs_no_caller()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }));

        test.Deploy(services => services.AddRaft(_ => { }, new Ticker(start: 4_999)), S1, S2, S3);
        test.Advance(70);

        Assert.Equal(5_000, test.Call(S1, (CounterClient counter) => counter.ReadStateAsync()));
    }

    [Fact]
    public void Status_shows_the_levels_of_the_parts_of_idle_clients()
    {
        using var test = new VirtualCluster(AddBoth);
        foreach (var part in new[] { Notes.Part, new("notes", new Notes(maxLevel: 2)) })
        {
            var name = $"w{part.StateMachine.MaxFeatureLevel}";
            test.Use(test.Cluster.AddClient(name, services => services.AddRaftClient(_ => { }).AddPart(part)), (NotesClient own) => own);
        }
        test.Advance(2);

        var clients = test.Call(S1, (RaftOperations operations) => operations.GetStatusAsync()).Clients;

        Assert.Equal([("notes", 1), ("notes", 2)], clients.Select(client => (client.Part, client.MaxFeatureLevel)));
    }

    [Fact]
    public void Feature_level_of_a_part_rises_alone_and_is_saved_in_a_snapshot()
    {
        var next = new RaftPart<string, string, string>("notes", new Notes(maxLevel: 2));
        using var test = new VirtualCluster(AddBoth);
        Write(test, S1, "old");

        test.Deploy(services => AddMain(services).AddPart(next), S1, S2);
        AssertRejected(RejectionCause.UnsupportedFeatureLevel, "upgrade S3", () => Write(test, S1, "new"));
        test.Deploy(services => AddMain(services).AddPart(next), S3);

        Assert.Equal("OLDnew", Write(test, S1, "new"));
        var status = test.Call(S1, (RaftOperations operations) => operations.GetStatusAsync());
        Assert.Equal(1, status.FeatureLevel);
        Assert.All(status.Members, member =>
            Assert.Equal([new() { Name = "notes", FeatureLevel = 2, SnapshotFeatureLevel = 2, MaxFeatureLevel = 2 }], member.Node!.Parts));
    }

    [Fact]
    public void Limit_of_the_feature_level_holds_a_new_part_back()
    {
        using var test = new VirtualCluster(services => AddMain(services));

        test.Deploy(services => services.AddRaft(Limit, new Counter()).AddPart(Notes.Part), S1, S2, S3);

        AssertRejected(RejectionCause.PartNotActive, "HoldUpgrades", () => Write(test, S1, "a"));
        static void Limit(RaftOptions options) => options.Protocol = options.Protocol with { HoldUpgrades = true };
    }

    [Fact]
    public void Timer_of_a_part_does_not_wait_for_all_those_of_the_main_state_machine()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }, new Ticker()).AddPart(Notes.Part));
        Write(test, S1, "a?");
        test.Advance(50);
        Assert.Equal("a?", Read(test, S1));

        test.Cluster.RunUntil(_ => test.Cluster[S1].GetPart(Notes.Part).ReadStale().State == "a!", TimeSpan.FromSeconds(15));

        Assert.InRange(test.Cluster.GetNode<int, int, int>(S1).ReadStale().State, 1, 1_000);
    }

    [Fact]
    public void Nodes_compare_the_states_of_their_parts()
    {
        var drawn = 0;
        using var test = new VirtualCluster(services =>
            services.AddRaft(CheckOften).AddPart(new RaftPart<int, int, int>("odd", new Ticker(start: ++drawn / 3))));

        Add(test, S1, 1);
        test.Advance(10);

        Assert.Contains(test.Cluster[S3].Status.Alarms, alarm => alarm.Kind == AlarmKind.StateDiverged);
        static void CheckOften(RaftOptions options) => options.Protocol = options.Protocol with { StateCheckInterval = Second };
    }

    [Fact]
    public void Serving_a_part_does_not_open_the_main_state_machine_to_clients()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }, new Counter()).AddPart(Notes.Part));
        var client = GetProcess(test, isRemote: true);

        Assert.Equal("a", Write(test, client, "a"));
        AssertRejected(RejectionCause.InvalidRequest, "ServeClients", () => Add(test, client, 1));
        AssertRejected(RejectionCause.InvalidRequest, "ServeClients", () => test.Call(client, (CounterClient own) => own.ReadStateAsync()));
    }

    [Fact]
    public void Client_is_told_which_part_the_nodes_lack()
    {
        using var test = new VirtualCluster(services => AddMain(services));
        var client = test.Cluster.AddClient("w1", services => services.AddRaftClient(_ => { }).AddPart(Notes.Part));

        AssertRejected(RejectionCause.PartNotActive, "has no part 'notes'", () => Write(test, client, "a"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("Notes")]
    [InlineData("a-name-of-more-than-24-letters")]
    public void Invalid_name_is_refused(string name) =>
        Assert.Throws<ArgumentException>(() => new RaftPart<string, string, string>(name, new Notes()));

    [Fact]
    public void Two_parts_with_one_name_are_refused()
    {
        var twin = new RaftPart<int, int, int>("notes", new Counter());

        var failure = Assert.Throws<ArgumentException>(() => PartValidation.ValidateList([Notes.Part, twin]));

        Assert.StartsWith("Two parts have the name 'notes'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Part_with_leases_is_refused_without_their_monitor()
    {
        using var services = new ServiceCollection().AddRaft(_ => { }).AddPart(WorkersPart.Instance).Services.BuildServiceProvider();

        var failure = Assert.Throws<InvalidOperationException>(services.GetRequiredService<RaftPart>);

        Assert.EndsWith("AddLeasePart", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Part_with_the_types_of_another_state_machine_is_refused() =>
        Assert.Throws<InvalidOperationException>(() => AddMain(new ServiceCollection()).AddPart(CounterPart));

    private static RaftBuilder<int, int, int> AddMain(IServiceCollection services) =>
        services.AddRaft(_ => { }, new Counter()).ServeClients();

    private static RaftBuilder AddNode(IServiceCollection services, bool hasMain) =>
        hasMain ? AddMain(services) : services.AddRaft(_ => { });

    private static void AddBoth(IServiceCollection services) => AddMain(services).AddPart(Notes.Part);

    private static object GetProcess(VirtualCluster test, bool isRemote) => isRemote
        ? test.Cluster.AddClient("w1", services => services.AddRaftClient(_ => { }, new Counter()).AddPart(Notes.Part))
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
    private sealed class Ticker(int start = 0) : JsonStateMachine<int, int, int>
    {
        public override int InitialState => start;

        public override Option<Timer<int>> GetNextTimer(int state) => state < 5_000 ? At(TimeSpan.FromSeconds(60), state) : None;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) => (state + 1, 0);
    }
}
