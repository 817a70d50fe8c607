using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A node that cannot apply an entry stops applying, reports the reason, and keeps its log.</summary>
public sealed class RaftNodeFailureTests
{
    private static readonly Func<ProtocolOptions, ProtocolOptions> SnapshotEveryFiveEntries =
        settings => settings with { Snapshots = new() { Entries = 5, TrailingEntries = 0 } };

    [Fact]
    public void Lack_of_memory_is_no_result_and_the_alarm_names_the_entry()
    {
        const string command = ListStateMachine.InapplicableCommand;
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        var leader = cluster.LeaderNode;
        var index = leader.Node.State.Log.LastIndex.Next;

        var proposal = leader.ProposeAsync(command);

        Assert.Equal(
            $"{leader.Id} has stopped applying, but still votes and replicates: it cannot apply the entry at {index}. "
            + $"Remove the cause and restart it. InsufficientMemoryException: {command} (command: no name)",
            WaitForAlarm(cluster, leader.Node));
        Assert.Equal(RequestFailure.Unknown, cluster.AwaitFailure<RaftRequestException>(proposal).Failure);
        Assert.False(leader.Node.Completion.IsCompleted);
    }

    [Theory]
    [InlineData(ListStateMachine.UnserializableCommand)]
    [InlineData(ListStateMachine.UndeserializableCommand)]
    public void Command_that_cannot_be_serialized_fails_its_proposal_but_halts_no_node(string command)
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        var last = cluster.LeaderNode.Node.State.LastLog;

        Assert.Equal(command, cluster.AwaitFailure<ArgumentException>(cluster.LeaderNode.ProposeAsync(command)).InnerException!.Message);
        Assert.Equal(command, cluster.AwaitFailure<ArgumentException>(cluster.LeaderNode.TryProposeAsync(command)).InnerException!.Message);

        Assert.Equal(last, cluster.LeaderNode.Node.State.LastLog);
        Assert.Equal(2, cluster.Await(cluster.LeaderNode.ProposeAsync("b")));
    }

    [Fact]
    public void Command_before_the_failing_one_returns_its_result_and_both_stay_in_the_log()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));
        var leader = cluster.LeaderNode;

        var proposal = leader.ProposeAsync("b");
        _ = leader.ProposeAsync(ListStateMachine.InapplicableCommand);

        Assert.Equal(2, cluster.Await(proposal));
        WaitForAlarm(cluster, leader.Node);
        Assert.Equal(["a", "b", ListStateMachine.InapplicableCommand], cluster.GetLoggedCommands(leader.Id));
    }

    [Fact]
    public void Restart_with_more_memory_applies_the_command()
    {
        var cluster = ListNodes.StartWithLeader();
        _ = cluster.LeaderNode.ProposeAsync(ListStateMachine.InapplicableCommand);
        cluster.RunUntil(
            () => cluster.RunningNodes.All(node => node.Node.State.HasAlarm(AlarmKind.ApplyStopped)), "all nodes have stopped");

        foreach (var node in cluster.RunningNodes)
        {
            node.Node.StopImmediately();
            cluster.Start(node.Id, new ListStateMachine { AppliesAllCommands = true });
        }

        cluster.RunUntil(() => cluster.RunningNodes.All(node =>
            node.AppliedCommands is [ListStateMachine.InapplicableCommand]), "all nodes have applied the command");
        Assert.Equal(2, cluster.Await(cluster[1].ProposeAsync("b")));
    }

    [Fact]
    public void State_that_cannot_be_serialized_raises_an_alarm_and_keeps_the_log()
    {
        var cluster = ListNodes.StartWithLeader(SnapshotEveryFiveEntries);
        var leader = cluster.LeaderNode;
        cluster.Await(leader.ProposeAsync(ListStateMachine.CommandThatPreventsSnapshots));
        foreach (var n in Enumerable.Range(0, 5)) _ = leader.ProposeAsync($"{n}");

        cluster.RunUntil(() => !leader.Node.State.Alarms.IsEmpty, "an alarm");

        Assert.Matches(
            $"the state at T1#[0-9]+ cannot be written: {ListStateMachine.CommandThatPreventsSnapshots}",
            leader.Node.State.Alarms[0].Message);
        Assert.Equal(7, cluster.Await(leader.ProposeAsync("more")));
        // the log was not compacted
        Assert.Equal(ListStateMachine.CommandThatPreventsSnapshots, cluster.GetLoggedCommands(leader.Id)[0]);
    }

    [Fact]
    public void Snapshot_that_cannot_be_deserialized_raises_an_alarm_when_the_node_starts()
    {
        var cluster = ListNodes.StartWithLeader(SnapshotEveryFiveEntries);
        cluster.Await(Task.WhenAll(Enumerable.Range(0, 20).Select(n => cluster.LeaderNode.ProposeAsync($"{n}"))));
        var node = cluster.LeaderNode;
        cluster.RunUntil(() => node.Node.State.Snapshot.LastIncluded.Index > LogIndex.Zero, "a snapshot was taken");
        cluster.Advance(0.1);
        node.Node.StopImmediately();

        var restarted = cluster.Start(node.Id, new ListStateMachine { CannotReadSnapshots = true });

        Assert.Matches(
            $"cannot read the snapshot at {restarted.Node.State.Snapshot.LastIncluded}.*unreadable snapshot",
            WaitForAlarm(cluster, restarted.Node));
    }

    [Fact]
    public void Cause_of_a_delay_does_not_quote_the_command_of_another_client()
    {
        var cluster = ListNodes.StartWithLeader();
        _ = cluster.LeaderNode.ProposeAsync(ListStateMachine.InapplicableCommand);

        Assert.Matches(ListStateMachine.InapplicableCommand, WaitForAlarm(cluster, cluster[1].Node));
        Assert.DoesNotMatch(ListStateMachine.InapplicableCommand, cluster[1].Node.DescribeDelay());
    }

    [Fact]
    public void Stale_read_does_not_return_the_initial_state_after_a_restart()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster[1].ProposeAsync("a"));
        cluster[1].Node.StopImmediately();

        var read = cluster.Start(new(1), ListStateMachine.Instance).Client.ReadStaleStateAsync();

        Assert.False(read.IsCompleted);
        Assert.NotEqual(LogIndex.Zero, cluster.Await(read).Index);
    }

    [Fact]
    public void Exception_in_a_read_function_fails_only_that_read()
    {
        var cluster = ListNodes.StartWithLeader();
        cluster.Await(cluster.LeaderNode.ProposeAsync("a"));

        var failingRead = cluster.LeaderNode.ReadAsync<int>(_ => throw new InvalidOperationException("from the read function"));
        var nextRead = cluster.LeaderNode.ReadAsync(state => state.Count);

        Assert.Equal(1, cluster.Await(nextRead));
        Assert.Equal("from the read function", cluster.AwaitFailure<InvalidOperationException>(failingRead).Message);
        Assert.Equal(2, cluster.Await(cluster.LeaderNode.ProposeAsync("b")));
        Assert.False(cluster.LeaderNode.Node.Completion.IsCompleted);
    }

    private static string WaitForAlarm(VirtualCluster cluster, RaftNode node)
    {
        cluster.RunUntil(() => node.State.HasAlarm(AlarmKind.ApplyStopped), "the node has stopped applying");
        return Assert.Single(node.State.Alarms).Message;
    }
}
