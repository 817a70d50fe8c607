using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Rules;

/// <summary>Each node computes another state from the same withdrawals.</summary>
public sealed class NoMajorityTests : IDisposable
{
    private readonly Installation test = new();
    private readonly NodeId first, second, third;

    public NoMajorityTests()
    {
        (first, second, third) = (test.Leader, test.Followers[0], test.Followers[1]);
        test.Roll(new Till(limit: 600), second);
        test.Roll(new Till(limit: 700), third);
    }

    [Fact]
    public void Nodes_give_no_answers_when_no_state_has_a_majority()
    {
        Diverge();

        Assert.All(test.Cluster.Nodes, node =>
        {
            Assert.Equal(RejectionCause.ApplyStopped, Assert.Throws<RaftRequestException>(() => test.Read<Cash>(node)).Cause);
            Assert.Throws<RaftRequestException>(() => test.Withdraw(10, at: node));
            Assert.Matches("No state has a majority.*choose the state to keep", test.FindAlarm(node, AlarmKind.StateDiverged));
        });
    }

    [Fact]
    public void Node_gives_no_stale_read_when_no_state_has_a_majority()
    {
        Diverge();

        var read = test.Cluster.Invoke(first, services => services.GetRequiredService<IRaftClient<Cash>>().ReadStaleStateAsync());

        Assert.Throws<RaftRequestException>(() => test.Await(read));
    }

    [Fact]
    public void Node_that_is_away_proves_nothing()
    {
        test.Stop(third);

        Diverge();

        Assert.False(test.Read<Cash>(first).Receipts[1].IsPaid);
    }

    [Fact]
    public void Nodes_answer_again_when_a_rollback_gives_a_state_the_majority()
    {
        Diverge();

        test.Roll(new Till(), second);
        test.Wait(5);

        Assert.False(test.Read<Cash>(first).Receipts[1].IsPaid);
        Assert.Equal([third], test.Stopped);
    }

    [Fact]
    public void Each_node_can_save_its_state_for_a_backup()
    {
        Diverge();

        test.TakeSnapshots();

        Assert.All(test.Cluster.Nodes, node => Assert.NotEqual(LogIndex.Zero, test.Cluster.GetState(node).Snapshot.LastIncluded.Index));
    }

    public void Dispose() => test.Dispose();

    private void Diverge()
    {
        _ = test.Begin(first, test.CreateWithdrawal(550));
        _ = test.Begin(first, test.CreateWithdrawal(650));
        test.Wait(10);
    }
}
