using System.Collections.Generic;
using System.Text;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>A member that code can fill is data, unless it is marked as a cache.</summary>
public sealed class IgnoredMembersTests
{
    [Theory]
    [InlineData(typeof(OfConstructor))]
    [InlineData(typeof(WithInit))]
    [InlineData(typeof(WithPrivateSetter))]
    [InlineData(typeof(WithField))]
    [InlineData(typeof(OnlyWritten))]
    [InlineData(typeof(Inherited))]
    public void Ignored_member_that_can_be_filled_is_refused_with_the_remedies(Type type) => Assert.Equal(
        "state.Hash has [JsonIgnore], so its value would be lost: remove that attribute, and give HTTP responses a type of their own, "
        + "or mark it with [RaftCache] if it is computed from other members",
        Assert.Single(FindProblems(type)));

    [Theory]
    [InlineData(typeof(Computed))]
    [InlineData(typeof(WithCache))]
    [InlineData(typeof(WithIgnoredCache))]
    public void Computed_member_and_marked_cache_pass(Type type)
    {
        Assert.Empty(FindProblems(type));
        Assert.Empty(MutableTypes.FindProblems(type, "state"));
    }

    [Fact]
    public void Cache_is_neither_stored_nor_compared()
    {
        var serializer = SystemTextJsonSerializer<WithCache>.ForState();
        var value = new WithCache("ada", Hash: "9f") { Length = 3 };

        var bytes = serializer.ToBytes(value);

        Assert.Equal("""{"Name":"ada"}""", Encoding.UTF8.GetString(bytes.Span));
        Assert.Equal(new("ada", Hash: null), serializer.ReadAnswer(bytes));
        Assert.Null(ValueDifference.Find(value, serializer.Deserialize(bytes), "state"));
    }

    [Fact]
    public void Ignored_member_is_compared_because_another_serializer_may_lose_it() =>
        Assert.Equal("state.Hash", ValueDifference.Find(new OfConstructor("9f"), new OfConstructor(null), "state"));

    [Fact]
    public void Field_is_data_whatever_its_name()
    {
        var changed = new Named();
        changed.Change();

        Assert.Equal(3, MutableTypes.FindProblems(typeof(Named), "state").Count);
        Assert.Equal("state.cachedTotal", ValueDifference.Find(new Named(), changed, "state"));
    }

    private static IReadOnlyList<string> FindProblems(Type type) =>
        JsonContractCheck.FindProblems(type, StateJson.Extend(new(), JsonForm.State), "state", refusesCultures: true);

    private record OfConstructor([property: JsonIgnore] string? Hash = null);

    private sealed record Inherited : OfConstructor;

    private sealed record WithInit
    {
        [JsonIgnore]
        public string? Hash { get; init; }
    }

    private sealed record WithPrivateSetter
    {
        [JsonIgnore]
        public string? Hash { get; private init; }
    }

    private sealed record OnlyWritten
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]
        public string? Hash { get; init; }
    }

    private sealed class WithField
    {
        [JsonIgnore]
        public string? Hash = "";
    }

    private sealed record Computed(string Name)
    {
        [JsonIgnore]
        public int Length { get; } = Name.Length;

        [JsonIgnore]
        public string Upper => field ??= Name.ToUpperInvariant();
    }

    private sealed record WithCache(string Name, [property: RaftCache] string? Hash)
    {
        [RaftCache]
        public int Length { get; set; }
    }

    private sealed record WithIgnoredCache([property: JsonIgnore, RaftCache] string? Hash = null);

    private sealed class Named
    {
        private int hash, cachedTotal, ownHashCode;

        public int Change() => ++hash + ++cachedTotal + ++ownHashCode;
    }
}
