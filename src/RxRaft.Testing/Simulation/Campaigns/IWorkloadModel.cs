using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>A second, simpler implementation of a state machine: the results that commands must have when they run one by one.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
public interface IWorkloadModel<TState>
{
    /// <summary>The state before the first command.</summary>
    TState InitialState { get; }

    /// <summary>Compares states. By default by value, as nodes do, so that collections need no comparer.</summary>
    /// <remarks>The default may read a whole state by reflection. A comparer of your own can make a long search faster.</remarks>
    IEqualityComparer<TState> StateComparer => ValueComparer<TState>.Default;

    /// <summary>Applies a command. It must be a pure function: the checker tries commands in many orders.</summary>
    /// <returns>The new state, and the result for the client, with the type that the command declares.</returns>
    (TState State, object? Result) Apply(TState state, ICommand<TState> command);

    /// <summary>Returns the key of the data that a command reads and writes. By default null: it may use the whole state.</summary>
    /// <remarks>
    /// Commands with different keys must be independent. Each key is then checked separately, which is much faster (Herlihy and Wing,
    /// 1990, theorem 1).
    /// </remarks>
    string? GetPartitionKey(ICommand<TState> command) => null;
}

/// <summary>Gives the model of a workload to the checker.</summary>
internal sealed class WorkloadModel<TState>(IWorkloadModel<TState> model) : ISequentialModel<TState, ICommand<TState>, object?>
{
    public TState InitialState => model.InitialState;

    public IEqualityComparer<TState> StateComparer => model.StateComparer;

    public (TState State, object? Result) Apply(TState state, ICommand<TState> command) => model.Apply(state, command);

    public string? GetPartitionKey(ICommand<TState> command) => model.GetPartitionKey(command);
}
