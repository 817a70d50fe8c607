using System.Buffers;

namespace RxRaft.Testing;

/// <summary>A state machine whose serializer sometimes loses data without an error: it writes the initial state instead.</summary>
/// <param name="stateMachine">The real state machine.</param>
/// <param name="lossProbability">The probability for each snapshot, from 0 to 1.</param>
/// <param name="random">Selects the snapshots.</param>
internal sealed class UnreliableStateMachine<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, double lossProbability, SeededRandom random)
    : IStateMachine<TState, TCommand, TResult>, ISerializer<TState>
{
    public TState InitialState => stateMachine.InitialState;

    public ISerializer<TState> StateSerializer => lossProbability == 0 ? stateMachine.StateSerializer : this;

    public ISerializer<TCommand> CommandSerializer => stateMachine.CommandSerializer;

    public ISerializer<TResult> ResultSerializer => stateMachine.ResultSerializer;

    public (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context) =>
        stateMachine.Apply(state, command, context);

    public int MaxFeatureLevel => stateMachine.MaxFeatureLevel;

    public int MinFeatureLevel => stateMachine.MinFeatureLevel;

    public int GetFeatureLevel(TCommand command) => stateMachine.GetFeatureLevel(command);

    public object? GetComparedValue(TState state) => stateMachine.GetComparedValue(state);

    public void Serialize(TState value, IBufferWriter<byte> writer) =>
        stateMachine.StateSerializer.Serialize(random.NextBool(lossProbability) ? InitialState : value, writer);

    public TState Deserialize(ReadOnlyMemory<byte> bytes) => stateMachine.StateSerializer.Deserialize(bytes);
}
