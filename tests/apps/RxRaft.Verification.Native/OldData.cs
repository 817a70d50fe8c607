using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Verification.Native;

/// <summary>Old JSON may lack only optional members. That check needs the nullable annotations, which a compiler could drop.</summary>
internal static class OldData
{
    /// <returns>The number of failed checks.</returns>
    public static int Check()
    {
        bool[] results = [CanRead("""{"customer":{"Name":"a"}}"""u8), !CanRead("""{"customer":{"Note":"a"}}"""u8)];
        Console.WriteLine($"Old data may lack a nullable member: {results[0]}. It must have the others: {results[1]}");
        return results.Count(isRight => !isRight);
    }

    private static bool CanRead(ReadOnlySpan<byte> json)
    {
        try
        {
            return new CustomerStateMachine().CommandSerializer.Deserialize(json.ToArray()) is not null;
        }
        catch (JsonException)
        {
            return false;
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
    public (int, int) Apply(int state, ApplyContext context) => (state, 0);
}

[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(Customer))]
internal sealed partial class CustomerJson : JsonSerializerContext;
