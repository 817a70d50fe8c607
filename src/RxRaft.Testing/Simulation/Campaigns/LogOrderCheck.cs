using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Checks that the order of the log is a linearization of what the clients have seen.</summary>
/// <remarks>
/// A search for any order knows neither the time of a command nor the timers between two of them. The log has both. It is replayed here
/// without nodes, snapshots or sessions. Each operation then needs a step with its result, after those of all operations that had
/// returned before it began. Taken in the order of their returns, each can have the earliest such step, so no search is needed.
/// </remarks>
internal sealed class LogOrderCheck<TState>(Workload<TState> definition, AppliedCommandCheck<TState> applied)
{
    /// <param name="State">After the step.</param>
    /// <param name="Bytes">Those of its command; null for the initial state, and for a new feature level.</param>
    private sealed record Step(TState State, string? Bytes = null, object? Result = default);

    public LinearizabilityResult<ICommand<TState>, object?> Check(History<ICommand<TState>, object?> history)
    {
        var steps = Replay().ToList();
        var isTaken = new bool[steps.Count];
        var placed = new List<(Operation<ICommand<TState>, object?> Operation, int Step, bool IsRead)>();
        foreach (var operation in history.Operations.OrderBy(operation => operation.ReturnIndex))
        {
            if (operation.Outcome is not OperationOutcome<object?>.Returned(var result, _)) break;

            var (bytes, read) = (applied.GetBytes(operation.Command), FindRead(operation.Command));
            var lastSeen = placed.Where(other => other.Operation.ReturnIndex < operation.InvocationIndex)
                .Select(other => other.Step).DefaultIfEmpty().Max();
            bool IsRead(int step) => read is not null && AreEqual(read(steps[step].State), result);
            bool IsOwn(int step) => step > lastSeen && !isTaken[step] && steps[step].Bytes == bytes && AreEqual(steps[step].Result, result);

            var found = Enumerable.Range(lastSeen, steps.Count - lastSeen).FirstOrDefault(step => IsRead(step) || IsOwn(step), -1);
            if (found < 0) return Fail([operation], $"The log gives no such result after all that had returned before:\n  {operation}");

            isTaken[found] |= !IsRead(found);
            placed.Add((operation, found, IsRead(found)));
        }

        return applied.FindUnrequested(history) is { } surplus
            ? Fail([], surplus)
            : new LinearizabilityResult<ICommand<TState>, object?>.Linearizable(GetOrder());

        IReadOnlyList<Operation<ICommand<TState>, object?>> GetOrder() =>
            placed.OrderBy(place => (place.Step, place.IsRead)).Select(place => place.Operation).ToValueList();

        LinearizabilityResult<ICommand<TState>, object?> Fail(Operation<ICommand<TState>, object?>[] blocked, string explanation) =>
            new LinearizabilityResult<ICommand<TState>, object?>.NotLinearizable(GetOrder(), blocked.ToValueList(), explanation);
    }

    private static bool AreEqual(object? first, object? second) => ValueComparer<object?>.Default.Equals(first, second);

    /// <returns>Null unless the command only reads.</returns>
    private Func<TState, object?>? FindRead(ICommand<TState> command) =>
        definition.QueryFor(command) is not { } query ? null
        : definition.Model is { } model ? state => model.Apply(state, command).Result
        : query;

    private (TState, object?) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        var (next, result) = definition.StateMachine.Apply(state, command, context);
        return (next, result.Value);
    }

    private IEnumerable<Step> Replay()
    {
        IReplicatedMachine<TState> machine = definition.StateMachine;
        var model = definition.Model;
        var (state, level) = model is null ? (machine.InitialState, machine.MinFeatureLevel) : (model.InitialState, int.MaxValue);
        yield return new(state);
        foreach (var (command, context) in applied.Log)
        {
            while (level < context.FeatureLevel) yield return new(state = machine.UpgradeState(state, ++level));

            var bytes = applied.GetAppliedBytes(command);
            (state, var result) = model?.Apply(state, command) ?? Apply(state, command, context);
            yield return new(state, bytes, result);
        }

        while (level < machine.MaxFeatureLevel) yield return new(state = machine.UpgradeState(state, ++level));
    }
}
