using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>Defines a test of a state machine: the commands that clients send, and the results that they should receive.</summary>
/// <typeparam name="TState">The state of the state machine. The states of all nodes are compared by value.</typeparam>
/// <remarks>The results that clients receive are compared by value.</remarks>
public sealed record Workload<TState>
{
    /// <summary>Defines a workload.</summary>
    /// <param name="stateMachine">The state machine that runs on every node.</param>
    /// <param name="generateCommand">See <see cref="GenerateCommand"/>.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    public Workload(RaftStateMachine<TState> stateMachine, Func<SeededRandom, int, TState, ICommand<TState>> generateCommand)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentNullException.ThrowIfNull(generateCommand);
        (StateMachine, GenerateCommand) = (stateMachine, generateCommand);
    }

    /// <summary>The state machine that runs on every node.</summary>
    public RaftStateMachine<TState> StateMachine { get; init; }

    /// <summary>
    /// Returns a random next command for a client. The function receives a number that is different for every command, and a state that
    /// some node has applied. Tests detect more defects if commands write their number into the state.
    /// </summary>
    public Func<SeededRandom, int, TState, ICommand<TState>> GenerateCommand { get; init; }

    /// <summary>
    /// Defines the correct results, as if all commands ran one after another. By default null: the state machine itself defines them, with
    /// the times and the timers that the log shows. The test then finds defects of the cluster, but not of the state machine.
    /// </summary>
    /// <remarks>
    /// A model also gets the commands of timers, but no time. If a check fails and no timer has fired, a search for another order follows.
    /// That search is much faster if the model implements <see cref="IWorkloadModel{TState}.GetPartitionKey"/>.
    /// </remarks>
    public IWorkloadModel<TState>? Model { get; init; }

    /// <summary>
    /// Compares states. By default they are compared as nodes do it: by value, and only what <c>GetComparedValue</c> selects.
    /// </summary>
    /// <remarks>It is not used if <see cref="Model"/> is set, because the model has its own comparer.</remarks>
    public IEqualityComparer<TState> StateComparer
    {
        get => field ?? new StateComparer<TState>(StateMachine.GetComparedValue);
        init;
    }

    /// <summary>
    /// Returns, for a command that only reads, the query that computes its result from a state; null for other commands.
    /// Most of these commands are then sent as reads, without a log entry. By default always null.
    /// </summary>
    public Func<ICommand<TState>, Func<TState, object?>?> QueryFor { get; init; } = _ => null;

    /// <summary>
    /// Commands that are sent at the end, one after another, when there are no faults. They should read the whole state, so
    /// that the check detects lost writes. By default none.
    /// </summary>
    public IReadOnlyList<ICommand<TState>> FinalCommands { get; init => field = value.ToValueList(); } = ValueList<ICommand<TState>>.Empty;

    /// <inheritdoc cref="SimulatedClusterOptions.CheckDeterminism"/>
    public bool CheckDeterminism { get; init; } = true;

    /// <summary>Whether some nodes may accept only commands of 9 to 16 bytes. Such a leader must still be able to serve clients.</summary>
    internal bool ToleratesTinyCommandLimit { get; init; }

    /// <summary>Compares the states of nodes. A model that has no comparer of its own does not know what the nodes leave out.</summary>
    internal IEqualityComparer<TState> NodeStateComparer =>
        (Model?.StateComparer ?? StateComparer) is var own && own != ValueComparer<TState>.Default
            ? own
            : new StateComparer<TState>(StateMachine.GetComparedValue);
}
