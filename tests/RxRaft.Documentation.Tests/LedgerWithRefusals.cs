using System.Collections.Immutable;
using RxRaft;

namespace Examples.Refusals;

// begin-snippet: state-machines-example
public sealed record Accounts(ImmutableDictionary<string, int> Balances);

public enum Refusal { InvalidAmount, UnknownAccount, InsufficientFunds }

public sealed record TransferResult(int Left = 0, Refusal? Refusal = null);

[RaftCommand("transfer")]
public sealed record Transfer(string From, string To, int Amount) : ICommand<Accounts, TransferResult>
{
    public (Accounts, TransferResult) Apply(Accounts accounts, ApplyContext context)
    {
        var balances = accounts.Balances;
        if (Amount <= 0) return (accounts, new(Refusal: Refusal.InvalidAmount));
        if (!balances.TryGetValue(From, out var available) || !balances.ContainsKey(To))
            return (accounts, new(Refusal: Refusal.UnknownAccount));
        if (available < Amount) return (accounts, new(Refusal: Refusal.InsufficientFunds));

        balances = balances.SetItem(From, available - Amount);
        balances = balances.SetItem(To, balances[To] + Amount);
        return (new(balances), new(Left: balances[From]));
    }
}

public sealed class Ledger : RaftStateMachine<Accounts>
{
    public static readonly RaftQuery<Accounts, string, int?> Balance =
        new("balance", (accounts, name) => accounts.Balances.TryGetValue(name, out var balance) ? balance : null);

    public override Accounts InitialState => new(ImmutableDictionary<string, int>.Empty.Add("ada", 100).Add("bob", 0));
}
// end-snippet
