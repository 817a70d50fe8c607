using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace RxRaft.Tests;

/// <summary>Ordinary types, as states and as stored results. A false difference would keep the log from being compacted.</summary>
public sealed class SnapshotVerifierTests
{
    [Fact]
    public void Values_of_the_base_class_library_are_accepted()
    {
        AssertAccepted((new DateTime(2020, 3, 29, 2, 30, 0), new DateTime(2020, 3, 29, 2, 30, 0, DateTimeKind.Utc)));
        AssertAccepted((1.50m, decimal.Negate(0.00m), 1e-20m, -0.0, 0.1f, (Half)0.1, Int128.MaxValue, TimeOnly.MaxValue));
        AssertAccepted((new Uri("HTTP://A:80/a b/../%7e"), new Uri("../a", UriKind.Relative), new Version(1, 2)));
        AssertAccepted((JsonElement.Parse("[1.0, null, {}]"), new JsonObject { ["a"] = 1.50m, ["b"] = DateTime.UnixEpoch }));
        AssertAccepted<(IReadOnlyDictionary<int, int>, IReadOnlyList<int>)>((new SortedDictionary<int, int> { [1] = 2 }, [1]));
        AssertAccepted((ImmutableHashSet.Create(StringComparer.Ordinal, "a"), ImmutableQueue.Create(1, 2).Enqueue(3)));
    }

    [Fact]
    public void Keys_that_are_read_back_as_a_list_are_accepted() =>
        AssertAccepted(ImmutableDictionary<string, int>.Empty.Add("a", 1).Add("b", 2).Keys);

    [Fact]
    public void Views_of_dictionaries_and_arrays_are_accepted()
    {
        var items = new Dictionary<string, int> { ["a"] = 1 };

        AssertAccepted<(IEnumerable<string>, IReadOnlyCollection<int>, IReadOnlyList<int>)>(
            (items.Keys, items.Values, new ArraySegment<int>([1, 2, 3], 1, 1)));
    }

    [Fact]
    public void Keys_that_ignore_case_are_rejected() => Assert.Contains(
        "state has the comparer OrdinalIgnoreCase",
        Verify<ICollection<string>>(new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase).Keys),
        StringComparison.Ordinal);

    [Fact]
    public void Nested_queries_that_are_read_back_as_lists_are_accepted()
    {
        AssertAccepted(ImmutableList.Create("abc".Where(char.IsLetter)));
        AssertAccepted<Tuple<IEnumerable<IEnumerable<int>>>>(new(new[] { ImmutableHashSet.Create(1, 2) }));
    }

    [Fact]
    public void Sorted_set_that_is_declared_as_a_list_is_accepted() =>
        AssertAccepted(new Tuple<IReadOnlyList<int>>(ImmutableSortedSet.Create(1, 2)));

    [Fact]
    public void Getter_that_replaces_null_is_accepted() => AssertAccepted(new Defaults());

    [Fact]
    public void Cached_number_is_accepted() => AssertAccepted(Use(new Caches("a"), value => value.Length));

    [Fact]
    public void Cached_hash_is_accepted() => AssertAccepted(Use(new Caches("a"), value => value.GetHashCode()));

    [Fact]
    public void Cache_of_a_method_is_accepted() => AssertAccepted(Use(new Caches("a"), value => value.ToUpper()));

    [Fact]
    public void Lazy_properties_that_create_objects_without_end_are_not_evaluated()
    {
        var value = new Endless(0);
        AssertAccepted(value);
        Assert.Equal(new(0), value);            // records compare their caches, too
    }

    [Fact]
    public void Result_whose_equality_throws_is_compared_by_its_members() => AssertAccepted(new Careless(null));

    [Fact]
    public void Lost_sort_order_is_rejected() => Assert.Contains(
        "state has the comparer ComparisonComparer (custom), which is not restored",
        Verify(ImmutableSortedSet.Create(Comparer<int>.Create((first, second) => second.CompareTo(first)), 1, 2)),
        StringComparison.Ordinal);

    [Fact]
    public void Class_that_is_not_restored_is_rejected() => Assert.Contains(
        "state.Item1 is of the class LanguageExt.Set, but is read back as List: declare it as LanguageExt.Set, or convert it to List",
        Verify(new ValueTuple<IEnumerable<int>>(Set(1))),
        StringComparison.Ordinal);

    [Fact]
    public void Comparer_of_values_is_rejected() => Assert.Contains(
        "OrdinalIgnoreCase for values",
        Verify(ImmutableDictionary.Create<int, string>(null, StringComparer.OrdinalIgnoreCase)),
        StringComparison.Ordinal);

    [Fact]
    public void Comparer_that_a_constructor_restores_is_accepted() => AssertAccepted(new Descending([1, 2]));

    [Fact]
    public void Json_null_in_an_optional_element_is_accepted() => AssertAccepted(new Tuple<JsonElement?>(JsonElement.Parse("null")));

    [Fact]
    public void Lost_private_field_is_not_taken_for_a_cache() =>
        Assert.Contains("state.Count", Verify(new Counter().Increment()), StringComparison.Ordinal);

    private static T Use<T>(T value, Func<T, object> use)
    {
        use(value);
        return value;
    }

    private static void AssertAccepted<T>(T value) => Assert.Null(Verify(value));

    private static string? Verify<T>(T value) => Xunit.Record.Exception(() =>
    {
        var stateMachine = new Constant<T>(value);
        stateMachine.RequireSerializableState();

        var state = ReplicatedState.CreateInitial(stateMachine).ToBuilder();
        stateMachine.Apply(state, new LogEntry(new(new(1), new(1)), new Payload.OpenSession(new(SessionId.None, 1), MaxSessions: 1)));
        stateMachine.Apply(state, new LogEntry(new(new(1), new(2)), new Payload.Command(new(new(1), 1), 1, "0"u8.ToArray())));
        new SnapshotVerifier<T>(stateMachine, long.MaxValue).VerifyInMemory(state.ReplicatedState)
            .IfSome(dropped => throw dropped.FirstFailure);
    })?.Message;

    private sealed class Constant<T>(T value) : PlainStateMachine<T, int, T>
    {
        public override T InitialState => value;

        public override (T State, T Result) Apply(T state, int command, ApplyContext context) => (state, state);
    }

    private sealed record Descending(ImmutableSortedSet<int> Items)
    {
        public ImmutableSortedSet<int> Items { get; } = Items.WithComparer(Comparer<int>.Create((left, right) => right.CompareTo(left)));
    }

    private sealed record Defaults
    {
        private readonly int? limit;

        public ImmutableList<int> Items { get => field ?? []; init; }

        public ImmutableArray<int> Array { get => field.IsDefault ? [] : field; init; }

        public int Limit { get => limit ?? 10; init => limit = value; }
    }

    private sealed class Caches(string text)
    {
        private int length = -1;
        [RaftCache] private int hash;
        [RaftCache] private string? cachedUpper;

        public string Text => text;

        public int Length => length < 0 ? length = text.Length : length;

        public string ToUpper() => cachedUpper ??= text.ToUpperInvariant();

        public override int GetHashCode() => hash == 0 ? hash = text.GetHashCode(StringComparison.Ordinal) : hash;
    }

    private sealed record Endless(int Number)
    {
        private Endless? previous;

        internal Endless Previous => previous ??= new(Number - 1);
    }

    private sealed record Careless(int[]? Items)
    {
        public bool Equals(Careless? other) => Enumerable.SequenceEqual(Items!, other!.Items!);

        public override int GetHashCode() => 0;
    }

    private sealed class Counter
    {
        private int count;

        public int Count => count;

        public Counter Increment() => new() { count = count + 1 };
    }
}
