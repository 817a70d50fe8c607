using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.Hosting.Work;

/// <summary>Leader work that fails in some processes, such as those that cannot reach the database.</summary>
public sealed class UnhealthyLeaderTests : IDisposable
{
    private readonly System.Collections.Generic.HashSet<NodeId> unhealthy = [];
    private readonly List<NodeId> starts = [];
    private SimulatedCluster cluster = null!;
    private NodeId? working;

    private int HandOverCount => Enumerable.Range(1, starts.Count - 1).Count(next => starts[next] != starts[next - 1]);

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(1), InlineData(2)]
    public void Work_reaches_a_healthy_voter_after_15_seconds_for_each_unhealthy_one(int unhealthyCount)
    {
        Start();
        unhealthy.UnionWith(cluster.Nodes.OrderBy(node => node != working).Take(unhealthyCount));

        Advance(2 + 15.5 * unhealthyCount);

        Assert.Equal(cluster.Leader.Single(), working);
        Assert.Empty(cluster.Nodes.SelectMany(node => cluster[node].Status.Alarms));
    }

    [Fact]
    public void Work_that_fails_everywhere_is_tried_at_each_voter_once_and_the_last_keeps_the_alarm()
    {
        Start();
        unhealthy.UnionWith(cluster.Nodes);

        Advance(590);

        Assert.Equal(2, HandOverCount);
        Assert.Equal(AlarmKind.LeaderWorkStuck, Assert.Single(cluster[cluster.Leader.Single()].Status.Alarms).Kind);
    }

    [Fact]
    public void Voter_that_has_recovered_gets_another_try_after_ten_minutes()
    {
        var first = Start();
        unhealthy.UnionWith(cluster.Nodes);
        Advance(60);

        unhealthy.Remove(first);
        Advance(560);

        Assert.Equal(first, working);
    }

    [Fact]
    public void Outage_that_has_ended_does_not_keep_the_work_at_a_leader_that_becomes_unhealthy_later()
    {
        Start();
        unhealthy.UnionWith(cluster.Nodes);
        Advance(60);
        unhealthy.Clear();
        Advance(130);

        unhealthy.Add(cluster.Leader.Single());
        Advance(17);

        Assert.Equal(cluster.Leader.Single(), working);
    }

    [Fact]
    public void Priority_does_not_bring_the_work_back_to_the_unhealthy_voter()
    {
        var preferred = Start(node => node.Value == 1 ? 2 : 1);
        unhealthy.Add(preferred);
        starts.Clear();

        Advance(590);

        Assert.Equal((1UL, 1), (preferred.Value, HandOverCount));
        Assert.NotNull(working);
    }

    /// <returns>The leader.</returns>
    private NodeId Start(Func<NodeId, int>? getPriority = null)
    {
        cluster = new(SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices(Add, failOnExceptions: false), new TestScheduler());
        cluster.Start();
        Advance(getPriority is null ? 5 : 60);
        return cluster.Leader.Single();

        void Add(NodeId node, IServiceCollection services) => services
            .AddScoped(provider => new Service(stop => WorkAsync(node, provider.GetRequiredService<TimeProvider>(), stop)))
            .AddRaft(raft => raft.Protocol = raft.Protocol with { LeaderPriority = getPriority?.Invoke(node) ?? 1 })
            .AddLeaderService<Service>();
    }

    private async Task WorkAsync(NodeId node, TimeProvider time, CancellationToken stop)
    {
        starts.Add(node);
        while (!unhealthy.Contains(node))
        {
            working = node;
            await Task.Delay(TimeSpan.FromSeconds(1), time, stop);
        }

        working = null;
        throw new TimeoutException();
    }

    private void Advance(double seconds) => cluster.RunFor(TimeSpan.FromSeconds(seconds));

    private sealed class Service(Func<CancellationToken, Task> work) : ILeaderService
    {
        public Task ExecuteAsync(long fencingToken, CancellationToken leadershipLost) => work(leadershipLost);
    }
}
