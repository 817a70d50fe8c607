using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary><see cref="Limits.MaxIdempotencyBytes"/> has room for ten results of 100 kB. In virtual time.</summary>
public sealed class KeyMemoryTests : IDisposable
{
    private static readonly NodeId Node = new(1);
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly SimulatedCluster cluster;

    public KeyMemoryTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Reports());
        var settings = options.Settings with { IdempotencyKeyLifetime = Lifetime, Limits = new() { MaxIdempotencyBytes = 1 << 20 } };
        cluster = new SimulatedCluster(options with { Settings = settings }, new HistoricalScheduler()).Start();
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
        var snapshot = cluster[Node].TakeSnapshotAsync();
        Assert.True(cluster.RunUntil(_ => snapshot.IsCompletedSuccessfully, Lifetime));

        cluster.Crash(Node);
        cluster.Restart(Node);

        Assert.False(IsAccepted(key: 12));
        Assert.True(IsAccepted(key: 0));
    }

    private bool IsAccepted(int key)
    {
        var result = cluster.GetNode<int, int, string>(Node).ProposeAsync(50_000, $"{key}");
        Assert.True(cluster.RunUntil(_ => result.IsCompleted, Lifetime));
        if (result.IsCompletedSuccessfully) return true;

        Assert.Contains(nameof(Limits.MaxIdempotencyBytes), result.Exception!.Message);
        return false;
    }

    private sealed class Reports : JsonStateMachine<int, int, string>
    {
        public override int InitialState => 0;

        public override (int State, string Result) Apply(int count, int length, ApplyContext context) => (count + 1, new('x', length));
    }
}
