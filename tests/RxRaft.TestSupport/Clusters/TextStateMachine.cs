using System.Buffers;
using System.Text;

namespace RxRaft.TestSupport;

/// <summary>
/// A state machine whose state is a text. A command appends to the text; its result is the text before, or null if that was
/// empty.
/// </summary>
public sealed class TextStateMachine : IReplicatedMachine<string>, ISerializer<string>
{
    public static readonly TextStateMachine Instance = new();

    public string InitialState => "";

    public ISerializer<string> StateSerializer => this;

    /// <summary>Converts the values of the results.</summary>
    public ISerializer<string?> ResultFormat { get; } = new NullableTextSerializer();

    ISerializer<RaftResult> IReplicatedMachine<string>.ResultSerializer => TextResults.CreateSerializer(ResultFormat);

    public static Payload.Command CreateCommand(SessionId session, ulong sequence, string text, ulong firstUnanswered = 1) =>
        new(new(session, sequence), firstUnanswered, Encoding.UTF8.GetBytes(text));

    public static (string State, string? Result) Append(string state, string command) =>
        (state + command, state.Length == 0 ? null : state);

    public object ReadCommand(ReadOnlyMemory<byte> bytes) => Deserialize(bytes);

    (string State, RaftResult Result) IReplicatedMachine<string>.ApplyCommand(string state, object command, ApplyContext context)
    {
        var (next, result) = Append(state, (string)command);
        return (next, TextResults.Create(result));
    }

    public void Serialize(string value, IBufferWriter<byte> writer) => Encoding.UTF8.GetBytes(value, writer);

    public string Deserialize(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private sealed class NullableTextSerializer : ISerializer<string?>
    {
        public void Serialize(string? value, IBufferWriter<byte> writer)
        {
            writer.Write([value is null ? (byte)0 : (byte)1]);
            Encoding.UTF8.GetBytes(value ?? "", writer);
        }

        public string? Deserialize(ReadOnlyMemory<byte> bytes) =>
            bytes.Span[0] == 0 ? null : Encoding.UTF8.GetString(bytes.Span[1..]);
    }
}
