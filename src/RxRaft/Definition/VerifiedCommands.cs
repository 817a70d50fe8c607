using System.Buffers;

namespace RxRaft;

/// <summary>Reads each command back when it is written, and compares the two.</summary>
/// <remarks>All nodes lose the same member if the serializer forgets it, so no comparison of states could show that.</remarks>
internal sealed class VerifiedCommands<TState>(RaftStateMachine<TState> stateMachine)
    : StateMachineWrapper<TState>(stateMachine), ISerializer<ICommand<TState>>
{
    internal override ISerializer<ICommand<TState>> CommandSerializer => this;

    /// <exception cref="SerializationLossException">The log would contain another command.</exception>
    public void Serialize(ICommand<TState> value, IBufferWriter<byte> writer)
    {
        var bytes = base.CommandSerializer.ToBytes(value);
        var copy = Deserialize(bytes);
        if (!ValueDifference.AreDeclaredEqual(value, copy) && ValueDifference.FindInContent(value, copy, "command") is { } path)
            throw new SerializationLossException($"{path} is read back with another value, "
                + "so the command was not proposed: correct the value or the serializer, or turn CheckDeterminism off");
        writer.Write(bytes.Span);
    }

    public ICommand<TState> Deserialize(ReadOnlyMemory<byte> bytes) => base.CommandSerializer.Deserialize(bytes);
}
