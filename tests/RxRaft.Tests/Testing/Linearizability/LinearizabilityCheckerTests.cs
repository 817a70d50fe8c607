using System.Collections.Generic;
using static RxRaft.Testing.KeyValueCommand;
using KeyValueHistory = RxRaft.Testing.History<RxRaft.Testing.KeyValueCommand, LanguageExt.Option<string>>;
using KeyValueResult = RxRaft.Testing.LinearizabilityResult<RxRaft.Testing.KeyValueCommand, LanguageExt.Option<string>>;

namespace RxRaft.Tests;

public sealed class LinearizabilityCheckerTests
{
    private static readonly KeyValueHistory Empty = KeyValueHistory.Empty;
    private static readonly KeyValueCommand Read = new Get("x");
    private static readonly KeyValueCommand Write1 = new Put("x", "1");
    private static readonly KeyValueCommand Write2 = new Put("x", "2");
    private static readonly KeyValueCommand AppendA = new Append("x", "a");
    private static readonly KeyValueCommand AppendB = new Append("x", "b");

    [Fact]
    public void Sequential_commands_see_the_results_of_all_previous_ones() => AssertLinearizable(Empty
        .Execute(1, Read, None).Execute(2, Write1, None).Execute(1, Write2, "1").Execute(2, AppendA, "2").Execute(1, Read, "2a")
        .Execute(1, new CompareAndSet("x", "2", "3"), "2a").Execute(1, new CompareAndSet("x", "2a", "3"), "2a")
        .Execute(2, new Delete("x"), "3").Execute(2, Read, None)
        .Execute(1, new CompareAndSet("x", None, "4"), None).Execute(1, Read, "4"));

    [Fact]
    public void Write_that_would_change_nothing_now_may_take_effect_later()
    {
        var history = History<int?, int>.Empty
            .AddInvocation(1, 0, default).AddInvocation(2, 7, default).AddReturn(1, 0, default).AddReturn(2, 0, default)
            .AddInvocation(3, null, default).AddReturn(3, 0, default);

        Assert.IsType<LinearizabilityResult<int?, int>.Linearizable>(LinearizabilityChecker.Check(history, new Register()));
    }

    [Fact]
    public void Empty_history_is_linearizable() => AssertLinearizable(Empty);

    [Fact]
    public void Read_after_a_completed_write_returns_its_value()
    {
        AssertLinearizable(Empty.Execute(1, Write1, None).Execute(1, Write2, "1").Execute(2, Read, "2"));
        AssertNotLinearizable(Empty.Execute(1, Write1, None).Execute(1, Write2, "1").Execute(2, Read, "1"));
    }

    [Fact]
    public void Concurrent_updates_are_not_lost()
    {
        var both = Empty.Invoke(1, AppendA).Invoke(2, AppendB);

        AssertLinearizable(both.Return(1, None).Return(2, "a").Execute(3, Read, "ab"));
        AssertLinearizable(both.Return(1, "b").Return(2, None).Execute(3, Read, "ba"));
        AssertNotLinearizable(both.Return(1, None).Return(2, None));
        AssertNotLinearizable(both.Return(1, None).Return(2, "a").Execute(3, Read, "b"));
    }

    [Fact]
    public void Only_one_of_two_concurrent_compare_and_sets_succeeds()
    {
        var both = Empty.Invoke(1, new CompareAndSet("x", None, "1")).Invoke(2, new CompareAndSet("x", None, "2"));

        AssertLinearizable(both.Return(1, None).Return(2, "1").Execute(3, Read, "1"));
        AssertNotLinearizable(both.Return(1, None).Return(2, None));
        AssertNotLinearizable(both.Return(1, None).Return(2, "1").Execute(3, Read, "2"));
    }

    [Fact]
    public void Read_does_not_return_a_value_that_was_never_written() =>
        AssertNotLinearizable(Empty.Execute(1, Write1, None).Execute(2, Read, "3"));

    [Fact]
    public void Read_does_not_return_a_value_that_is_written_later() =>
        AssertNotLinearizable(Empty.Execute(2, Read, "1").Execute(1, Write1, None));

    [Fact]
    public void Read_does_not_return_an_older_value_than_an_earlier_read()
    {
        var writing = Empty.Execute(1, Write1, None).Invoke(1, Write2);

        AssertLinearizable(writing.Execute(2, Read, "1").Execute(3, Read, "2").Return(1, "1"));
        AssertNotLinearizable(writing.Execute(2, Read, "2").Execute(3, Read, "1").Return(1, "1"));
    }

    [Fact]
    public void Reads_during_a_write_return_the_old_or_the_new_value() => AssertLinearizable(Empty
        .Invoke(1, Write1).Invoke(2, Read).Invoke(3, Read).Invoke(4, Read)
        .Return(4, None).Return(3, "1").Return(2, None).Return(1, None));

    [Fact]
    public void Concurrent_operations_take_effect_in_any_order_that_explains_them() => AssertLinearizable(Empty
        .Invoke(1, Write1).Invoke(2, Write2).Invoke(3, AppendA).Invoke(4, AppendB).Invoke(5, Read)
        .Return(1, "2ba").Return(2, None).Return(3, "2b").Return(4, "2").Return(5, "2b"));

    [Fact]
    public void Operations_that_do_not_overlap_keep_their_order()
    {
        // The write of client 2 overlaps both others, which do not overlap each other.
        var chain = Empty.Invoke(2, Write2).Execute(1, Write1, None);

        AssertLinearizable(chain.Execute(3, Read, "1").Return(2, "1"));
        AssertLinearizable(chain.Execute(3, Read, "2").Return(2, "1"));
        AssertNotLinearizable(chain.Execute(3, Read, None).Return(2, "1"));
    }

    [Fact]
    public void Command_with_unknown_outcome_takes_effect_later_or_never()
    {
        var lost = Empty.Invoke(1, Write1).Lose(1);

        AssertLinearizable(lost.Execute(2, Read, "1"));
        AssertLinearizable(lost.Execute(2, Read, None).Execute(2, Read, None));
        AssertLinearizable(lost.Execute(1, Write2, None).Execute(2, Read, "2").Execute(2, Read, "1"));
        AssertNotLinearizable(lost.Execute(2, Read, "1").Execute(2, Read, None));
        AssertNotLinearizable(lost.Execute(1, Write2, None).Execute(2, Read, "1").Execute(2, Read, "2"));
    }

    [Fact]
    public void Command_with_unknown_outcome_takes_no_effect_before_its_invocation() =>
        AssertNotLinearizable(Empty.Execute(2, Read, "1").Invoke(1, Write1).Lose(1));

    [Fact]
    public void Pending_command_at_the_end_may_have_taken_effect()
    {
        AssertLinearizable(Empty.Invoke(1, Write1).Execute(2, Read, "1"));
        AssertLinearizable(Empty.Invoke(1, Write1).Execute(2, Read, None));
        AssertNotLinearizable(Empty.Invoke(1, Write1).Execute(2, Read, "2"));
    }

    [Fact]
    public void Retried_append_is_applied_once()
    {
        // Retries belong to the same operation: the client invokes it once.
        AssertLinearizable(Empty.Invoke(1, AppendA).Lose(1).Execute(2, Read, None).Execute(2, Read, "a"));
        AssertNotLinearizable(Empty.Invoke(1, AppendA).Lose(1).Execute(2, Read, "aa"));
        AssertNotLinearizable(Empty.Execute(1, AppendA, None).Execute(2, Read, "aa"));
        AssertNotLinearizable(Empty.Execute(1, AppendA, "a"));
    }

    [Fact]
    public void Rejected_command_has_no_effect()
    {
        AssertLinearizable(Empty.Invoke(1, Write1).Reject(1).Execute(2, Read, None));
        AssertNotLinearizable(Empty.Invoke(1, Write1).Reject(1).Execute(2, Read, "1"));
    }

    [Fact]
    public void Each_key_is_checked_separately()
    {
        AssertLinearizable(Empty
            .Invoke(1, Write1).Execute(2, new Put("y", "2"), None).Execute(3, Read, None).Execute(3, new Get("y"), "2").Return(1, None));
        AssertNotLinearizable(Empty.Execute(1, Write1, None).Execute(1, new Put("y", "2"), None).Execute(3, Read, "2"));
    }

    [Fact]
    public void Merged_order_of_all_keys_keeps_the_real_time_order()
    {
        var history = Empty
            .Invoke(1, Write1).Execute(2, new Put("y", "2"), None).Execute(3, Read, None).Execute(3, new Get("y"), "2").Return(1, None);

        Assert.Equal(
            "put y 2, get x, put x 1, get y",
            string.Join(", ", Assert.IsType<KeyValueResult.Linearizable>(Check(history)).Order.Map(operation => operation.Command)));
    }

    [Fact]
    public void Violation_describes_the_longest_order_and_the_blocked_operation()
    {
        var result = Check(Empty
            .Execute(4, new Put("y", "1"), None).Execute(1, Write1, None)
            .Invoke(2, Write2).Execute(1, Read, "2").Execute(3, Read, "1").Return(2, "1"));

        Assert.Equal(
            """
            Not linearizable. The longest valid order is:
              client 1: put x 1 -> None, 2.0-3.0 ms
              client 2: put x 2 -> Some(1), 4.0-9.0 ms
              client 1: get x -> Some(2), 5.0-6.0 ms
            Then the state is [(x: 2)], and no operation can come next before get x of client 3 returned:
              client 3: get x -> Some(1), 7.0-8.0 ms: here the result would be Some(2)
            """,
            $"{result}");
        Assert.Equal(3, Assert.Single(Assert.IsType<KeyValueResult.NotLinearizable>(result).BlockedOperations).Client);
    }

    [Fact]
    public void Order_includes_commands_with_unknown_outcome_that_took_effect()
    {
        var history = Empty.Invoke(1, Write1).Invoke(3, AppendA).Lose(1).Execute(2, Read, "1");

        Assert.Equal(
            "Linearizable, in this order:\n  client 1: put x 1 -> unknown, from 0.0 ms on\n  client 2: get x -> Some(1), 3.0-4.0 ms",
            $"{Check(history)}");
    }

    [Fact]
    public void Search_is_undecided_after_the_maximum_number_of_attempts()
    {
        var history = Empty.Execute(1, Write1, None).Execute(1, Write2, "1").Execute(2, new Put("y", "1"), None).Execute(2, Read, "2");

        Assert.IsType<KeyValueResult.Linearizable>(LinearizabilityChecker.Check(history, KeyValueModel.Instance, maxAttempts: 4));
        Assert.Equal("Undecided after 3 attempts", $"{LinearizabilityChecker.Check(history, KeyValueModel.Instance, maxAttempts: 3)}");
    }

    [Fact]
    public void Client_waits_for_one_operation_at_a_time()
    {
        var waiting = Empty.Invoke(1, Read);

        Assert.Contains("client 1 is still waiting", Assert.Throws<ArgumentException>(() => waiting.Invoke(1, Read)).Message);
        Assert.Contains("client 2 is not waiting", Assert.Throws<ArgumentException>(() => waiting.Return(2, None)).Message);
        Assert.Throws<ArgumentException>(() => waiting.Lose(1).Return(1, None));
        Assert.Throws<ArgumentException>(() => waiting.Reject(1).Lose(1));
    }

    [Fact]
    public void States_are_compared_by_the_comparer_of_the_model()
    {
        var history = History<int, bool>.Empty.AddInvocation(1, 12, default).AddInvocation(2, 0, default).AddReturn(2, true, default);

        // To the model, the command with unknown outcome changes nothing (12 hours), so the order does not need it.
        var result = LinearizabilityChecker.Check(history, new ClockModel());
        Assert.Equal(0, Assert.Single(Assert.IsType<LinearizabilityResult<int, bool>.Linearizable>(result).Order).Command);
    }

    [Fact]
    public void Command_without_partition_key_disables_partitioning()
    {
        var history = Empty.Execute(1, Write1, None).Execute(2, Read, "1");

        Assert.IsType<KeyValueResult.Linearizable>(LinearizabilityChecker.Check(history, new UnpartitionedReadsModel()));
    }

    private sealed class UnpartitionedReadsModel : ISequentialModel<StringMap, KeyValueCommand, Option<string>>
    {
        public StringMap InitialState => KeyValueModel.Instance.InitialState;

        public (StringMap State, Option<string> Result) Apply(StringMap state, KeyValueCommand command) =>
            KeyValueModel.Instance.Apply(state, command);

        public string? GetPartitionKey(KeyValueCommand command) => command is Get ? null : command.Key;
    }

    /// <summary>Each command advances a clock with 12 hours, and returns whether it shows 12.</summary>
    private sealed class ClockModel : ISequentialModel<int, int, bool>, IEqualityComparer<int>
    {
        public int InitialState => 0;

        public (int State, bool Result) Apply(int state, int command) => (state + command, (state + command) % 12 == 0);

        public IEqualityComparer<int> StateComparer => this;

        public bool Equals(int x, int y) => x % 12 == y % 12;

        public int GetHashCode(int obj) => obj % 12;
    }

    private static KeyValueResult Check(KeyValueHistory history) => LinearizabilityChecker.Check(history, KeyValueModel.Instance);

    private static void AssertLinearizable(KeyValueHistory history) => Assert.IsType<KeyValueResult.Linearizable>(Check(history));

    private static void AssertNotLinearizable(KeyValueHistory history) => Assert.IsType<KeyValueResult.NotLinearizable>(Check(history));

    /// <summary>Null reads. A write returns 0, so its result does not show the earlier value.</summary>
    private sealed class Register : ISequentialModel<int, int?, int>
    {
        public int InitialState => 0;

        public (int State, int Result) Apply(int state, int? command) => command is { } value ? (value, 0) : (state, state);
    }
}
