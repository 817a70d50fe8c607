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

/// <summary>The state machine of the README.</summary>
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
    public static readonly RaftQuery<ImmutableDictionary<string, long>, string, long> Balance =
        new("balance", (accounts, name) => accounts.GetValueOrDefault(name));
}
