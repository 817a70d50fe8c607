using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>Defines a test of a state machine: the commands that clients send, and the results that they should receive.</summary>
/// <typeparam name="TState">The state of the state machine. The states of all nodes are compared by value.</typeparam>
/// <typeparam name="TCommand">The commands that clients send.</typeparam>
/// <typeparam name="TResult">The results that clients receive. They are compared by value.</typeparam>
/// <param name="StateMachine">The state machine that runs on every node.</param>
/// <param name="GenerateCommand">
/// Returns the next command of a client, at random. The number is different for every command. The state is one that some
/// node has applied. Tests detect more defects if commands write their number into the state.
/// </param>
public record WorkloadDefinition<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> StateMachine, Func<SeededRandom, int, TState, TCommand> GenerateCommand)
{
    /// <summary>
    /// Defines the correct results, as if all commands ran one after another. By default null: the state machine itself does, with the
    /// times and the timers that the log shows. Then the test finds defects of the cluster, but not of the state machine.
    /// </summary>
    /// <remarks>
    /// A model also gets the commands of timers, but no time. If no timer fires, its check is much faster when it implements
    /// <see cref="ISequentialModel{TState, TCommand, TResult}.GetPartitionKey"/>.
    /// </remarks>
    public ISequentialModel<TState, TCommand, TResult>? Model { get; init; }

    /// <summary>Compares states. By default as nodes do: by value, and only what <c>GetComparedValue</c> selects.</summary>
    /// <remarks>Not used if <see cref="Model"/> is set: it has its own.</remarks>
    public IEqualityComparer<TState> StateComparer
    {
        get => field ?? new StateComparer<TState>(StateMachine.GetComparedValue);
        init;
    }

    /// <summary>
    /// Returns, for a command that only reads, the query that computes its result from a state; none for other commands.
    /// Most of these commands are then sent as reads, without a log entry. By default none.
    /// </summary>
    public Func<TCommand, Option<Func<TState, TResult>>> QueryFor { get; init; } = _ => None;

    /// <summary>
    /// Commands that are sent at the end, one after another, when there are no faults. They should read the whole state, so
    /// that the check detects lost writes. By default none.
    /// </summary>
    public IReadOnlyList<TCommand> FinalCommands { get; init => field = value.ToValueList(); } = ValueList<TCommand>.Empty;

    /// <inheritdoc cref="SimulatedClusterOptions.CheckDeterminism"/>
    public bool CheckDeterminism { get; init; } = true;

    /// <summary>Compares the states of nodes. A model that has no comparer of its own does not know what the nodes leave out.</summary>
    internal IEqualityComparer<TState> NodeStateComparer =>
        (Model?.StateComparer ?? StateComparer) is var own && own != ValueComparer<TState>.Default
            ? own
            : new StateComparer<TState>(StateMachine.GetComparedValue);
}

/// <summary>Defines a test of a <see cref="JsonStateMachine{TState}"/>, whose commands each have their own type of result.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <inheritdoc cref="WorkloadDefinition{TState, TCommand, TResult}" path="/param"/>
public sealed record WorkloadDefinition<TState>(
    IStateMachine<TState, ICommand<TState>, RaftResult> StateMachine, Func<SeededRandom, int, TState, ICommand<TState>> GenerateCommand)
    : WorkloadDefinition<TState, ICommand<TState>, RaftResult>(StateMachine, GenerateCommand);
