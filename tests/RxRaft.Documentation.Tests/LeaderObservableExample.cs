using System.Reactive.Linq;
using RxRaft;

namespace Examples;

public sealed class LeaderObservableExample
{
    [Fact]
    public async Task Leader_sweeps_with_its_term_as_fencing_token()
    {
        var store = new Store();

        // begin-snippet: leader-work-without-host
        var cluster = ClusterConfiguration.Of(1, 2, 3);
        var network = new InMemoryNetwork(cluster);     // three nodes in one process, to try it out
        var nodes = cluster.Members.Select(id => RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = network.Connect(id),
            Storage = new InMemoryStorage(),
        })).ToList();

        foreach (var node in nodes)                     // ticks on one node at a time
            node.WhileLeader(work => Observable.Interval(TimeSpan.FromSeconds(1)).Select(_ => work.FencingToken))
                .Subscribe(token => store.Sweep(fencingToken: token), error => Console.WriteLine(error));
        // end-snippet

        Assert.True(await store.FirstToken.Task.WaitAsync(TimeSpan.FromSeconds(60)) >= 1);
        foreach (var node in nodes) await node.DisposeAsync();
    }

    private sealed class Store
    {
        public TaskCompletionSource<long> FirstToken { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Sweep(long fencingToken) => FirstToken.TrySetResult(fencingToken);
    }
}
