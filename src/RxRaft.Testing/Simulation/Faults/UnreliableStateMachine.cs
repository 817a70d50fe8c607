using System.Buffers;

namespace RxRaft.Testing;

/// <summary>A state machine whose serializers sometimes fail: one writes the initial state instead, and one throws for a result.</summary>
/// <param name="stateMachine">The real state machine.</param>
/// <param name="lossProbability">The probability for each snapshot and each result, from 0 to 1.</param>
/// <param name="random">Selects the snapshots.</param>
internal sealed class UnreliableStateMachine<TState>(RaftStateMachine<TState> stateMachine, double lossProbability, SeededRandom random)
    : StateMachineWrapper<TState>(stateMachine), ISerializer<TState>
{
    private bool isReliable;

    internal override ISerializer<TState> StateSerializer => lossProbability == 0 ? base.StateSerializer : this;

    internal override ISerializer<RaftResult> ResultSerializer =>
        lossProbability == 0 ? base.ResultSerializer : new FailingSerializer(base.ResultSerializer, DrawFailure);

    /// <summary>Lets both serializers work from now on.</summary>
    public void StopFaults() => isReliable = true;

    public void Serialize(TState value, IBufferWriter<byte> writer) =>
        base.StateSerializer.Serialize(DrawFailure() ? InitialState : value, writer);

    public TState Deserialize(ReadOnlyMemory<byte> bytes) => base.StateSerializer.Deserialize(bytes);

    private bool DrawFailure() => !isReliable && random.NextBool(lossProbability);

    private sealed class FailingSerializer(ISerializer<RaftResult> inner, Func<bool> drawFailure) : ISerializer<RaftResult>
    {
        public void Serialize(RaftResult value, IBufferWriter<byte> writer)
        {
            if (drawFailure()) throw new InvalidOperationException("an injected fault");
            inner.Serialize(value, writer);
        }

        public RaftResult Deserialize(ReadOnlyMemory<byte> bytes) => inner.Deserialize(bytes);
    }
}
