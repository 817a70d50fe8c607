using System.Collections.Immutable;

namespace RxRaft.Tests;

/// <summary>A state machine with JSON values, for the tests of the JSON serialization.</summary>
internal static class BankExample
{
    /// <summary>Returns the new balance.</summary>
    [RaftCommand("deposit")]
    public sealed record Deposit(string Account, long Amount) : ICommand<ImmutableDictionary<string, long>, long>
    {
        public (ImmutableDictionary<string, long>, long) Apply(ImmutableDictionary<string, long> accounts, ApplyContext context)
        {
            var balance = accounts.GetValueOrDefault(Account) + Amount;
            return (accounts.SetItem(Account, balance), balance);
        }
    }

    /// <summary>Keeps the balance of each account.</summary>
    public sealed class Bank : RaftStateMachine<ImmutableDictionary<string, long>>
    {
        public override ImmutableDictionary<string, long> InitialState => ImmutableDictionary<string, long>.Empty;
    }
}
