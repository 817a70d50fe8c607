using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

public sealed class ResultDigestsTests
{
    private enum Color { Red, Green }

    private enum Reordered { Green, Red }

    [Fact]
    public void Different_results_have_different_digests()
    {
        AssertDiffer(1, 2);
        AssertDiffer(0L, 1L);
        AssertDiffer(true, false);
        AssertDiffer<int?>(null, 0);
        AssertDiffer<bool?>(null, false);
        AssertDiffer<decimal?>(null, 0);
        AssertDiffer(null, "");
        AssertDiffer(toSeq(Enumerable.Range(0, 50)), toSeq(Enumerable.Range(0, 40)));
        AssertDiffer("paid", "refused");
        AssertDiffer(Color.Red, Color.Green);
        AssertDiffer(1.2m, 12m);
        AssertDiffer(new Price(10, "a"), new Price(100, "a"));
        AssertDiffer((1, 2), (2, 1));
        AssertDiffer(Some(0), Option<int>.None);
        AssertDiffer<Verdict>(new Verdict.Paid(), new Verdict.Refused());
        AssertDiffer<ImmutableList<int>>([1, 2], [1, 3]);
    }

    [Fact]
    public void Zeros_at_the_end_of_a_number_do_not_count()
    {
        Assert.Equal(Compute(100 * 120m / 100), Compute(100 * 1.2m));
        Assert.Equal(Compute(0m), Compute(0.00m));
        Assert.Equal(Compute(new Price(120m, "a")), Compute(new Price(120.00m, "a")));
    }

    [Theory]
    [InlineData(5), InlineData(32), InlineData(33), InlineData(10_000)]
    public void Order_of_items_does_not_count(int count)
    {
        var items = Enumerable.Range(0, count).Select(number => new Price(number, new('x', number))).ToImmutableList();

        Assert.Equal(Compute(items), Compute(items.Reverse()));
    }

    [Theory]
    [InlineData(5), InlineData(50), InlineData(1_000)]
    public void Class_of_a_collection_does_not_count(int count)
    {
        var query = Enumerable.Range(0, count).Where(number => number >= 0);
        IEnumerable<int>[] others = [query.ToList(), query.ToArray(), query.ToHashSet(), query.ToImmutableDictionary(key => key).Keys];

        Assert.All(others, other => Assert.Equal(Compute(query), Compute(other)));
    }

    [Theory]
    [InlineData(1), InlineData(1_000)]
    public void Sound_release_of_a_type_has_the_same_digest(int count)
    {
        var items = Enumerable.Range(0, count).ToImmutableList();

        Assert.Equal(Compute(new Page(items, 7, Color.Red)), Compute(new NextPage(Reordered.Red, 7, items, Cursor: "filled early")));
    }

    [Fact]
    public void Large_result_counts_with_its_lengths_and_its_outer_values_only()
    {
        var items = Enumerable.Range(0, 100).ToImmutableList();
        var page = new Page(items, 7, Color.Red);

        AssertDiffer(page, page with { Total = 8 });
        AssertDiffer(page, page with { Items = items.Add(0) });
        Assert.Equal(Compute(page), Compute(page with { Items = items.SetItem(50, -1) }));
    }

    [Fact]
    public void Deep_result_is_not_followed_to_its_end()
    {
        var chain = Enumerable.Range(0, 1_000_000).Aggregate((Link?)null, (next, number) => new(number, next))!;

        AssertDiffer(chain, chain with { Number = -1 });
    }

    [Fact]
    public void All_exceptions_are_equal()
    {
        var digests = new ResultDigests<int>(new Machine<int>());

        Assert.Equal(
            digests.Compute(new RequestOutcome<RaftResult>.Failed("Old", "text")),
            digests.Compute(new RequestOutcome<RaftResult>.Failed("Renamed", "reworded")));
    }

    /// <summary>Other releases of RxRaft store these digests, and send them.</summary>
    [Fact]
    public void Digests_never_change() => Assert.Equal(
        "1496452567 1496452567 3413491487 2152804286 3579466278",
        string.Join(' ', Compute(7), Compute(7L), Compute("paid"), Compute(new Price(1.50m, "a")), Compute(new string('x', 5_000))));

    private static void AssertDiffer<T>(T first, T second) => Assert.NotEqual(Compute(first), Compute(second));

    private static uint Compute<T>(T result) =>
        new ResultDigests<int>(new Machine<T>()).Compute(new RequestOutcome<RaftResult>.Applied(RaftResult.Create<Get<T>, T>(result)));

    private sealed record Price(decimal Amount, string Label);

    private sealed record Link(int Number, Link? Next);

    private sealed record Page(ImmutableList<int> Items, int Total, Color Color);

    private sealed record NextPage(
        Reordered Color, [StoredName("Total")] int Count, ImmutableList<int> Items, [FeatureLevel(Added = 2)] string? Cursor = null,
        [FeatureLevel(Added = 2)] int Limit = 50);

    [JsonDerivedType(typeof(Paid), "paid"), JsonDerivedType(typeof(Refused), "refused")]
    private abstract record Verdict
    {
        public sealed record Paid : Verdict;

        public sealed record Refused : Verdict;
    }

    [RaftCommand("get")]
    private sealed record Get<T> : ICommand<int, T>
    {
        public (int State, T Result) Apply(int state, ApplyContext context) => throw new NotSupportedException();
    }

    private sealed class Machine<T>() : RaftStateMachine<int>(commandTypes: [typeof(Get<T>)])
    {
        public override int InitialState => 0;
    }
}
