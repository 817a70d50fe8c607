using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

public sealed class StoredDataTests
{
    private enum Status { Open, [FeatureLevel(Added = 2)] OnHold, [FeatureLevel(Removed = 3)] Lost }

    [Flags]
    private enum Rights { Read = 1, [FeatureLevel(Added = 2)] Write = 2 }

    [Fact]
    public void Value_needs_the_level_of_an_enum_wherever_that_is()
    {
        AssertNeedsLevel(status => status);
        AssertNeedsLevel(status => new Box<Status?>(status));
        AssertNeedsLevel(status => Some(status));
        AssertNeedsLevel(status => (1, Seq1(status)));
        AssertNeedsLevel(status => ImmutableDictionary<Status, int>.Empty.Add(status, 1));
        AssertNeedsLevel(status => ImmutableDictionary<Box<int>, Status>.Empty.Add(new(1), status));
        AssertNeedsLevel(status => ImmutableDictionary<Box<Status>, int>.Empty.Add(new(status), 1));
        AssertNeedsLevel(status => HashMap((1, status)));
        AssertNeedsLevel<IReadOnlyList<Status>>(status => ImmutableList.Create(status));
        AssertNeedsLevel<IReadOnlyDictionary<int, Status>>(status => ImmutableSortedDictionary<int, Status>.Empty.Add(1, status));
        AssertNeedsLevel(status => Either<Status, int>.Left(status));
        AssertNeedsLevel(status => Validation<Status, int>.Fail(Seq1(status)));
        AssertNeedsLevel<Payment>(status => new Card(status));
        AssertNeedsLevel(status => status == Status.OnHold ? Rights.Read | Rights.Write : Rights.Read);
    }

    [Fact]
    public void Value_needs_the_level_of_its_derived_type() =>
        AssertNeedsLevel<Payment>(status => status == Status.OnHold ? new Voucher() : new Card(status));

    [Fact]
    public void Value_needs_the_level_of_a_member_that_is_written_also_as_null()
    {
        AssertNeedsLevel(status => new Priced(status == Status.OnHold ? null : "EUR"));
        Assert.NotEqual(Inspect(new Priced(null)).Digest, Inspect(new Priced()).Digest);
    }

    [Fact]
    public void Text_that_only_looks_like_a_new_value_needs_no_level() => Assert.Null(Inspect((Status.Open, "OnHold")).AddedPart);

    [Fact]
    public void Removed_value_is_named_from_its_level()
    {
        Assert.Null(Inspect(Status.Lost).DescribeUseAfterRemoval(2));
        Assert.StartsWith(
            "Status.Lost is removed at feature level 3", Inspect(Status.Lost).DescribeUseAfterRemoval(3), StringComparison.Ordinal);
    }

    [Fact]
    public void Removed_member_counts_only_below_its_level()
    {
        Assert.NotEqual(Inspect(new Retired(1, [1])).Digest, Inspect(new Retired(1, [2])).Digest);
        Assert.Equal(Inspect(new Box<int>(1), level: 2).Digest, Inspect(new Retired(1, [2]), level: 2).Digest);
    }

    [Fact]
    public void Order_counts_in_a_list_and_not_in_a_set_or_map()
    {
        Assert.NotEqual(Digest<Box<ImmutableList<int>>>("""{"Value":[1,2]}"""), Digest<Box<ImmutableList<int>>>("""{"Value":[2,1]}"""));
        Assert.NotEqual(Digest<IReadOnlyList<int>>("""{"Array":[1,2]}"""), Digest<IReadOnlyList<int>>("""{"Array":[2,1]}"""));
        Assert.Equal(Digest<ImmutableHashSet<int>>("[1,2]"), Digest<ImmutableHashSet<int>>("[2,1]"));
        Assert.Equal(Digest<ImmutableDictionary<string, int>>("""{"a":1,"b":2}"""), Digest<Dictionary<string, int>>("""{"b":2,"a":1}"""));
    }

    [Fact]
    public void Class_of_a_collection_does_not_count()
    {
        Assert.Equal(Digest<IReadOnlyList<int>>("[1,2]"), Digest<IReadOnlyList<int>>("""{"Array":[1,2]}"""));
        Assert.Equal(Digest<IDictionary<int, int>>("""{"1":2}"""), Digest<IDictionary<int, int>>("""["SortedDictionary",{"1":2}]"""));
    }

    [Fact]
    public void Value_that_differs_from_its_default_only_in_a_removed_member_does_not_count()
    {
        var (usual, withFax, withMail) = (new User(), new User { Contact = new(Fax: true) }, new User { Contact = new(Mail: true) });

        Assert.Equal(Inspect(usual, level: 3).Digest, Inspect(withFax, level: 3).Digest);
        Assert.NotEqual(Inspect(usual, level: 2).Digest, Inspect(withFax, level: 2).Digest);
        Assert.NotEqual(Inspect(usual, level: 3).Digest, Inspect(withMail, level: 3).Digest);
    }

    [Fact]
    public void Key_with_the_value_null_counts() =>
        Assert.NotEqual(Digest<Dictionary<string, string?>>("""{"a":null}"""), Digest<Dictionary<string, string?>>("{}"));

    [Fact]
    public void Escapes_do_not_count() => Assert.Equal(Digest<string>("\"\\u00E4\""), Digest<string>("\"\u00E4\""));

    [Fact]
    public void Large_value_has_the_digest_of_its_bytes()
    {
        var value = Enumerable.Range(0, 500).Select(length => new string('x', length * length % 70_000)).ToImmutableList();
        var json = Encoding.UTF8.GetString(SystemTextJsonSerializer<ImmutableList<string>>.ForState().ToBytes(value).Span);

        Assert.Equal(Digest<ImmutableList<string>>(json), Inspect(value).Digest);
    }

    private static void AssertNeedsLevel<T>(Func<Status, T> create)
    {
        Assert.Null(Inspect(create(Status.Open)).AddedPart);
        Assert.Equal(2, Inspect(create(Status.OnHold)).AddedPart?.Levels.Added);

        var web = SystemTextJsonSerializer<T>.ForState(JsonSerializerOptions.Web);
        Assert.NotNull(StoredData.Inspect(web, create(Status.OnHold), ContractReader.Read(typeof(T), web.Options), level: 1).AddedPart);
    }

    private static ContractType GetContract<T>() => ContractReader.Read(typeof(T), SystemTextJsonSerializer<T>.ForState().Options);

    private static StoredData Inspect<T>(T value, int level = 1) =>
        StoredData.Inspect(SystemTextJsonSerializer<T>.ForState(), value, GetContract<T>(), level);

    private static ulong Digest<T>(string json) => StoredData.Inspect(Encoding.UTF8.GetBytes(json), GetContract<T>(), level: 1).Digest;

    private sealed record Box<T>(T Value);

    private sealed record Contact(bool Mail = false, [FeatureLevel(Removed = 3)] bool Fax = false);

    private sealed record User
    {
        [FeatureLevel(Added = 2)]
        public Contact Contact { get; init; } = new();
    }

    private sealed record Priced([FeatureLevel(Added = 2)] string? Currency = "EUR");

    private sealed record Retired(int Value, [FeatureLevel(Removed = 2)] ImmutableList<int>? Points);

    [JsonDerivedType(typeof(Card), "card"), JsonDerivedType(typeof(Voucher), 7)]
    private abstract record Payment;

    private sealed record Card(Status Status) : Payment;

    [FeatureLevel(Added = 2)]
    private sealed record Voucher : Payment;
}
