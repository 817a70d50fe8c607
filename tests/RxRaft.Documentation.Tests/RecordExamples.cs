using System.Collections.Immutable;
using System.Reactive.Linq;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft;
using RxRaft.Hosting;
using RxRaft.TestSupport;

namespace Examples.Records;

// begin-snippet: records-domain
public sealed record Order(string Id, string Customer, int Price);

public sealed record Shop(Table<string, Order> Orders, Outbox<Order> Finished);

public sealed class ShopMachine : RaftStateMachine<Shop>
{
    public override Shop InitialState => new(Orders: [], new Outbox<Order>("archive"));
}
// end-snippet

// begin-snippet: records-correction
public sealed record Correction(string Id, int WrongPrice, int RightPrice);

[RaftCommand("correct-prices")]
public sealed record CorrectPrices(ImmutableArray<Correction> Corrections) : ICommand<Shop, int>
{
    public (Shop, int) Apply(Shop shop, ApplyContext context)
    {
        var (orders, count) = (shop.Orders, 0);
        foreach (var (id, wrong, right) in Corrections)
        {
            if (orders.GetValueOrDefault(id) is not { } order || order.Price != wrong) continue;      // it has changed again

            (orders, count) = (orders.SetItem(id, order with { Price = right }), count + 1);
        }

        return (shop with { Orders = orders }, count);
    }
}
// end-snippet

// begin-snippet: records-archive
[RaftCommand("finish")]
public sealed record Finish(string Id) : ICommand<Shop, bool>
{
    public (Shop, bool) Apply(Shop shop, ApplyContext context) => shop.Orders.GetValueOrDefault(Id) is { } order
        ? (new(shop.Orders.Remove(Id), shop.Finished.Add(order, context, group: Id, receiver: "database")), true)
        : (shop, false);
}

[RaftCommand("mark-archived", FreesMemory = true)]
public sealed record MarkArchived(string Key) : ICommand<Shop, bool>
{
    public (Shop, bool) Apply(Shop shop, ApplyContext context) => (shop with { Finished = shop.Finished.Remove(Key) }, true);
}

public sealed class Archiver(Func<SqliteConnection> openDatabase) : IOutboxHandler<Order>
{
    public async Task HandleAsync(OutboxItem<Order> item, WorkContext context, CancellationToken cancellationToken)
    {
        await using var database = openDatabase();
        await using var upsert = new SqliteCommand("REPLACE INTO orders VALUES ($id, $customer, $price)", database);
        upsert.Parameters.AddRange([new("$id", item.Value.Id), new("$customer", item.Value.Customer), new("$price", item.Value.Price)]);
        await upsert.ExecuteNonQueryAsync(cancellationToken);
    }
}
// end-snippet

[RaftCommand("place")]
public sealed record Place(Order Order) : ICommand<Shop, bool>
{
    public (Shop, bool) Apply(Shop shop, ApplyContext context) => (shop with { Orders = shop.Orders.SetItem(Order.Id, Order) }, true);
}

[RaftCommand("reprice")]
public sealed record Reprice(ImmutableArray<string> Ids, int Price) : ICommand<Shop, bool>
{
    public (Shop, bool) Apply(Shop shop, ApplyContext context) =>
        (shop with { Orders = Ids.Aggregate(shop.Orders, (orders, id) => orders.SetItem(id, orders[id] with { Price = Price })) }, true);
}

// begin-snippet: records-forget
[RaftCommand("forget-orders", FreesMemory = true)]
public sealed record ForgetOrders(ImmutableArray<string> Ids) : ICommand<Shop, bool>
{
    public (Shop, bool) Apply(Shop shop, ApplyContext context) =>
        (shop with { Orders = Ids.Aggregate(shop.Orders, (orders, id) => orders.Remove(id)) }, true);
}
// end-snippet

public sealed class RecordExamples : IAsyncLifetime
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("rxraft-");
    private readonly string backups;
    private readonly IHost host;

    public RecordExamples()
    {
        backups = Path.Combine(folder.FullName, "backups");
        var address = FreeAddresses.Take(1)[0];
        string[] options = ["Cluster=shop", "Id=1", $"Listen={address}", $"Peers:1={address}", $"DataDirectory={folder.FullName}/data"];
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [.. options.Select(option => $"Raft:{option}")] });
        var (services, section) = (builder.Services, builder.Configuration.GetSection("Raft"));

        // begin-snippet: records-host
        services.AddRaft(section)
            .AddStateMachine(new ShopMachine(), shop => shop
                .AddOutbox<Order, Archiver>(pending: state => state.Finished, done: key => new MarkArchived(key)))
            .AddContinuousBackup(backups);
        // end-snippet

        host = Build(builder, OpenDatabase);
    }

    private IRaftClient<Shop> Client => host.Services.GetRequiredService<IRaftClient<Shop>>();

    public async ValueTask InitializeAsync()
    {
        await host.StartAsync();
        await Task.WhenAll(Enumerable.Range(1, 470).Select(number => Client.ProposeAsync(new Place(new($"{number}", "ada", number)))));
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task History_shows_an_order_at_a_time_and_the_commands_that_changed_it()
    {
        var (id, twoOClock) = ("7", (await WaitForBackup<Place>(count: 470)).WallClock);
        await Waits.WaitUntil(() => DateTimeOffset.UtcNow > twoOClock.AddMilliseconds(50));
        await Client.ProposeAsync(new Reprice(["7", "8"], 0));
        await WaitForBackup<Reprice>(count: 1);

        // begin-snippet: records-history
        Order? atTwo = await RaftHistory.Open(new ShopMachine(), backups, from: twoOClock)
            .Select(step => step.After.Orders.GetValueOrDefault(id))
            .FirstAsync();

        IList<HistoryStep<Shop>> changes = await RaftHistory.Open(new ShopMachine(), backups)
            .Where(step => step.Before.Orders.GetValueOrDefault(id) != step.After.Orders.GetValueOrDefault(id))
            .ToList();
        // end-snippet

        Assert.Equal(7, atTwo?.Price);
        Assert.Equal([typeof(Place), typeof(Reprice)], changes.Select(step => step.Command?.GetType()));
    }

    [Fact]
    public async Task Correction_repairs_the_repriced_orders_and_keeps_a_later_change()
    {
        var client = Client;
        await client.ProposeAsync(new Reprice([.. Enumerable.Range(1, 470).Select(number => $"{number}")], 0));
        var index = (await WaitForBackup<Reprice>(count: 1)).Position.Index.Value;
        await client.ProposeAsync(new Reprice(["1"], 99));

        // begin-snippet: records-correct
        var mistake = await RaftHistory.Open(new ShopMachine(), backups, from: index - 1).ElementAt(1);
        var corrections =
            from before in mistake.Before.Orders.Values
            let after = mistake.After.Orders[before.Id]
            where after.Price != before.Price
            select new Correction(before.Id, WrongPrice: after.Price, RightPrice: before.Price);
        foreach (var part in corrections.Chunk(1_000)) await client.ProposeAsync(new CorrectPrices([.. part]));
        // end-snippet

        var orders = (await client.ReadStateAsync()).Orders.Values;
        Assert.Equal(["1 99"], orders.Where(order => order.Id != $"{order.Price}").Select(order => $"{order.Id} {order.Price}"));
    }

    [Fact]
    public async Task Finished_order_moves_to_the_database()
    {
        await Client.ProposeAsync(new Finish("7"));

        await Waits.WaitUntil(async () => (await Client.ReadStateAsync()).Finished.Items.Count == 0);
        await using var database = OpenDatabase();
        await using var query = new SqliteCommand("SELECT price FROM orders WHERE id = '7'", database);
        Assert.Equal(7L, await query.ExecuteScalarAsync());
    }

    [Fact]
    public async Task Erasure_follows_the_command_that_removes_the_data()
    {
        var (client, operations) = (Client, host.Services.GetRequiredService<RaftOperations>());

        // begin-snippet: records-erase
        await client.ProposeAsync(new ForgetOrders(["7", "8"]));
        ErasureReport report = await operations.EraseAsync();
        bool isComplete = report.Pending.Count == 0;
        // end-snippet

        Assert.True(isComplete);
    }

    private static IHost Build(HostApplicationBuilder builder, Func<SqliteConnection> openDatabase)
    {
        builder.Services.AddSingleton(openDatabase);
        return builder.Build();
    }

    private SqliteConnection OpenDatabase()
    {
        var database = new SqliteConnection($"Data Source={folder.FullName}/archive.db;Pooling=false");
        database.Open();
        using var create = new SqliteCommand("CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, customer TEXT, price INT)", database);
        create.ExecuteNonQuery();
        return database;
    }

    /// <summary>Waits until the backup has a number of commands of one type, and returns the last.</summary>
    private async Task<HistoryStep<Shop>> WaitForBackup<TCommand>(int count)
    {
        IList<HistoryStep<Shop>> steps = [];
        await Waits.WaitUntil(() =>
            Directory.Exists(backups) && Directory.GetFiles(backups, "*.backup", SearchOption.AllDirectories) is not []);
        await Waits.WaitUntil(async () =>
            (steps = await RaftHistory.Open(new ShopMachine(), backups).Where(step => step.Command is TCommand).ToList()).Count == count);
        return steps[^1];
    }
}
