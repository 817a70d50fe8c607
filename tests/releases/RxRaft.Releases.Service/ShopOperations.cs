using RxRaft.Releases.Domain;
using static RxRaft.Releases.Service.Expectations;

namespace RxRaft.Releases.Service;

/// <summary>The ways to change and read the main state machine. Each takes a new key, and returns what the state now has for it.</summary>
internal sealed class ShopOperations(IRaftClient<ShopState> shop, FeedMirror feed)
{
    private const int StreamLength = 5;

    /// <summary>Proposes a plain command, and finds it in the change feed.</summary>
    public async Task<string> PutAsync(string key, CancellationToken stop)
    {
        var put = new Put(key, "0");
        ExpectEqual(null, await shop.ProposeAsync(put, stop), $"The result of {put}");
        await feed.Values.WaitForAsync(values => values.ContainsKey(key), stop);
        return put.Value;
    }

    public Task<string> StreamAsync(string key, CancellationToken stop) =>
        ReadResultsAsync(key, shop.ProposeInOrder(CreatePuts(key, applied: 0)), stop);

    /// <summary>Runs a named stream, and forgets its name.</summary>
    public async Task<string> ImportAsync(string key, CancellationToken stop)
    {
        var last = await ReadResultsAsync(key, shop.ProposeResumable(key, applied => CreatePuts(key, applied)), stop);
        await shop.ForgetStreamAsync(key, stop);
        return last;
    }

    /// <summary>Places, reads and pays an order. A live query then shows that the timer has shipped it.</summary>
    public async Task<string> OrderAsync(string customer, CancellationToken stop)
    {
        var id = Guid.NewGuid();
        var query = Shop.OrderById.For(id);
        var shipping = shop.Observe(query).WaitForAsync(order => order?.Status == OrderStatus.Shipped, stop);

        var details = new OrderDetails(ShipAt: DateTimeOffset.UtcNow, "ring twice", Packaging.Gift, Weight: 1.5, [("tea", 2)]);
        var placed = await shop.ProposeAsync(new PlaceOrder(id, customer, Price: 9.90m, TimeSpan.FromDays(1), details), stop);
        ExpectEqual(customer, placed?.Customer, "The customer of a new order");
        var read = await shop.ReadAsync(query, stop);
        ExpectEqual(placed?.PlacedAt, read?.PlacedAt, "In a linearizable read, the time of a new order");

        var amount = await shop.ProposeAsync(new Pay(id, new Payment.Card("4242")), stop);
        ExpectEqual(placed?.Price + Pay.Fee, amount, "The paid amount");
        var shipped = await shipping;
        return $"{shipped?.Status}";
    }

    private static IAsyncEnumerable<ICommand<ShopState, string?>> CreatePuts(string key, long applied) =>
        AsyncEnumerable.Range(0, StreamLength).Skip((int)applied).Select(value => new Put(key, $"{value}"));

    private static async Task<string> ReadResultsAsync(string key, IAsyncEnumerable<string?> results, CancellationToken stop)
    {
        var count = 0;
        await foreach (var result in results.WithCancellation(stop))
        {
            ExpectEqual(FeedMirror.GetPreviousValue(count), result, $"Result {count} of the stream {key}");
            count++;
        }

        ExpectEqual(StreamLength, count, $"The number of results of the stream {key}");
        return $"{count - 1}";
    }
}
