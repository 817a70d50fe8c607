using System.Collections.Generic;
using System.Linq;
using System.Reactive.Subjects;
using System.Threading.Tasks;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Sessions expire. An idle client does not notice that, and a command in doubt is never sent to a new session.</summary>
public sealed class IdleClientTests : IDisposable
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    private readonly SimulatedCluster cluster =
        Accounts.Start(new OldAccount(), Accounts.FrequentSnapshots with { SessionLifetime = Lifetime });

    private readonly NodeId leader, follower;

    public IdleClientTests()
    {
        cluster.Await(cluster.Old(S1).ReadAsync(state => state.Balance));
        leader = cluster.Leader!.Value;
        follower = cluster.Nodes.First(node => node != leader);
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Abandoned_sessions_leave_the_snapshots()
    {
        KeepLeaderBusy();
        var size = cluster.GetState(leader).Snapshot.Size;
        for (var i = 0; i < 3; i++)
        {
            cluster.Await(Deposit(follower, 1));
            cluster.Redeploy(follower, () => { });
        }

        KeepLeaderBusy();

        Assert.InRange(cluster.GetState(leader).Snapshot.Size, 1, size + 8);
    }

    [Fact]
    public void Next_command_of_an_idle_node_succeeds_even_if_its_first_message_is_lost()
    {
        cluster.Await(Deposit(follower, 1_000));
        KeepLeaderBusy();

        LoseNextMessage();

        Assert.Equal(2, cluster.Await(Deposit(follower, 1_000)) / 1_000);
    }

    [Fact]
    public void Idle_stream_continues_in_order_even_if_its_first_message_is_lost()
    {
        var (commands, balances) = (new Subject<OldAccount.Command>(), new List<long>());
        using var stream = cluster.Old(follower).ProposeInOrder(commands).Subscribe(balances.Add);
        commands.OnNext(new OldAccount.Deposit(1_000));
        KeepLeaderBusy();

        LoseNextMessage();
        commands.OnNext(new OldAccount.Deposit(2_000));
        commands.OnNext(new OldAccount.Deposit(4_000));
        cluster.RunFor(Lifetime);

        Assert.Equal([1, 3, 7], balances.Select(balance => balance / 1_000));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Command_that_may_have_been_applied_is_not_repeated_after_its_session_has_expired()
    {
        cluster.Await(Deposit(follower, 1));
        cluster.Network.BlockLink(leader, follower);
        var request = Deposit(follower, 1_000);
        cluster.RunFor(TimeSpan.FromMilliseconds(20));
        cluster.Network.IsolateNode(follower);
        KeepLeaderBusy();

        cluster.Network.HealAll();

        var failure = Assert.Throws<RaftRequestException>(() => cluster.Await(request));
        Assert.Equal(RequestFailure.Unknown, failure.Failure);
        Assert.Contains("SessionLifetime", failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, cluster.Await(Deposit(follower, 1)) / 1_000);
    }

    private Task<long> Deposit(NodeId node, long amount) => cluster.Old(node).ProposeAsync(new OldAccount.Deposit(amount));

    /// <summary>Advances the replicated clock by more than a lifetime, and ends with a snapshot.</summary>
    private void KeepLeaderBusy()
    {
        for (var i = 0; i < 5; i++)
        {
            cluster.RunFor(Lifetime / 3);
            cluster.Await(Deposit(leader, 1));
        }

        cluster.Await(cluster[leader].Operators.TryTakeSnapshot());
    }

    private void LoseNextMessage()
    {
        cluster.Network.BlockLink(follower, leader);
        cluster.Schedule(TimeSpan.FromMilliseconds(10), cluster.Network.HealAll);
    }
}
