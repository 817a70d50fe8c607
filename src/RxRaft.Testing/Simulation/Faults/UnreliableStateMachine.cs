using System.Buffers;

namespace RxRaft.Testing;

/// <summary>A state machine whose serializer sometimes loses data without an error: it writes the initial state instead.</summary>
/// <param name="stateMachine">The real state machine.</param>
/// <param name="lossProbability">The probability for each snapshot, from 0 to 1.</param>
/// <param name="random">Selects the snapshots.</param>
internal sealed class UnreliableStateMachine<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, double lossProbability, SeededRandom random)
    : StateMachineWrapper<TState, TCommand, TResult>(stateMachine), ISerializer<TState>
{
    public override ISerializer<TState> StateSerializer => lossProbability == 0 ? base.StateSerializer : this;

    public void Serialize(TState value, IBufferWriter<byte> writer) =>
        base.StateSerializer.Serialize(random.NextBool(lossProbability) ? InitialState : value, writer);

    public TState Deserialize(ReadOnlyMemory<byte> bytes) => base.StateSerializer.Deserialize(bytes);
}
