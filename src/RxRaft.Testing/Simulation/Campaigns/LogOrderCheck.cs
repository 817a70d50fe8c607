using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Checks that the order of the log is a linearization of what the clients have seen.</summary>
/// <remarks>
/// A search for any order knows neither the time of a command nor the timers between two of them. The log has both. It is replayed here
/// without nodes, snapshots or sessions. Each operation then needs a step with its result, after those of all operations that had
/// returned before it began. Taken in the order of their returns, each can have the earliest such step, so no search is needed.
/// </remarks>
internal sealed class LogOrderCheck<TState, TCommand, TResult>(
    WorkloadDefinition<TState, TCommand, TResult> definition, AppliedCommandCheck<TState, TCommand, TResult> applied)
{
    /// <param name="State">After the step.</param>
    /// <param name="Bytes">Those of its command; null for the initial state, and for a new feature level.</param>
    private sealed record Step(TState State, string? Bytes = null, TResult? Result = default);

    public LinearizabilityResult<TCommand, TResult> Check(History<TCommand, TResult> history)
    {
        var steps = Replay().ToList();
        var isTaken = new bool[steps.Count];
        var placed = new List<(Operation<TCommand, TResult> Operation, int Step, bool IsRead)>();
        foreach (var operation in history.Operations.OrderBy(operation => operation.ReturnIndex))
        {
            if (operation.Outcome is not OperationOutcome<TResult>.Returned(var result, _)) break;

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
            : new LinearizabilityResult<TCommand, TResult>.Linearizable(GetOrder());

        IReadOnlyList<Operation<TCommand, TResult>> GetOrder() =>
            placed.OrderBy(place => (place.Step, place.IsRead)).Select(place => place.Operation).ToValueList();

        LinearizabilityResult<TCommand, TResult> Fail(Operation<TCommand, TResult>[] blocked, string explanation) =>
            new LinearizabilityResult<TCommand, TResult>.NotLinearizable(GetOrder(), blocked.ToValueList(), explanation);
    }

    private static bool AreEqual(TResult? first, TResult? second) => ValueComparer<TResult>.Default.Equals(first, second);

    /// <returns>Null unless the command only reads.</returns>
    private Func<TState, TResult>? FindRead(TCommand command) =>
        definition.QueryFor(command).Case is not Func<TState, TResult> query ? null
        : definition.Model is { } model ? state => model.Apply(state, command).Result
        : query;

    private IEnumerable<Step> Replay()
    {
        var (machine, model) = (definition.StateMachine, definition.Model);
        var (state, level) = model is null ? (machine.InitialState, machine.MinFeatureLevel) : (model.InitialState, int.MaxValue);
        yield return new(state);
        foreach (var (command, context) in applied.Log)
        {
            while (level < context.FeatureLevel) yield return new(state = machine.UpgradeState(state, ++level));

            var bytes = applied.GetAppliedBytes(command);
            (state, var result) = model?.Apply(state, command) ?? machine.Apply(state, command, context);
            yield return new(state, bytes, result);
        }

        while (level < machine.MaxFeatureLevel) yield return new(state = machine.UpgradeState(state, ++level));
    }
}
