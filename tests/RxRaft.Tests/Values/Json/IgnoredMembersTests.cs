using System.Collections.Generic;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>A member that code can fill is data, unless it is marked as a cache.</summary>
public sealed partial class IgnoredMembersTests
{
    [Fact]
    public void Ignored_property_that_can_be_filled_is_stored_and_sent()
    {
        AssertKept(new OfConstructor("9f"));
        AssertKept(new Inherited { Hash = "9f" });
        AssertKept(new WithInit { Hash = "9f" });
        AssertKept(new OnlyWritten { Hash = "9f" });
        AssertKept(new Value { Hash = "9f" });
        AssertKept(new WithGetter("9f"));
    }

    [Fact]
    public void Generated_contract_keeps_it_too()
    {
        AssertKept(new OfConstructor("9f"), Generated.Default.Options);
        AssertKept(new WithInit { Hash = "9f" }, Generated.Default.Options);
    }

    [Fact]
    public void Ignored_property_stays_out_of_HTTP_responses()
    {
        var options = new JsonSerializerOptions(JsonSerializerOptions.Web).AddConvertersOf(new BankExample.Bank());

        Assert.Equal("{}", JsonSerializer.Serialize(new OfConstructor("9f"), options));
    }

    [Fact]
    public void Ignored_property_can_be_added_at_a_feature_level()
    {
        var serializer = SystemTextJsonSerializer<Added>.ForState();

        Assert.Equal("{}", Encoding.UTF8.GetString(serializer.ToBytes(new()).Span));
        AssertKept(new Added("9f"));
    }

    [Fact]
    public void Ignored_property_that_another_one_restores_is_not_stored_twice() => AssertKept(new WithTwin { Text = "9f" });

    [Theory]
    [InlineData(typeof(WithPrivateSetter))]
    [InlineData(typeof(WithField))]
    public void Ignored_member_that_cannot_be_stored_is_refused_with_the_remedies(Type type) => Assert.Equal(
        "state.Hash has [JsonIgnore] and cannot be stored: make it a public property with an init accessor, or remove that mark, "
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
    public void Library_level_of_a_stored_context_is_no_data() =>
        Assert.Null(ValueDifference.Find(new ApplyContext { LibraryLevel = 2 }, new ApplyContext(), "state"));

    [Fact]
    public void Field_is_data_whatever_its_name()
    {
        var changed = new Named();
        changed.Change();

        Assert.Equal(3, MutableTypes.FindProblems(typeof(Named), "state").Count);
        Assert.Equal("state.cachedTotal", ValueDifference.Find(new Named(), changed, "state"));
    }

    private static void AssertKept<T>(T value, JsonSerializerOptions? options = null)
    {
        var message = new SystemTextJsonSerializer<T>(options).ForMessages();
        foreach (var serializer in new[] { SystemTextJsonSerializer<T>.ForState(options), message })
        {
            var bytes = serializer.ToBytes(value);
            Assert.Equal("""{"Hash":"9f"}""", Encoding.UTF8.GetString(bytes.Span));
            Assert.Null(ValueDifference.Find(value, serializer.ReadRequest(bytes), "value"));
        }

        Assert.Empty(FindProblems(typeof(T)));
    }

    private static IReadOnlyList<string> FindProblems(Type type) =>
        JsonContractCheck.FindProblems(type, StateJson.Extend(new(), JsonForm.State), "state", refusesCultures: true);

    private record OfConstructor([property: JsonIgnore] string? Hash = null);

    [JsonSerializable(typeof(OfConstructor))]
    [JsonSerializable(typeof(WithInit))]
    [JsonSerializable(typeof(string))]
    private sealed partial class Generated : JsonSerializerContext;

    private sealed record Added([property: JsonIgnore][FeatureLevel(Added = 2)] string? Hash = null);

    private readonly record struct Value([property: JsonIgnore] string? Hash);

    private sealed class WithGetter(string hash)
    {
        [JsonIgnore]
        public string Hash { get; } = hash;
    }

    private sealed record WithTwin
    {
        [JsonIgnore]
        public Uri? Address { get; init; }

        [JsonPropertyName("Hash")]
        public string Text { get => $"{Address}"; init => Address = new(value, UriKind.Relative); }
    }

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
