using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace RxRaft.Tests;

public sealed class ValueDigestTests
{
    [Fact]
    public void Digest_is_the_same_in_every_process() => Assert.Equal(       // each process enumerates these keys in another order
        9146188056686273094UL,
        ValueDigest.Compute(Enumerable.Range(0, 50).ToImmutableDictionary(n => $"{n}", n => HashSet($"{n}", "a"))));

    [Fact]
    public void Values_that_behave_alike_have_equal_digests() => Assert.All<(object First, object Second)>(
        [
            (new Dictionary<int, int> { [1] = 2, [3] = 4 }, new Dictionary<int, int> { [3] = 4, [1] = 2 }),
            (Enumerable.Range(1, 2), new List<int>(100) { 1, 2 }),
            (default(ImmutableArray<int>), ImmutableArray<int>.Empty),
            (new byte[] { 0, 1, 2 }.AsMemory(1), new List<byte> { 1, 2 }),
            (new Bag(ImmutableHashSet.Create(1, 2)), new Bag(ImmutableHashSet.Create(2, 1))),
            (JsonElement.Parse("""{ "a": ["å"], "b": 1 }"""), JsonNode.Parse("""{"a":["\u00e5"],"b":1}""")!),
            (Right<string, int>(1), Right<string, int>(1)),
        ],
        pair => Assert.Equal(ValueDigest.Compute(pair.First), ValueDigest.Compute(pair.Second)));

    [Fact]
    public void Different_values_have_different_digests()
    {
        object?[] values =
        [
            null, 0, 1, "", "a", "a\0", 0.5, (1, 2), (2, 1), Seq(1, 2), Seq(2, 1), Some(0), Option<int>.None, Some(Option<int>.None),
            Set(1, 4), Set(2, 3), Map((1, 2), (3, 4)), Map((1, 4), (3, 2)), new Bag([1, 1]), new Bag([2, 2]), new Deposit(1),
            new Withdrawal(1), new Hidden(1), new Hidden(2), JsonElement.Parse("1"), JsonElement.Parse("\"1\""), Left<int, int>(1),
            Right<int, int>(1), Right<int, int>(2), new Uri("http://a/"), new Uri("http://b/"), ImmutableStack.Create(5, 6),
            ImmutableStack.Create(6, 5), new DateOnly(2000, 1, 1), new DateOnly(2000, 1, 2), new System.Numerics.BigInteger(7),
            new System.Numerics.BigInteger(8), new Login(1), new Login(2), 1.0m, 1.00m, -0.0, new Bag([1, 2]), new Bag([2, 1]),
            new Bag(ImmutableList.Create(1, 2)), new Bag(ImmutableSortedSet.Create(1, 2)), new Bag(ImmutableHashSet.Create(1, 2)),
            DateTime.UnixEpoch, new DateTime(1970, 1, 1), DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.ToOffset(new(1, 0, 0)),
            JsonElement.Parse("""{"a":1,"b":1}"""), JsonElement.Parse("""{"b":1,"a":1}"""),
        ];

        Assert.Distinct(values.Select(ValueDigest.Compute));
    }

    [Fact]
    public void Releases_may_choose_different_classes_for_a_list() => Assert.Single(
        new Bag[] { new([1, 2]), new(ImmutableList.Create(1, 2)), new(ImmutableArray.Create(1, 2)) }
            .DistinctBy(ValueDigest.ComputeForReleases));

    [Fact]
    public void Filled_caches_do_not_change_the_digest()
    {
        var used = new Cached(new("http://a/b")) { Ignored = 1 };
        _ = (used.Host, used.Path.Value, used.Address.GetHashCode());

        Assert.Equal(ValueDigest.Compute(new Cached(new("http://a/b"))), ValueDigest.Compute(used));
    }

    [Theory]
    [InlineData(30_000, 1)]
    [InlineData(200, 2)]            // 2^200 paths
    public void Deep_and_shared_values_are_compared_to_their_ends(int depth, int links)
    {
        Assert.Equal(Compute(1), Compute(1));
        Assert.NotEqual(Compute(1), Compute(2));

        ulong Compute(int last) => ValueDigest.Compute(
            Enumerable.Range(0, depth).Aggregate(new Vertex(last, []), (next, _) => new(0, [.. Enumerable.Repeat(next, links)])));
    }

    [Fact]
    public void Cyclic_values_are_compared()
    {
        Assert.Equal(Compute(1), Compute(1));
        Assert.NotEqual(Compute(1), Compute(2));

        static ulong Compute(int last)
        {
            var graph = Enumerable.Repeat(0, 20).Append(last).Select(value => new Vertex(value, [])).ToList();
            graph.ForEach(vertex => vertex.Links.AddRange(graph));
            return ValueDigest.Compute(graph[0]);
        }
    }

    [Fact]
    public void Difference_names_the_member_of_the_entry_with_the_same_key() => Assert.Equal("x[].Value.Amount", ValueDifference.Find(
        new Dictionary<int, Deposit> { [1] = new(1), [2] = new(2) }, new Dictionary<int, Deposit> { [2] = new(0), [1] = new(0) }, "x"));

    [Fact]
    public void Lost_comparer_is_a_difference_also_behind_a_read_only_view() => Assert.Equal("x", ValueDifference.Find(
        new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase).AsReadOnly(), new Dictionary<string, int>().AsReadOnly(), "x"));

    [Fact]
    public void Sorted_collections_are_digested_in_their_order()
    {
        Assert.NotEqual(Compute(1), Compute(-1));

        static ulong Compute(int sign) =>
            ValueDigest.Compute(ImmutableSortedSet.Create(Comparer<int>.Create((left, right) => sign * left.CompareTo(right)), 1, 2));
    }

    [Fact]
    public void Schema_changes_exactly_when_a_declaration_changes()
    {
        var original = SchemaDigest.Compute(typeof(Map<int, Original.Account[]>));

        Assert.Equal(original, SchemaDigest.Compute(typeof(Map<int, Unchanged.Account[]>)));
        Assert.NotEqual(original, SchemaDigest.Compute(typeof(Map<int, Renamed.Account[]>)));
    }

    [Fact]
    public void Schema_includes_the_cases_of_a_union() =>
        Assert.NotEqual(SchemaDigest.Compute(typeof(Original.Owner)), SchemaDigest.Compute(typeof(Renamed.Owner)));

    private sealed record Bag(IReadOnlyCollection<int> Items);

    private sealed record Deposit(int Amount);

    private sealed record Withdrawal(int Amount);

    private sealed record Vertex(int Value, List<Vertex> Links);

    private sealed record Login(int PasswordHashCode);

    private sealed class Hidden(int number)
    {
        public bool IsPositive => number > 0;
    }

    private sealed record Cached(Uri Address)
    {
        public string Host => field ??= Address.Host;

        public Lazy<string> Path { get; } = new(() => Address.AbsolutePath);

        [RaftCache]
        public int Ignored { get; init; }
    }

    private static class Original
    {
        public union Owner(Savings, string);

        public abstract record Account;

        public sealed record Savings(int Balance) : Account;
    }

    private static class Unchanged
    {
        public abstract record Account;

        public sealed record Savings(int Balance) : Account;
    }

    private static class Renamed
    {
        public union Owner(Savings, string);

        public abstract record Account;

        public sealed record Savings(int Total) : Account;
    }
}
