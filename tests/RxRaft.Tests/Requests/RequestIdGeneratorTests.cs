using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Ids for requests outside a session: unique across threads, nodes and restarts.</summary>
public sealed class RequestIdGeneratorTests
{
    private static readonly PersistentState StartedOnce = Start(PersistentState.Empty, startId: 1);

    private static readonly PersistentState StartedTwice = Start(StartedOnce, startId: 2);

    [Fact]
    public void Ids_belong_to_no_session() => Assert.Equal(SessionId.None, CreateGenerator(1, seed: 7).Next().Session);

    [Fact]
    public void Ids_differ_between_nodes_and_after_a_restart_even_with_the_same_seed()
    {
        RequestIdGenerator[] generators =
        [
            CreateGenerator(1, seed: 7), CreateGenerator(2, seed: 7), CreateGenerator(3, seed: 7),
            CreateGenerator(1, seed: 7, StartedOnce), CreateGenerator(1, seed: 7, StartedTwice), CreateGenerator(2, seed: 7, StartedOnce),
            CreateGenerator(1, seed: 8),
        ];

        Assert.Equal(generators.Length * 1_000, generators.SelectMany(generator => Generate(generator, 1_000)).Distinct().Count());
    }

    [Fact]
    public void Ids_are_the_same_for_the_same_seed_node_and_storage() =>
        Assert.Equal(Generate(CreateGenerator(1, seed: 7, StartedTwice), 100), Generate(CreateGenerator(1, seed: 7, StartedTwice), 100));

    [Fact]
    public void Ids_differ_after_lost_storage_even_with_the_same_seed()
    {
        var options = CreateOptions(1, seed: 7) with { Scheduler = null };

        Assert.NotEqual(NodeBoot.DrawStartId(options, PersistentState.Empty), NodeBoot.DrawStartId(options, PersistentState.Empty));
    }

    [Fact]
    public async Task Ids_generated_by_concurrent_threads_are_unique()
    {
        var generator = CreateGenerator(1, seed: 7);

        var ids = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() => Generate(generator, 1_000))));

        Assert.Equal(4_000, ids.SelectMany(idsOfThread => idsOfThread).Distinct().Count());
    }

    private static RequestId[] Generate(RequestIdGenerator generator, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => generator.Next())];

    private static RequestIdGenerator CreateGenerator(ulong nodeId, ulong seed, PersistentState? recovered = null) =>
        new(NodeBoot.DrawStartId(CreateOptions(nodeId, seed), recovered ?? PersistentState.Empty));

    private static PersistentState Start(PersistentState storage, ulong startId) =>
        storage with { Metadata = NodeBoot.Boot(CreateOptions(1, seed: 7), storage, startId).State.Identity.Stored };

    private static RaftNodeOptions CreateOptions(ulong nodeId, ulong seed) => new()
    {
        Id = new(nodeId),
        Transport = new InMemoryNetwork(ClusterConfiguration.Empty).Connect(new(nodeId)),
        Storage = new InMemoryStorage(),
        Protocol = ProtocolOptions.Paper with { Seed = seed },
        Scheduler = new Microsoft.Reactive.Testing.TestScheduler(),
    };
}
