using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using RxRaft.Testing;
using Item = RxRaft.FeedItem<int>;

namespace RxRaft.Hosting;

/// <summary>Runs three nodes at the sizes that the manual promises. Other tests check the same rules with small limits.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class DefaultLimitTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>As many as a cluster may have.</summary>
    private static readonly IStore[] Stores = CreateStores<int>(count: 16);

    private readonly HistoricalScheduler scheduler = new();
    private readonly SimulatedCluster cluster;
    private readonly List<Exception> errors = [];

    public DefaultLimitTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Counter()) with
        {
            CheckDeterminism = false,
            CustomizeNode = node => node with { StateMachines = [.. node.StateMachines, .. Stores.Cast<RaftStateMachine>()] },
        };
        cluster = new SimulatedCluster(options, scheduler).Start();
        cluster.RunFor(5 * Second);
    }

    private PlainNode<int, int, int> Leader => cluster.GetPlainNode<int, int, int>(cluster.Leader!.Value);

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Sixteen_named_state_machines_survive_snapshots_and_a_restart_of_all_nodes()
    {
        foreach (var store in Stores) cluster.Await(store.WriteAsync(Leader.Node, store.Name));
        cluster.RunFor(Second);

        foreach (var node in cluster.Nodes)
        {
            Assert.IsType<RequestOutcome.Done>(cluster.Await(cluster[node].Operators.TryTakeSnapshot()));
            cluster.KillProcess(node);
            cluster.Restart(node);
            cluster.RunFor(5 * Second);
        }

        Assert.All(Stores, store => Assert.Equal(store.Name, cluster.Await(store.ReadAsync(Leader.Node))));
    }

    [Fact]
    public void Command_may_have_1_MiB()
    {
        var text = new string('x', (1 << 20) - 2);      // JSON adds two quotes

        Assert.Equal(text, cluster.Await(Stores[0].WriteAsync(Leader.Node, text)));

        var failure = Assert.Throws<RaftRequestException>(() => cluster.Await(Stores[0].WriteAsync(Leader.Node, $"{text}x")));
        Assert.Equal(RejectionCause.TooLarge, failure.Cause);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Node_serves_200000_observers()
    {
        var (node, current) = (Leader, 0);
        var sum = new RaftQuery<int, int, int>("sum", (state, argument) => state + argument);
        foreach (var argument in Enumerable.Range(0, 200_001))
            node.Observe(sum.For(argument)).Subscribe(value => current += value - argument, errors.Add);

        cluster.Await(node.ProposeAsync(1));
        cluster.RunFor(Second);

        Assert.Equal(200_000, current);
        AssertOneRefusal(RejectionCause.TooManySubscribers);
    }

    [Fact]
    public void Node_serves_10000_subscribers_of_its_feed()
    {
        var (node, received) = (Leader, 0);
        for (var subscriber = 0; subscriber <= 10_000; subscriber++)
            node.ObserveFeed().Subscribe(item => received += item is Item.Applied ? 1 : 0, errors.Add);
        cluster.RunFor(Second);

        cluster.Await(node.ProposeAsync(1));
        cluster.RunFor(Second);

        Assert.Equal(10_000, received);
        AssertOneRefusal(RejectionCause.TooManySubscribers);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Feed_keeps_250000_small_commands()
    {
        var start = cluster.Await(Leader.ObserveFeed().FirstAsync().ToTask()).Position;
        cluster.Await(Leader.ProposeInOrder(Observable.Repeat(1, 250_000), bufferSize: 250_000).ToTask());

        var items = Leader.ObserveFeed(start, allowReset: false).OfType<Item.Applied>();

        Assert.Equal(250_000, cluster.Await(items.ElementAt(249_999).ToTask()).Result as int?);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Cluster_remembers_10000_named_streams()
    {
        var node = Leader;

        Assert.Equal(10_000, RunAll());
        Assert.Equal(0, RunAll());

        errors.Add(Assert.Throws<CommandStreamException>(() => cluster.Await(Run(10_000).ToTask())).InnerException!);
        AssertOneRefusal(RejectionCause.TooManyStreams);

        int RunAll() => cluster.Await(Enumerable.Range(0, 10_000).Select(Run).Merge(maxConcurrent: 500).Count().ToTask());

        IObservable<int> Run(int name) => node.ProposeResumable($"{name}", applied => Observable.Return(1).Skip((int)applied));
    }

    [Fact]
    public void Cluster_serves_1024_sessions_at_once()
    {
        // Each stream has a session of its own.
        var node = Leader;
        var commands = Observable.Interval(Second, scheduler).Take(3).Select(_ => 1);

        var results = Enumerable.Range(0, 1_024).Select(_ => node.ProposeInOrder(commands)).Merge();

        Assert.Equal(3 * 1_024, cluster.Await(results.Max().ToTask()));
    }

    [Fact]
    public void Node_takes_16384_proposals_and_16384_reads_at_once()
    {
        var node = Leader;
        cluster.Await(node.ProposeAsync(0));

        var proposals = Task.WhenAll(Enumerable.Range(0, 16_384).Select(_ => node.ProposeAsync(1)));
        var reads = Task.WhenAll(Enumerable.Range(0, 16_384).Select(_ => node.ReadAsync(state => state)));

        Assert.Equal(Enumerable.Range(1, 16_384), cluster.Await(proposals).Order());
        Assert.Equal(16_384, cluster.Await(reads).Length);
    }

    // Each state machine needs a type of state of its own.
    private static IStore[] CreateStores<TTag>(int count) =>
        count == 0 ? [] : [new Store<TTag> { GivenName = $"store-{count}" }, .. CreateStores<TTag[]>(count - 1)];

    private void AssertOneRefusal(RejectionCause cause) =>
        Assert.Equal(cause, Assert.IsType<RaftRequestException>(Assert.Single(errors)).Cause);

    private interface IStore
    {
        string Name { get; }

        Task<string> WriteAsync(RaftNode node, string text);

        Task<string> ReadAsync(RaftNode node);
    }

    private sealed record Text<TTag>(string Value);

    private sealed class Store<TTag> : PlainStateMachine<Text<TTag>, string, string>, IStore
    {
        public override Text<TTag> InitialState => new("");

        public override (Text<TTag> State, string Result) Apply(Text<TTag> state, string text, ApplyContext context) => (new(text), text);

        public Task<string> WriteAsync(RaftNode node, string text) => node.GetClient<Text<TTag>>().ProposeAsync(Wrap(text));

        public Task<string> ReadAsync(RaftNode node) => node.Machines.Get<Text<TTag>>().ReadAsync(state => state.Value);
    }
}
