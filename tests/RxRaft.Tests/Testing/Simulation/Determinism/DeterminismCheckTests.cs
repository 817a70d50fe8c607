using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Globalization;
using System.Linq;
using System.Reactive.Concurrency;
using System.Runtime.ExceptionServices;
using LanguageExt.Common;

namespace RxRaft.Tests;

/// <summary>The simulator reports state machines that are not deterministic, and no others. The commands are "a" to "d".</summary>
public sealed class DeterminismCheckTests
{
    private const string OtherOrder = "when hash collections enumerate in another order";

    [Fact]
    public void Clock_is_reported_with_command_and_field() => Assert.Matches(
        """^Determinism violated .* the command at #\d+ \("c"\) gives a different state\[\].Value.Created """,
        Run(ImmutableSortedDictionary.Create<string, Order>(StringComparer.Ordinal), (state, key) =>
            (state.Add(key, new(default, key == "c" ? DateTime.UtcNow : default)), 0)));

    [Fact]
    public void New_guid_in_a_result_is_reported_even_with_a_single_node() =>
        Assert.Matches("different result.Id when it is applied", Run(0, (state, _) => (state, new Order(Guid.NewGuid(), default)), 1));

    [Fact]
    public void New_guid_in_a_failed_Fin_is_reported_although_all_failures_are_equal() =>
        Assert.Matches("different result.Fail.Message", Run(0, (state, _) => (state, FinFail<int>($"{Guid.NewGuid()}"))));

    [Fact]
    public void Clock_gets_the_advice_to_use_the_wall_clock_of_the_context() =>
        Assert.Contains("Use context.WallClock", Run(default(DateTime), (_, _) => (DateTime.UtcNow, 0)), StringComparison.Ordinal);

    [Fact]
    public void NaN_is_reported_with_its_member_also_in_the_last_command() => Assert.Matches(
        """\("d"\) makes a state that no snapshot can have: state\[\].Value.Average cannot be written""",
        Run(ImmutableDictionary<string, Rating>.Empty, (state, key) => (state.Add(key, new(key == "d" ? double.NaN : 1)), 0)));

    [Fact]
    public void NaN_in_a_large_state_is_reported_at_the_end_if_its_command_was_not_checked()
    {
        var ratings = Enumerable.Range(0, 5_000).ToImmutableDictionary(number => $"{number}", _ => new Rating(1));

        var violation = Assert.Throws<PropertyViolationException>(
            () => Run(ratings, (state, key) => (state.Add(key, new(key == "d" ? double.NaN : 1)), 0)));

        Assert.Contains("the last state: state[].Value.Average cannot be written", violation.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Derived_type_that_is_not_listed_is_reported_with_its_member() => Assert.Matches(
        """\("a"\) makes a state that no snapshot can have: state\[\] cannot be written: .* add \[JsonDerivedType""",
        Run(ImmutableList<Rating>.Empty, (state, _) => (state.Add(new VerifiedRating(1)), 0)));

    [Fact]
    public void Member_that_is_read_back_differently_is_reported() => Assert.Matches(
        """\("a"\) makes a state that no snapshot can have: state.rest is read back with another value""",
        Run(new Rounded(), (_, _) => (Rounded.Create(15), 0)));

    [Fact]
    public void Stack_trace_in_an_error_does_not_count()
    {
        static Fin<int> Parse() => Error.New(ExceptionDispatchInfo.SetRemoteStackTrace(new FormatException("no"), $"{Guid.NewGuid()}"));

        Assert.Null(Run(FinSucc(0), (_, _) => (Parse(), Parse())));
    }

    [Fact]
    public void Rule_that_asks_a_stored_error_for_its_exception_is_reported() => Assert.Matches(
        "the exception in an Error", Run(Error.New("none"), (state, _) => (Error.New(new FormatException()), state.Is<FormatException>())));

    [Fact]
    public void Order_of_a_hash_set_of_a_private_type_is_reported() => Assert.Matches(OtherOrder, Run(
        HashSet(new Order(Guid.AllBitsSet, default), new Order(default, DateTime.UnixEpoch)), (state, _) => (state, state.First())));

    [Fact]
    public void Exception_with_a_random_message_is_reported() =>
        Assert.Matches("different exception", Run<int, int>(0, (_, _) => throw new FormatException($"{Guid.NewGuid()}")));

    [Fact]
    public void Value_that_changes_only_between_nodes_is_reported()
    {
        var calls = 0;

        Assert.Matches(@"different state on S\d and S\d", Run(0, (_, _) => (calls++ / 3, 0)));
    }

    [Fact]
    public void Change_of_the_given_state_is_reported() =>
        Assert.Matches("changes the state that it gets", Run(new int[1], (state, _) => (state, state[0]++)));

    [Fact]
    public void Order_of_a_hash_map_is_reported() => Assert.Matches(
        $"""\("b"\) gives a different state.First {OtherOrder}""",
        Run(new Waiters([], ""), (state, key) => (new Waiters(state.All.Add(key, 1), state.All.Add(key, 1).Keys.First()), 0)));

    [Fact]
    public void Order_of_a_nested_hash_set_is_reported() => Assert.Matches(OtherOrder, Run(
        Map((1, Some(HashSet("x", "y")))), (state, _) => (state, toSeq(state[1].Single()))));

    [Fact]
    public void Order_of_an_immutable_dictionary_is_reported() => Assert.Matches(OtherOrder, Run(
        ImmutableDictionary<string, int>.Empty, (state, key) => (state.Add(key, 1), state.Keys.ToArray())));

    [Fact]
    public void Order_of_an_immutable_hash_set_is_reported() => Assert.Matches(OtherOrder, Run(
        ImmutableHashSet<string>.Empty, (state, key) => (state.Add(key), string.Concat(state))));

    [Fact]
    public void Order_of_the_other_hash_collections_is_reported()
    {
        var table = "abcdefghijkl".ToDictionary(letter => $"{letter}", _ => 0);

        Assert.Matches(OtherOrder, Run(table, (state, _) => (state, state.Keys.First())));
        Assert.Matches(OtherOrder, Run(table.Keys.ToHashSet(), (state, _) => (state, state.First())));
        Assert.Matches(OtherOrder, Run(table.ToFrozenDictionary(), (state, _) => (state, string.Concat(state.Keys))));
        Assert.Matches(OtherOrder, Run(table.Keys.ToFrozenSet(), (state, _) => (state, string.Concat(state))));
        Assert.Matches(OtherOrder, Run(new ConcurrentDictionary<string, int>(table), (state, _) => (state, string.Concat(state.Keys))));
    }

    [Fact]
    public void Shape_of_a_tree_is_reported() => Assert.Matches("different result.* after the state is restored from a snapshot", Run(
        Set(9, 8), (state, key) => (state.Add('h' - key[0]), NumberInOrderOfCalls(state))));

    [Fact]
    public void Formats_and_case_of_the_current_culture_pass_because_it_is_the_invariant_one() =>
        Assert.Null(Run("", (_, _) => (1.5.ToString(CultureInfo.CurrentCulture) + "i".ToUpper(CultureInfo.CurrentCulture), 0)));

    [Fact]
    public void Strings_that_are_sorted_by_the_culture_are_reported() =>
        Assert.Matches("different state on a machine that sorts", Run("", (_, _) => ("m x".Split().Order().First(), 0)));

    [Fact]
    public void Collection_that_a_command_creates_without_a_comparer_is_reported() => Assert.Matches(
        """\("a"\) makes a state that no snapshot can have: state\[\] compares its keys by culture""",
        Run(ImmutableList<ImmutableSortedSet<string>>.Empty, (state, key) => (state.Add([key]), 0)));

    [Fact]
    public void Upgrade_of_the_state_that_depends_on_the_order_of_a_hash_set_is_reported()
    {
        var stateMachine = new Machine<ImmutableHashSet<string>, int>(["a", "b"], (state, _) => (state, 0))
        {
            Upgrade = state => [state.First()],
        };
        using var cluster = new SimulatedCluster(
            SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(stateMachine), new HistoricalScheduler()).Start();

        var violation = Assert.Throws<PropertyViolationException>(() => cluster.RunFor(TimeSpan.FromSeconds(5)));

        Assert.Matches("UpgradeState gives a different state", violation.Message);
    }

    [Fact]
    public void Lookups_updates_and_sorted_items_of_hash_collections_pass() => Assert.Null(Run(
        HashMap(("x", ImmutableHashSet.Create("p", "q"))), (state, key) =>
            (state.Remove("absent").Add(key, state["x"].Add(key)).Remove("b"), string.Concat(state.Keys.Order(StringComparer.Ordinal)))));

    [Fact]
    public void Comparison_of_hash_collections_passes() => Assert.Null(Run(HashSet("x", "y"), (state, _) =>
        (state, Seq(state == HashSet("y", "x"), HashSet(HashSet("x", "y")).Contains(state.Add("z").Remove("z"))))));

    [Fact]
    public void Order_of_integer_keys_passes() => Assert.Null(Run(HashSet(1, 2, 3), (state, _) => (state, state.First())));

    [Fact]
    public void Large_state_is_checked_only_at_some_commands()
    {
        var commands = new List<string>();

        Assert.Null(Run(new int[2_500], (state, key) => { commands.Add(key); return (state, 0); }, nodes: 1));

        Assert.Equal("aaabcddd", string.Concat(commands));
    }

    [Fact]
    public void Difference_from_a_skipped_command_is_found_in_the_states_of_the_nodes() => Assert.Matches(
        """\("d"\) starts from a different state""",
        Run(new long[2_500], (state, key) => (key == "b" ? [.. state, Random.Shared.NextInt64()] : state, 0)));

    [Theory]
    [InlineData(true, SimulationFailure.Determinism)]
    [InlineData(false, SimulationFailure.Linearizability)]
    public void Swarm_test_checks_determinism_unless_it_is_turned_off(bool isOn, string property)
    {
        var workload = new Machine<int, Guid>(0, (_, _) => (0, Guid.NewGuid())).CreateWorkload((_, _) => "");

        var swarm = new WorkloadSwarm<int>(isOn ? workload : workload with { CheckDeterminism = false });

        // With keys, two different answers to one request would end the simulation first.
        var result = swarm.Run(1, swarm.CreatePlan(1) with { KeyLifetime = null });

        Assert.Equal(property, result.Failure!.Property);
    }

    private static Map<int, int> NumberInOrderOfCalls(Set<int> items)
    {
        var count = 0;
        return toMap(items.Select(item => (item, ++count)));
    }

    /// <returns>The message of the violation; null if there is none.</returns>
    private static string? Run<TState, TResult>(TState initial, Func<TState, string, (TState, TResult)> apply, int nodes = 3)
    {
        var options = SimulatedClusterOptions.Create(nodes, seed: 1).WithStateMachine(new Machine<TState, TResult>(initial, apply));
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        try
        {
            foreach (var command in "abcd")
            {
                var result = cluster.GetPlainNode<TState, string, TResult>(cluster.Leader!.Value).ProposeAsync($"{command}");
                cluster.RunFor(TimeSpan.FromSeconds(0.2));
                Assert.True(result.IsCompletedSuccessfully);
            }

            return null;
        }
        catch (PropertyViolationException violation)
        {
            return violation.Message;
        }
    }

    private sealed record Order(Guid Id, DateTime Created);

    private record Rating(double Average);

    private sealed record VerifiedRating(double Average) : Rating(Average);

    private sealed class Rounded
    {
        private int rest;

        public int Tens { get; init; }

        public static Rounded Create(int number) => new() { Tens = number / 10, rest = number % 10 };

        public override string ToString() => $"{Tens}{rest}";
    }

    private sealed record Waiters(HashMap<string, int> All, string First);

    private sealed class Machine<TState, TResult>(TState initial, Func<TState, string, (TState, TResult)> apply)
        : PlainStateMachine<TState, string, TResult>
    {
        public Func<TState, TState>? Upgrade { get; init; }

        public override TState InitialState => initial;

        public override bool AllowsMutableTypes => true;

        public override int MaxFeatureLevel => Upgrade is null ? 1 : 2;

        public override TState UpgradeState(TState state, int featureLevel) => Upgrade!(state);

        public override (TState State, TResult Result) Apply(TState state, string command, ApplyContext context) => apply(state, command);
    }
}
