using RxRaft.Releases.Domain;
using RxRaft.Testing;

namespace RxRaft.Releases.Writer;

/// <summary>Generates the commands for the recordings of the user's state machines.</summary>
public static class ShopWorkload
{
    public static Workload<ShopState> ForShop { get; } = new(new Shop(), Generate);

    public static Workload<TicketCounter> ForTickets { get; } = new(new Tickets(), (random, _, _) => new TakeTickets(random.NextInt(1000)));

    internal static void Record(string directory)
    {
        Environment.SetEnvironmentVariable("RXRAFT_RECORD", "main.level-1,main.level-2,tickets.level-1");
        UpgradeTest.Run(ForShop, directory, commandCount: 60);
        UpgradeTest.Run(ForTickets, directory, commandCount: 10);
    }

    private static ICommand<ShopState> Generate(SeededRandom random, int number, ShopState state)
    {
        var known = state.Orders.Keys.Order().DefaultIfEmpty().ToList();
        var id = known[random.NextInt(known.Count)];
        return random.NextInt(10) switch
        {
            < 2 => new Put($"clé {random.NextInt(4)}", $"{number} ✓"),
            < 5 => CreateOrder(random, number),
            5 => CreateOrder(random, number) with { Id = id },
            6 => new Pay(id, new Payment.Card($"{number:0000}")),
            < 9 => new Pay(id, new Payment.Invoice(new(2030, 1, 31), random.NextBool(0.5) ? null : number)),
            _ => new MarkSent(state.Receipts.Items.FirstOrDefault()?.Key ?? "unknown"),
        };
    }

    private static PlaceOrder CreateOrder(SeededRandom random, int number)
    {
        var id = new Guid(number, 1, 2, [3, 4, 5, 6, 7, 8, 9, 10]);
        var shipAt = new DateTimeOffset(2025, 1, 1, 0, 0, 0, TimeSpan.FromHours(2)).AddDays(random.NextInt(100));
        var details = new OrderDetails(shipAt, Note: null, (Packaging)random.NextInt(4), random.NextBetween(0, 9), [("茶", number)]);
        var price = (random.NextInt(10_000) - 1_000) * 0.01m;
        return new(id, $"Zoë {random.NextInt(3)}", price, TimeSpan.FromHours(1 + random.NextInt(500)), details);
    }
}
