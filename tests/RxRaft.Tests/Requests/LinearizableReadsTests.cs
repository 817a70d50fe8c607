using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Reads at any node see every command that was acknowledged before them.</summary>
public sealed class LinearizableReadsTests
{
    [Fact]
    public void Read_at_any_node_sees_every_command_acknowledged_before_it()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();

        foreach (var n in Enumerable.Range(0, 30))
        {
            cluster.GetResult(cluster.Nodes[n % 3].ProposeAsync($"{n}"));
            var reads = cluster.Nodes.Map(node => node.ReadAsync(state => state.Count)).Strict();
            Assert.All(reads, read => Assert.Equal(n + 1, cluster.GetResult(read)));
        }
    }

    [Fact]
    public void Read_adds_no_entry_to_the_log()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));
        var lastIndex = cluster.Leader.State.Log.LastIndex;

        cluster.GetResult(cluster.Follower.ReadAsync(state => state.Count));
        cluster.GetResult(cluster.Leader.ReadAsync(state => state.Count));

        Assert.Equal(lastIndex, cluster.Leader.State.Log.LastIndex);
    }

    /// <remarks>The leader's heartbeats do not wait for its storage, so the leader itself must step down (§10.2.1).</remarks>
    [Fact]
    public void Reads_and_commands_are_answered_although_the_storage_of_the_leader_hangs()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (oldLeader, follower) = (cluster.Leader, cluster.Follower);
        cluster.GetResult(follower.ProposeAsync("a"));
        cluster.HangStorage(oldLeader);

        var command = follower.ProposeAsync("b");
        var read    = follower.ReadAsync(state => state.Count);

        Assert.Equal(2, cluster.GetResult(command));
        Assert.InRange(cluster.GetResult(read), 1, 2);
        cluster.RunUntil(() => oldLeader.State.Role is not Role.Leader, "the leader steps down");
        Assert.Equal(3, cluster.GetResult(follower.ProposeAsync("c")));
    }

    [Fact]
    public void Read_at_an_isolated_old_leader_does_not_return_a_stale_state()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        var (oldLeader, follower) = (cluster.Leader, cluster.Follower);
        cluster.GetResult(oldLeader.ProposeAsync("a"));
        cluster.Isolate(oldLeader);
        var read = oldLeader.ReadAsync(state => state.Count);
        cluster.GetResult(follower.ProposeAsync("b"));
        Assert.False(read.IsCompleted);

        cluster.Reconnect(oldLeader);

        Assert.Equal(2, cluster.GetResult(read));
    }

    [Fact]
    public void Read_waits_for_a_leader()
    {
        var cluster = new ThreeNodeCluster();

        Assert.Equal(0, cluster.GetResult(cluster[1].ReadAsync(state => state.Count)));
    }

    [Fact]
    public void Cancelled_read_is_not_executed()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));
        var executedReads = 0;
        using var cancellation = new CancellationTokenSource();
        var read = cluster.Leader.ReadAsync(_ => executedReads++, cancellation.Token);

        cancellation.Cancel();
        cluster.AdvanceBy(1_000);

        Assert.True(read.IsCanceled);
        Assert.Equal(0, executedReads);
    }

    [Fact]
    public void Read_may_return_null()
    {
        var cluster = ThreeNodeCluster.StartWithLeader();

        Assert.Null(cluster.GetResult(cluster.Leader.ReadAsync(_ => default(string))));
    }

    [Fact]
    public void Reads_above_the_limit_are_retried_until_they_succeed()
    {
        var cluster = ThreeNodeCluster.StartWithLeader(settings => settings with { Limits = new() { MaxPendingReads = 2 } });
        cluster.GetResult(cluster.Leader.ProposeAsync("a"));

        var reads = Enumerable.Range(0, 20).Select(_ => cluster.Leader.ReadAsync(state => state.Count)).ToArray();

        Assert.All(cluster.GetResult(Task.WhenAll(reads)), count => Assert.Equal(1, count));
    }
}
