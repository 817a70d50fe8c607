using System.Net.Http.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using RxRaft;

namespace Examples;

public sealed class WarehouseExample
{
    [Fact]
    public async Task Repeated_shipment_is_applied_once_and_stock_never_becomes_negative()
    {
        var builder = WebApplication.CreateSlimBuilder(["--environment=Development"]);
        builder.WebHost.UseTestServer();
        // example
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), new Warehouse());
        var app = builder.Build();
        app.UseRaftProblems();

        app.MapPost("/deliveries", (Receive delivery, IRaftClient<Stock, StockCommand, StockResult> warehouse) =>
            warehouse.ProposeAsync(delivery));
        app.MapGet("/stock/{product}", (string product, IRaftClient<Stock, StockCommand, StockResult> warehouse) =>
            warehouse.ReadAsync(Warehouse.InStock, product));
        // end
        // example
        app.MapPost("/customers/{customer:int}/shipments", (
            int customer,
            Ship shipment,
            [FromHeader(Name = "Idempotency-Key")] Guid requestId,
            IRaftClient<Stock, StockCommand, StockResult> warehouse) =>
            warehouse.ProposeAsync(shipment, idempotencyKey: $"{customer}/{requestId}"));
        // end
        await using var running = app;
        await app.StartAsync();
        using var client = app.GetTestClient();
        client.DefaultRequestHeaders.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        await client.PostAsJsonAsync("/deliveries", new Receive("tea", 5));

        Assert.Equal([new(true, 2), new(true, 2), new(false, 2)], new[] { await ShipTo(1), await ShipTo(1), await ShipTo(2) });
        Assert.Equal("2", await client.GetStringAsync("/stock/tea"));

        async Task<StockResult> ShipTo(int customer)
        {
            using var response = await client.PostAsJsonAsync($"/customers/{customer}/shipments", new Ship("tea", 3));
            return (await response.Content.ReadFromJsonAsync<StockResult>())!;
        }
    }
}
