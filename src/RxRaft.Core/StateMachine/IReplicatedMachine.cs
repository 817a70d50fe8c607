namespace RxRaft;

/// <summary>What is needed of a state machine to apply a log to it, and to write its snapshots.</summary>
/// <remarks>§2.1. Applications derive from <c>RaftStateMachine</c>, whose comments have the rules for each of these members.</remarks>
internal interface IReplicatedMachine<TState>
{
    TState InitialState { get; }

    int MinFeatureLevel => 1;

    int MaxFeatureLevel => 1;

    ISerializer<TState> StateSerializer { get; }

    /// <summary>Converts results for snapshots. Stored results answer clients that retry a command (§6.3).</summary>
    ISerializer<RaftResult> ResultSerializer { get; }

    /// <summary>Deserializes a command of the log. The core never looks into it. An exception stops the node.</summary>
    object ReadCommand(ReadOnlyMemory<byte> bytes);

    /// <summary>Applies a command. An exception becomes its outcome, unless it is one of the <see cref="LocalFailures"/>.</summary>
    /// <param name="command">It must come from <see cref="ReadCommand"/> of this state machine.</param>
    (TState State, RaftResult Result) ApplyCommand(TState state, object command, ApplyContext context);

    /// <summary>Returns the serialized command of the next timer of a clock; null if none is due, or its command cannot be used.</summary>
    /// <param name="expected">The command in the entry.</param>
    ReadOnlyMemory<byte>? FindDueTimer(TState state, TimerKind clock, ApplyContext context, ReadOnlyMemory<byte> expected) => null;

    TState UpgradeState(TState state, int featureLevel) => state;

    TState ApplyRestore(TState state, bool isClone, ApplyContext context) => state;
}
