using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>The result of a <see cref="LinearizabilityChecker"/>.</summary>
[Experimental("RXRAFT001")]
public closed record LinearizabilityResult<TCommand, TResult>
{
    /// <summary>The history is linearizable.</summary>
    /// <param name="Order">
    /// An order that explains the history. It has all operations with a result. Operations with an unknown outcome are in it
    /// only if they must have taken effect.
    /// </param>
    public sealed record Linearizable(IReadOnlyList<Operation<TCommand, TResult>> Order) : LinearizabilityResult<TCommand, TResult>
    {
        /// <inheritdoc/>
        public override string ToString() => $"Linearizable, in this order:{FormatOperations(Order)}";
    }

    /// <summary>The history is not linearizable: no order explains it.</summary>
    /// <param name="LongestPrefix">
    /// The start of an order that explains as many operations as possible. It has only operations with the partition key that failed.
    /// </param>
    /// <param name="BlockedOperations">The operations of which one must come next, but none can.</param>
    /// <param name="Explanation">The state after the prefix, and the result that each blocked operation would have there.</param>
    public sealed record NotLinearizable(
        IReadOnlyList<Operation<TCommand, TResult>> LongestPrefix, IReadOnlyList<Operation<TCommand, TResult>> BlockedOperations,
        string Explanation)
        : LinearizabilityResult<TCommand, TResult>
    {
        /// <inheritdoc/>
        public override string ToString() =>
            $"Not linearizable. The longest valid order is:{FormatOperations(LongestPrefix)}\n{Explanation}";
    }

    /// <summary>The search reached its limit without a result.</summary>
    /// <param name="Attempts">How often it tried to place an operation.</param>
    public sealed record Undecided(long Attempts) : LinearizabilityResult<TCommand, TResult>
    {
        /// <inheritdoc/>
        public override string ToString() => FormattableString.Invariant($"Undecided after {Attempts} attempts");
    }

    private static string FormatOperations(IReadOnlyList<Operation<TCommand, TResult>> operations) =>
        operations.Count == 0 ? " none" : string.Concat(operations.Select(operation => $"\n  {operation}"));
}
