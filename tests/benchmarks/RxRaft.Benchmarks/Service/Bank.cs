using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Benchmarks;

internal sealed record Accounts(ImmutableDictionary<string, long> Balances);

[RaftCommand("deposit")]
internal sealed record Deposit(string Account, long Amount) : ICommand<Accounts, long>
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 1_000).Select(number => $"account-{number}")];

    /// <summary>Returns one of a thousand accounts.</summary>
    public static string DrawAccount() => Names[Random.Shared.Next(Names.Length)];

    /// <summary>Returns a deposit of 1 to one of these accounts.</summary>
    public static Deposit Draw() => new(DrawAccount(), 1);

    public (Accounts State, long Result) Apply(Accounts state, ApplyContext context)
    {
        var balance = state.Balances.GetValueOrDefault(Account) + Amount;
        return (new(state.Balances.SetItem(Account, balance)), balance);
    }
}

/// <summary>A bank, written as in the README.</summary>
internal sealed class Bank : RaftStateMachine<Accounts>
{
    public const string BonusAccount = "bonus";

    public static readonly RaftQuery<Accounts, string, long> Balance = new("balance", GetBalance);

    public static readonly RaftQuery<Accounts, string, long> KeyedBalance =
        new RaftQuery<Accounts, string, long>("keyed", GetBalance).ChangedBy((Deposit deposit) => [deposit.Account]);

    /// <summary>Adds <see cref="BonusAccount"/> to each balance, so that one deposit can change all results.</summary>
    public static readonly RaftQuery<Accounts, string, long> BalanceWithBonus =
        new RaftQuery<Accounts, string, long>("with-bonus", (state, name) => GetBalance(state, name) + GetBalance(state, BonusAccount))
            .ChangedBy((Deposit deposit) => [deposit.Account])
            .ChangedBy((Deposit deposit) => [deposit.Account], keyOf: _ => BonusAccount);

    /// <summary>Another value makes another build of the same rules.</summary>
    public int Release { get; init; }

    public override Accounts InitialState => new(ImmutableDictionary<string, long>.Empty);

    private static long GetBalance(Accounts state, string name) => state.Balances.GetValueOrDefault(name);
}
