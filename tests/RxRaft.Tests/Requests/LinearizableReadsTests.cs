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
        var cluster = ListNodes.StartWithLeader();

        foreach (var n in Enumerable.Range(0, 30))
        {
            cluster.Await(cluster.RunningNodes[n % 3].ProposeAsync($"{n}"));
            var reads = cluster.RunningNodes.Select(node => node.ReadAsync(state => state.Count)).ToList();
            Assert.All(reads, read => Assert.Equal(n + 1, cluster.Await(read)));
        }
    }

    [Fact]
    public void Read_adds_no_entry_to_the_log()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        var lastIndex = cluster.LeaderNode.Node.State.Log.LastIndex;

        cluster.Await(cluster.FollowerNode.ReadAsync(state => state.Count));
        cluster.Await(cluster.LeaderNode.ReadAsync(state => state.Count));

        Assert.Equal(lastIndex, cluster.LeaderNode.Node.State.Log.LastIndex);
    }

    /// <remarks>The leader's heartbeats do not wait for its storage, so the leader itself must step down (§10.2.1).</remarks>
    [Fact]
    public void Reads_and_commands_are_answered_although_the_storage_of_the_leader_hangs()
    {
        var cluster = ListNodes.StartWithLeader();
        var (oldLeader, follower) = (cluster.LeaderNode, cluster.FollowerNode);
        cluster.Await(follower.ProposeAsync("a"));
        cluster.HangStorage(oldLeader.Node);

        var command = follower.ProposeAsync("b");
        var read    = follower.ReadAsync(state => state.Count);

        Assert.Equal(2, cluster.Await(command));
        Assert.InRange(cluster.Await(read), 1, 2);
        cluster.RunUntil(() => oldLeader.Node.State.Role is not Role.Leader, "the leader steps down");
        Assert.Equal(3, cluster.Await(follower.ProposeAsync("c")));
    }

    [Fact]
    public void Read_at_an_isolated_old_leader_does_not_return_a_stale_state()
    {
        var cluster = ListNodes.StartWithLeader();
        var (oldLeader, follower) = (cluster.LeaderNode, cluster.FollowerNode);
        cluster.Await(oldLeader.ProposeAsync("a"));
        cluster.Isolate(oldLeader.Node);
        var read = oldLeader.ReadAsync(state => state.Count);
        cluster.Await(follower.ProposeAsync("b"));
        Assert.False(read.IsCompleted);

        cluster.Reconnect(oldLeader.Node);

        Assert.Equal(2, cluster.Await(read));
    }

    [Fact]
    public void Read_waits_for_a_leader()
    {
        var cluster = ListNodes.Start();

        Assert.Equal(0, cluster.Await(cluster[1].ReadAsync(state => state.Count)));
    }

    [Fact]
    public void Cancelled_read_is_not_executed()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        var executedReads = 0;
        using var cancellation = new CancellationTokenSource();
        var read = cluster.LeaderNode.ReadAsync(_ => executedReads++, cancellation.Token);

        cancellation.Cancel();
        cluster.Advance(1);

        Assert.True(read.IsCanceled);
        Assert.Equal(0, executedReads);
    }

    [Fact]
    public void Read_may_return_null()
    {
        var cluster = ListNodes.StartWithLeader();

        Assert.Null(cluster.Await(cluster.LeaderNode.ReadAsync(_ => default(string))));
    }

    [Fact]
    public void Reads_above_the_limit_are_retried_until_they_succeed()
    {
        var cluster = ListNodes.StartWithLeader(settings => settings with { Limits = new() { MaxPendingReads = 2 } });
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));

        var reads = Enumerable.Range(0, 20).Select(_ => cluster.LeaderNode.ReadAsync(state => state.Count)).ToArray();

        Assert.All(cluster.Await(Task.WhenAll(reads)), count => Assert.Equal(1, count));
    }
}
