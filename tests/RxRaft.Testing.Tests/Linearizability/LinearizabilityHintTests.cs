using System.Linq;
using SumResult = RxRaft.Testing.LinearizabilityResult<int, int>;

namespace RxRaft.Tests;

/// <summary>Twenty clients add different powers of two to a sum and get no answer. Then one client reads the sum.</summary>
public sealed class LinearizabilityHintTests
{
    private const int MaxAttempts = 20_000;

    /// <summary>The sums if every second addition takes effect.</summary>
    private static readonly int[] Sums = [0x2, 0xA, 0x2A, 0xAA, 0x2AA, 0xAAA, 0x2AAA, 0xAAAA, 0x2AAAA, 0xAAAAA];

    [Fact]
    public void Computed_results_decide_a_history_with_many_unknown_outcomes()
    {
        var history = CreateHistory(readSum: Sums[^1]);

        Assert.IsType<SumResult.Undecided>(LinearizabilityChecker.Check(history, new SumModel(), MaxAttempts));
        Assert.IsType<SumResult.Linearizable>(LinearizabilityChecker.CheckWithHint(history, new SumModel(), Sums, MaxAttempts));
    }

    [Fact]
    public void Computed_result_that_no_order_explains_is_not_accepted()
    {
        const int ImpossibleSum = 1 << 20;

        var result = LinearizabilityChecker.CheckWithHint(
            CreateHistory(ImpossibleSum), new SumModel(), [.. Sums, ImpossibleSum], MaxAttempts);

        Assert.IsType<SumResult.Undecided>(result);
    }

    [Fact]
    public void Incomplete_hint_does_not_make_a_correct_history_a_violation() => Assert.IsType<SumResult.Undecided>(
        LinearizabilityChecker.CheckWithHint(CreateHistory(readSum: Sums[^1]), new SumModel(), computedResults: [], MaxAttempts));

    private static History<int, int> CreateHistory(int readSum)
    {
        const int Reader = 20;
        var additions = Enumerable.Range(0, 20).Aggregate(History<int, int>.Empty, (history, client) =>
            history.AddInvocation(client, 1 << client, TimeSpan.Zero).AddUnknownOutcome(client, TimeSpan.Zero));
        return additions.AddInvocation(Reader, 0, TimeSpan.Zero).AddReturn(Reader, readSum, TimeSpan.Zero);
    }

    private sealed class SumModel : ISequentialModel<int, int, int>
    {
        public int InitialState => 0;

        public (int State, int Result) Apply(int state, int command) => (state + command, state + command);
    }
}
