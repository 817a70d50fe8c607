using System.Collections.Immutable;
using RxRaft;
using RxRaft.Hosting;

namespace Examples.Receipts;

// begin-snippet: outbox-example
public sealed record Receipt(string From, string To, int Amount);

public sealed record Accounts(ImmutableDictionary<string, int> Balances, Outbox<Receipt> Receipts);

[RaftCommand("transfer")]
public sealed record Transfer(string From, string To, int Amount) : ICommand<Accounts, int>
{
    public (Accounts, int) Apply(Accounts accounts, ApplyContext context)
    {
        var balances = accounts.Balances.SetItem(From, accounts.Balances[From] - Amount);
        balances = balances.SetItem(To, balances.GetValueOrDefault(To) + Amount);
        var receipts = accounts.Receipts.Add(new(From, To, Amount), context, group: From, receiver: "receipt-service");
        return (new(balances, receipts), balances[From]);
    }
}

[RaftCommand("mark-sent")]
public sealed record MarkSent(string Key) : ICommand<Accounts, bool>
{
    public (Accounts, bool) Apply(Accounts accounts, ApplyContext context) =>
        (accounts with { Receipts = accounts.Receipts.Remove(Key) }, true);
}

public sealed class Ledger : RaftStateMachine<Accounts>
{
    public override Accounts InitialState =>
        new(ImmutableDictionary<string, int>.Empty.Add("ada", 100).Add("bob", 0), new Outbox<Receipt>("receipts"));
}

public sealed class ReceiptSender(IHttpClientFactory clients) : IOutboxHandler<Receipt>
{
    public async Task HandleAsync(OutboxItem<Receipt> item, WorkContext context, CancellationToken cancellationToken)
    {
        using var http = clients.CreateClient("receipts");
        http.DefaultRequestHeaders.Add("Idempotency-Key", item.Key);
        using var response = await http.PostAsJsonAsync("https://example.org/receipts", item.Value, cancellationToken);
        response.EnsureSuccessStatusCode();
    }
}
// end-snippet
