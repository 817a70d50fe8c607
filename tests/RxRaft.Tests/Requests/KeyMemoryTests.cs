using System.Linq;
using System.Reactive.Concurrency;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary><see cref="Limits.MaxIdempotencyBytes"/> has room for ten results of 100 kB.</summary>
public sealed class KeyMemoryTests : IDisposable
{
    private static readonly NodeId Node = new(1);
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly SimulatedCluster cluster;

    public KeyMemoryTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Reports());
        var settings = options.Protocol with { IdempotencyKeyLifetime = Lifetime, Limits = new() { MaxIdempotencyBytes = 1 << 20 } };
        cluster = new SimulatedCluster(options with { Protocol = settings }, new HistoricalScheduler()).Start();
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Steady_traffic_keeps_as_many_results_as_fit_in_each_lifetime()
    {
        var accepted = 0;

        for (var key = 0; cluster.Now < 2.8 * Lifetime; key++)
        {
            if (IsAccepted(key)) accepted++;
            cluster.RunFor(Lifetime / 50);
        }

        Assert.Equal(30, accepted);
    }

    [Fact]
    public void Results_from_a_snapshot_count_and_still_answer_their_keys()
    {
        Assert.Equal(10, Enumerable.Range(0, 12).Count(IsAccepted));
        cluster.Await(cluster[Node].Operators.TryTakeSnapshot(), Lifetime);

        cluster.PowerOff(Node);
        cluster.Restart(Node);

        Assert.False(IsAccepted(key: 12));
        Assert.True(IsAccepted(key: 0));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Idle_cluster_takes_many_small_keys_after_the_large_ones_have_expired()
    {
        Assert.Equal(10, Enumerable.Range(0, 12).Count(IsAccepted));

        // A client that knows only a much older time must repeat its commands anyway, and would then see the new capacity.
        cluster.RunFor(0.8 * Lifetime);
        _ = cluster.GetPlainNode<int, int, string>(Node).ProposeAsync(1);
        cluster.RunFor(0.4 * Lifetime);

        AssertSmallKeysAreAccepted();
    }

    [Fact]
    public void Command_without_a_key_frees_the_room_of_expired_keys()
    {
        var node = cluster.GetPlainNode<int, int, string>(Node);
        Assert.Equal(9, Enumerable.Range(0, 9).Count(IsAccepted));
        cluster.RunFor(0.6 * Lifetime);
        _ = node.ProposeAsync(1, "outlives the large keys");
        cluster.RunFor(0.6 * Lifetime);

        _ = node.ProposeAsync(1);
        cluster.RunFor(0.1 * Lifetime);

        AssertSmallKeysAreAccepted();
    }

    [Fact]
    public void All_nodes_keep_the_same_old_keys_in_half_of_the_memory()
    {
        for (var key = 0; key < 8; key++)
        {
            Assert.True(IsAccepted(key));
            cluster.RunFor(1.1 * Lifetime);
        }

        // Five fit. The latest command exceeds the room, because its result is measured only after it was proposed.
        Assert.All(cluster.Nodes, node => Assert.Equal([2, 3, 4, 5, 6, 7], Enumerable.Range(0, 8).Where(key => IsKnown(node, key))));
    }

    [Fact]
    public async Task Result_that_a_command_without_a_key_has_allocated_counts_on_real_threads()
    {
        var members = ClusterConfiguration.Of(1);
        await using var node = new PlainNode<string, int, string>(RaftNode.Start(new()
        {
            Id = Node,
            InitialConfiguration = members,
            Transport = new InMemoryNetwork(members).Connect(Node),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Default with { Limits = new() { MaxIdempotencyBytes = 1 << 20 } },
            CheckDeterminism = false,
        }, new Mailbox()));

        for (var key = 0; key < 10; key++)
        {
            await node.ProposeAsync(50_000);
            await node.ProposeAsync(0, $"{key}");
        }

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => node.ProposeAsync(0, "one more"));
        Assert.Contains(nameof(Limits.MaxIdempotencyBytes), failure.Message);
    }

    private void AssertSmallKeysAreAccepted()
    {
        var results = Enumerable.Range(0, 100)
            .Select(key => cluster.GetPlainNode<int, int, string>(Node).ProposeAsync(1, $"s{key}")).ToList();
        cluster.RunFor(Lifetime / 2);
        Assert.Equal(100, results.Count(result => result.IsCompletedSuccessfully));
    }

    private bool IsKnown(NodeId node, int key) => cluster.GetStateMachine<int>(node).Replica.FindOutcome(new($"{key}")) is not null;

    private bool IsAccepted(int key)
    {
        var result = cluster.GetPlainNode<int, int, string>(Node).ProposeAsync(50_000, $"{key}");
        if (Record.Exception(() => cluster.Await(result, Lifetime)) is not { } failure) return true;

        Assert.Contains(nameof(Limits.MaxIdempotencyBytes), failure.Message);
        return false;
    }

    private sealed class Mailbox : PlainStateMachine<string, int, string>
    {
        public override string InitialState => "";

        public override (string State, string Result) Apply(string mail, int length, ApplyContext context) => (new('x', length), mail);
    }

    private sealed class Reports : PlainStateMachine<int, int, string>
    {
        public override int InitialState => 0;

        public override (int State, string Result) Apply(int count, int length, ApplyContext context) => (count + 1, new('x', length));
    }
}
