using System.Linq;
using System.Threading.Tasks;
using RxRaft.Testing;

namespace RxRaft.Hosting;

[Trait(Category.Name, Category.Integration)]
public sealed class OutboxDrainTests
{
    private static readonly string[] Backlog = [.. Enumerable.Range(0, 200).Select(number => $"{number}")];

    private NodeId preferred;

    public enum HandOver { Shutdown, Transfer, PreferredLeader, Removal }

    public static TheoryData<HandOver> HandOvers => new(Enum.GetValues<HandOver>());

    [Theory]
    [MemberData(nameof(HandOvers))]
    [Trait(Category.Name, Category.Slow)]
    public void Planned_hand_over_repeats_no_call_and_does_not_wait_for_the_backlog(HandOver kind)
    {
        using var post = Create(delivery => delivery.Sleep(0.4)).Add(Backlog).Run(0.5);
        Begin(post, kind);
        post.Run(10);

        Assert.Equal(Backlog.Order(), post.Texts.Order());
        Assert.Equal(2, post.Deliveries.DistinctBy(delivery => delivery.Node).Count());
        Assert.Empty(post.Waiting);
    }

    [Theory]
    [MemberData(nameof(HandOvers))]
    public void Drain_serves_commands_and_ends_after_five_seconds(HandOver kind)
    {
        using var post = Create(delivery => delivery.Sleep(1000, obeysToken: false)).Add("a").Run(0.5);
        var old = post.Leader;
        Begin(post, kind);

        Assert.Equal(["a", "b"], post.Run(4.5).Add("b").Run(0.3).Waiting);
        Assert.Equal(["a"], post.Texts);
        Assert.Equal(old, post.Leader);
        Assert.NotEqual(old, post.Run(4).Leader);
    }

    [Theory]
    [MemberData(nameof(HandOvers))]
    public void Handler_that_returns_when_it_is_cancelled_loses_no_item(HandOver kind)
    {
        var sentCount = 0;
        using var post = Create(async delivery =>
        {
            await Task.WhenAny(delivery.Sleep(9));
            if (!delivery.Token.IsCancellationRequested) sentCount++;
        });
        Begin(post.Add("a", "b").Run(0.5), kind);

        Assert.Empty(post.Run(20).Waiting);
        Assert.Equal((4, 2), (post.Deliveries.Count, sentCount));
    }

    [Fact]
    public void Idle_outbox_does_not_delay_a_transfer()
    {
        using var post = new OutboxCluster();
        var transfer = post.LeaderNode.Node.Operators.TryTransferLeadership(post.Follower);

        post.Cluster.Await(transfer, TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public void Work_continues_after_a_transfer_that_fails_and_is_drained_again_for_the_next()
    {
        using var post = Create(delivery => delivery.Sleep(0.4)).Add(Backlog).Run(0.5);
        var (old, dead) = (post.LeaderNode, post.Follower);
        post.Cluster.KillProcess(dead);
        _ = old.Node.Operators.TryTransferLeadership(dead);
        Assert.InRange(post.Run(4).Deliveries.Count, 64, 150);

        Begin(post, HandOver.Transfer);
        Assert.Equal(Backlog.Order(), post.Run(10).Texts.Order());
        Assert.NotEqual(old.Id, post.Leader);
    }

    [Fact]
    public void Shutdown_without_a_transfer_drains_too()
    {
        using var post = new OutboxCluster(delivery => delivery.Sleep(0.4), configure: raft => raft.TransferLeadershipOnShutdown = false);
        Begin(post.Add(Backlog).Run(0.5), HandOver.Shutdown);

        Assert.Equal(Backlog.Order(), post.Run(10).Texts.Order());
    }

    private OutboxCluster Create(Func<Delivery, Task> deliver) => new(
        deliver, configure: raft => raft.Protocol = raft.Protocol with { PreferredLeaderDelay = TimeSpan.FromSeconds(1) },
        getPriority: node => node == preferred ? 9 : 1);

    private void Begin(OutboxCluster post, HandOver kind)
    {
        switch (kind)
        {
            case HandOver.Shutdown:
                post.Cluster.Stop(post.Leader);
                break;
            case HandOver.Transfer:
                _ = post.LeaderNode.Node.Operators.TryTransferLeadership(post.Follower);
                break;
            case HandOver.Removal:
                _ = post.LeaderNode.Node.Operators.TryRemoveMember(post.Leader);
                break;
            case HandOver.PreferredLeader:
                preferred = post.Follower;
                post.Cluster.KillProcess(preferred);
                post.Cluster.Restart(preferred);
                break;
        }
    }
}
