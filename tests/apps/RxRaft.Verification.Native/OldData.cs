using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Verification.Native;

/// <summary>Old JSON may lack only optional members. That check needs the nullable annotations, which a compiler could drop.</summary>
internal static class OldData
{
    /// <returns>The number of failed checks.</returns>
    public static int Check()
    {
        bool[] results =
        [
            Read("""{"customer":{"Name":"a"}}"""u8) is not null,
            Read("""{"customer":{"Note":"a"}}"""u8) is null,
            Read("""{"customer":{"Name":"a","Visits":2}}"""u8) is { Rank: 3, Visits: 2 },
        ];
        Console.WriteLine($"Old data may lack a nullable member: {results[0]}. It must have the others: {results[1]}");
        Console.WriteLine($"A context keeps the initial value of a missing property, and calls a private accessor: {results[2]}");
        return results.Count(isRight => !isRight);
    }

    private static Customer? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            return new CustomerStateMachine().CommandSerializer.Deserialize(json.ToArray()) as Customer;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private sealed class CustomerStateMachine() : RaftStateMachine<int>(CustomerJson.Default.Options)
    {
        public override int InitialState => 0;
    }
}

[RaftCommand("customer")]
internal sealed record Customer(string Name, string? Note) : ICommand<int, int>
{
    public int Rank { get; init; } = 3;

    [JsonInclude]
    public int Visits { get; private init; }

    public (int, int) Apply(int state, ApplyContext context) => (state, 0);
}

[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(Customer))]
internal sealed partial class CustomerJson : JsonSerializerContext;
