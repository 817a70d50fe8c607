namespace RxRaft.Hosting.Records;

public sealed record Customer(string Address, string Note)
{
    public static readonly TableIndex<Customer, string> ByNote = new(customer => customer.Note);
}

public sealed record Customers(Table<string, Customer> ByAddress);

[RaftCommand("register")]
public sealed record Register(string Address, string Note = "") : ICommand<Customers, Customer>
{
    public const string Refused = "refused";

    public (Customers, Customer) Apply(Customers customers, ApplyContext context) => Note == Refused
        ? throw new InvalidOperationException($"{Address} is not welcome")
        : (new(customers.ByAddress.SetItem(Address, new(Address, Note))), new Customer(Address, Note));
}

[RaftCommand("forget")]
public sealed record Forget(string Address) : ICommand<Customers, bool>
{
    public (Customers, bool) Apply(Customers customers, ApplyContext context) => (new(customers.ByAddress.Remove(Address)), true);
}

/// <summary>Has an address in its keys, rows, commands, results and exceptions.</summary>
public sealed class CustomerBook : RaftStateMachine<Customers>
{
    public override Customers InitialState => new(ByAddress: []);
}
