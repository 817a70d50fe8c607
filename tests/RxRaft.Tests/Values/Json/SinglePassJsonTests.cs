using System.Buffers;
using System.Collections.Immutable;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>A snapshot is read once, and with the results and errors of an ordinary read.</summary>
public sealed class SinglePassJsonTests
{
    private static readonly JsonSerializerOptions Web = new(JsonSerializerDefaults.Web);

    [Fact]
    public void State_with_a_large_dictionary_is_read_from_its_file_once() => AssertOneRead(new Shop(CreateOrders()));

    [Fact]
    public void State_that_is_a_dictionary_is_read_from_its_file_once() =>
        AssertOneRead(CreateOrders().ToImmutableSortedDictionary(StringComparer.Ordinal));

    [Theory]
    [InlineData("""{"ById":{"a":{"Amount":"many"}}}""")]
    [InlineData("""{"ById":{"a":{}}}""")]
    [InlineData("""{"ById":{"a":{"Amount":1""")]
    [InlineData("""{"ById":7}""")]
    [InlineData("[]")]
    public void Error_is_that_of_an_ordinary_read(string json)
    {
        var (serializer, bytes) = (SystemTextJsonSerializer<Shop>.ForState(), Encoding.UTF8.GetBytes(json));

        var expected = Assert.ThrowsAny<JsonException>(() => serializer.Deserialize(bytes));
        var failure = Assert.ThrowsAny<JsonException>(() => serializer.DeserializeSequence(new(bytes)));

        Assert.Equal(expected.Message, failure.Message);
    }

    [Theory]
    [InlineData(""), InlineData("{} {}")]
    public void Document_must_have_exactly_one_value(string json) => Assert.ThrowsAny<JsonException>(
        () => SystemTextJsonSerializer<ImmutableDictionary<string, int>>.ForState().DeserializeSequence(new(Encoding.UTF8.GetBytes(json))));

    [Fact]
    public void Numbers_in_strings_are_read_as_the_options_and_the_attributes_allow()
    {
        var byOptions = SystemTextJsonSerializer<ImmutableDictionary<string, int>>.ForState(Web)
            .DeserializeSequence(new("""{"a":"1"}"""u8.ToArray()));
        var byAttribute = SystemTextJsonSerializer<Prices>.ForState().DeserializeSequence(new("""{"ById":{"a":"2"}}"""u8.ToArray()));

        Assert.Equal((1, 2), (byOptions["a"], byAttribute.ById["a"]));
    }

    private static ImmutableDictionary<string, Order> CreateOrders() =>
        Enumerable.Range(0, 50_000).ToImmutableDictionary(number => $"order-{number}", number => new Order(number));

    private static void AssertOneRead<T>(T state)
    {
        // As at a restart, this is the first read. With the default options, that of another test could come before it.
        var serializer = SystemTextJsonSerializer<T>.ForState(new JsonSerializerOptions());
        var (written, readBytes) = (new ArrayBufferWriter<byte>(), 0L);
        serializer.Serialize(state, written);
        using Stream file = new SnapshotStream(written.WrittenCount, (offset, length) =>
        {
            readBytes += length;
            return written.WrittenMemory.Slice((int)offset, length);
        });

        var copy = serializer.DeserializeSequence(file.AsLazySequence());

        Assert.Equal(ValueDigest.Compute(state), ValueDigest.Compute(copy));
        Assert.InRange(readBytes, written.WrittenCount, written.WrittenCount * 1.2);
    }

    private sealed record Order(int Amount);

    private sealed record Shop(ImmutableDictionary<string, Order> ById);

    private sealed record Prices(
        [property: JsonNumberHandling(JsonNumberHandling.AllowReadingFromString)] ImmutableDictionary<string, int> ById);
}
