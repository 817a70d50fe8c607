using System.Reactive.Concurrency;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft;

namespace Examples;

public sealed class ObservableExamples
{
    [Fact]
    public async Task Leader_sweeps_every_second_until_it_stops()
    {
        var (scheduler, store) = (new TestScheduler(), new Store());
        var node = StartNode(scheduler);

        // begin-snippet: leader-work-leader-work-as-observable
        using var sweeping = node
            .WhileLeader(work => Observable.Interval(TimeSpan.FromSeconds(1), scheduler).Select(_ => work.FencingToken))
            .Subscribe(token => store.Sweep(fencingToken: token), error => Console.WriteLine($"No more sweeps: {error}"));
        // end-snippet

        scheduler.AdvanceBy(TimeSpan.FromSeconds(3.5).Ticks);
        await node.DisposeAsync();
        scheduler.AdvanceBy(TimeSpan.FromSeconds(3).Ticks);
        Assert.Equal([1, 1, 1], store.Tokens);
    }

    [Fact]
    public async Task Caller_waits_for_a_leader()
    {
        await using var node = StartNode(scheduler: null);

        var leadership = await node.Leadership.FirstAsync(current => current.Leader is not null);
        Console.WriteLine(leadership);          // for example "S1 leads T1798200000000"

        Assert.Equal($"S1 leads {node.Status.Term}", $"{leadership}");
    }

    private static RaftNode StartNode(IScheduler? scheduler)
    {
        var (id, cluster) = (new NodeId(1), ClusterConfiguration.Of(1));
        return RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = new InMemoryNetwork(cluster).Connect(id),
            Storage = new InMemoryStorage(),
            Scheduler = scheduler,
        });
    }

    private sealed class Store
    {
        public List<long> Tokens { get; } = [];

        public void Sweep(long fencingToken) => Tokens.Add(fencingToken);
    }
}
