using System.Collections.Generic;
using System.Runtime.ExceptionServices;

namespace RxRaft.Testing;

/// <summary>Applies commands for all nodes with the same state machine, and reports the first one that is not deterministic.</summary>
/// <remarks>
/// The first node that comes to a command applies it twice, then with reversed hash collections, and then to a copy of the state from its
/// snapshot, under another culture. Every other node, and every replay after a restart, must come to the same state and result.
/// </remarks>
internal sealed class DeterminismCheck<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, ClusterProperties properties)
{
    /// <summary>A check reads the whole state. So one entry is skipped per this number of values in the state.</summary>
    private const int ValuesPerEntry = 1_000;

    private const string ClockAdvice = "Take times from ApplyContext.ElapsedTime, and put random values and new ids into the command";

    private readonly Dictionary<LogIndex, (NodeId Node, Execution Execution)> firstExecutions = [];
    private LogIndex nextCheck;

    /// <summary>Returns or throws what the state machine does. Findings go to the cluster: an exception would become a result.</summary>
    public (TState State, TResult Result) Apply(NodeId node, TState state, TCommand command, ApplyContext context)
    {
        var isKnown = firstExecutions.TryGetValue(context.Index, out var first);
        if (properties.Violation.IsSome || (!isKnown && context.Index < nextCheck)) return stateMachine.Apply(state, command, context);

        var digestBefore = isKnown ? 0 : Evaluate(() => ValueDigest.Compute(GetComparedValue(state)));
        var execution = Execute(state, command, context);
        firstExecutions.TryAdd(context.Index, (node, execution));
        var problem = Evaluate(() => isKnown ? CompareNodes(first, node, execution) : Repeat(execution, digestBefore, command, context));
        if (problem is not null) Report($"the command at {context.Index} ({Evaluate(() => Format(command))}) {problem}");

        if (execution.Failure is { } failure) ExceptionDispatchInfo.Throw(failure);
        return execution.Output;
    }

    /// <summary>Changes a state without a command, and again with everything that can differ at another node.</summary>
    /// <param name="state">The state before.</param>
    /// <param name="change">Calls the state machine.</param>
    /// <param name="method">The name of the method that it calls.</param>
    public TState Change(TState state, Func<TState, TState> change, string method)
    {
        var changed = change(state);
        var reordered = Evaluate(() => new HashOrderRewriter(HashOrder.ReversedExceptInComparisons).Rewrite(Restore(state)))!;
        var other = OtherCulture.Run(() => change(reordered));
        if (Evaluate(() => FindDifference(changed, new HashOrderRewriter(HashOrder.Original).Rewrite(other))) is { } path)
            Report($"{method} gives a different {path} at another node. It must not "
                + "depend on a clock, a culture, the order of a hash collection or the shape of a tree");
        return changed;
    }

    private string? CompareNodes((NodeId Node, Execution Execution) first, NodeId node, Execution execution)
    {
        if (FindDifference(first.Execution, execution) is not { } path) return null;

        var nodes = node == first.Node ? $"on {node} before and after a restart" : $"on {first.Node} and {node}";
        return FindDifference(first.Execution.Before, execution.Before) is { } earlierPath
            ? $"starts from a different {earlierPath} {nodes}. Check InitialState, the state serializer and the earlier commands"
            : $"gives a different {path} {nodes}. {ClockAdvice}; a snapshot can also change the order of a dictionary or set";
    }

    private string? Repeat(Execution execution, ulong digestBefore, TCommand command, ApplyContext context)
    {
        var state = execution.Before;
        if (ValueDigest.Compute(GetComparedValue(state)) != digestBefore) return "changes the state that it gets. Return a copy instead";
        if (FindDifference(execution, Execute(state, command, context)) is { } path)
            return $"gives a different {path} when it is applied to the same state again. {ClockAdvice}";

        if (FindOrderDependence(execution, command, context, HashOrder.Reversed) is not null
            && FindOrderDependence(execution, command, context, HashOrder.ReversedExceptInComparisons) is { } orderedPath)
            return $"gives a different {orderedPath} when hash collections enumerate in another order, as they do in another process. "
                + "Sort their items, or use a sorted collection; for strings, with StringComparer.Ordinal";

        if (execution.Failure is null && ValueDigest.Inspect(GetComparedValue(execution.Output.State), "state") is (_, { } dependence))
            return $"makes a state that no snapshot can have: {dependence}";

        return RepeatOnAnotherMachine(execution, command, context);
    }

    private string? RepeatOnAnotherMachine(Execution execution, TCommand command, ApplyContext context)
    {
        // Both changes at once, because usually neither matters.
        var restored = Restore(execution.Before);
        if (FindDifference(execution, OtherCulture.Run(() => Execute(restored, command, context))) is null) return null;

        if (FindDifference(execution, Execute(restored, command, context)) is { } path)
            return $"gives a different {path} after the state is restored from a snapshot. Select and Map of LanguageExt's Set and Map "
                + "follow the shape of the tree: call AsEnumerable() first. Nor does a snapshot keep which objects are the same instance";

        // A number in the text of a result or an exception does no harm.
        var other = OtherCulture.Run(() => Execute(execution.Before, command, context));
        return FindDifference(execution.After, other.After) is { } statePath
            ? $"gives a different {statePath} under another culture. Use CultureInfo.InvariantCulture to format, parse and change case, "
                + "and StringComparer.Ordinal to sort"
            : null;
    }

    /// <returns>The state itself if the serializer loses a part of it. Nodes raise an alarm for that, and never restore it.</returns>
    private TState Restore(TState state)
    {
        try
        {
            var copy = stateMachine.StateSerializer.Deserialize(stateMachine.StateSerializer.ToBytes(state));
            return FindDifference(state, copy) is null ? copy : state;
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            return state;
        }
    }

    private string? FindOrderDependence(Execution execution, TCommand command, ApplyContext context, HashOrder order)
    {
        var rewriter = new HashOrderRewriter(order);
        var input = rewriter.Rewrite((State: execution.Before, Command: command));
        nextCheck = context.Index.Next + (int)(rewriter.ValueCount / ValuesPerEntry);
        if (!rewriter.HasChanges) return null;

        var reordered = Execute(input.State, input.Command, context);
        return FindDifference(execution, reordered with { Output = new HashOrderRewriter(HashOrder.Original).Rewrite(reordered.Output) });
    }

    private Execution Execute(TState state, TCommand command, ApplyContext context)
    {
        try
        {
            return new(state, stateMachine.Apply(state, command, context), null);
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            return new(state, default, failure);
        }
    }

    private string? FindDifference(Execution one, Execution other)
    {
        if (one.FailureText != other.FailureText) return $"exception ({one.FailureText}, or {other.FailureText})";
        if (one.Failure is not null) return null;

        var (result, otherResult) = (one.Output.Result, other.Output.Result);
        return FindDifference(one.Output.State, other.Output.State)
            ?? (ValueDifference.Find(result, otherResult, "result") is { } path
                && !EqualityComparer<TResult>.Default.Equals(result, otherResult) ? path : null);       // Equals may leave out a cache
    }

    private string? FindDifference(TState one, TState other) =>
        ValueDifference.Find(GetComparedValue(one), GetComparedValue(other), "state");

    private object? GetComparedValue(TState state) => stateMachine.GetComparedValue(state);

    private string Format(TCommand command) =>
        CommandText.Format(stateMachine.CommandSerializer, stateMachine.CommandSerializer.ToBytes(command));

    /// <summary>Keeps a failure of the check itself from becoming the result of a command.</summary>
    private T? Evaluate<T>(Func<T> check)
    {
        try
        {
            return check();
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            Report($"the states cannot be compared. Correct GetComparedValue, or turn ChecksDeterminism off: {failure}");
            return default;
        }
    }

    private void Report(string detail) => properties.Report(SimulationFailure.Determinism, detail);

    private sealed record Execution(TState Before, (TState State, TResult Result) Output, Exception? Failure)
    {
        public TState After => Failure is null ? Output.State : Before;

        public string FailureText => Failure is null ? "none" : $"{Failure.GetType().Name}: {Failure.Message}";
    }
}
