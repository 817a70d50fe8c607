using System.Buffers;

namespace RxRaft;

/// <summary>The state, the command and the result of <see cref="NoStateMachine"/>.</summary>
internal readonly record struct Nothing;

/// <summary>Gives types to the connections of a hosted client that uses only parts. No node runs it.</summary>
internal sealed class NoStateMachine : IStateMachine<Nothing, Nothing, Nothing>
{
    public static readonly NoStateMachine Instance = new();

    public Nothing InitialState => default;

    public ISerializer<Nothing> StateSerializer { get; } = new Serializer();

    public ISerializer<Nothing> CommandSerializer => StateSerializer;

    public ISerializer<Nothing> ResultSerializer => StateSerializer;

    public (Nothing State, Nothing Result) Apply(Nothing state, Nothing command, ApplyContext context) => default;

    private sealed class Serializer : ISerializer<Nothing>
    {
        public void Serialize(Nothing value, IBufferWriter<byte> writer) { }

        public Nothing Deserialize(ReadOnlyMemory<byte> bytes) => default;
    }
}
