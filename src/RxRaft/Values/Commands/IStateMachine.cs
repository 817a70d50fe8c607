using System.Text.Json;

namespace RxRaft;

/// <summary>A state machine as a node or client uses it.</summary>
/// <remarks><see cref="RaftStateMachine{TState}"/> has the rules for the members with the same names.</remarks>
internal interface IStateMachine<TState> : IReplicatedMachine<TState>, ISerializerSource
{
    CommandTable<TState> Commands { get; }

    ISerializer<ICommand<TState>> CommandSerializer { get; }

    /// <summary>The class that the application wrote, even if a check or a simulated fault wraps the state machine.</summary>
    Type ApplicationType { get; }

    bool AllowsMutableTypes { get; }

    int MinClientFeatureLevel { get; }

    StateMachineContract Contract { get; }

    (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context);

    /// <summary>Returns the levels at which a command is accepted, according to its type and its value.</summary>
    /// <param name="bytes">The serialized command.</param>
    CommandLevels GetLevels(ICommand<TState> command, ReadOnlySpan<byte> bytes);

    /// <summary>Returns whether a command frees memory, by its attribute or by its value.</summary>
    bool IsEssential(ICommand<TState> command);

    RaftTimer<TState>? GetNextTimer(TState state);

    /// <summary>Whether it grants leases. Its commands get no fences, because they release, renew and report also after a loss.</summary>
    bool GrantsLeases { get; }

    /// <summary>Returns whether a state has a lease that this state machine has granted. That is a replicated rule.</summary>
    bool HoldsLease(TState state, Fence fence);

    object? GetComparedValue(TState state);
}

/// <summary>The feature levels at which a command may enter the log.</summary>
/// <param name="Needed">The lowest of these levels.</param>
/// <param name="Removed">The part of the command that is removed at the lowest level; null if no part is ever removed.</param>
internal readonly record struct CommandLevels(int Needed, ContractPart? Removed = null)
{
    /// <summary>The command, or the part of it, that needs <see cref="Needed"/>; null if every command needs that level.</summary>
    public ContractPart? Added { get; init; }

    /// <summary>Says why the command is no longer accepted at a level; null if it is.</summary>
    public string? FindRemoval(int level) => Removed?.Levels.Removed <= level
        ? TextFormat.Invariant($"{Removed.Source} was removed at feature level {Removed.Levels.Removed}: do not send it any more")
        : null;
}

/// <summary>Chooses the formats of the values of one state machine.</summary>
internal interface ISerializerSource
{
    /// <summary>Read-only, and with the converters for commands that are members of other values.</summary>
    JsonSerializerOptions JsonOptions { get; }

    /// <summary>Returns the application's serializer for a type; null for JSON.</summary>
    ISerializer<T>? CreateSerializer<T>();
}

/// <summary>Applies a command whose type of result is known.</summary>
internal interface ICommandApplier<TState>
{
    (TState State, TResult Result) Apply<TResult>(TState state, ICommand<TState, TResult> command, ApplyContext context);
}
