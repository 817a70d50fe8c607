using System.Net.Http.Json;
using System.Reactive.Linq;
using LanguageExt;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples;

public sealed class WarehouseExample
{
    [Fact]
    public async Task Repeated_shipment_is_applied_once_and_stock_never_becomes_negative()
    {
        var builder = WebApplication.CreateSlimBuilder(["--environment=Development"]);
        builder.WebHost.UseTestServer();
        // begin-snippet: state-machines-example-2
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Warehouse());
        var app = builder.Build();
        app.UseRaftProblems();

        app.MapPost("/deliveries", (Receive delivery, IRaftClient<Stock> warehouse) => warehouse.ProposeAsync(delivery));
        app.MapGet("/stock/{product}", (string product, IRaftClient<Stock> warehouse) =>
            warehouse.ReadAsync(Warehouse.InStock.For(product)));
        // end-snippet
        // begin-snippet: idempotency-example
        app.MapPost("/customers/{customer:int}/shipments", (
            int customer,
            Ship shipment,
            [FromHeader(Name = "Idempotency-Key")] Guid requestId,
            IRaftClient<Stock> warehouse) =>
            warehouse.ProposeAsync(shipment, idempotencyKey: $"{customer}/{requestId}"));
        // end-snippet
        await using var running = app;
        await app.StartAsync();
        using var client = app.GetTestClient();
        client.DefaultRequestHeaders.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        await client.PostAsJsonAsync("/deliveries", new Receive("tea", 5));

        Assert.Equal([new(true, 2), new(true, 2), new(false, 2)], new[] { await ShipTo(1), await ShipTo(1), await ShipTo(2) });
        Assert.Equal("2", await client.GetStringAsync("/stock/tea"));

        async Task<Shipment> ShipTo(int customer)
        {
            using var response = await client.PostAsJsonAsync($"/customers/{customer}/shipments", new Ship("tea", 3));
            return (await response.Content.ReadFromJsonAsync<Shipment>())!;
        }
    }

    [Fact]
    public void Feed_has_the_results_of_one_type_of_command()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new Warehouse());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var (warehouse, seen) = (cluster.GetClient<Stock>(cluster.Nodes[0]), new List<Shipment>());
        var shipments = warehouse.ObserveFeed()
            .SelectMany(item => item is FeedItem<Stock>.Applied { Command: Ship, Result: Shipment shipment } ? new[] { shipment } : []);
        using var subscription = shipments.Subscribe(seen.Add);

        cluster.Await(warehouse.ProposeAsync(new Receive("tea", 5)));
        cluster.Await(warehouse.ProposeAsync(new Ship("tea", 3)));

        Assert.Equal([new(true, 2)], seen);
    }

    [Fact]
    public void Endpoints_can_write_the_results_of_LanguageExt()
    {
        var services = new ServiceCollection();
        // begin-snippet: serializers-results-of-languageext
        services.ConfigureHttpJsonOptions(json => json.SerializerOptions.AddConvertersOf(new Warehouse()));
        // end-snippet
        using var provider = services.BuildServiceProvider();
        var options = provider.GetRequiredService<IOptions<Microsoft.AspNetCore.Http.Json.JsonOptions>>().Value.SerializerOptions;

        Assert.Equal("""{"left":"no"}""", System.Text.Json.JsonSerializer.Serialize(Either<string, int>.Left("no"), options));
    }
}
