using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;

namespace RxRaft.Tests;

/// <summary>States, commands and results as JSON.</summary>
public sealed class JsonStateMachineTests
{
    private static readonly BankExample.Bank Bank = new();

    [Fact]
    public void Values_are_serialized_as_JSON_in_UTF8_and_deserialized_unchanged()
    {
        ICommand<ImmutableDictionary<string, long>> deposit = new BankExample.Deposit("ada", 100);
        var (state, balance) = Bank.Apply(Bank.InitialState, deposit, default);
        state = state.Add("ådå", 100);

        Assert.Equal("""{"deposit":{"Account":"ada","Amount":100}}""", Serialize(Bank.CommandSerializer, deposit));
        Assert.Equal("""{"deposit":100}""", Serialize(Bank.ResultSerializer, balance));
        Assert.Equal(deposit, RoundTrip(Bank.CommandSerializer, deposit));
        Assert.Equal(100L, RoundTrip(Bank.ResultSerializer, balance).Value);
        Assert.Equal(state, RoundTrip(Bank.StateSerializer, state));
        Assert.Equal(100, RoundTrip(Bank.StateSerializer, state)["ådå"]);
    }

    [Fact]
    public void Serializer_uses_the_given_JSON_options()
    {
        var serializer = new SystemTextJsonSerializer<BankExample.Deposit>(new() { PropertyNamingPolicy = JsonNamingPolicy.CamelCase });

        Assert.Equal("""{"account":"ada","amount":1}""", Serialize(serializer, new("ada", 1)));
        Assert.Equal(new("ada", 1), RoundTrip(serializer, new("ada", 1)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("{}")]
    [InlineData("[{}")]
    [InlineData("""{"deposit"}""")]
    [InlineData("""{"deposit":}""")]
    [InlineData("""{"deposit":null}""")]
    [InlineData("""{"deposit":{"Account":7}}""")]
    [InlineData("""{"Account":"ada","Amount":100}""")]
    [InlineData("""{"deposit":{"Account":"ada","Amount":100}""")]
    [InlineData("""{"deposit":{"Account":"ada","Amount":100},"other":{}}""")]
    [InlineData("""{"deposit":{"Account":"ada","Amount":100}} and more""")]
    public void Invalid_JSON_or_JSON_of_another_type_is_rejected(string json) =>
        Assert.ThrowsAny<JsonException>(() => Bank.CommandSerializer.Deserialize(Encoding.UTF8.GetBytes(json)));

    [Theory]
    [InlineData(""" { "deposit" : { "Account": "ada", "Amount": 100 } } """)]
    [InlineData("""{"deposit": {"Account":"ada","Amount":100} }""")]
    [InlineData("""{"\u0064eposit":{"Account":"ada","Amount":100}}""")]
    [InlineData("{\r\n\t\"deposit\":{\"Account\":\"ada\",\"Amount\":100}\r\n}\r\n")]
    public void Command_of_a_client_in_another_language_may_have_spaces_and_escapes(string json)
    {
        var received = Encoding.UTF8.GetBytes(json);

        var logged = PreparedCommand.Create(Bank, Bank.CommandSerializer.Deserialize(received), new(), received).Bytes;

        Assert.Equal("""{"deposit":{"Account":"ada","Amount":100}}""", Encoding.UTF8.GetString(logged.Span));
    }

    [Fact]
    public void Null_is_a_valid_value()
    {
        var serializer = new SystemTextJsonSerializer<ImmutableList<string>?>();

        Assert.Equal("null", Serialize(serializer, null));
        Assert.Null(RoundTrip(serializer, null));
    }

    private static string Serialize<T>(ISerializer<T> serializer, T value) => Encoding.UTF8.GetString(GetBytes(serializer, value).Span);

    private static T RoundTrip<T>(ISerializer<T> serializer, T value) => serializer.Deserialize(GetBytes(serializer, value));

    private static ReadOnlyMemory<byte> GetBytes<T>(ISerializer<T> serializer, T value)
    {
        var writer = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, writer);
        return writer.WrittenMemory;
    }
}
