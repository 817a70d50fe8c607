using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using RxRaft;

namespace Examples.Refusals;

public sealed class RefusalExample
{
    [Fact]
    public async Task Refused_transfer_changes_nothing_and_tells_its_reason()
    {
        var builder = WebApplication.CreateSlimBuilder(["--environment=Development"]);
        builder.WebHost.UseTestServer();
        // begin-snippet: state-machines-http
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Ledger());
        builder.Services.ConfigureHttpJsonOptions(json =>       // otherwise a missing member of a request is null
        {
            json.SerializerOptions.RespectRequiredConstructorParameters = true;
            json.SerializerOptions.RespectNullableAnnotations = true;
        });
        var app = builder.Build();
        app.UseRaftProblems();                                  // answers 503 when the cluster is unavailable

        app.MapPost("/transfers", async (Transfer transfer, IRaftClient<Accounts> ledger) =>
        {
            var result = await ledger.ProposeAsync(transfer);
            return result.Refusal is null ? Results.Ok(result.Left) : Results.Problem($"{result.Refusal}", statusCode: 422);
        });
        app.MapGet("/accounts/{name}", async (string name, IRaftClient<Accounts> ledger) =>
            await ledger.ReadAsync(Ledger.Balance.For(name)) is { } balance ? Results.Ok(balance) : Results.NotFound());
        // end-snippet
        await using var running = app;
        await app.StartAsync();
        using var client = app.GetTestClient();

        Assert.Equal((200, "70"), await PostAsync(new Transfer("ada", "bob", 30)));
        Assert.Equal((422, "InsufficientFunds"), await PostAsync(new Transfer("ada", "bob", 71)));
        Assert.Equal((422, "UnknownAccount"), await PostAsync(new Transfer("ada", "eve", 1)));
        Assert.Equal((422, "InvalidAmount"), await PostAsync(new Transfer("ada", "bob", -1)));
        Assert.Equal(400, (await PostAsync(new { From = "ada", Amount = 1 })).Status);
        Assert.Equal("30", await client.GetStringAsync("/accounts/bob"));
        using var unknown = await client.GetAsync("/accounts/eve");
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);

        async Task<(int Status, string? Text)> PostAsync(object body)
        {
            using var response = await client.PostAsJsonAsync("/transfers", body);
            var text = response.StatusCode == HttpStatusCode.UnprocessableEntity
                ? (await response.Content.ReadFromJsonAsync<ProblemDetails>())!.Detail
                : await response.Content.ReadAsStringAsync();
            return ((int)response.StatusCode, text);
        }
    }
}
