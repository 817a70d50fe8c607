using System.Text.Json;

namespace RxRaft;

/// <summary>A state machine as a node or client uses it.</summary>
/// <remarks><see cref="RaftStateMachine{TState}"/> has the rules for the members with the same names.</remarks>
internal interface IStateMachine<TState> : IStateMachine<TState, ICommand<TState>, RaftResult>, ISerializerSource
{
    CommandTable<TState> Commands { get; }

    bool AllowsMutableTypes { get; }

    int MinClientFeatureLevel { get; }

    /// <summary>Returns the highest level that a command, its value or a command within it declares.</summary>
    int GetNeededLevel(ICommand<TState> command);

    /// <summary>Returns whether a command frees memory, by its attribute or by its value.</summary>
    bool IsEssential(ICommand<TState> command);

    RaftTimer<TState>? GetNextTimer(TState state);

    object? GetComparedValue(TState state);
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
