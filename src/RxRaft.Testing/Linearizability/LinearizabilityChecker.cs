using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>
/// Checks whether a history is linearizable: whether all results can be explained by one order of the operations, in which
/// each operation takes effect at one moment between its invocation and its return.
/// </summary>
/// <remarks>
/// Herlihy and Wing, 1990. The search follows Wing and Gong (1993) with the improvement of Lowe (2017). It runs separately for each
/// partition key if the model defines such keys.
/// </remarks>
[Experimental("RXRAFT001")]
public static class LinearizabilityChecker
{
    /// <summary>The default limit of attempts: see <see cref="Check"/>.</summary>
    public const long DefaultMaxAttempts = 40_000_000;

    /// <summary>Searches for an order of the operations that explains a history.</summary>
    /// <param name="history">The recorded operations of the clients.</param>
    /// <param name="model">Defines the correct result of each operation in a given order.</param>
    /// <param name="maxAttempts">
    /// How often the search may try to place an operation before it gives up. The same history needs the same number of
    /// attempts on every computer.
    /// </param>
    public static LinearizabilityResult<TCommand, TResult> Check<TState, TCommand, TResult>(
        History<TCommand, TResult> history, ISequentialModel<TState, TCommand, TResult> model, long maxAttempts = DefaultMaxAttempts)
    {
        var orders   = new List<IReadOnlyList<Operation<TCommand, TResult>>>();
        var attempts = 0L;
        foreach (var part in PartitionOperations(history.Operations, model))
        {
            var search = new LinearizabilitySearch<TState, TCommand, TResult>(model, part, maxAttempts - attempts);
            var result = search.Run();
            attempts += search.Attempts;
            if (result is LinearizabilityResult<TCommand, TResult>.Undecided)
                return new LinearizabilityResult<TCommand, TResult>.Undecided(attempts);
            if (result is not LinearizabilityResult<TCommand, TResult>.Linearizable(var order)) return result;

            orders.Add(order);
        }

        return new LinearizabilityResult<TCommand, TResult>.Linearizable(MergeOrders(orders));
    }

    private static IEnumerable<Operation<TCommand, TResult>[]> PartitionOperations<TState, TCommand, TResult>(
        IReadOnlyList<Operation<TCommand, TResult>> operations, ISequentialModel<TState, TCommand, TResult> model)
    {
        var parts = operations.AsEnumerable().GroupBy(operation => model.GetPartitionKey(operation.Command)).ToList();
        return parts.Exists(part => part.Key is null) ? [[.. operations]] : parts.Select(part => part.ToArray());
    }

    /// <summary>Merges the orders of all parts into one valid order.</summary>
    /// <remarks>
    /// Each operation takes effect as soon as it, and all operations before it in its part, were invoked. That is before it
    /// returned, because the order of the part is valid. No two parts have an invocation in common.
    /// </remarks>
    private static IReadOnlyList<Operation<TCommand, TResult>> MergeOrders<TCommand, TResult>(
        List<IReadOnlyList<Operation<TCommand, TResult>>> orders) =>
        orders.SelectMany(GetLinearizationPoints).OrderBy(point => point.Index).Select(point => point.Operation).ToValueList();

    /// <summary>Returns for each operation the index of the event at which it takes effect.</summary>
    private static IEnumerable<(int Index, Operation<TCommand, TResult> Operation)> GetLinearizationPoints<TCommand, TResult>(
        IReadOnlyList<Operation<TCommand, TResult>> order)
    {
        var index = 0;
        foreach (var operation in order)
        {
            index = Math.Max(index, operation.InvocationIndex);
            yield return (index, operation);
        }
    }
}
