using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>Connects the nodes of a cluster to one <see cref="DeterminismCheck{TState}"/> per state machine.</summary>
internal sealed class DeterminismChecks(ClusterProperties properties) : IStateMachineDecorator
{
    private readonly Dictionary<object, ISharedCheck> checks = new(ReferenceEqualityComparer.Instance);

    private interface ISharedCheck
    {
        void CheckLastState();
    }

    /// <summary>False for the state machine with which RxRaft tests itself: the time is better spent on more seeds.</summary>
    public static bool IsNeeded(object stateMachine) => stateMachine is not KeyValueStateMachine;

    /// <summary>Adds the checks that the options ask for, and always that of the keys of queries.</summary>
    public SimulatedClusterOptions AddTo(SimulatedClusterOptions options) =>
        options with
        {
            CustomizeNode = node => options.CustomizeNode(node with
            {
                Simulation = node.Simulation with
                {
                    Decorator = options.CheckDeterminism ? this : node.Simulation.Decorator,
                    ReportWrongKeys = (problem, _) => properties.Report(SimulationFailure.QueryKeys, problem),
                },
            }),
        };

    /// <summary>Forgets all commands, and reports to other properties from now on.</summary>
    public void Reset(ClusterProperties next)
    {
        properties = next;
        checks.Clear();
    }

    /// <summary>Checks that the last states can be stored. With a large state, the commands that led there may have been skipped.</summary>
    public void CheckLastStates()
    {
        foreach (var check in checks.Values) check.CheckLastState();
    }

    public RaftStateMachine<TState> Decorate<TState>(NodeId node, RaftStateMachine<TState> stateMachine)
    {
        if (!IsNeeded(stateMachine)) return stateMachine;

        if (checks.GetValueOrDefault(stateMachine) is not SharedCheck<TState> check)
            checks[stateMachine] = check = new(stateMachine, properties);
        return new CheckedStateMachine<TState>(node, stateMachine, check);
    }

    /// <summary>The first node that comes to a command checks it. Every other node, and every replay, must agree with that one.</summary>
    private sealed class SharedCheck<TState>(RaftStateMachine<TState> stateMachine, ClusterProperties properties) : ISharedCheck
    {
        /// <summary>A check reads the whole state. So one entry is skipped per this number of values in the state.</summary>
        private const int ValuesPerEntry = 1_000;

        private readonly DeterminismCheck<TState> check = new(
            stateMachine, CheckDepth.AllStates, detail => properties.Report(SimulationFailure.Determinism, detail), ReversedTrieNode.Tries)
        {
            StateSerializer = stateMachine.Unwrapped.StateSerializer,
        };

        private readonly Dictionary<LogIndex, (NodeId, DeterminismCheck<TState>.Execution)> firstExecutions = [];
        private LogIndex nextCheck;
        private (LogIndex Index, TState State) lastSkipped;

        public (TState State, RaftResult Result) Apply(NodeId node, TState state, ICommand<TState> command, ApplyContext context)
        {
            var isKnown = firstExecutions.TryGetValue(context.Index, out var first);
            if (properties.Violation.IsSome) return stateMachine.Apply(state, command, context);
            if (isKnown) return check.ApplyAgain(first, node, state, command, context).GetOutput();
            if (context.Index < nextCheck) return ApplyUnchecked(state, command, context);

            var execution = check.Apply(state, command, context);
            firstExecutions.Add(context.Index, (node, execution));
            nextCheck = context.Index.Next + (int)(check.LastValueCount / ValuesPerEntry);
            return execution.GetOutput();
        }

        public TState Change(TState state, Func<TState, TState> change, string method) => check.Change(state, change, method);

        public void CheckLastState()
        {
            if (lastSkipped.Index > LogIndex.Zero) check.CheckStorage(lastSkipped.State);
        }

        private (TState State, RaftResult Result) ApplyUnchecked(TState state, ICommand<TState> command, ApplyContext context)
        {
            var output = stateMachine.Apply(state, command, context);
            if (context.Index > lastSkipped.Index) lastSkipped = (context.Index, output.State);
            return output;
        }
    }

    private sealed class CheckedStateMachine<TState>(NodeId node, RaftStateMachine<TState> stateMachine, SharedCheck<TState> check)
        : StateMachineWrapper<TState>(stateMachine)
    {
        internal override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context) =>
            context.IsLookahead ? base.Apply(state, command, context) : check.Apply(node, state, command, context);

        public override TState UpgradeState(TState state, int featureLevel) =>
            check.Change(state, old => base.UpgradeState(old, featureLevel), nameof(UpgradeState));

        public override TState ApplyRestore(TState state, bool isClone, ApplyContext context) =>
            check.Change(state, old => base.ApplyRestore(old, isClone, context), nameof(ApplyRestore));
    }
}
