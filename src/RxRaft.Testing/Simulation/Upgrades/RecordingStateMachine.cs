using System.Collections.Generic;
using System.Threading.Tasks;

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

            var difference = outcome.ExceptionType != oldOutcome.ExceptionType
                ? $"the old version throws {oldOutcome.ExceptionType ?? "nothing"}, the new one {outcome.ExceptionType ?? "nothing"}"
                : Compare((old.StateSerializer, oldOutcome.State), (StateSerializer, outcome.State), GetComparedValue, "state")
                    ?? (outcome.ExceptionType is null ? CompareResults(old, oldOutcome.Result!, outcome.Result!) : null);
            if (difference is null) continue;

            var command = CommandText.Format(CommandSerializer, CommandSerializer.ToBytes(outcome.Command));
            return $"after the command {command} at {index}, {difference}";
        }

        return null;
    }

    /// <summary>Skips a result that neither version can store. A node drops it, with or without an upgrade.</summary>
    private string? CompareResults<TOldState, TOldCommand, TOldResult>(
        RecordingStateMachine<TOldState, TOldCommand, TOldResult> old, TOldResult oldResult, TResult result) =>
        old.CanStore(oldResult) || CanStore(result)
            ? Compare((old.ResultSerializer, oldResult), (ResultSerializer, result), value => value, "result")
            : null;

    private bool CanStore(TResult result) =>
        Compare((ResultSerializer, result), (ResultSerializer, result), value => value, "result") is null;

    /// <summary>The types may differ, so the new version reads the old value, as it would from a snapshot.</summary>
    private static string? Compare<TOld, T>(
        (ISerializer<TOld> Serializer, TOld Value) old, (ISerializer<T> Serializer, T Value) current, Func<T, object?> select, string name)
    {
        T converted, restored;
        try
        {
            converted = current.Serializer.Deserialize(old.Serializer.ToBytes(old.Value));
            var bytes = current.Serializer.ToBytes(current.Value);
            old.Serializer.Deserialize(bytes);
            restored = name == "state" ? current.Value : current.Serializer.Deserialize(bytes);     // a result may lose its class
        }
        catch (Exception failure)
        {
            return $"one version cannot read the {name} of the other: {failure.Message}";
        }

        var path = ValueDifference.Find(select(converted), select(restored), name);
        return path is null ? null : $"{path} differs between the versions";
    }
}
