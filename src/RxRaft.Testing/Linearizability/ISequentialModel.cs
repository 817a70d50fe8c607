using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>The sequential specification of a system: its results when commands run one after another.</summary>
/// <typeparam name="TState">The state of the model. It must be immutable.</typeparam>
/// <typeparam name="TCommand">The commands that clients send.</typeparam>
/// <typeparam name="TResult">The results that clients receive. They are compared by value.</typeparam>
[Experimental("RXRAFT001")]
public interface ISequentialModel<TState, TCommand, TResult>
{
    /// <summary>The state before the first command.</summary>
    TState InitialState { get; }

    /// <summary>Applies a command. It must be a pure function: the checker tries commands in many orders.</summary>
    /// <returns>The new state, and the result for the client.</returns>
    (TState State, TResult Result) Apply(TState state, TCommand command);

    /// <summary>Compares states. By default by value, as nodes do, so that collections need no comparer.</summary>
    /// <remarks>The default may read a whole state by reflection. A comparer of your own can make a long search faster.</remarks>
    IEqualityComparer<TState> StateComparer => ValueComparer<TState>.Default;

    /// <summary>
    /// Returns the key of the data that a command reads and writes. Commands with different keys must be independent. Each key is then
    /// checked separately, which is much faster. By default null: the command may use the whole state.
    /// </summary>
    /// <remarks>Linearizability is a local property: Herlihy and Wing, 1990, theorem 1.</remarks>
    string? GetPartitionKey(TCommand command) => null;
}
