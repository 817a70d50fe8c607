using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Which blank nodes without a host wait for an operator.</summary>
public sealed class ClusterCreationTests
{
    private static readonly ClusterConfiguration Members = ClusterConfiguration.Of(1);

    private readonly TestScheduler scheduler = new();

    [Fact]
    public void Node_with_a_state_machine_waits_until_it_is_asked_to_create_the_cluster()
    {
        var node = RaftNode.Start(CreateOptions(), ListStateMachine.Instance);
        Assert.NotEqual(NodeRole.Leader, GetRoleAfterOneMinute(node));

        var request = node.BootstrapAsync();

        Assert.Equal(NodeRole.Leader, GetRoleAfterOneMinute(node));
        Assert.True(request.IsCompletedSuccessfully);
    }

    [Fact]
    public void Nodes_without_a_state_machine_start_by_themselves() =>
        Assert.Equal(NodeRole.Leader, GetRoleAfterOneMinute(RaftNode.Start(CreateOptions())));

    [Fact]
    public void Node_with_disposable_data_starts_by_itself()
    {
        var node = RaftNode.Start(CreateOptions() with { IsDataDisposable = true }, ListStateMachine.Instance);

        Assert.Equal(NodeRole.Leader, GetRoleAfterOneMinute(node));
    }

    [Fact]
    public void Mark_is_stored_and_can_be_written_again()
    {
        using var directory = new TemporaryDirectory();
        for (var run = 0; run < 2; run++)
            using (var storage = directory.OpenStorage())
                Assert.True(CreationMark.TryWrite(storage));

        using var reopened = directory.OpenStorage();
        Assert.True(reopened.Recover().Metadata?.MayCreateCluster);
    }

    private RaftNodeOptions CreateOptions() => new()
    {
        Id = new(1),
        InitialConfiguration = Members,
        Transport = new InMemoryNetwork(Members).Connect(new(1)),
        Storage = new InMemoryStorage(),
        Scheduler = scheduler,
        IsDataDisposable = false,
    };

    private NodeRole GetRoleAfterOneMinute(RaftNode node)
    {
        scheduler.AdvanceBy(TimeSpan.TicksPerMinute);
        return node.Status.Role;
    }
}
