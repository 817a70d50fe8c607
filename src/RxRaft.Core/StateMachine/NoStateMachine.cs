using System.Buffers;

namespace RxRaft;

/// <summary>The state, the command and the result of <see cref="NoStateMachine"/>.</summary>
internal readonly record struct Nothing;

/// <summary>The main state machine of a node or a client that has only parts.</summary>
internal sealed class NoStateMachine : IStateMachine<Nothing, Nothing, Nothing>
{
    public static readonly NoStateMachine Instance = new();

    public Nothing InitialState => default;

    public ISerializer<Nothing> StateSerializer { get; } = new Serializer(AcceptsEmpty: true);

    public ISerializer<Nothing> CommandSerializer { get; } = new Serializer(AcceptsEmpty: false);

    public ISerializer<Nothing> ResultSerializer => StateSerializer;

    public (Nothing State, Nothing Result) Apply(Nothing state, Nothing command, ApplyContext context) => default;

    /// <summary>Stops the node at the data of a real state machine, which its snapshots would lose.</summary>
    private sealed record Serializer(bool AcceptsEmpty) : ISerializer<Nothing>
    {
        public void Serialize(Nothing value, IBufferWriter<byte> writer) { }

        public Nothing Deserialize(ReadOnlyMemory<byte> bytes) => AcceptsEmpty && bytes.IsEmpty
            ? default
            : throw new NotSupportedException("The cluster has a main state machine, but this node was started without one");
    }
}
