using System.Collections.Immutable;
using RxRaft;

namespace Examples.Reservations;

// begin-snippet: timers-example
public sealed record Reservation(TimeSpan Until, Guid Id, string Account, int Amount) : IComparable<Reservation>
{
    public int CompareTo(Reservation? other) => (Until, Id).CompareTo((other!.Until, other.Id));
}

public sealed record Accounts(ImmutableDictionary<string, int> Balances, ImmutableSortedSet<Reservation> Reservations)
{
    public ImmutableDictionary<string, int> Credit(string account, int amount) => Balances.SetItem(account, Balances[account] + amount);
}

[RaftCommand("reserve")]        // returns null if it refuses
public sealed record Reserve(string Account, int Amount) : ICommand<Accounts, Reservation?>
{
    public (Accounts, Reservation?) Apply(Accounts accounts, ApplyContext context)
    {
        if (Amount <= 0 || accounts.Balances.GetValueOrDefault(Account) < Amount) return (accounts, null);

        var reservation = new Reservation(context.ElapsedTime + TimeSpan.FromMinutes(15), context.NewId(), Account, Amount);
        return (new(accounts.Credit(Account, -Amount), accounts.Reservations.Add(reservation)), reservation);
    }
}

[RaftCommand("expire")]
public sealed record Expire(Reservation Reservation) : ICommand<Accounts, bool>
{
    public (Accounts, bool) Apply(Accounts accounts, ApplyContext context) =>
        (new(accounts.Credit(Reservation.Account, Reservation.Amount), accounts.Reservations.Remove(Reservation)), true);
}

public sealed class Ledger : RaftStateMachine<Accounts>
{
    public override Accounts InitialState => new(ImmutableDictionary<string, int>.Empty.Add("ada", 100).Add("bob", 0), []);

    public override RaftTimer<Accounts>? GetNextTimer(Accounts accounts) =>
        accounts.Reservations.Min is { } first ? At(first.Until, new Expire(first)) : null;
}
// end-snippet
