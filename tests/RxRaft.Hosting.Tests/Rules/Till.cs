using System.Collections.Immutable;

namespace RxRaft.Hosting.Rules;

/// <param name="Receipts">What each withdrawal has done, by its number.</param>
public sealed record Cash(decimal Balance, ImmutableDictionary<int, Receipt> Receipts);

public sealed record Receipt(bool IsPaid, decimal Gross);

/// <param name="Text">Is computed, and not stored.</param>
/// <param name="Labels">Has the order of a hash set.</param>
public sealed record Answer(Receipt Receipt, string Text, ImmutableList<string> Labels);

[RaftCommand("withdraw")]
public sealed record Withdraw(int Number, int Amount) : ICommand<Cash, Answer>
{
    public (Cash State, Answer Result) Apply(Cash state, ApplyContext context) => throw new NotSupportedException();
}

/// <summary>Each instance stands for a release.</summary>
/// <param name="limit">A larger withdrawal is refused.</param>
/// <param name="text">Changes only the result.</param>
/// <param name="isRefactored">The same rule, with another scale of its numbers and another order of its labels.</param>
public sealed class Till(int limit = 500, string text = "thanks", bool isRefactored = false)
    : RaftStateMachine<Cash>(commandTypes: [typeof(Withdraw)])
{
    public override Cash InitialState => new(1_000_000, ImmutableDictionary<int, Receipt>.Empty);

    public override (Cash State, TResult Result) Apply<TResult>(Cash state, ICommand<Cash, TResult> command, ApplyContext context)
    {
        var (number, amount) = (Withdraw)(object)command;
        var gross = isRefactored ? amount * 1.2m : amount * 120m / 100;
        var receipt = amount <= limit ? new Receipt(IsPaid: true, gross) : new Receipt(IsPaid: false, Gross: 0);
        var answer = new Answer(receipt, text, isRefactored ? ["shop", "cash"] : ["cash", "shop"]);
        return (new(state.Balance - receipt.Gross, state.Receipts.SetItem(number, receipt)), (TResult)(object)answer);
    }
}
