using System.Collections.Generic;
using System.Collections.Immutable;
using System.Globalization;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>A state is restored with all that a state machine can observe. Commands and results stay the usual JSON.</summary>
public sealed class CollectionConvertersTests
{
    private static readonly ImmutableSortedSet<string> Jobs = ImmutableSortedSet.Create(StringComparer.Ordinal, "Backup", "archive");

    [Fact]
    public void Ordinal_order_is_restored_at_any_depth() =>
        Assert.Same(StringComparer.Ordinal, Restore(Map((1, Some((0, new[] { Jobs })))))[1].Single().Item2[0].KeyComparer);

    [Fact]
    public void Keys_that_only_a_culture_finds_equal_stay_apart() => Assert.Equal(
        2, Restore(ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal).Add("\u00E9", 1).Add("e\u0301", 2)).Count);

    [Fact]
    public void Dictionary_behind_a_read_only_view_still_ignores_case()
    {
        var users = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["Ada"] = 1 };

        Assert.Equal(1, Restore<IReadOnlyDictionary<string, int>>(users.AsReadOnly())["ADA"]);
    }

    [Fact]
    public void Only_a_kind_that_the_declared_type_does_not_imply_gets_a_label()
    {
        Assert.Equal("""["Backup","archive"]""", Write(SystemTextJsonSerializer<ImmutableSortedSet<string>>.ForState(), Jobs));
        Assert.Equal(
            """{"ImmutableSortedSet":["Backup","archive"]}""", Write(SystemTextJsonSerializer<IImmutableSet<string>>.ForState(), Jobs));
    }

    [Fact]
    public void Hash_set_in_a_command_arrives_as_a_list_which_has_the_same_order_at_all_nodes()
    {
        var serializer = new SystemTextJsonSerializer<IEnumerable<string>>();

        Assert.IsType<List<string>>(serializer.Deserialize(serializer.ToBytes(ImmutableHashSet.Create("a", "b"))));
    }

    [Fact]
    public void Sorted_strings_in_a_command_arrive_in_ordinal_order()
    {
        var serializer = new SystemTextJsonSerializer<SortedSet<string>>();

        Assert.Equal(Jobs, serializer.Deserialize(serializer.ToBytes(["archive", "Backup"])).ToList());
    }

    [Fact]
    public void Local_time_in_a_command_arrives_in_UTC()
    {
        var times = new SystemTextJsonSerializer<Dictionary<DateTime, DateTime>>()
            .Deserialize("""{"2026-01-01T09:00:00+09:00":"2026-01-01T10:00:00+09:00"}"""u8.ToArray());

        Assert.Equal("2026-01-01T00:00:00.0000000Z 2026-01-01T01:00:00.0000000Z", $"{times.Single().Key:O} {times.Single().Value:O}");
    }

    [Theory]
    [InlineData("""{"Unknown":[1]}""")]
    [InlineData("""{"Array":[1]}""")]
    [InlineData("""{"HashSet":[1],"more":[2]}""")]
    public void Label_that_does_not_fit_is_rejected(string json) =>
        Assert.Throws<JsonException>(() => SystemTextJsonSerializer<ISet<int>>.ForState().Deserialize(Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void Json_null_is_not_confused_with_no_value() => Assert.Equal(
        [JsonValueKind.Null, null], Restore<JsonElement?[]>([JsonElement.Parse("null"), null]).Select(json => json?.ValueKind));

    /// <remarks>An upgrade makes a member nullable before it removes it, and both releases must read the snapshots of the other.</remarks>
    [Theory]
    [InlineData("""{"a":1}""")]
    [InlineData("[1]")]
    [InlineData("[null]")]
    public void Json_value_is_written_in_the_same_way_when_its_member_becomes_nullable(string json)
    {
        var optional = SystemTextJsonSerializer<JsonElement?>.ForState();

        Assert.Equal(json, Write(optional, JsonElement.Parse(json)));
        Assert.Equal(json, optional.Deserialize(Encoding.UTF8.GetBytes(json))?.GetRawText());
    }

    [Theory]
    [InlineData("""["$JsonElement",null]""")]
    [InlineData("""[ "$JsonElement", 1 ]""")]
    public void Json_value_that_looks_like_the_label_of_null_is_restored(string json) =>
        Assert.Equal(json, Restore<JsonElement?>(JsonElement.Parse(json))?.GetRawText());

    [Fact]
    public void Deepest_value_of_a_command_fits_into_a_state_with_its_labels()
    {
        var tree = Enumerable.Range(0, 30).Aggregate(new Tree([]), (child, _) => new([child]));
        _ = new SystemTextJsonSerializer<Tree>().ToBytes(tree);

        Assert.Equal(ValueDigest.Compute(tree), ValueDigest.Compute(Restore(tree)));
    }

    [Fact]
    public void Json_value_keeps_its_text() => Assert.Equal("""{ "å": 1 }""", Restore(JsonElement.Parse("""{ "å": 1 }""")).ToString());

    [Theory]
    [InlineData(JsonIgnoreCondition.Never)]
    [InlineData(JsonIgnoreCondition.WhenWritingDefault)]
    public void Zero_with_decimal_places_is_not_omitted_as_a_default(JsonIgnoreCondition condition)
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = condition };

        var copy = Restore(new Sums(0.00m, 0.0m), options);

        Assert.Equal("0.00 0.0", string.Create(CultureInfo.InvariantCulture, $"{copy.Optional} {copy.Usual}"));
        Assert.DoesNotContain("Optional", Write(SystemTextJsonSerializer<Sums>.ForState(options), new(0, 1)), StringComparison.Ordinal);
    }

    [Fact]
    public void Attributes_of_properties_keep_working()
    {
        var original = new Annotated { Numbers = [double.NaN], More = new() { ["extra"] = JsonElement.Parse("1") } };
        original.Filled["a"] = 1;

        var copy = Restore(original);

        Assert.Equal((double.NaN, 1, 1), (copy.Numbers[0], copy.Filled["A"], copy.More["extra"].GetInt32()));
    }

    [Fact]
    public void Number_handling_of_the_options_reaches_the_items() => Assert.Equal([double.NaN], Restore<IReadOnlyList<double>>(
        [double.NaN], new() { NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals }));

    [Fact]
    public void Unknown_member_of_an_item_is_still_rejected() => Assert.Throws<JsonException>(() =>
        SystemTextJsonSerializer<ImmutableSortedDictionary<string, Sums>>.ForState().Deserialize("""{"a":{"New":1}}"""u8.ToArray()));

    [Fact]
    public void Collections_are_written_even_if_read_only_properties_are_ignored()
    {
        var state = new GetOnly(ImmutableDictionary<int, int>.Empty.Add(1, 2), new() { ["a"] = 3 });

        var restored = Restore(state, new() { IgnoreReadOnlyProperties = true });

        Assert.Equal((2, 3), (restored.ByNumber[1], restored.ByName["a"]));
    }

    private static T Restore<T>(T value, JsonSerializerOptions? options = null)
    {
        var serializer = SystemTextJsonSerializer<T>.ForState(options);
        return serializer.Deserialize(serializer.ToBytes(value));
    }

    private static string Write<T>(ISerializer<T> serializer, T value) => Encoding.UTF8.GetString(serializer.ToBytes(value).Span);

    private sealed record Sums([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] decimal Optional, decimal Usual);

    private sealed record Tree(IReadOnlyList<Tree> Children);

    private sealed class Annotated
    {
        [JsonNumberHandling(JsonNumberHandling.AllowNamedFloatingPointLiterals)]
        public IReadOnlyList<double> Numbers { get; init; } = [];

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public Dictionary<string, int> Filled { get; } = new(StringComparer.OrdinalIgnoreCase);

        [JsonExtensionData]
        public Dictionary<string, JsonElement> More { get; init; } = [];
    }

    private sealed class GetOnly(ImmutableDictionary<int, int> byNumber, Dictionary<string, int> byName)
    {
        public ImmutableDictionary<int, int> ByNumber { get; } = byNumber;

        public Dictionary<string, int> ByName { get; } = byName;
    }
}
