using System.Buffers;

namespace RxRaft.Testing;

/// <summary>A state machine whose serializers sometimes fail: one writes the initial state instead, and one throws for a result.</summary>
/// <param name="stateMachine">The real state machine.</param>
/// <param name="lossProbability">The probability for each snapshot and each result, from 0 to 1.</param>
/// <param name="random">Selects the snapshots.</param>
internal sealed class UnreliableStateMachine<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, double lossProbability, SeededRandom random)
    : StateMachineWrapper<TState, TCommand, TResult>(stateMachine), ISerializer<TState>
{
    private bool isReliable;

    public override ISerializer<TState> StateSerializer => lossProbability == 0 ? base.StateSerializer : this;

    public override ISerializer<TResult> ResultSerializer =>
        lossProbability == 0 ? base.ResultSerializer : new FailingSerializer(base.ResultSerializer, DrawFailure);

    /// <summary>Lets both serializers work from now on.</summary>
    public void StopFaults() => isReliable = true;

    public void Serialize(TState value, IBufferWriter<byte> writer) =>
        base.StateSerializer.Serialize(DrawFailure() ? InitialState : value, writer);

    public TState Deserialize(ReadOnlyMemory<byte> bytes) => base.StateSerializer.Deserialize(bytes);

    private bool DrawFailure() => !isReliable && random.NextBool(lossProbability);

    private sealed class FailingSerializer(ISerializer<TResult> inner, Func<bool> drawFailure) : ISerializer<TResult>
    {
        public void Serialize(TResult value, IBufferWriter<byte> writer)
        {
            if (drawFailure()) throw new InvalidOperationException("an injected fault");
            inner.Serialize(value, writer);
        }

        public TResult Deserialize(ReadOnlyMemory<byte> bytes) => inner.Deserialize(bytes);
    }
}
