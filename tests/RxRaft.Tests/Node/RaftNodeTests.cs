using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>A node's observables, its end, and what halts it.</summary>
public sealed class RaftNodeTests
{
    private static readonly ClusterConfiguration Configuration = ClusterConfiguration.Of(1, 2, 3);

    [Fact]
    public async Task Three_nodes_in_one_process_elect_a_leader_in_real_time()
    {
        var network = new InMemoryNetwork(Configuration);
        var nodes = toSeq(Configuration.Members).Map(id => RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = Configuration,
            Transport = network.Connect(id),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper,
        })).Strict();

        var agreed = await Observable.CombineLatest(nodes.Map(node => node.Leadership))
            .FirstAsync(views => views.All(view => view.Leader is not null) && views.Distinct().Count() == 1)
            .Timeout(TimeSpan.FromSeconds(60));
        foreach (var node in nodes) await node.DisposeAsync();

        Assert.True(agreed[0].Term >= new Term(1));
        Assert.All(nodes, node => Assert.Equal(TaskStatus.RanToCompletion, node.Completion.Status));
    }

    [Fact]
    public void Late_subscriber_to_Leadership_gets_only_the_latest_value()
    {
        var harness = new NodeHarness(Configuration);
        var early = new List<Leadership>();
        using var earlySubscription = harness.Node.Leadership.Subscribe(early.Add);
        harness.ReceiveHeartbeat(2);
        harness.AdvanceBy(1);

        var late = new List<Leadership>();
        using var lateSubscription = harness.Node.Leadership.Subscribe(late.Add);

        Assert.Equal([new Leadership(null, new Term(0)), new Leadership(new NodeId(2), new Term(1))], early);
        Assert.Equal([new Leadership(new NodeId(2), new Term(1))], late);
    }

    [Fact]
    public void Leadership_and_Role_emit_only_changes()
    {
        var harness = new NodeHarness(Configuration);
        var leaderships = new List<Leadership>();
        var roles = new List<NodeRole>();
        using var leadershipSubscription = harness.Node.Leadership.Subscribe(leaderships.Add);
        using var roleSubscription = harness.Node.Role.Subscribe(roles.Add);

        for (var round = 1UL; round <= 5; round++)
        {
            harness.Receive(2, NodeHarness.CreateHeartbeat(term: 1, round));
            harness.AdvanceBy(50);
        }

        Assert.Equal(2, leaderships.Count);
        Assert.Equal([NodeRole.Follower], roles);                                   // another leader is not another role
        Assert.Equal(new NodeId(2), harness.Node.State.LeaderId);

        harness.AdvanceBy(300);
        Assert.Equal([NodeRole.Follower, NodeRole.PreCandidate], roles);
    }

    [Fact]
    public void Messages_from_unknown_nodes_are_counted_and_dropped()
    {
        var harness = new NodeHarness(Configuration);

        harness.ReceiveHeartbeat(9);
        harness.ReceiveHeartbeat(1);                                                      // the node's own id
        harness.AdvanceBy(1);

        Assert.Equal(2, harness.Node.RejectedMessageCount);
        Assert.Empty(harness.RecordedEffects);
        Assert.Equal(new Leadership(null, new Term(0)), GetLatest(harness.Node.Leadership));
    }

    [Fact]
    public void Violated_invariant_halts_the_node_and_is_reported_with_its_input()
    {
        var harness = new NodeHarness(Configuration);
        var error = default(Exception);
        var leadershipError = default(Exception);
        using var transitions = harness.Node.Transitions.Subscribe(_ => { }, failure => error = failure);
        using var leadership = harness.Node.Leadership.Subscribe(_ => { }, failure => leadershipError = failure);

        harness.ReceiveHeartbeat(2);
        harness.ReceiveHeartbeat(3);                                                      // a second leader in the same term
        harness.AdvanceBy(1);

        var violation = Assert.IsType<InvariantViolationException>(error);
        Assert.Contains("Election Safety", violation.Message, StringComparison.Ordinal);
        Assert.Contains("From = S3", violation.Message, StringComparison.Ordinal);
        Assert.Same(violation, harness.Node.Completion.Exception?.InnerException);
        Assert.Same(violation, leadershipError);

        harness.RecordedEffects.Clear();
        harness.AdvanceBy(5_000);
        Assert.Empty(harness.RecordedEffects);
    }

    [Fact]
    public void Failed_write_halts_the_node_before_it_sends_anything_that_depends_on_it()
    {
        var scheduler = new TestScheduler();
        var network = new InMemoryNetwork(Configuration);
        var sent = new List<RaftMessage>();
        using var subscription = network.Connect(new NodeId(2)).Received.SelectMany(messages => messages)
            .Subscribe(input => sent.Add(input.Message));
        var node = StartFirstNode(network, new FailingStorage(), scheduler);
        scheduler.AdvanceBy(TimeSpan.FromMilliseconds(200).Ticks);

        network.Connect(new NodeId(2)).Send(new NodeId(1), new RaftMessage.RequestVote(new Term(1), LogPosition.Zero));
        scheduler.AdvanceBy(TimeSpan.FromSeconds(5).Ticks);

        Assert.Equal("the disk is full", node.Completion.Exception?.InnerException?.Message);
        Assert.All(sent, message => Assert.IsType<RaftMessage.PreVote>(message));           // a pre-vote needs no write
    }

    [Fact]
    public void Write_is_durable_when_the_storage_emits_even_if_it_never_completes()
    {
        var scheduler = new TestScheduler();
        var configuration = ClusterConfiguration.Of(1);
        var node = StartFirstNode(new InMemoryNetwork(configuration), new NeverCompletingStorage(), scheduler, configuration);

        scheduler.AdvanceBy(TimeSpan.FromSeconds(1).Ticks);

        Assert.IsType<Role.Leader>(node.State.Role);
    }

    [Fact]
    public async Task Disposal_completes_all_observables_and_can_be_repeated()
    {
        var harness = new NodeHarness(Configuration);
        var completed = new List<string>();
        using var transitions = harness.Node.Transitions.Subscribe(_ => { }, () => completed.Add("transitions"));
        using var leadership = harness.Node.Leadership.Subscribe(_ => { }, () => completed.Add("leadership"));
        using var role = harness.Node.Role.Subscribe(_ => { }, () => completed.Add("role"));

        await harness.Node.DisposeAsync();
        await harness.Node.DisposeAsync();
        harness.AdvanceBy(5_000);

        Assert.Equal(["transitions", "leadership", "role"], completed);
        Assert.True(harness.Node.Completion.IsCompletedSuccessfully);
        Assert.Empty(harness.RecordedEffects);
    }

    [Fact]
    public void Restarted_node_has_its_term_and_vote()
    {
        var storage = TestStorage.CreateFounded(new(1), Configuration, NodeHarness.SeededSettings);
        var network = new InMemoryNetwork(Configuration);
        var scheduler = new TestScheduler();
        var firstRun = StartFirstNode(network, storage, scheduler);
        scheduler.AdvanceBy(TimeSpan.FromMilliseconds(160).Ticks);
        network.Connect(new NodeId(2)).Send(new NodeId(1), new RaftMessage.RequestVote(new Term(8), LogPosition.Zero)
        {
            Sender = FoundedCluster.GetInfo(new(2), NodeHarness.SeededSettings),
        });
        scheduler.AdvanceBy(10);
        firstRun.StopImmediately();

        var secondRun = StartFirstNode(network, storage, scheduler);

        var state = GetLatest(secondRun.Transitions).State;
        Assert.Equal((new Term(8), Some(new NodeId(2))), (state.CurrentTerm, state.VotedFor));
    }

    private static RaftNode StartFirstNode(
        InMemoryNetwork network, IStorage storage, TestScheduler scheduler, ClusterConfiguration? configuration = null) =>
        RaftNode.Start(new()
        {
            Id = new NodeId(1),
            InitialConfiguration = configuration ?? Configuration,
            Transport = network.Connect(new NodeId(1)),
            Storage = storage,
            Protocol = NodeHarness.SeededSettings,
            Scheduler = scheduler,
        });

    private static T GetLatest<T>(IObservable<T> values) where T : struct
    {
        var latest = default(T);
        using var _ = values.Subscribe(value => latest = value);
        return latest;
    }

    private sealed class NeverCompletingStorage : TestStorage
    {
        public override IObservable<Unit> Persist(Effect.Persist change) =>
            Observable.Return(Unit.Default).Concat(Observable.Never<Unit>());
    }

    private sealed class FailingStorage : TestStorage
    {
        public override IObservable<Unit> Persist(Effect.Persist change) =>
            Observable.Throw<Unit>(new InvalidOperationException("the disk is full"), Scheduler.Immediate);
    }
}
