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
        var stateMachine = new ListStateMachine { First = Array(initialState), CannotReadSnapshots = cannotRead };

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

        Assert.Equal([1, 2], new RestartableNode().Start(program).LatestState.State);
    }

    [Fact]
    public void Node_does_not_start_if_a_type_within_a_command_is_not_listed() => Assert.Contains(
        """add [JsonDerivedType(typeof(Refund), "Refund")] to Payment""", GetRefusal<int, Payment>(() => 0), StringComparison.Ordinal);

    [Fact]
    public void Generic_case_must_be_listed() => Assert.Contains(
        """add [JsonDerivedType(typeof(Lost<>), "Lost")] to Lookup<>""", GetRefusal<int, Lookup<int>>(() => 0), StringComparison.Ordinal);

    [Fact]
    public void Command_that_derives_from_another_needs_its_own_name() => Assert.Contains(
        """Reply has no stored name: add [RaftCommand("reply")]""", Assert.Throws<InvalidOperationException>(() => new Notes()).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Node_does_not_start_if_a_type_within_the_state_is_not_listed() =>
        Assert.Matches("state.Item1 can have the type Refund", GetRefusal<(Payment?, int), int>(() => default));

    private static string GetRefusal<TState, TValue>(Func<TState> initial) => Assert.Throws<ArgumentException>(
        () => new RestartableNode().StartAll(new ConstantStateMachine<TState, TValue, int>(initial))).Message;

    [JsonDerivedType(typeof(Pay), "pay")]
    private abstract record Payment;

    private sealed record Pay : Payment;

    private sealed record Refund : Payment;

    private sealed record Notebook;

    [RaftCommand("note")]
    private record Note : ICommand<Notebook, int>
    {
        public (Notebook, int) Apply(Notebook state, ApplyContext context) => (state, 0);
    }

    private sealed record Reply : Note;

    private sealed class Notes : RaftStateMachine<Notebook>
    {
        public override Notebook InitialState => new();
    }

    [JsonDerivedType(typeof(Found<>), "found")]
    private closed record Lookup<T>;

    private sealed record Found<T>(T Value) : Lookup<T>;

    private sealed record Lost<T> : Lookup<T>;
}
