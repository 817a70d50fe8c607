using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft.Tests;

/// <summary>A template reads and writes what System.Text.Json would, or nothing.</summary>
public sealed class JsonTemplateTests
{
    private static readonly Deposit Sample = new("a", 10);

    [Fact]
    public void Scalars_are_read()
    {
        AssertRead(long.MaxValue);
        AssertRead(-10);
        AssertRead<int?>(null);
        AssertRead("quote \" and \u00e9");
    }

    [Fact]
    public void Record_with_a_constructor_is_read() =>
        AssertRead(new Scalars("text", null, int.MaxValue, 1.50m, 0.1, true, Guid.Empty, DateTime.UnixEpoch, DayOfWeek.Friday, 'x', 7));

    [Fact]
    public void Records_with_setters_are_read()
    {
        AssertRead(new Point(1, 2));
        AssertRead(new Mixed(1, 2) { Note = "a" });
        AssertRead(new Empty());
    }

    [Fact]
    public void Cases_of_a_union_are_read()
    {
        AssertRead<Command>(new Open("a"));
        AssertRead<Command>(new Close());
    }

    [Fact]
    public void Names_and_enums_follow_the_options() => AssertRead(
        new Scalars("", "", 0, 0, 0, false, default, default, DayOfWeek.Monday, 'x', null),
        new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter() } });

    [Fact]
    public void Contracts_of_a_source_generator_are_read() => AssertRead(new TemplateSample("a", 1), TemplateSampleJson.Default.Options);

    [Fact]
    public void Types_with_code_of_their_own_or_with_parts_have_no_template()
    {
        Assert.Empty(CreateTemplates<WithCallback>());
        Assert.Empty(CreateTemplates<WithConverter>());
        Assert.Empty(CreateTemplates<WithComputedProperty>());
        Assert.Empty(CreateTemplates<Tuple<int[]>>());
        Assert.Empty(CreateTemplates<Tuple<long?>>(new() { Converters = { new NegatingConverter() } }));
        Assert.Empty(CreateTemplates<Deposit>(new() { ReferenceHandler = ReferenceHandler.Preserve }));
        Assert.Empty(CreateTemplates<Deposit>(new() { NumberHandling = JsonNumberHandling.WriteAsString }));
    }

    [Theory]
    [InlineData("""{"Amount":10,"Account":"a"}""")]
    [InlineData("""{ "Account": "a", "Amount": 10 } """)]
    [InlineData("""{"Account":"a","Amount":10,"Extra":null}""")]
    public void Json_of_another_form_is_read_by_the_serializer(string json) =>
        Assert.Equal(Sample, new SystemTextJsonSerializer<Deposit>().Deserialize(Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void Null_that_the_options_forbid_is_an_error() => Assert.Throws<JsonException>(() =>
        new SystemTextJsonSerializer<Deposit>(new() { RespectNullableAnnotations = true })
            .Deserialize("""{"Account":null,"Amount":1}"""u8.ToArray()));

    [Fact]
    public void Exception_of_a_constructor_reaches_the_caller() => Assert.Throws<ArgumentOutOfRangeException>(() =>
        new SystemTextJsonSerializer<Positive>().Deserialize("""{"Value":-1}"""u8.ToArray()));

    [Fact]
    public void Common_scalars_and_their_records_are_written()
    {
        Assert.True(IsWritten(long.MinValue));
        Assert.True(IsWritten(System.Tuple.Create("", -1, 1.50m, decimal.MinValue, true, Guid.AllBitsSet, (long?)0)));
        Assert.True(IsWritten(new Mixed(1, 2) { Note = "a" }, new(JsonSerializerDefaults.Web)));
        Assert.True(IsWritten(new Point(1, 2)));
        Assert.True(IsWritten<Command>(new Open("a")));
        Assert.True(IsWritten(new TemplateSample("a", 1), TemplateSampleJson.Default.Options));
    }

    [Fact]
    public void Only_text_that_needs_no_escaping_is_written() => Assert.All(
        Enumerable.Range(0, 300).Select(code => $"a{(char)code}"),
        text => Assert.Equal(JsonEncodedText.Encode(text).Value == text, IsWritten(text)));

    [Fact]
    public void Long_values_are_left_to_the_serializer() => Assert.All(
        Enumerable.Range(200, 100).Select(length => new Deposit(new('a', length), 12_345)),
        deposit => Assert.Equal(JsonSerializer.Serialize(deposit).Length <= 256, IsWritten(deposit)));

    [Fact]
    public void Values_that_the_options_may_omit_are_left_to_the_serializer()
    {
        Assert.False(IsWritten(new Mixed(1, 2), new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull }));
        Assert.False(IsWritten(new Point(0, 1), new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault }));
        Assert.False(IsWritten(new Positive(1), new() { IgnoreReadOnlyProperties = true }));
        Assert.False(IsWritten(new WithCondition(0)));
    }

    [Fact]
    public void Types_with_a_callback_for_writing_are_left_to_the_serializer()
    {
        Assert.False(IsWritten(new WithCallbackBefore(1)));
        Assert.False(IsWritten(new WithCallbackAfter(1)));
    }

    [Fact]
    public void Object_of_an_undeclared_derived_type_is_an_error() =>
        Assert.Throws<SerializationLossException>(() => new SystemTextJsonSerializer<Tuple<int>>().ToBytes(new DerivedTuple()));

    [Fact]
    public void Contract_that_hides_its_properties_is_an_error_and_not_an_empty_object() => Assert.Throws<InvalidOperationException>(() =>
        new SystemTextJsonSerializer<WriteOnlySample>(WriteOnlySampleJson.Default.Options).ToBytes(new(1)));

    [Fact]
    public void Numbers_whose_own_contract_makes_them_strings_are_left_to_the_serializer() => Assert.False(IsWritten(Sample, new()
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(contract =>
        {
            if (contract.Type == typeof(long)) contract.NumberHandling = JsonNumberHandling.WriteAsString;
        }),
    }));

    /// <summary>Whether a template writes a value. Either way, the JSON must be that of System.Text.Json.</summary>
    private static bool IsWritten<T>(T value, JsonSerializerOptions? options = null)
    {
        var serializer = new SystemTextJsonSerializer<T>(options);
        Assert.Equal(JsonSerializer.Serialize(value, serializer.Options), Encoding.UTF8.GetString(serializer.ToBytes(value).ToArray()));
        return CreateTemplates<T>(options).Any(template => template.TryWrite(value, new ArrayBufferWriter<byte>()));
    }

    /// <summary>Also compares with System.Text.Json after each change of one byte.</summary>
    private static void AssertRead<T>(T value, JsonSerializerOptions? options = null)
    {
        var serializer = new SystemTextJsonSerializer<T>(options);
        var (json, templates) = (serializer.ToBytes(value).ToArray(), CreateTemplates<T>(options));
        Assert.Contains(templates, template => template.TryRead(json, out var read) && Equals(value, read));

        foreach (var changed in GetChanges(json))
            foreach (var template in templates)
            {
                if (!template.TryRead(changed, out var read)) continue;

                var expected = JsonSerializer.Deserialize<T>(changed, serializer.Options);
                Assert.Equal(ValueDigest.Compute(expected), ValueDigest.Compute(read));
            }
    }

    private static IEnumerable<byte[]> GetChanges(byte[] json)
    {
        byte[] others = [.. "019-+.e\"\\ ,}\n"u8, 0x7F, 0xC3];
        for (var i = 0; i <= json.Length; i++)
        {
            yield return json[..i];
            foreach (var other in others) yield return [.. json[..i], other, .. json[i..]];
            if (i == json.Length) break;

            yield return [.. json[..i], .. json[(i + 1)..]];
            foreach (var other in others) yield return [.. json[..i], other, .. json[(i + 1)..]];
        }
    }

    private static JsonTemplate[] CreateTemplates<T>(JsonSerializerOptions? options = null) =>
        JsonTemplate.CreateAll(new SystemTextJsonSerializer<T>(options).Options.GetTypeInfo(typeof(T)));

    private sealed record Deposit(string Account, long Amount);

    private sealed record Scalars(
        string Text, string? Missing, int Number, decimal Price, double Share, bool Flag, Guid Id, DateTime Time, DayOfWeek Day,
        char Letter, long? Optional);

    private readonly record struct Point(int X, int Y);

    private sealed record Mixed(int First, [property: JsonPropertyOrder(-2), JsonPropertyName("2nd")] int Second)
    {
        [JsonPropertyOrder(-1)]
        public string? Note { get; init; }
    }

    private sealed record Empty;

    [JsonDerivedType(typeof(Open), "open")]
    [JsonDerivedType(typeof(Close), 2)]
    private abstract record Command;

    private sealed record Open(string Account) : Command;

    private sealed record Close : Command;

    private sealed record WithCallback(int Value) : IJsonOnDeserialized
    {
        public void OnDeserialized() { }
    }

    /// <summary>Not sealed, so RxRaft adds a callback of its own.</summary>
    public record WithCallbackBefore(int Value) : IJsonOnSerializing
    {
        public void OnSerializing() { }
    }

    private sealed record WithCallbackAfter(int Value) : IJsonOnSerialized
    {
        public void OnSerialized() { }
    }

    private sealed record WithCondition([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Value);

    private sealed class DerivedTuple() : Tuple<int>(1);

    private sealed record WithConverter([property: JsonConverter(typeof(JsonStringEnumConverter))] DayOfWeek Day);

    private sealed record WithComputedProperty(int Value)
    {
        public int Twice => 2 * Value;
    }

    private sealed class NegatingConverter : JsonConverter<long>
    {
        public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => -reader.GetInt64();

        public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options) => writer.WriteNumberValue(-value);
    }

    private sealed record Positive(int Value)
    {
        public int Value { get; } = Value > 0 ? Value : throw new ArgumentOutOfRangeException(nameof(Value));
    }
}

internal sealed record TemplateSample(string Account, long Amount);

[JsonSerializable(typeof(TemplateSample))]
internal sealed partial class TemplateSampleJson : JsonSerializerContext;

internal record struct WriteOnlySample(long Amount);

[JsonSerializable(typeof(WriteOnlySample), GenerationMode = JsonSourceGenerationMode.Serialization)]
internal sealed partial class WriteOnlySampleJson : JsonSerializerContext;
