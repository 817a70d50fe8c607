using System.Collections.Generic;
using System.Threading.Tasks;
using static RxRaft.Testing.VersionComparison;

namespace RxRaft.Testing;

/// <summary>One version of a state machine. It records the outcome of each command, for a comparison with another version.</summary>
internal sealed class RecordingStateMachine<TState, TCommand, TResult>(WorkloadDefinition<TState, TCommand, TResult> definition)
    : StateMachineWrapper<TState, TCommand, TResult>(definition.StateMachine)
{
    private readonly SortedDictionary<LogIndex, Outcome> outcomes = [];
    private readonly List<LogPosition> applied = [];
    private TState latestState = definition.StateMachine.InitialState;

    private sealed record Outcome(TCommand Command, TState State, TResult? Result, string? ExceptionType);

    /// <summary>The entries for which any node has called <see cref="Apply"/> of this version.</summary>
    public IEnumerable<LogPosition> Applied => applied;

    public override (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context)
    {
        if (context.IsLookahead) return base.Apply(state, command, context);

        applied.Add(new(context.Term, context.Index));
        try
        {
            (latestState, var result) = base.Apply(state, command, context);
            outcomes[context.Index] = new(command, latestState, result, null);
            return (latestState, result);
        }
        catch (Exception failure)
        {
            outcomes[context.Index] = new(command, state, default, failure.GetType().Name);
            throw;
        }
    }

    /// <summary>Proposes a random command at a node that runs this version.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="node">The node.</param>
    /// <param name="random">Chooses the command.</param>
    /// <param name="number">Different for every command.</param>
    /// <param name="key">Its idempotency key; null for none.</param>
    public Task Propose(SimulatedCluster cluster, NodeId node, SeededRandom random, int number, string? key)
    {
        var target = cluster.GetNode<TState, TCommand, TResult>(node);
        var command = definition.GenerateCommand(random, number, latestState);
        return key is null ? target.ProposeAsync(command) : target.ProposeAsync(command, key);
    }

    /// <summary>Describes the first command that had another outcome in an older version; null if there is none.</summary>
    public string? FindDifference<TOldState, TOldCommand, TOldResult>(RecordingStateMachine<TOldState, TOldCommand, TOldResult> old)
    {
        foreach (var (index, outcome) in outcomes)
        {
            if (!old.outcomes.Remove(index, out var oldOutcome)) continue;

            var difference = CompareExceptions(oldOutcome.ExceptionType, outcome.ExceptionType)
                ?? CompareStates((old.StateSerializer, oldOutcome.State), (StateSerializer, outcome.State), GetComparedValue);
            if (outcome.ExceptionType is null)
                difference ??= CompareResults((old.ResultSerializer, oldOutcome.Result!), (ResultSerializer, outcome.Result!));
            if (difference is null) continue;

            var command = CommandText.Format(CommandSerializer, CommandSerializer.ToBytes(outcome.Command));
            return $"after the command {command} at {index}, {difference}";
        }

        return null;
    }
}
