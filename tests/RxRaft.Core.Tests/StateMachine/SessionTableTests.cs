using System.Linq;

namespace RxRaft.Tests;

/// <summary>§6.3: a command of a session is applied once, even if it is in the log several times.</summary>
public class SessionTableTests
{
    private static readonly ReplicatedState<string> Empty = ReplicatedState.CreateInitial(TextStateMachine.Instance);
    private static readonly SessionId First = new(1);
    private static readonly SessionId Second = new(2);

    [Fact]
    public void Session_id_is_the_index_of_the_entry_that_opened_the_session()
    {
        var state = Empty.OpenSession().OpenSession();

        Assert.Equal([First, Second], state.Sessions.ById.Keys.ToArray());
    }

    [Fact]
    public void Repeated_command_is_applied_once_and_answered_from_the_session_table()
    {
        var state = Empty.OpenSession().Write(First, 1, "a").Write(First, 2, "b");

        var (after, outcome) = state.Apply(TextStateMachine.CreateCommand(First, 2, "b"));

        Assert.Equal("ab", after.State);
        Assert.Equal(TextResults.Applied("a"), outcome);
    }

    [Fact]
    public void Repeated_command_with_a_null_result_returns_null_again()
    {
        var state = Empty.OpenSession().Write(First, 1, "a");

        var (after, outcome) = state.Apply(TextStateMachine.CreateCommand(First, 1, "a"));

        Assert.Equal("a", after.State);
        Assert.Equal(TextResults.Applied(null), outcome);
    }

    [Fact]
    public void Commands_of_a_session_may_arrive_in_any_order()
    {
        var state = Empty.OpenSession().Write(First, 3, "c").Write(First, 1, "a").Write(First, 2, "b")
            .Write(First, 3, "c").Write(First, 1, "a");

        Assert.Equal("cab", state.State);
        Assert.Equal(TextResults.Applied("c"), state.Apply(TextStateMachine.CreateCommand(First, 1, "a")).Outcome);
    }

    [Fact]
    public void Results_that_the_client_has_received_are_removed_and_others_kept()
    {
        var state = Empty.OpenSession().Write(First, 1, "a").Write(First, 2, "b").Write(First, 3, "c", firstUnanswered: 2);

        var results = state.Sessions.ById[First].Results;
        Assert.Equal([2ul, 3ul], results.ToSortedArray().Select(result => result.Sequence));
        Assert.Equal(2ul, results.FirstUnanswered);
    }

    [Fact]
    public void Copy_of_a_command_with_a_received_result_is_neither_applied_nor_answered()
    {
        var state = Empty.OpenSession().Write(First, 1, "a").Write(First, 2, "b", firstUnanswered: 2);

        var (after, outcome) = state.Apply(TextStateMachine.CreateCommand(First, 1, "a"));

        Assert.Equal("ab", after.State);
        Assert.True(outcome.IsNone);
    }

    [Fact]
    public void Late_command_does_not_restore_removed_results()
    {
        var state = Empty.OpenSession().Write(First, 2, "b", firstUnanswered: 2).Write(First, 3, "c", firstUnanswered: 1);

        Assert.Equal(2ul, state.Sessions.ById[First].Results.FirstUnanswered);
        Assert.True(state.Apply(TextStateMachine.CreateCommand(First, 1, "a")).Outcome.IsNone);
    }

    /// <summary>The sequence numbers arrive in the order 5, 3, 2, so two commands are overtaken.</summary>
    [Fact]
    public void First_result_that_the_client_has_not_received_is_kept()
    {
        var state = Empty.OpenSession().Write(First, 5, "e").Write(First, 3, "c").Write(First, 2, "b")
            .Write(First, 6, "f", firstUnanswered: 2);

        var (after, outcome) = state.Apply(TextStateMachine.CreateCommand(First, 2, "b"));

        Assert.Equal("ecbf", after.State);
        Assert.Equal(TextResults.Applied("ec"), outcome);
    }

    [Fact]
    public void Result_of_an_overtaken_command_is_kept_until_the_client_has_received_it()
    {
        var state = Empty.OpenSession().Write(First, 5, "e").Write(First, 3, "c").Write(First, 6, "f", firstUnanswered: 2);

        var (after, outcome) = state.Apply(TextStateMachine.CreateCommand(First, 3, "c"));

        Assert.Equal("ecf", after.State);
        Assert.Equal(TextResults.Applied("e"), outcome);
        Assert.True(state.Write(First, 7, "g", firstUnanswered: 4).Apply(TextStateMachine.CreateCommand(First, 3, "c")).Outcome.IsNone);
    }

    [Fact]
    public void Session_results_are_equal_only_with_equal_results_and_first_unanswered()
    {
        static SessionResults Results(ReplicatedState<string> state) => state.Sessions.ById[First].Results;
        var first = Empty.OpenSession().Write(First, 1, "a");
        var both = first.Write(First, 2, "b");
        var received = first.Write(First, 2, "b", firstUnanswered: 2);
        var gap = Empty.OpenSession().Write(SessionId.None, 1, "a").Write(First, 2, "b");

        Assert.Equal(Results(both), Results(Empty.OpenSession().Write(First, 1, "a").Write(First, 2, "b")));
        Assert.NotEqual(Results(first), Results(both));
        Assert.Equal(Results(gap).ToSortedArray(), Results(received).ToSortedArray());
        Assert.NotEqual(Results(gap), Results(received));
        Assert.False(Results(first).Equals(first));
        Assert.True(Results(first) != Results(both) && !(Results(first) == Results(both)));
    }

    [Fact]
    public void Sessions_are_independent()
    {
        var state = Empty.OpenSession().OpenSession().Write(First, 1, "a").Write(Second, 1, "b");

        Assert.Equal("ab", state.State);
        Assert.Equal(TextResults.Applied("a"), state.Apply(TextStateMachine.CreateCommand(Second, 1, "b")).Outcome);
    }

    [Fact]
    public void Least_recently_used_session_expires_when_there_are_too_many()
    {
        var state = Empty.OpenSession(maximum: 2).OpenSession(maximum: 2).Write(First, 1, "a").OpenSession(maximum: 2);

        Assert.Equal([First, new SessionId(4)], state.Sessions.ById.Keys.ToArray());
    }

    [Fact]
    public void Command_of_an_expired_session_is_not_applied_and_reported()
    {
        var state = Empty.OpenSession(maximum: 1).Write(First, 1, "a").OpenSession(maximum: 1);

        var (after, outcome) = state.Apply(TextStateMachine.CreateCommand(First, 2, "b"));

        Assert.Equal("a", after.State);
        Assert.Equal(new RequestOutcome<RaftResult>.SessionExpired(First), outcome);
    }

    [Fact]
    public void Session_limit_comes_from_the_log_entry_so_that_all_nodes_agree()
    {
        var state = Empty.OpenSession(maximum: 3).OpenSession(maximum: 3).OpenSession(maximum: 1);

        Assert.Equal([new SessionId(3)], state.Sessions.ById.Keys.ToArray());
    }
}
