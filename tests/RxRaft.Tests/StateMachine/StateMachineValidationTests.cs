using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

public sealed class StateMachineValidationTests
{
    [Theory]
    [InlineData(ListStateMachine.CommandThatPreventsSnapshots, false, ListStateMachine.CommandThatPreventsSnapshots)]
    [InlineData("a", true, "unreadable snapshot")]
    public void Node_does_not_start_if_the_initial_state_cannot_be_written_and_read(string initialState, bool cannotRead, string reason)
    {
        var (id, cluster) = (new NodeId(1), ClusterConfiguration.Of(1));
        var stateMachine = new ListStateMachine { InitialState = Array(initialState), CannotReadSnapshots = cannotRead };

        var failure = Assert.Throws<ArgumentException>("stateMachine", () =>
            RaftNode.Start(new()
            {
                Id = id,
                InitialConfiguration = cluster,
                Transport = new InMemoryNetwork(cluster).Connect(id),
                Storage = new InMemoryStorage(),
            }, stateMachine));

        Assert.Contains($"cannot be written into a snapshot and read back: {reason}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_does_not_start_if_the_initial_state_varies() =>
        Assert.Matches("InitialState has a different state.Item2 each time", GetRefusal<(int, Guid), int>(() => (0, Guid.NewGuid())));

    [Fact]
    public void Node_starts_if_each_initial_state_is_a_new_object_with_the_same_content()
    {
        var program = new DelegateStateMachine<ImmutableList<int>, int>(() => [1, 2], (state, _) => state);

        Assert.Equal([1, 2], new RestartableNode().Start(program).ReadStale().State);
    }

    [Fact]
    public void Node_does_not_start_if_a_type_of_command_is_not_listed() => Assert.Contains(
        """add [JsonDerivedType(typeof(Refund), "Refund")] to Payment""", GetRefusal<int, Payment>(() => 0), StringComparison.Ordinal);

    [Fact]
    public void Node_does_not_start_if_a_command_derives_from_a_class_without_any_list() =>
        Assert.Matches("command can have the type Reply, which is not listed", GetRefusal<int, Note>(() => 0));

    [Fact]
    public void Node_does_not_start_if_a_type_within_the_state_is_not_listed() =>
        Assert.Matches("state.Item1 can have the type Refund", GetRefusal<(Payment?, int), int>(() => default));

    private static string GetRefusal<TState, TCommand>(Func<TState> initial) => Assert.Throws<ArgumentException>(
        () => new RestartableNode().Start(new DelegateStateMachine<TState, TCommand>(initial, (state, _) => state))).Message;

    [JsonDerivedType(typeof(Pay), "pay")]
    private abstract record Payment;

    private sealed record Pay : Payment;

    private sealed record Refund : Payment;

    private record Note;

    private sealed record Reply : Note;
}
