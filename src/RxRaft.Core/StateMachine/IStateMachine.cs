namespace RxRaft;

/// <summary>What is needed of a state machine to apply a log to it, and to write its snapshots.</summary>
/// <remarks>§2.1. Applications derive from <c>RaftStateMachine</c>, whose comments have the rules for each of these members.</remarks>
internal interface IStateMachine<TState, TCommand, TResult>
{
    TState InitialState { get; }

    int MinFeatureLevel => 1;

    int MaxFeatureLevel => 1;

    ISerializer<TState> StateSerializer { get; }

    ISerializer<TCommand> CommandSerializer { get; }

    /// <summary>Converts results for snapshots. Stored results answer clients that retry a command (§6.3).</summary>
    ISerializer<TResult> ResultSerializer { get; }

    (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context);

    /// <summary>Returns the serialized command of the next timer of a clock; null if none is due, or its command cannot be used.</summary>
    /// <param name="expected">The command in the entry.</param>
    ReadOnlyMemory<byte>? FindDueTimer(TState state, TimerKind clock, ApplyContext context, ReadOnlyMemory<byte> expected) => null;

    TState UpgradeState(TState state, int featureLevel) => state;

    TState ApplyRestore(TState state, bool isClone, ApplyContext context) => state;
}
