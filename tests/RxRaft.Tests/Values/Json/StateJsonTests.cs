using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>The values that System.Text.Json alone would lose.</summary>
public sealed class StateJsonTests
{
    private static readonly JsonSerializerOptions WithFields = new(JsonSerializerDefaults.Web) { IncludeFields = true };

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Tuples_options_and_collections_survive_with_any_options(int variant)
    {
        JsonSerializerOptions?[] options =
        [
            null, WithFields, new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault },
            new() { ReferenceHandler = ReferenceHandler.Preserve },
        ];

        AssertSurvives((1, "b", 3, 4, 5, 6, 7, 8, (9, 10)));
        AssertSurvives<(int, int)?>((1, 2));
        AssertSurvives((Some(0), Option<string>.None, Some(Option<int>.None)));
        AssertSurvives((Seq(3, 1), Array<byte>(3, 1), List(3, 1), Set(3, 1), HashSet(3, 1)));
        AssertSurvives((default(Seq<int>), default(Arr<int>), default(Set<int>), default(Map<int, int>)));
        AssertSurvives(Map((0, Map(("a", 0), ("B", 2)))));
        AssertSurvives(HashMap(((1, 2), Seq1(new Payment(3)))));

        void AssertSurvives<T>(T value)
        {
            var forState = SystemTextJsonSerializer<T>.ForState(options[variant]);
            Assert.Equal(value, forState.Deserialize(forState.ToBytes(value)));

            var copy = Read<T>(Write(value, options[variant]), options[variant]);
            Assert.Equal(value, copy);
            Assert.Null(ValueDifference.Find(value, copy, "value"));
        }
    }

    [Fact]
    public void Terms_and_indexes_survive() =>
        Assert.Equal((new Term(2), new Page(3)), Read<(Term, Page)>(Write((new Term(2), new Page(3)))));

    [Fact]
    public void Format_is_the_one_that_earlier_versions_wrote_with_IncludeFields()
    {
        var value = (1, Some("a"), Seq(1, 2), Array<byte>(1), Set(2), Map(("k", 3)), HashMap(("k", 4)));
        var earlier = JsonSerializer.Serialize(value, WithFields);

        Assert.Equal(earlier, Write(value, WithFields));
        Assert.Equal(earlier, Write(value, JsonSerializerOptions.Web));
    }

    [Fact]
    public void Map_that_an_earlier_version_wrote_without_its_data_is_rejected() =>
        Assert.Throws<JsonException>(() => Read<Map<int, int>>("[{}]"));

    [Fact]
    public void Converter_of_the_application_takes_precedence() =>
        Assert.Equal("7", Write(Some(7), new() { Converters = { new OptionAsNumber() } }));

    [Fact]
    public void Derived_object_that_would_become_its_base_type_is_rejected() => Assert.Equal(
        """Refund would be read back as Payment: add [JsonDerivedType(typeof(Refund), "Refund")] to Payment""",
        Assert.ThrowsAny<InvalidOperationException>(() => Write(Seq1<Payment>(new Refund(1)))).Message);

    [Fact]
    public void Derived_object_of_a_listed_type_survives() => Assert.Equal(new Circle(2), Read<Shape>(Write<Shape>(new Circle(2))));

    private static string Write<T>(T value, JsonSerializerOptions? options = null) =>
        Encoding.UTF8.GetString(InMemorySnapshots.CaptureBytes(to => new SystemTextJsonSerializer<T>(options).Serialize(value, to)).Span);

    private static T Read<T>(string json, JsonSerializerOptions? options = null) =>
        new SystemTextJsonSerializer<T>(options).Deserialize(Encoding.UTF8.GetBytes(json));

    private record Payment(int Amount);

    private sealed record Refund(int Amount) : Payment(Amount);

    [JsonDerivedType(typeof(Circle), "circle")]
    private record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed class OptionAsNumber : JsonConverter<Option<int>>
    {
        public override Option<int> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetInt32();

        public override void Write(Utf8JsonWriter writer, Option<int> value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.IfNone(0));
    }

    private readonly record struct Page(int Number)
    {
        public Page Next => new(Number + 1);
    }
}
