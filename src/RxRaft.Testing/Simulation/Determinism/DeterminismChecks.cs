using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>Connects the nodes of a cluster to one <see cref="DeterminismCheck{TState, TCommand, TResult}"/> per state machine.</summary>
internal sealed class DeterminismChecks(ClusterProperties properties) : IStateMachineDecorator
{
    private readonly Dictionary<object, object> checks = new(ReferenceEqualityComparer.Instance);

    /// <summary>False for the state machine with which RxRaft tests itself: the time is better spent on more seeds.</summary>
    public static bool IsNeeded(object stateMachine) => stateMachine is not KeyValueStateMachine;

    public SimulatedClusterOptions AddTo(SimulatedClusterOptions options) =>
        options with
        {
            CustomizeNode = node => options.CustomizeNode(node with { Simulation = node.Simulation with { Decorator = this } }),
        };

    public IStateMachine<TState, TCommand, TResult> Decorate<TState, TCommand, TResult>(
        NodeId node, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        if (!IsNeeded(stateMachine)) return stateMachine;

        if (checks.GetValueOrDefault(stateMachine) is not DeterminismCheck<TState, TCommand, TResult> check)
            checks[stateMachine] = check = new(stateMachine, properties);
        return new CheckedStateMachine<TState, TCommand, TResult>(node, stateMachine, check);
    }

    private sealed class CheckedStateMachine<TState, TCommand, TResult>(
        NodeId node, IStateMachine<TState, TCommand, TResult> stateMachine, DeterminismCheck<TState, TCommand, TResult> check)
        : StateMachineWrapper<TState, TCommand, TResult>(stateMachine)
    {
        public override (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context) =>
            check.Apply(node, state, command, context);

        public override TState UpgradeState(TState state, int featureLevel) =>
            check.Change(state, old => base.UpgradeState(old, featureLevel), nameof(UpgradeState));

        public override TState ApplyRestore(TState state, bool isCopy, ApplyContext context) =>
            check.Change(state, old => base.ApplyRestore(old, isCopy, context), nameof(ApplyRestore));
    }
}
