using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using RxRaft;

namespace Examples.Refusals;

public sealed class LedgerApiExample
{
    [Fact]
    public async Task Refusals_become_status_codes_and_a_repeated_request_is_applied_once()
    {
        var builder = WebApplication.CreateSlimBuilder(["--environment=Development"]);
        builder.WebHost.UseTestServer();

        // begin-snippet: hosting-http-api
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Ledger());
        var app = builder.Build();
        app.UseRaftProblems();

        app.MapGet("/accounts/{name}", async (string name, IRaftClient<Accounts> ledger) =>
            await ledger.ReadAsync(Ledger.Balance.For(name)) is { } balance ? Results.Ok(balance) : Results.NotFound());

        app.MapPost("/accounts/{name}/transfers", async (
            string name, string to, int amount, [FromHeader(Name = "Idempotency-Key")] Guid requestId, IRaftClient<Accounts> ledger) =>
            await ledger.ProposeAsync(new Transfer(name, to, amount), idempotencyKey: $"{name}/{requestId}") switch
            {
                { Refusal: null, Left: var left } => Results.Ok(left),
                { Refusal: Refusal.UnknownAccount } => Results.NotFound(),
                { Refusal: var refusal } => Results.Problem($"{refusal}", statusCode: 422),
            });
        // end-snippet

        await using var running = app;
        await app.StartAsync();
        using var client = app.GetTestClient();
        var repeated = Guid.NewGuid();

        Assert.Equal(200, await TransferAsync("ada", repeated));
        Assert.Equal(200, await TransferAsync("ada", repeated));
        Assert.Equal(422, await TransferAsync("ada", Guid.NewGuid()));
        Assert.Equal(404, await TransferAsync("eve", Guid.NewGuid()));
        Assert.Equal("40", await client.GetStringAsync("/accounts/ada"));

        async Task<int> TransferAsync(string name, Guid key)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/accounts/{name}/transfers?to=bob&amount=60");
            request.Headers.Add("Idempotency-Key", $"{key}");
            using var response = await client.SendAsync(request);
            return (int)response.StatusCode;
        }
    }
}
