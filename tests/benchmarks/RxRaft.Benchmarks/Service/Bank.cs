using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Benchmarks;

internal sealed record Deposit(string Account, long Amount)
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 1_000).Select(number => $"account-{number}")];

    /// <summary>Returns one of a thousand accounts.</summary>
    public static string DrawAccount() => Names[Random.Shared.Next(Names.Length)];

    /// <summary>Returns a deposit of 1 to one of these accounts.</summary>
    public static Deposit Draw() => new(DrawAccount(), 1);
}

/// <summary>The state machine of the guides' examples.</summary>
internal sealed class Bank : JsonStateMachine<ImmutableDictionary<string, long>, Deposit, long>
{
    public override ImmutableDictionary<string, long> InitialState => ImmutableDictionary<string, long>.Empty;

    public override (ImmutableDictionary<string, long> State, long Result) Apply(
        ImmutableDictionary<string, long> accounts, Deposit deposit, ApplyContext context)
    {
        var balance = accounts.GetValueOrDefault(deposit.Account) + deposit.Amount;
        return (accounts.SetItem(deposit.Account, balance), balance);
    }
}

internal static class BankQueries
{
    public const string BonusAccount = "bonus";

    public static readonly RaftQuery<ImmutableDictionary<string, long>, string, long> Balance =
        new("balance", (accounts, name) => accounts.GetValueOrDefault(name));

    public static readonly RaftQuery<ImmutableDictionary<string, long>, string, long> KeyedBalance =
        new RaftQuery<ImmutableDictionary<string, long>, string, long>("keyed", (accounts, name) => accounts.GetValueOrDefault(name))
            .ChangedBy((Deposit deposit) => [deposit.Account]);

    /// <summary>Adds <see cref="BonusAccount"/> to each balance, so that one deposit can change all results.</summary>
    public static readonly RaftQuery<ImmutableDictionary<string, long>, string, long> BalanceWithBonus =
        new RaftQuery<ImmutableDictionary<string, long>, string, long>(
                "with-bonus", (accounts, name) => accounts.GetValueOrDefault(name) + accounts.GetValueOrDefault(BonusAccount))
            .ChangedBy((Deposit deposit) => [deposit.Account])
            .ChangedBy((Deposit deposit) => [deposit.Account], keyOf: _ => BonusAccount);

    public static readonly RaftQuery[] All = [Balance, KeyedBalance, BalanceWithBonus];
}
