using RxRaft;

namespace Examples;

public sealed class LeaderElectionExample
{
    [Fact]
    public async Task Leader_writes_with_its_term_as_fencing_token()
    {
        using var stopping = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var (store, stop) = (new FencedStore(stopping), stopping.Token);

        // begin-snippet: rxraft
        var cluster = ClusterConfiguration.Of(1, 2, 3);
        var network = new InMemoryNetwork(cluster);                     // three nodes in one process, to try it out
        var nodes = cluster.Members.Select(id => RaftNode.Start(new()
        {
            Id = id,
            InitialConfiguration = cluster,
            Transport = network.Connect(id),
            Storage = new InMemoryStorage(),
        })).ToList();

        await Task.WhenAll(nodes.Select(node => node.RunWhileLeaderAsync(async (work, leadershipLost) =>
        {
            while (!leadershipLost.IsCancellationRequested)             // on one node at a time
                await store.WriteAsync("work of the leader", work.FencingToken, leadershipLost);
        }, cancellationToken: stop)));
        // end-snippet

        foreach (var node in nodes) await node.DisposeAsync();
        Assert.True(store.HighestToken >= 1);
    }

    /// <summary>Rejects tokens below the highest one that it has seen.</summary>
    private sealed class FencedStore(CancellationTokenSource stopping)
    {
        public long HighestToken { get; private set; }

        public async Task WriteAsync(string text, long fencingToken, CancellationToken cancellationToken)
        {
            Assert.NotEmpty(text);
            Assert.True(fencingToken >= HighestToken);
            HighestToken = fencingToken;
            await stopping.CancelAsync();                               // one write is enough for the test
            cancellationToken.ThrowIfCancellationRequested();
        }
    }
}
