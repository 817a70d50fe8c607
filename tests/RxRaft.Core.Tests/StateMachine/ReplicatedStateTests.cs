namespace RxRaft.Tests;

/// <summary>§2.1: the replicated state is the result of applying the log, entry by entry.</summary>
public class ReplicatedStateTests
{
    private static readonly ReplicatedState<string> Empty = ReplicatedState.CreateInitial(TextStateMachine.Instance);

    [Fact]
    public void Applying_a_command_updates_index_and_state_together()
    {
        var (first, _) = TextStateMachine.Instance.Apply(Empty, Entry(1, TextStateMachine.CreateCommand(SessionId.None, 1, "a")));
        var (second, _) = TextStateMachine.Instance.Apply(first, Entry(2, TextStateMachine.CreateCommand(SessionId.None, 2, "b")));

        Assert.Equal((Index(1), "a"), (first.LastApplied, first.State));
        Assert.Equal((Index(2), "ab"), (second.LastApplied, second.State));
        Assert.Equal((LogIndex.Zero, ""), (Empty.LastApplied, Empty.State));
    }

    [Fact]
    public void Entry_without_a_command_changes_only_the_index()
    {
        foreach (var payload in new Payload[] { Payload.Noop.Instance, new Payload.Configure(ClusterOf(3)) })
        {
            var before = Empty with { LibraryLevel = ClusterMetadata.MaxLibraryLevel };

            var (after, outcome) = TextStateMachine.Instance.Apply(before, Entry(1, payload));

            Assert.Equal(before with { LastApplied = Index(1) }, after);
            Assert.True(outcome.IsNone);
        }
    }

    [Theory]
    [InlineData(1ul)]
    [InlineData(3ul)]
    public void Repeated_or_skipped_entry_halts_the_node(ulong index)
    {
        var (first, _) = TextStateMachine.Instance.Apply(Empty, Entry(1, Payload.Noop.Instance));

        Assert.Throws<InvariantViolationException>(() => TextStateMachine.Instance.Apply(first, Entry(index, Payload.Noop.Instance)));
    }

    [Fact]
    public void Command_returns_the_result_of_the_state_machine_even_if_it_is_null()
    {
        var (first, firstOutcome) = Empty.Apply(TextStateMachine.CreateCommand(SessionId.None, 1, "a"));
        var (_, secondOutcome) = first.Apply(TextStateMachine.CreateCommand(SessionId.None, 2, "b"));

        Assert.Equal(TextResults.Applied(null), firstOutcome);
        Assert.Equal(TextResults.Applied("a"), secondOutcome);
    }

    [Fact]
    public void Repeated_command_without_a_session_is_applied_twice()
    {
        var command = TextStateMachine.CreateCommand(SessionId.None, 1, "a");
        var (first, _) = TextStateMachine.Instance.Apply(Empty, Entry(1, command));
        var (second, _) = TextStateMachine.Instance.Apply(first, Entry(2, command));

        Assert.Equal("aa", second.State);
    }

    private static LogEntry Entry(ulong index, Payload payload) => new(At(1, index), payload);
}
