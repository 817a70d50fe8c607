using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>
/// Searches a valid order of operations, depth first: places a candidate, continues with the next, and backtracks when no
/// candidate fits.
/// </summary>
/// <remarks>
/// <para>Wing and Gong (1993): the candidates are the operations that were invoked before the first return of an operation
/// that is not placed yet.</para>
/// <para>Lowe (2017): the search does not continue from a set of placed operations and a state that it has visited
/// before.</para>
/// <para>Besides, an answered operation that fits and does not change the state is placed without trying others instead.
/// That is right for a read, but a write may be needed later, where it does change the state. So a second search without this
/// shortcut checks a negative result. The result stands if that search takes too long.</para>
/// <para>An unanswered operation (its client received no result) is placed only if it changes the state, and only after the
/// answered candidates were tried. Mostly, few of them took effect. Therefore the first searches allow only one unanswered
/// operation in a row, then two, and so on. Together they use at most half of the attempts.</para>
/// </remarks>
internal sealed class LinearizabilitySearch<TState, TCommand, TResult>
{
    private const int NoOperation = -1;
    private const int MaxUnansweredRun = 8;                         // in a row; after that there is no limit
    private const int MinAttemptsWithoutShortcut = 100_000;

    private readonly ISequentialModel<TState, TCommand, TResult> model;
    private readonly Operation<TCommand, TResult>[] operations;     // answered ones first, then by invocation
    private readonly int answeredCount;
    private readonly long maxAttempts;
    private readonly DancingLinks remainingByInvocation;            // answered operations that are not placed yet
    private readonly DancingLinks remainingByReturn;                // the same operations in the order of their returns
    private readonly DancingLinks remainingUnanswered;              // unanswered operations that are not placed yet
    private readonly OperationSet placedOperations;
    private readonly System.Collections.Generic.HashSet<SearchState> visitedStates;
    private readonly Stack<PlacedOperation> path = new();

    private TState state;
    private int consecutiveUnanswered;                              // unanswered operations at the end of the path
    private int maxConsecutiveUnanswered;
    private bool wasRestricted;                                     // whether this limit has excluded a candidate
    private bool usesShortcut = true;
    private int placedAnsweredCount;
    private int longestPrefixLength = NoOperation;                  // the most answered operations at a dead end
    private LinearizabilityResult<TCommand, TResult>.NotLinearizable? longestPrefixFailure;

    public LinearizabilitySearch(
        ISequentialModel<TState, TCommand, TResult> model, IReadOnlyCollection<Operation<TCommand, TResult>> part, long maxAttempts)
    {
        (this.model, this.maxAttempts, state) = (model, maxAttempts, model.InitialState);
        operations    = [.. part.OrderBy(operation => operation.Outcome is OperationOutcome<TResult>.Unknown)];
        answeredCount = operations.Count(operation => operation.Outcome is OperationOutcome<TResult>.Returned);

        var answered          = Enumerable.Range(0, answeredCount);
        var unansweredCount   = operations.Length - answeredCount;
        remainingByInvocation = new(operations.Length, answered);
        remainingByReturn     = new(operations.Length, answered.OrderBy(number => operations[number].ReturnIndex));
        remainingUnanswered   = new(operations.Length, Enumerable.Range(answeredCount, unansweredCount));
        placedOperations      = new(answeredCount, unansweredCount);
        visitedStates         = new(new SearchStateComparer(model.StateComparer));
    }

    /// <summary>How often the search has tried to place an operation.</summary>
    public long Attempts { get; private set; }

    public LinearizabilityResult<TCommand, TResult> Run()
    {
        var result = RunWithGrowingLimits(maxAttempts);
        if (result is not LinearizabilityResult<TCommand, TResult>.NotLinearizable) return result;

        usesShortcut = false;
        var checkedResult = RunWithGrowingLimits(Math.Min(maxAttempts, 3 * Attempts + MinAttemptsWithoutShortcut));
        return checkedResult is LinearizabilityResult<TCommand, TResult>.Linearizable ? checkedResult : result;
    }

    private LinearizabilityResult<TCommand, TResult> RunWithGrowingLimits(long limit)
    {
        for (var maximum = 1; maximum <= MaxUnansweredRun && answeredCount < operations.Length; maximum++)
        {
            var result = Run(maximum, Attempts + (limit / 2 - Attempts) / 4);
            if (IsConclusive(result)) return result;
        }

        return Run(int.MaxValue, limit);
    }

    /// <summary>Returns whether a search with fewer restrictions would have the same result.</summary>
    private bool IsConclusive(LinearizabilityResult<TCommand, TResult> result) =>
        result is LinearizabilityResult<TCommand, TResult>.Linearizable
        || (result is LinearizabilityResult<TCommand, TResult>.NotLinearizable && !wasRestricted);

    private LinearizabilityResult<TCommand, TResult> Run(int maxUnansweredRun, long limit)
    {
        while (TryBacktrack(out _)) { }
        visitedStates.Clear();
        (maxConsecutiveUnanswered, wasRestricted) = (maxUnansweredRun, false);
        (longestPrefixLength, longestPrefixFailure) = (NoOperation, null);
        var candidate = GetFirstCandidate();
        while (!remainingByReturn.IsEmpty)
        {
            if (candidate != NoOperation)
            {
                if (Attempts >= limit) return new LinearizabilityResult<TCommand, TResult>.Undecided(Attempts);

                Attempts++;
                candidate = TryPlace(candidate) ? GetFirstCandidate() : GetNextCandidate(candidate);
                continue;
            }

            RecordLongestPrefix();
            if (!TryBacktrack(out var removed)) return longestPrefixFailure!;

            candidate = GetNextCandidate(removed);
        }

        return new LinearizabilityResult<TCommand, TResult>.Linearizable(GetCurrentOrder());
    }

    private int GetFirstCandidate() =>
        ToCandidate(remainingByInvocation.First) is var first and not NoOperation
            ? first
            : ToUnansweredCandidate(remainingUnanswered.First);

    private int GetNextCandidate(int number) =>
        number >= answeredCount ? ToUnansweredCandidate(remainingUnanswered.GetNext(number))
        : ToCandidate(remainingByInvocation.GetNext(number)) is var next and not NoOperation ? next
        : ToUnansweredCandidate(remainingUnanswered.First);

    /// <summary>Returns an unanswered operation if it may come next and the limit in a row allows it.</summary>
    private int ToUnansweredCandidate(int number)
    {
        if (ToCandidate(number) == NoOperation || consecutiveUnanswered < maxConsecutiveUnanswered) return ToCandidate(number);

        wasRestricted = true;
        return NoOperation;
    }

    /// <summary>Returns an operation if it was invoked before the first return of the remaining ones.</summary>
    private int ToCandidate(int number) =>
        number != DancingLinks.End && !remainingByReturn.IsEmpty
        && operations[number].InvocationIndex < operations[remainingByReturn.First].ReturnIndex
            ? number
            : NoOperation;

    private bool TryPlace(int number)
    {
        var operation = operations[number];
        var isUnanswered = number >= answeredCount;
        var (nextState, result) = model.Apply(state, operation.Command);
        if (operation.Outcome is OperationOutcome<TResult>.Returned(var actualResult, _)
            && !ValueComparer<TResult>.Default.Equals(result, actualResult))
            return false;

        var isStateUnchanged = model.StateComparer.Equals(nextState, state);
        if (isUnanswered && isStateUnchanged) return false;

        // If the unanswered operation before this one has no effect on the new state, an order without it is enough.
        if (isUnanswered && consecutiveUnanswered > 0
            && model.StateComparer.Equals(model.Apply(path.Peek().StateBefore, operation.Command).State, nextState))
            return false;

        placedOperations.Toggle(number);
        if (!visitedStates.Add(new(placedOperations.ToCompactKey(), nextState)))
        {
            placedOperations.Toggle(number);
            return false;
        }

        path.Push(new(number, state, HasAlternatives: !(usesShortcut && isStateUnchanged), consecutiveUnanswered));
        state = nextState;
        consecutiveUnanswered = isUnanswered ? consecutiveUnanswered + 1 : 0;
        if (isUnanswered) remainingUnanswered.Remove(number);
        else
        {
            placedAnsweredCount++;
            remainingByInvocation.Remove(number);
            remainingByReturn.Remove(number);
        }

        return true;
    }

    /// <summary>Removes operations from the end of the path, up to one that another operation can replace.</summary>
    private bool TryBacktrack(out int removed)
    {
        while (path.TryPop(out var last))
        {
            (removed, state, consecutiveUnanswered) = (last.Number, last.StateBefore, last.ConsecutiveUnansweredBefore);
            placedOperations.Toggle(removed);
            if (removed >= answeredCount) remainingUnanswered.Restore(removed);
            else
            {
                placedAnsweredCount--;
                remainingByReturn.Restore(removed);
                remainingByInvocation.Restore(removed);
            }

            if (last.HasAlternatives) return true;
        }

        removed = NoOperation;
        return false;
    }

    private IReadOnlyList<Operation<TCommand, TResult>> GetCurrentOrder() =>
        path.Reverse().Select(placed => operations[placed.Number]).ToValueList();

    private void RecordLongestPrefix()
    {
        if (placedAnsweredCount <= longestPrefixLength) return;

        longestPrefixLength = placedAnsweredCount;
        var blocked = new List<Operation<TCommand, TResult>>();
        for (var number = remainingByInvocation.First;
             ToCandidate(number) != NoOperation;
             number = remainingByInvocation.GetNext(number))
            blocked.Add(operations[number]);

        var firstReturned = operations[remainingByReturn.First];
        longestPrefixFailure = new(
            GetCurrentOrder(), blocked.ToValueList(),
            $"Then the state is {state}, and no operation can come next "
            + $"before {firstReturned.Command} of client {firstReturned.Client} returned:"
            + string.Concat(blocked.Select(operation =>
                $"\n  {operation}: here the result would be {model.Apply(state, operation.Command).Result}")));
    }

    /// <summary>An operation on the path, with the values to restore when it is removed.</summary>
    /// <param name="Number">The number of the operation.</param>
    /// <param name="StateBefore">The state before the operation.</param>
    /// <param name="HasAlternatives">Whether other operations must be tried in its place.</param>
    /// <param name="ConsecutiveUnansweredBefore">The number of unanswered operations directly before it.</param>
    private readonly record struct PlacedOperation(
        int Number, TState StateBefore, bool HasAlternatives, int ConsecutiveUnansweredBefore);

    /// <summary>The placed operations and the state after them.</summary>
    private readonly record struct SearchState(ulong[] PlacedOperations, TState State);

    private sealed class SearchStateComparer(IEqualityComparer<TState> stateComparer) : IEqualityComparer<SearchState>
    {
        public bool Equals(SearchState a, SearchState b) =>
            a.PlacedOperations.AsSpan().SequenceEqual(b.PlacedOperations) && stateComparer.Equals(a.State, b.State);

        public int GetHashCode(SearchState searchState)
        {
            var hash = new HashCode();
            foreach (var word in searchState.PlacedOperations) hash.Add(word);
            hash.Add(searchState.State is { } value ? stateComparer.GetHashCode(value) : 0);
            return hash.ToHashCode();
        }
    }
}
