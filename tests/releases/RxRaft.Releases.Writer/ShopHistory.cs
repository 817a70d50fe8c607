using RxRaft.Releases.Domain;

namespace RxRaft.Releases.Writer;

/// <summary>The commands for the user's state machines. Each round adds the same kinds of data under other names.</summary>
public static class ShopHistory
{
    public const int Rounds = 3;

    public const string Stream = "import";

    private const int StreamCommandsPerRound = 4, BatchSize = 20;

    private static readonly TimeSpan Never = TimeSpan.FromDays(365_000);

    // One date has passed, and the other will not come, on whatever day the data is read.
    private static readonly DateTimeOffset Past = new(2001, 2, 3, 4, 5, 6, 789, TimeSpan.FromHours(5.5));
    private static readonly DateTimeOffset FarFuture = new(9000, 1, 1, 0, 0, 0, TimeSpan.FromHours(-8));

    private static readonly string[] Customers = ["Zoë O'Neil", "李明", "Ω <&> \"🦀\""];

    private enum Purpose { Keyed = 1, Expiring, Shipping, Waiting }

    /// <summary>Returns the order whose timer on the elapsed time is due.</summary>
    public static Guid GetExpiringOrder(int round) => CreateId(round, Purpose.Expiring);

    /// <summary>Returns the order whose timer on the wall clock is due.</summary>
    public static Guid GetShippingOrder(int round) => CreateId(round, Purpose.Shipping);

    /// <summary>Proposes the commands of a round that have idempotency keys. Applied again, they would give other results.</summary>
    public static async Task<KeyResults> ProposeKeyedAsync(ShopNode node, int round)
    {
        var order = await node.Shop.ProposeAsync(CreateOrder(round, Purpose.Keyed, Never, shipAt: null), $"order/{round}");
        var previous = await node.Shop.ProposeAsync(new Put("latest round", $"{round}"), $"put/ü/{round}");
        var firstTicket = await node.Tickets.ProposeAsync(new TakeTickets(100 * round), $"tickets/{round}");
        return new(order, previous, firstTicket);
    }

    internal static async Task WriteRoundAsync(ShopNode node, int round)
    {
        await ProposeKeyedAsync(node, round);
        await node.Tickets.ProposeAsync(new TakeTickets(1L << 40));
        await node.Shop.ProposeAsync(new Put($"Größe {round}", "line 1\nline 2\t\0 \u2028 😀"));
        await node.Shop.ProposeAsync(new Put($"empty {round}", ""));
        await WriteBatchAsync(node.Shop, round);
        await WriteOrdersAsync(node.Shop, round);
        await WriteFailureAsync(node.Shop, round);
        await node.Shop.ProposeResumable(Stream, applied => GetImport(round).Skip((int)applied)).CountAsync();
    }

    /// <summary>Proposes commands with keys together, because the log has a shorter form for all but the first of a batch.</summary>
    private static async Task WriteBatchAsync(IRaftClient<ShopState> shop, int round)
    {
        var numbers = Enumerable.Range(0, BatchSize);
        await Task.WhenAll(numbers.Select(number => shop.ProposeAsync(new Put("batch", $"{round}.{number}"), $"batch/{round}/{number}")));
    }

    private static async Task WriteOrdersAsync(IRaftClient<ShopState> shop, int round)
    {
        // While the timer of the first round waits, the leader writes ticks of its clock into the log.
        var payWithin = TimeSpan.FromMilliseconds(round == 1 ? 4_000 : 50);
        await shop.ProposeAsync(CreateOrder(round, Purpose.Expiring, payWithin, shipAt: null));
        await shop.ProposeAsync(CreateOrder(round, Purpose.Shipping, Never, Past));
        await shop.ProposeAsync(new Pay(GetShippingOrder(round), new Payment.Card("0042")));

        var invoice = new Payment.Invoice(new(2028, 2, 29), DiscountPercent: round == 2 ? null : round);
        await shop.ProposeAsync(CreateOrder(round, Purpose.Waiting, Never, FarFuture));
        await shop.ProposeAsync(new Pay(CreateId(round, Purpose.Waiting), invoice));
    }

    /// <summary>Leaves a command in the log whose <c>Apply</c> throws.</summary>
    private static async Task WriteFailureAsync(IRaftClient<ShopState> shop, int round)
    {
        try
        {
            await shop.ProposeAsync(CreateOrder(round, Purpose.Keyed, Never, shipAt: null) with { Price = -1 });
        }
        catch (CommandFailedException)
        {
            return;
        }

        throw new InvalidOperationException("The shop has accepted a negative price.");
    }

    /// <summary>Returns a command of the named stream. It is the same in each attempt.</summary>
    public static Put CreateLine(int line) => new($"line {line}", $"round {line / StreamCommandsPerRound + 1}");

    private static IAsyncEnumerable<ICommand<ShopState, string?>> GetImport(int round) =>
        AsyncEnumerable.Range(0, round * StreamCommandsPerRound).Select(CreateLine);

    private static PlaceOrder CreateOrder(int round, Purpose purpose, TimeSpan payWithin, DateTimeOffset? shipAt)
    {
        var number = (int)purpose;
        var note = purpose == Purpose.Keyed ? "à l'étage" : null;
        var packaging = (Packaging)(number - 1);
        var details = new OrderDetails(shipAt, note, packaging, Weight: 0.1 * number, [("thé", long.MaxValue), ("", -round)]);
        return new(CreateId(round, purpose), Customers[round - 1], Price: 19.900m * round + number, payWithin, details);
    }

    private static Guid CreateId(int round, Purpose purpose) => new($"0000000{round}-000{(int)purpose}-4abc-8def-0123456789ab");
}

/// <summary>The results of the commands with idempotency keys of one round.</summary>
public sealed record KeyResults(Order? Order, string? PreviousValue, long FirstTicket);
