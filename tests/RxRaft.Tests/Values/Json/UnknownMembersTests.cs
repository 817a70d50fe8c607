using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>JSON that another version of a type has written.</summary>
public sealed class UnknownMembersTests
{
    [Theory]
    [InlineData("""{"Extra":0}""")]
    [InlineData("""{"Items":[{"Extra":false}]}""")]
    [InlineData("""{"Point":{"X":1,"Extra":"a"}}""")]
    public void Unknown_member_with_a_value_is_an_error(string json)
    {
        Assert.Matches("has no member Extra", Assert.Throws<JsonException>(() => Read(json)).Message);
    }

    [Theory]
    [InlineData("""{"Extra":null,"Id":7}""")]
    [InlineData("""{"Removed":1,"Id":7}""")]
    [InlineData("""{"Computed":1,"Id":7}""")]
    [InlineData("""{"Lenient":{"Extra":1},"Id":7}""")]
    public void Member_without_data_or_declared_as_unneeded_is_skipped(string json)
    {
        Assert.Equal(7, Read(json).Id);
    }

    [Fact]
    public void Rules_are_the_same_if_duplicate_properties_are_forbidden()
    {
        var serializer = new SystemTextJsonSerializer<Seq<Item>>(new() { AllowDuplicateProperties = false });

        Assert.Equal(2, serializer.Deserialize("""[{"Extra":null},{"Extra":null}]"""u8.ToArray()).Count);
        Assert.Throws<JsonException>(() => serializer.Deserialize("""[{"Other":1}]"""u8.ToArray()));
    }

    private static Order Read(string json) => new SystemTextJsonSerializer<Order>().Deserialize(Encoding.UTF8.GetBytes(json));

    private sealed record Order(int Id, Seq<Item> Items = default, Point? Point = null, Lenient? Lenient = null)
    {
        [JsonIgnore]
        public int Removed { get; init; }

        public int Computed => Id + 1;
    }

    private sealed record Item;

    private readonly record struct Point(int X);

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    private sealed record Lenient;
}
