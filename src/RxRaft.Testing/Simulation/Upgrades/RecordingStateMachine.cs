using System.Collections.Generic;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>One version of a state machine. It records the outcome of each command, for a comparison with another version.</summary>
internal sealed class RecordingStateMachine<TState, TCommand, TResult>(WorkloadDefinition<TState, TCommand, TResult> definition)
    : IStateMachine<TState, TCommand, TResult>
{
    private readonly IStateMachine<TState, TCommand, TResult> inner = definition.StateMachine;
    private readonly SortedDictionary<LogIndex, Outcome> outcomes = [];
    private TState latestState = definition.StateMachine.InitialState;

    private sealed record Outcome(TCommand Command, TState State, TResult? Result, string? ExceptionType);

    public TState InitialState => inner.InitialState;

    public int MinFeatureLevel => inner.MinFeatureLevel;

    public int MaxFeatureLevel => inner.MaxFeatureLevel;

    public ISerializer<TState> StateSerializer => inner.StateSerializer;

    public ISerializer<TCommand> CommandSerializer => inner.CommandSerializer;

    public ISerializer<TResult> ResultSerializer => inner.ResultSerializer;

    public int GetFeatureLevel(TCommand command) => inner.GetFeatureLevel(command);

    public object? GetComparedValue(TState state) => inner.GetComparedValue(state);

    public (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context)
    {
        try
        {
            (latestState, var result) = inner.Apply(state, command, context);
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
    public Task Propose(SimulatedCluster cluster, NodeId node, SeededRandom random, int number) =>
        cluster.GetNode<TState, TCommand, TResult>(node).ProposeAsync(definition.GenerateCommand(random, number, latestState));

    /// <summary>Describes the first command that had another outcome in an older version; null if there is none.</summary>
    public string? FindDifference<TOldState, TOldCommand, TOldResult>(RecordingStateMachine<TOldState, TOldCommand, TOldResult> old)
    {
        foreach (var (index, outcome) in outcomes)
        {
            if (!old.outcomes.Remove(index, out var oldOutcome)) continue;

            var difference = outcome.ExceptionType != oldOutcome.ExceptionType
                ? $"the old version throws {oldOutcome.ExceptionType ?? "nothing"}, the new one {outcome.ExceptionType ?? "nothing"}"
                : Compare((old.StateSerializer, oldOutcome.State), (StateSerializer, outcome.State), GetComparedValue, "state")
                    ?? (outcome.ExceptionType is null
                        ? Compare((old.ResultSerializer, oldOutcome.Result!), (ResultSerializer, outcome.Result!), value => value, "result")
                        : null);
            if (difference is null) continue;

            var command = CommandText.Format(CommandSerializer, CommandSerializer.ToBytes(outcome.Command));
            return $"after the command {command} at {index}, {difference}";
        }

        return null;
    }

    /// <summary>The types may differ, so the new version reads the old value, as it would from a snapshot.</summary>
    private static string? Compare<TOld, T>(
        (ISerializer<TOld> Serializer, TOld Value) old, (ISerializer<T> Serializer, T Value) current, Func<T, object?> select, string name)
    {
        T converted;
        try
        {
            converted = current.Serializer.Deserialize(old.Serializer.ToBytes(old.Value));
            old.Serializer.Deserialize(current.Serializer.ToBytes(current.Value));
        }
        catch (Exception failure)
        {
            return $"one version cannot read the {name} of the other: {failure.Message}";
        }

        var path = ValueDifference.Find(DeclaredOrder.Apply<T>(select(converted)), DeclaredOrder.Apply<T>(select(current.Value)), name);
        return path is null ? null : $"{path} differs between the versions";
    }
}
