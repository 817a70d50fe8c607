using System.Reactive.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using RxRaft;

namespace Examples.Composing;

public sealed class IdempotencyExamples
{
    private readonly IObservable<Transfer> transfers = Observable.Range(1, 3).Select(amount => new Transfer("ada", "bob", amount));

    [Fact]
    public async Task Repeated_transfer_is_applied_once()
    {
        await using var app = CreateApplication();

        // begin-snippet: idempotency-example
        app.MapPost("/accounts/{name}/transfers", (string name, string to, int amount, IRaftClient<Accounts> ledger) =>
            ledger.ProposeAsync(new Transfer(name, to, amount))).RequireIdempotencyKey();
        // end-snippet

        await app.StartAsync();
        using var client = app.GetTestClient();
        client.DefaultRequestHeaders.Add("Idempotency-Key", $"{Guid.NewGuid()}");

        Assert.Equal(70, await TransferAsync("ada", "bob"));
        Assert.Equal(70, await TransferAsync("ada", "bob"));
        client.DefaultRequestHeaders.Remove("Idempotency-Key");
        client.DefaultRequestHeaders.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        Assert.Equal(0, await TransferAsync("bob", "ada"));

        async Task<int> TransferAsync(string from, string to)
        {
            using var response = await client.PostAsync($"/accounts/{from}/transfers?to={to}&amount=30", content: null);
            return await response.Content.ReadFromJsonAsync<int>();
        }
    }

    [Fact]
    public async Task Stream_of_transfers_is_applied()
    {
        await using var app = CreateApplication();
        await app.StartAsync();
        var ledger = app.Services.GetRequiredService<IRaftClient<Accounts>>();

        // begin-snippet: idempotency-in-order
        await ledger.ProposeInOrder(transfers).ForEachAsync(left => Console.WriteLine(left));       // one result each, in order
        // end-snippet

        Assert.Equal(6, await ledger.ReadAsync(Ledger.Balance.For("bob")));
    }

    [Fact]
    public async Task Named_stream_of_transfers_is_applied_once()
    {
        await using var app = CreateApplication();
        await app.StartAsync();
        var ledger = app.Services.GetRequiredService<IRaftClient<Accounts>>();

        // begin-snippet: idempotency-resumable
        var import = ledger.ProposeResumable("transfers-2030-01.csv", count => transfers.Skip((int)count));
        await import.Retry(3).ForEachAsync(left => Console.WriteLine(left));
        // end-snippet

        Assert.Equal(0, await import.Count());
        Assert.Equal(6, await ledger.ReadAsync(Ledger.Balance.For("bob")));
    }

    private static WebApplication CreateApplication()
    {
        var builder = WebApplication.CreateSlimBuilder(["--environment=Development"]);
        builder.WebHost.UseTestServer();
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Ledger());
        return builder.Build();
    }
}
