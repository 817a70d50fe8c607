using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>A command, result, argument or answer is read as it was written, or is refused.</summary>
public sealed class MessageTests
{
    private static readonly IComparer<int> Descending = Comparer<int>.Create((left, right) => right.CompareTo(left));

    private static readonly Dictionary<string, int> Headers = new(StringComparer.OrdinalIgnoreCase) { ["Tenant"] = 1 };

    [Theory]
    [InlineData(0xD83D)]
    [InlineData(0xDE00)]
    [InlineData(0xFFFF)]
    public void Text_keeps_each_character(int character)
    {
        var text = $"a{(char)character}0041";

        Assert.Equal(text, Copy(text));
        Assert.Equal(text[1], Copy(text[1]));
        Assert.Equal(text, Copy(new Dictionary<string, int> { [text] = 1 }).Keys.Single());
    }

    [Fact]
    public void Stored_text_without_a_mark_is_never_taken_for_an_escape() =>
        Assert.Equal("\uFFFF0041", Create<string>().Deserialize("\"\\uFFFF0041\""u8.ToArray()));

    [Fact]
    public void Dictionary_or_set_still_ignores_case()
    {
        var immutable = Headers.ToImmutableDictionary(Headers.Comparer);

        Assert.Equal(1, Copy(Headers)["tenant"]);
        Assert.Equal(1, Copy(immutable)["tenant"]);
        Assert.Equal(1, Copy<IReadOnlyDictionary<string, int>>(immutable)["tenant"]);
        Assert.Equal(1, Copy(Headers.AsReadOnly())["tenant"]);
        Assert.Equal(1, Copy(Headers.ToFrozenDictionary(Headers.Comparer))["tenant"]);
        Assert.Equal(1, Copy(new SortedDictionary<string, int>(Headers, StringComparer.OrdinalIgnoreCase))["tenant"]);
        Assert.True(Copy<IReadOnlySet<string>>(Headers.Keys.ToHashSet(Headers.Comparer)).Contains("tenant"));
    }

    [Fact]
    public void Dictionary_behind_an_interface_has_the_same_order_at_all_nodes()
    {
        var original = Enumerable.Range(0, 20).ToImmutableDictionary(key => $"{key}", key => key, StringComparer.OrdinalIgnoreCase);

        Assert.IsType<Dictionary<string, int>>(Copy<IReadOnlyDictionary<string, int>>(original));
    }

    [Fact]
    public void Sorted_set_behind_an_immutable_interface_stays_sorted() =>
        Assert.IsType<ImmutableSortedSet<int>>(Copy<IImmutableSet<int>>(ImmutableSortedSet.Create(2, 1)));

    [Fact]
    public void JSON_null_differs_from_no_value() =>
        Assert.Equal(JsonValueKind.Null, Copy(new Box<JsonElement?>(JsonElement.Parse("null"))).Value?.ValueKind);

    [Fact]
    public void Ordinary_value_has_the_usual_JSON()
    {
        var value = (Text: "å\U0001F600", Items: (IReadOnlyList<int>)[1], Map: ImmutableDictionary<string, int>.Empty.Add("a", 1));

        Assert.Equal("""{"Item1":"\u00E5\uD83D\uDE00","Item2":[1],"Item3":{"a":1}}""", Encoding.UTF8.GetString(Write(value).Span));
    }

    [Fact]
    public void Reader_of_plain_JSON_gets_no_label() =>
        Assert.Equal("""{"Tenant":1}""", Encoding.UTF8.GetString(Create<Dictionary<string, int>>().ToPlain(Write(Headers)).Span));

    [Fact]
    public void Comparer_that_would_be_lost_is_refused()
    {
        AssertRefused(new SortedSet<int>(Descending) { 1, 2 }, "has a SortedSet with the comparer ComparisonComparer (custom)");
        AssertRefused(new ConcurrentDictionary<string, int>(Headers, Headers.Comparer), "the comparer OrdinalIgnoreCase, which is not");
        AssertRefused<IReadOnlyDictionary<string, int>>(Headers.ToDictionary(StringComparer.InvariantCultureIgnoreCase), "comparer");
    }

    [Fact]
    public void Comparer_is_not_needed_in_a_list() =>
        Assert.Equal([2, 1], Copy<IReadOnlyList<int>>(ImmutableSortedSet.Create(Descending, 1, 2)));

    [Fact]
    public void Comparer_that_a_constructor_restores_is_accepted() => Assert.Equal([2, 1], Copy(new Ranking([1, 2])).Scores);

    [Fact]
    public void Value_that_a_converter_rounds_is_refused()
    {
        AssertRefused(new Price(0.004m), "value.Amount is read back with another value: correct its JsonConverter");
        Assert.Throws<SerializationLossException>(() => Create<decimal>(new() { Converters = { new Cents() } }).ToBytes(0.004m));
    }

    [Fact]
    public void Value_that_a_converter_keeps_is_accepted() => Assert.Equal(1.5m, Copy(new Price(1.500m)).Amount);

    [Fact]
    public void Converter_may_change_the_form_of_a_number_even_if_Equals_cannot_tell() =>
        Assert.Equal(1.5m, Copy(new Box<List<Price>>([new(1.500m)])).Value[0].Amount);

    [Fact]
    public void Value_that_its_own_code_changes_when_it_is_read_is_refused()
    {
        AssertRefused(new Tagged { Tags = { "new" } }, "value.Tags");
        AssertRefused(new Prefixed("a"), "value.Key");
        AssertRefused(new Scaled { Amount = 2 }, "value.Amount");
        AssertRefused(new Extended("ada") { Rest = new() { ["Name"] = JsonElement.Parse("\"eve\"") } }, "is read back with another value");
    }

    [Fact]
    public void Value_that_its_own_code_keeps_is_accepted()
    {
        Assert.Equal(0, Copy(new Scaled { Amount = 0 }).Amount);
        Assert.Equal(1, Copy(new Extended("ada") { Rest = new() { ["Age"] = JsonElement.Parse("1") } }).Rest!["Age"].GetInt32());
    }

    [Fact]
    public void Answer_without_a_populated_member_is_an_error()
    {
        Assert.Throws<JsonException>(() => Create<Tagged>().ReadAnswer("{}"u8.ToArray()));
        Assert.Equal(["default", "new"], Create<Tagged>().ReadAnswer("""{"Tags":["new"]}"""u8.ToArray()).Tags);
    }

    [Fact]
    public void Value_at_the_limit_of_depth_is_accepted() => Assert.Equal(256, Copy(Link.Create(256)).Count());

    [Fact]
    public void Value_above_the_limit_of_depth_is_refused_with_its_member() =>
        AssertRefused(new Box<Link>(Link.Create(256)), "value.Value.Next.Next.Next.Next.Next.Next.Next... is nested more than 256 levels");

    [Fact]
    public void State_has_the_same_limit_of_depth_and_names_the_deepest_member()
    {
        var serializer = SystemTextJsonSerializer<(Link, Link)>.ForState();

        var failure = Assert.Throws<SerializationLossException>(() => serializer.ToBytes((Link.Create(255), Link.Create(256))));

        Assert.StartsWith("state.Item2.Next.", failure.Message, StringComparison.Ordinal);
        Assert.Equal(255, serializer.Deserialize(serializer.ToBytes((Link.Create(255), Link.Create(1)))).Item1.Count());
    }

    [Fact]
    public void Options_can_raise_the_limit_of_depth()
    {
        var serializer = Create<Link>(new() { MaxDepth = 300 });

        Assert.Equal(300, serializer.Deserialize(serializer.ToBytes(Link.Create(300))).Count());
    }

    [Fact]
    public void Value_that_contains_itself_is_refused()
    {
        var ring = new Ring();
        ring.Neighbours.AddRange(ring, ring);

        AssertRefused(ring, "value.Neighbours[].Neighbours[].Neighbours[].Neighbours[]... is nested more than 256 levels");
    }

    [Theory]
    [InlineData("""{"Blocked":true,"Note":null,"Limit":1}""", "IsBlocked")]
    [InlineData("""{"IsBlocked":true,"Limit":1}""", "Note")]
    [InlineData("""{"IsBlocked":true,"Note":null}""", "Limit")]
    public void Answer_without_a_member_that_is_always_written_is_an_error(string json, string member)
    {
        var failure = Assert.Throws<JsonException>(() => Create<Account>().ReadAnswer(Encoding.UTF8.GetBytes(json)));

        Assert.Contains($"'{member}'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Answer_may_lack_the_members_that_its_sender_can_omit_and_may_have_unknown_ones() => Assert.Equal(
        new(Note: null) { IsBlocked = true },
        Create<Account>().ReadAnswer("""{"IsBlocked":true,"Note":null,"Limit":5,"New":1}"""u8.ToArray()));

    [Fact]
    public void Stored_value_may_lack_a_member_with_a_default() =>
        Assert.Equal(new(Note: null), Create<Account>().Deserialize("{}"u8.ToArray()));

    private static ISerializer<T> Create<T>(JsonSerializerOptions? options = null) =>
        new SystemTextJsonSerializer<T>(options).ForMessages();

    private static ReadOnlyMemory<byte> Write<T>(T value) => Create<T>().ToBytes(value);

    private static T Copy<T>(T value) => Create<T>().ReadAnswer(Write(value));

    private static void AssertRefused<T>(T value, string text) =>
        Assert.Contains(text, Assert.Throws<SerializationLossException>(() => Write(value)).Message, StringComparison.Ordinal);

    private sealed record Box<T>(T Value);

    private sealed record Price([property: JsonConverter(typeof(Cents))] decimal Amount);

    private sealed record Ranking(ImmutableSortedSet<int> Scores)
    {
        public ImmutableSortedSet<int> Scores { get; } = Scores.WithComparer(Descending);
    }

    private sealed record Account(string? Note, int Limit = 5, [FeatureLevel(Added = 2)] string? Owner = null)
    {
        public bool IsBlocked { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Rank { get; init; }
    }

    private sealed record Link
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public Link? Next { get; init; }

        public static Link Create(int count) => new() { Next = count > 1 ? Create(count - 1) : null };

        public int Count() => 1 + (Next?.Count() ?? 0);
    }

    private sealed class Tagged
    {
        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<string> Tags { get; } = ["default"];
    }

    private sealed class Prefixed(string key)
    {
        public string Key { get; } = "user:" + key;
    }

    private sealed record Scaled
    {
        public int Amount { get; init => field = value * 100; }
    }

    private sealed record Extended(string Name)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    private sealed class Ring
    {
        public List<Ring> Neighbours { get; init; } = [];
    }

    private sealed class Cents : JsonConverter<decimal>
    {
        public override decimal Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDecimal();

        public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(Math.Round(value, 2));
    }
}
