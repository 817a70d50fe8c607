using System.Collections.Immutable;

namespace RxRaft.Tests;

/// <summary>A state machine with JSON values, for the tests of the JSON serialization.</summary>
internal static class BankExample
{
    public sealed record Deposit(string Account, long Amount);

    /// <summary>Keeps the balance of each account. The result of a deposit is the new balance.</summary>
    public sealed class Bank : JsonStateMachine<ImmutableDictionary<string, long>, Deposit, long>
    {
        public override ImmutableDictionary<string, long> InitialState => ImmutableDictionary<string, long>.Empty;

        public override (ImmutableDictionary<string, long> State, long Result) Apply(
            ImmutableDictionary<string, long> accounts, Deposit deposit, ApplyContext context)
        {
            var balance = accounts.GetValueOrDefault(deposit.Account) + deposit.Amount;
            return (accounts.SetItem(deposit.Account, balance), balance);
        }
    }
}
