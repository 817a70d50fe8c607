using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>The copy that verifies a snapshot shares large dictionaries with the state, and still shows every loss.</summary>
public sealed class LargeDictionariesTests
{
    private const int Count = LargeDictionaries.MaxCopiedItems + 2;

    private static readonly IEnumerable<int> Numbers = Enumerable.Range(0, Count);

    [Fact]
    public void Large_immutable_dictionaries_are_shared()
    {
        AssertShared(Numbers.ToImmutableDictionary(number => $"a{number}", StringComparer.OrdinalIgnoreCase));
        AssertShared(Numbers.ToImmutableDictionary(number => new Guid(number, 0, 0, new byte[8]), number => ImmutableList.Create(number)));
        AssertShared(Numbers.ToImmutableDictionary(number => number, number => new Account("a", (number, Some(1m)))));
        AssertShared(Numbers.ToImmutableDictionary(number => number, _ => (ImmutableArray.Create<byte>(1), new Version(1, 2))));
        AssertShared(Numbers.ToImmutableSortedDictionary(number => -number, number => $"{number}"));
        AssertShared<IReadOnlyDictionary<int, int>>(Numbers.ToImmutableDictionary(number => number));
    }

    [Fact]
    public void Large_dictionary_within_a_small_one_is_shared()
    {
        var large = Numbers.ToImmutableDictionary(number => number);
        var state = ImmutableDictionary<string, ImmutableDictionary<int, int>>.Empty.Add("a", large);

        var copy = Assert.Single(Verify(state));

        Assert.NotSame(state, copy);
        Assert.Same(large, copy["a"]);
    }

    [Fact]
    public void Mutable_dictionary_is_copied()
    {
        var state = (Numbers.ToDictionary(number => number), Numbers.ToImmutableDictionary(number => number));

        Assert.NotSame(state.Item1, Assert.Single(Verify(state)).Item1);
    }

    [Fact]
    public void Dictionaries_with_mutable_items_are_copied()
    {
        AssertCopied(number => new[] { number });
        AssertCopied(_ => new byte[1]);
        AssertCopied(_ => new byte[1].AsMemory());
        AssertCopied(_ => new Counter());
        AssertCopied(_ => new WithCache());
        AssertCopied(_ => ImmutableList.Create((1, new Counter())));
    }

    [Fact]
    public void Callback_of_the_copy_cannot_change_the_state()
    {
        var state = new Resetting(Numbers.ToImmutableDictionary(number => number, _ => new Counter { Value = 5 }));

        Assert.Throws<SerializationLossException>(() => Verify(state));

        Assert.All(state.Counters.Values, counter => Assert.Equal(5, counter.Value));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(LargeDictionaries.MaxCopiedItems)]
    [InlineData(Count - 1)]
    public void Loss_in_one_item_is_found_and_named(int key)
    {
        var state = Numbers.ToImmutableSortedDictionary(number => number, number => number == key ? (object)1 : null);

        var loss = Assert.Throws<SerializationLossException>(() => Verify(state));

        Assert.StartsWith("state[].Value is read back with another value", loss.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Lost_comparer_is_found_even_if_another_dictionary_has_the_same_items()
    {
        var usual = Numbers.ToImmutableDictionary(number => number);
        var custom = usual.WithComparers(EqualityComparer<int>.Create((left, right) => left == right, number => number));

        var loss = Assert.Throws<SerializationLossException>(() => Verify((usual, custom)));

        Assert.Contains("comparer", loss.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Comparer_that_a_constructor_restores_is_verified_with_a_whole_copy()
    {
        var large = Numbers.ToImmutableDictionary(number => number);

        Assert.Equal(Count, Assert.Single(Verify((large, new Descending(large.ToImmutableSortedDictionary())))).Item2.Items.Count);
    }

    [Fact]
    public void Restored_state_shares_nothing()
    {
        var state = Numbers.ToImmutableDictionary(number => number);
        var serializer = SystemTextJsonSerializer<ImmutableDictionary<int, int>>.ForState();
        Verify(state);

        Assert.NotSame(state, serializer.Deserialize(serializer.ToBytes(state)));
    }

    private static void AssertShared<T>(T state) where T : class => Assert.Same(state, Assert.Single(Verify(state)));

    private static void AssertCopied<T>(Func<int, T> createItem)
    {
        var state = Numbers.ToImmutableDictionary(number => number, createItem);
        Assert.NotSame(state, Assert.Single(Verify(state)));
    }

    /// <returns>The copies that were compared with the state.</returns>
    private static List<T> Verify<T>(T state)
    {
        var stateMachine = new Constant<T>(state);
        new SnapshotVerifier<T>(stateMachine, long.MaxValue).VerifyInMemory(ReplicatedState.CreateInitial(stateMachine));
        return stateMachine.Compared[1..];
    }

    private sealed class Constant<T>(T value) : PlainStateMachine<T, int, int>
    {
        public List<T> Compared { get; } = [];

        public override T InitialState => value;

        public override (T State, int Result) Apply(T state, int command, ApplyContext context) => (state, 0);

        public override object? GetComparedValue(T state)
        {
            Compared.Add(state);
            return state;
        }
    }

    private sealed record Descending(ImmutableSortedDictionary<int, int> Items)
    {
        public ImmutableSortedDictionary<int, int> Items { get; } =
            Items.WithComparers(Comparer<int>.Create((left, right) => right.CompareTo(left)));
    }

    private sealed record Account(string Name, (int Number, Option<decimal> Limit) Details);

    private sealed class Counter
    {
        public int Value { get; set; }
    }

    private sealed record WithCache
    {
        [JsonIgnore]
        public List<int> Cache { get; } = [];
    }

    private sealed record Resetting(ImmutableDictionary<int, Counter> Counters) : IJsonOnDeserialized
    {
        public void OnDeserialized()
        {
            foreach (var counter in Counters.Values) counter.Value = 0;
        }
    }
}
