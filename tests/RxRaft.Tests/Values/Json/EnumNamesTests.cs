using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

public sealed class EnumNamesTests
{
    private enum Status { Open, [StoredName("Settled")] Paid, [FeatureLevel(Added = 2)] Begun = Open }

    [Flags]
    private enum Rights { Write = 1, Read = 2, Admin = 8, All = Read | Write | Admin }

    [JsonConverter(typeof(JsonStringEnumConverter<Shown>))]
    private enum Shown { [StoredName("Old")] New }

    [JsonConverter(typeof(JsonNumberEnumConverter<Numbered>))]
    private enum Numbered { One = 1 }

    [Fact]
    public void Value_is_stored_under_its_oldest_name() => AssertStored(Status.Begun, "\"Open\"");

    [Fact]
    public void Renamed_value_keeps_its_stored_name() => AssertStored(Status.Paid, "\"Settled\"");

    [Fact]
    public void Nullable_value_is_stored_by_name() => AssertStored<Status?[]>([Status.Open, null], """["Open",null]""");

    [Fact]
    public void Key_is_stored_by_name() => AssertStored(ImmutableDictionary<Status, int>.Empty.Add(Status.Paid, 1), """{"Settled":1}""");

    [Fact]
    public void Combination_is_stored_as_its_flags_in_the_order_of_their_names() => AssertStored(Rights.All, "\"Admin, Read, Write\"");

    [Fact]
    public void Bits_without_a_name_are_stored_as_a_number()
    {
        AssertStored(Rights.Read | (Rights)4, "\"Read, 4\"");
        AssertStored((Rights)0, "\"0\"");
        AssertStored((Status)(-7), "\"-7\"");
    }

    [Fact]
    public void Converter_for_an_HTTP_API_does_not_change_the_stored_names()
    {
        AssertStored(Shown.New, "\"Old\"");
        AssertStored(Numbered.One, "\"One\"");
        AssertStored(Status.Open, "\"Open\"", new() { Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) } });
    }

    [Fact]
    public void Renamed_value_may_keep_an_alias_with_its_old_name() => AssertStored(Respelled.Canceled, "\"Cancelled\"");

    [Fact]
    public void Converter_of_the_application_is_used() => AssertStored(Numbered.One, "true", new() { Converters = { new AsBoolean() } });

    [Theory]
    [InlineData("\"OnHold\"")]
    [InlineData("\"Open, Settled\"")]
    [InlineData("1")]
    [InlineData("null")]
    [InlineData("\"1\"")]
    public void Value_of_another_program_is_never_taken_for_one_of_this_program(string json) =>
        Assert.Throws<JsonException>(() => new SystemTextJsonSerializer<Status>().Deserialize(Encoding.UTF8.GetBytes(json)));

    private static void AssertStored<T>(T value, string json, JsonSerializerOptions? options = null)
    {
        foreach (var serializer in new[] { new SystemTextJsonSerializer<T>(options), SystemTextJsonSerializer<T>.ForState(options) })
        {
            Assert.Equal(json, Encoding.UTF8.GetString(serializer.ToBytes(value).Span));
            Assert.Equal(value, serializer.Deserialize(serializer.ToBytes(value)));
        }
    }

    private enum Respelled { [StoredName("Cancelled")] Canceled, Cancelled = Canceled }

    private sealed class AsBoolean : JsonConverter<Numbered>
    {
        public override Numbered Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => Numbered.One;

        public override void Write(Utf8JsonWriter writer, Numbered value, JsonSerializerOptions options) => writer.WriteBooleanValue(true);
    }
}
