using System.Collections.Generic;
using System.Linq;
using static RxRaft.Testing.KeyValueCommand;
using KeyValueHistory = RxRaft.Testing.History<RxRaft.Testing.KeyValueCommand, LanguageExt.Option<string>>;
using KeyValueOperation = RxRaft.Testing.Operation<RxRaft.Testing.KeyValueCommand, LanguageExt.Option<string>>;
using KeyValueResult = RxRaft.Testing.LinearizabilityResult<RxRaft.Testing.KeyValueCommand, LanguageExt.Option<string>>;
using Returned = RxRaft.Testing.OperationOutcome<LanguageExt.Option<string>>.Returned;
using Store = LanguageExt.Map<LanguageExt.ClassInstances.OrdStringOrdinal, string, string>;

namespace RxRaft.Tests;

/// <summary>Compares the search with real executions of a store, and with a brute-force search.</summary>
public sealed class LinearizabilitySearchTests
{
    [Fact]
    public void History_of_a_real_execution_is_linearizable()
    {
        for (var seed = 1UL; seed <= 300; seed++)
        {
            var history = ExecuteStore(new SeededRandom(seed), clients: 6, operations: 60, keys: 2, lossOneIn: 12);
            var result = LinearizabilityChecker.Check(history, KeyValueModel.Instance);

            Assert.True(result is KeyValueResult.Linearizable, $"seed {seed}: {result}");
            AssertExplains(history, toSeq(((KeyValueResult.Linearizable)result).Order), $"seed {seed}");
        }
    }

    [Fact]
    public void Search_agrees_with_brute_force_on_histories_with_one_wrong_result()
    {
        var violations = 0;
        for (var seed = 1UL; seed <= 3_000; seed++)
        {
            var random = new SeededRandom(seed);
            var history = ReplaceOneResult(random, ExecuteStore(random, clients: 3, operations: 6, keys: 2, lossOneIn: 6));
            violations += CompareWithBruteForce(history, seed) ? 0 : 1;
        }

        Assert.InRange(violations, 1_000, 2_900);
    }

    [Fact]
    public void Search_agrees_with_brute_force_on_random_results()
    {
        var violations = 0;
        for (var seed = 1UL; seed <= 5_000; seed++)
            violations += CompareWithBruteForce(GenerateHistory(new SeededRandom(seed), clients: 4, operations: 6), seed) ? 0 : 1;

        Assert.InRange(violations, 1_000, 4_500);
    }

    [Fact]
    public void Two_thousand_operations_on_one_key_need_few_attempts()
    {
        var history = ExecuteStore(new SeededRandom(1), clients: 10, operations: 2_000, keys: 1, lossOneIn: 0);

        Assert.IsType<KeyValueResult.Linearizable>(LinearizabilityChecker.Check(history, KeyValueModel.Instance, maxAttempts: 100_000));
        Assert.IsType<KeyValueResult.NotLinearizable>(
            LinearizabilityChecker.Check(ReplaceOneResult(new SeededRandom(2), history), KeyValueModel.Instance, maxAttempts: 100_000));
    }

    [Fact]
    public void Only_lost_operations_whose_effect_was_read_need_attempts()
    {
        var history = CreateLostAppends(20);
        foreach (var result in new[] { "<17>", "<17><4>", "<17><4><12>" })
            history = history.AddInvocation(21, new Get("x"), TimeSpan.Zero).AddReturn(21, result, TimeSpan.Zero);

        Assert.IsType<KeyValueResult.Linearizable>(LinearizabilityChecker.Check(history, KeyValueModel.Instance, maxAttempts: 10_000));
    }

    [Fact]
    public void Several_lost_operations_can_take_effect_before_one_read()
    {
        var history = CreateLostAppends(20);
        history = history.AddInvocation(21, new Get("x"), TimeSpan.Zero).AddReturn(21, "<17><4><12>", TimeSpan.Zero);

        Assert.IsType<KeyValueResult.Linearizable>(LinearizabilityChecker.Check(history, KeyValueModel.Instance, maxAttempts: 100_000));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Violation_with_many_lost_operations_is_found_in_a_bounded_number_of_attempts()
    {
        var history = CreateLostAppends(9);
        history = history.AddInvocation(10, new Get("x"), TimeSpan.Zero).AddReturn(10, "<10>", TimeSpan.Zero);

        // Nine operations have 986,410 ordered selections. The search tries the read after each of them.
        Assert.IsType<KeyValueResult.NotLinearizable>(
            LinearizabilityChecker.Check(history, KeyValueModel.Instance, maxAttempts: 3_000_000));
    }

    [Fact]
    public void Few_lost_operations_among_two_thousand_need_few_attempts()
    {
        var history = ExecuteStore(new SeededRandom(3), clients: 10, operations: 2_000, keys: 10, lossOneIn: 50);

        Assert.Contains(history.Operations, operation => operation.Outcome is not Returned);
        Assert.IsType<KeyValueResult.Linearizable>(LinearizabilityChecker.Check(history, KeyValueModel.Instance, maxAttempts: 200_000));
    }

    /// <summary>Each client appends its number to x, and receives no result.</summary>
    private static KeyValueHistory CreateLostAppends(int clients) => Enumerable.Range(1, clients).Aggregate(
        KeyValueHistory.Empty, (history, client) => history.AddInvocation(client, new Append("x", $"<{client}>"), TimeSpan.Zero));

    /// <summary>Requires that the search, with and without partitions, has the same result as brute force, and returns it.</summary>
    private static bool CompareWithBruteForce(KeyValueHistory history, ulong seed)
    {
        var isLinearizable = IsLinearizable(toSeq(history.Operations), KeyValueModel.Instance.InitialState, Set<int>());
        var description = $"seed {seed}:\n{string.Join('\n', history.Events)}";

        var results = new[]
        {
            LinearizabilityChecker.Check(history, KeyValueModel.Instance), LinearizabilityChecker.Check(history, new UnpartitionedModel()),
        };
        foreach (var result in results)
        {
            Assert.True(result is KeyValueResult.Linearizable == isLinearizable, $"{description}\n{result}");
            if (result is KeyValueResult.Linearizable(var order)) AssertExplains(history, toSeq(order), description);
            if (result is KeyValueResult.NotLinearizable violation) AssertValidOrder(toSeq(violation.LongestPrefix), description);
        }

        return isLinearizable;
    }

    /// <summary>Tries every order of the operations that are not placed yet.</summary>
    private static bool IsLinearizable(Seq<KeyValueOperation> operations, Store state, Set<int> placed)
    {
        var remaining = operations.Where(operation => !placed.Contains(operation.Number)).ToList();
        if (remaining.TrueForAll(operation => operation.Outcome is not Returned)) return true;

        var firstReturn = remaining.Min(operation => operation.ReturnIndex);
        return remaining.Exists(operation =>
        {
            var (nextState, expected) = KeyValueModel.Instance.Apply(state, operation.Command);
            return operation.InvocationIndex < firstReturn
                && (operation.Outcome is not Returned(var actual, _) || actual == expected)
                && IsLinearizable(operations, nextState, placed.Add(operation.Number));
        });
    }

    /// <summary>Requires that the order is valid, and contains every operation with a result exactly once.</summary>
    private static void AssertExplains(KeyValueHistory history, Seq<KeyValueOperation> order, string description)
    {
        Assert.True(order.Distinct().Count() == order.Count, description);
        Assert.True(history.Operations.Where(operation => operation.Outcome is Returned).All(each => order.Contains(each)), description);
        AssertValidOrder(order, description);
    }

    /// <summary>Requires that no operation comes after one that was invoked after its return, and that all results are correct.</summary>
    private static void AssertValidOrder(Seq<KeyValueOperation> order, string description)
    {
        var (state, latestInvocation) = (KeyValueModel.Instance.InitialState, -1);
        foreach (var operation in order)
        {
            (state, var expected) = KeyValueModel.Instance.Apply(state, operation.Command);
            latestInvocation = Math.Max(latestInvocation, operation.InvocationIndex);
            Assert.True(operation.ReturnIndex > latestInvocation, description);
            Assert.True(operation.Outcome is not Returned(var actual, _) || actual == expected, description);
        }
    }

    /// <summary>Executes random commands of concurrent clients on a store. Some clients do not receive their result.</summary>
    private static KeyValueHistory ExecuteStore(SeededRandom random, int clients, int operations, int keys, int lossOneIn)
    {
        var (history, state) = (KeyValueHistory.Empty, KeyValueModel.Instance.InitialState);
        var invoked = new Dictionary<int, KeyValueCommand>();      // not applied yet
        var applied = new Dictionary<int, Option<string>>();       // not returned yet
        var lost    = new List<KeyValueCommand>();                 // not applied yet, and the client no longer waits
        while (operations > 0 || invoked.Count + applied.Count > 0)
        {
            var client = random.NextInt(clients);
            var isLost = lossOneIn > 0 && random.NextInt(2 * lossOneIn) == 0;
            if (lost.Count > 0 && random.NextInt(20) == 0)
            {
                state = KeyValueModel.Instance.Apply(state, lost[0]).State;
                lost.RemoveAt(0);
            }

            if (invoked.Remove(client, out var command))
            {
                if (isLost) lost.Add(command); else (state, applied[client]) = KeyValueModel.Instance.Apply(state, command);
                if (isLost) history = history.Lose(client);
            }
            else if (applied.Remove(client, out var result)) history = isLost ? history.Lose(client) : history.Return(client, result);
            else if (operations-- > 0) history = history.Invoke(client, invoked[client] = GenerateCommand(random, keys, values: 3));
        }

        return history;
    }

    /// <summary>Generates a history with random results.</summary>
    private static KeyValueHistory GenerateHistory(SeededRandom random, int clients, int operations)
    {
        var history = KeyValueHistory.Empty;
        var waiting = new SortedSet<int>();
        while (operations > 0 || waiting.Count > 0)
        {
            var client = random.NextInt(clients);
            if (waiting.Remove(client))
                history = random.NextInt(8) == 0 ? history.Lose(client) : history.Return(client, GenerateResult(random, values: 1));
            else if (operations-- > 0 && waiting.Add(client))
                history = history.Invoke(client, GenerateCommand(random, keys: 1, values: 1));
        }

        return history;
    }

    private static KeyValueHistory ReplaceOneResult(SeededRandom random, KeyValueHistory history)
    {
        var returns = history.Events.OfType<HistoryEvent<KeyValueCommand, Option<string>>.Returned>().ToList();
        if (returns.Count == 0) return history;

        var replaced = returns[random.NextInt(returns.Count)];
        var result   = replaced.Result;
        while (result == replaced.Result) result = GenerateResult(random, values: 3);
        return history.Events.Fold(KeyValueHistory.Empty, (mutated, currentEvent) =>
            mutated.Add(ReferenceEquals(currentEvent, replaced) ? replaced with { Result = result } : currentEvent));
    }

    private static KeyValueCommand GenerateCommand(SeededRandom random, int keys, int values)
    {
        var key = $"k{random.NextInt(keys)}";
        var value = $"{random.NextInt(values)}";
        return random.NextInt(8) switch
        {
            0 => new Put(key, value),
            1 => new Append(key, value),
            2 => new CompareAndSet(key, GenerateResult(random, values), value),
            3 => new Delete(key),
            _ => new Get(key),
        };
    }

    private static Option<string> GenerateResult(SeededRandom random, int values) =>
        random.NextInt(values + 1) == 0 ? None : Some($"{random.NextInt(values)}");

    /// <summary>The same store without partitions, and with a hash code that is the same for all states.</summary>
    private sealed class UnpartitionedModel : ISequentialModel<Store, KeyValueCommand, Option<string>>, IEqualityComparer<Store>
    {
        public IEqualityComparer<Store> StateComparer => this;

        public bool Equals(Store x, Store y) => x == y;

        public int GetHashCode(Store obj) => 0;

        public Store InitialState => KeyValueModel.Instance.InitialState;

        public (Store State, Option<string> Result) Apply(Store state, KeyValueCommand command) =>
            KeyValueModel.Instance.Apply(state, command);
    }
}
