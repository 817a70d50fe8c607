using System.Collections.Generic;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>A replicated state machine whose states, commands and results are serialized as JSON.</summary>
/// <typeparam name="TState">The state: an immutable value, such as a record or an immutable collection.</typeparam>
/// <typeparam name="TCommand">The commands that clients propose.</typeparam>
/// <typeparam name="TResult">The results that clients get.</typeparam>
/// <remarks>
/// All commands share one type of result; with <see cref="JsonStateMachine{TState}"/>, each has its own.
/// <see cref="SystemTextJsonSerializer{T}"/> supports tuples and the types of LanguageExt. A node does not start if the declarations
/// of the three types show that a member would be lost, or be sorted by a culture; the error names it. A command that cannot be read back
/// is not proposed. A snapshot whose state is read back differently is discarded with an alarm. So is one whose state depends on a
/// culture or time zone, or cannot be written, for example with a <c>NaN</c>.
/// </remarks>
public abstract class JsonStateMachine<TState, TCommand, TResult> : IStateMachine<TState, TCommand, TResult>
{
    /// <summary>Creates the serializers.</summary>
    /// <param name="options">Also for queries and filters. By default <see cref="JsonSerializerOptions.Default"/>.</param>
    protected JsonStateMachine(JsonSerializerOptions? options = null) : this(options, static _ => []) { }

    private protected JsonStateMachine(JsonSerializerOptions? options, Func<Type, JsonConverter[]> getConverters)
    {
        options = StateMachineOptions.Complete(options, GetType(), getConverters);
        StateSerializer = SystemTextJsonSerializer<TState>.ForState(options, GetInitialStates);
        CommandSerializer = new SystemTextJsonSerializer<TCommand>(options);
        ResultSerializer = new SystemTextJsonSerializer<TResult>(options);
    }

    /// <inheritdoc/>
    public abstract TState InitialState { get; }

    /// <inheritdoc/>
    public abstract (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context);

    /// <inheritdoc/>
    public virtual bool AllowsMutableTypes => false;

    /// <inheritdoc/>
    public virtual int MaxFeatureLevel => 1;

    /// <inheritdoc/>
    public virtual int MinFeatureLevel => 1;

    /// <inheritdoc/>
    public virtual int MinClientFeatureLevel => MinFeatureLevel;

    /// <inheritdoc/>
    public virtual int GetFeatureLevel(TCommand command) => 1;

    /// <inheritdoc/>
    public virtual bool FreesMemory(TCommand command) => false;

    /// <inheritdoc/>
    public virtual TState UpgradeState(TState state, int featureLevel) => state;

    /// <inheritdoc/>
    public virtual TState ApplyRestore(TState state, bool isClone, ApplyContext context) => state;

    /// <inheritdoc/>
    public virtual Option<Timer<TCommand>> GetNextTimer(TState state) => None;

    /// <inheritdoc/>
    public virtual object? GetComparedValue(TState state) => state;

    /// <inheritdoc/>
    public ISerializer<TState> StateSerializer { get; }

    /// <inheritdoc/>
    public ISerializer<TCommand> CommandSerializer { get; }

    /// <inheritdoc/>
    public ISerializer<TResult> ResultSerializer { get; }

    /// <inheritdoc cref="Timer{TCommand}(TimeSpan, TCommand)"/>
    protected static Timer<TCommand> At(TimeSpan elapsedTime, TCommand command) => new(elapsedTime, command);

    /// <inheritdoc cref="Timer{TCommand}(DateTimeOffset, TCommand)"/>
    protected static Timer<TCommand> At(DateTimeOffset wallClock, TCommand command) => new(wallClock, command);

    /// <summary>Combines the next timers of several queues, as <see cref="Timer{TCommand}.Or"/> does. None if all are none.</summary>
    protected static Option<Timer<TCommand>> Earliest(params ReadOnlySpan<Option<Timer<TCommand>>> timers)
    {
        var earliest = default(Timer<TCommand>);
        foreach (var timer in timers) earliest = earliest.Or(timer.IfNone(default(Timer<TCommand>)));
        return earliest.AtElapsedTime.IsNone && earliest.AtWallClock.IsNone ? None : earliest;
    }

    /// <summary>Returns the initial state at each feature level, from the lowest one.</summary>
    private IEnumerable<TState> GetInitialStates()
    {
        var state = InitialState;
        yield return state;
        for (var level = MinFeatureLevel + 1; level <= MaxFeatureLevel; level++) yield return state = UpgradeState(state, level);
    }
}
