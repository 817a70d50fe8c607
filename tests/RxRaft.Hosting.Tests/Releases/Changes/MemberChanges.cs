using System.Collections.Immutable;
using static RxRaft.Hosting.Releases.Release;
using static RxRaft.Hosting.Releases.Verdict;

namespace RxRaft.Hosting.Releases;

/// <summary>Changes of the members of states, results and mails.</summary>
internal static class MemberChanges
{
    private static readonly Release Orders = Computes((amount, _) => new Order(amount));

    private static readonly Release Notes = Computes((amount, _) => new NotedOrder(amount, "urgent"));

    private static readonly Release NotesEnd =
        Computes((amount, level) => new Marked.LastNotedOrder(amount, level < 2 ? "urgent" : null)) with { RemovedMember = "Note" };

    private static readonly Release Lines = Stores<Line>(new(Amount: 5, Count: 1), new(Amount: 7, Count: 2));

    private static readonly Release<Marked.InEuros, Marked.InEuros, Marked.InEuros, int> Euros =
        Stores(new Marked.InEuros(5)) with { Added = [new(7, "CHF")], Synonym = (" Currency=EUR", "") };

    /// <summary>A member cannot change its type or name. So a new member replaces it, and the migration moves the values.</summary>
    private static readonly Release Prices =
        Computes((amount, level) => level < 2 ? new Marked.Priced(Amount: amount) : new(Price: amount)) with
        {
            Upgrade = order => new(Price: order.Amount),
            Migration = ("Amount=", "Price="),
            Synonym = ("Amount=0 ", ""),
        };

    public static readonly Change[] All =
    [
        new("state gets a member", new RefusedAtStart("Note", "Added = 2"))
        {
            Before = [Orders],
            WithLevel = Computes((amount, level) => new Marked.NotedOrder(amount, level < 2 ? null : "urgent")),
            WithoutLevel = Notes,
        },
        new("new member is set below its level", new StoppedByReplay())
        {
            Before = [Orders],
            WithLevel = Computes((amount, level) => new Marked.NotedOrder(amount, level < 2 ? null : "urgent")),
            WithoutLevel = Computes((amount, _) => new Marked.NotedOrder(amount, "urgent")),
        },
        new("result gets a member", new RefusedAtStart("Note", "Added = 2"))
        {
            Before = [Answers((amount, _) => new Order(amount))],
            WithLevel = Answers((amount, level) => new Marked.NotedOrder(amount, level < 2 ? null : "urgent")),
            WithoutLevel = Answers((amount, _) => new NotedOrder(amount, "urgent")),
        },
        new("new member of a result is set below its level", new FoundOnlyByUpgradeTest())
        {
            Before = [Answers((amount, _) => new Order(amount))],
            WithLevel = Answers((amount, level) => new Marked.NotedOrder(amount, level < 2 ? null : "urgent")),
            WithoutLevel = Answers((amount, _) => new Marked.NotedOrder(amount, "urgent")),
        },
        new("item of the outbox gets a member", new RefusedAtStart("Note", "Added = 2"))
        {
            Before = [Mails((amount, _) => new Order(amount))],
            WithLevel = Mails((amount, level) => new Marked.NotedOrder(amount, level < 2 ? null : "urgent")),
            WithoutLevel = Mails((amount, _) => new NotedOrder(amount, "urgent")),
            MailDelay = TimeSpan.FromSeconds(10),
        },
        new("nested type gets a member", new RefusedAtStart("Note", "Added = 2"))
        {
            Before = [Stores(Nest(new Order(5)))],
            WithLevel = Stores(Nest(new Marked.NotedOrder(5))) with { Added = [Nest(new Marked.NotedOrder(7, "urgent"))] },
            WithoutLevel = Stores(Nest(new NotedOrder(5))) with { Added = [Nest(new NotedOrder(7, "urgent"))] },
        },
        new("generic type gets a member", new RefusedAtStart("Spare", "Added = 2"))
        {
            Before = [Stores(new Box<Order>(new(5)))],
            WithLevel = Stores(new Marked.DoubleBox<Order>(new(5))) with { Added = [new(new(5), Spare: new(7))] },
            WithoutLevel = Stores(new DoubleBox<Order>(new(5))) with { Added = [new(new(5), Spare: new(7))] },
        },
        new("new member has a default that is not null", new RefusedAtStart("Currency", "Added = 2"))
        {
            Before = [Stores(new Order(5))],
            WithLevel = Euros,
            WithoutLevel = Stores(new InEuros(5)) with { Added = [new(7, "CHF")] },
        },
        new("default of an added member changes", new RefusedAtStart("Currency"))
        {
            Before = [Stores(new Order(5)), Euros],
            WithLevel = Euros with { Values = [new(5), new(7, "USD")], Added = [], MaxLevel = 3 },     // callers pass the new value
            WithoutLevel = Stores(new Marked.InDollars(5)),
        },
        new("member of the state is removed", new RefusedAtStart("Note", "Removed = 2"))
        {
            Before = [Notes],
            WithLevel = NotesEnd,
            WithoutLevel = Orders,
        },
        new("declaration of a removed member is deleted", new StoppedByReplay())
        {
            Before = [Notes, NotesEnd],
            WithLevel = Orders with { MinLevel = 2, RemovedMember = "Note" },
            WithoutLevel = Orders,
        },
        new("member gets another type", new RefusedAtStart("Amount"))
        {
            Before = [Orders],
            WithLevel = Prices,
            WithoutLevel = Computes((amount, _) => new DecimalOrder(amount)),
        },
        new("member becomes nullable", new RefusedAtStart("Amount"))
        {
            Before = [Orders],
            WithLevel = Prices,
            WithoutLevel = Computes((amount, _) => new OpenOrder(amount)),
        },
        new("member is renamed", new RefusedAtStart("Amount", "Price", "StoredName"))
        {
            Before = [Orders],
            WithLevel = Prices,
            WithoutLevel = Computes((amount, _) => new Priced(amount)),
        },
        new("member is renamed, and keeps its stored name", new Harmless())
        {
            Before = [Stores(new Order(5))],
            WithoutLevel = Stores(new KeptPriced(5)) with { Synonym = ("Price", "Amount") },
        },
        new("type is renamed", new Harmless())
        {
            Before = [Stores(new Order(5))],
            WithoutLevel = Stores(new Purchase(5)),
        },
        new("state gets a type of its own instead of that of the command", new Harmless())
        {
            Before = [Stores(new Order(5))],
            WithoutLevel = new Release<Order, Purchase, Order, int>([new(5)], (order, _) => (new(order.Amount), order, 0)),
        },
        new("members change places", new Harmless())
        {
            Before = [Lines],
            WithoutLevel = Stores<ReversedLine>(new(Count: 1, Amount: 5), new(Count: 2, Amount: 7)),
        },
        new("computed member is added", new Harmless())
        {
            Before = [Lines],
            WithoutLevel = Stores<SummedLine>(new(Amount: 5, Count: 1), new(Amount: 7, Count: 2)),
        },
        new("list becomes an array", new Harmless())
        {
            Before = [Stores(new Box<ImmutableList<int>>([5, 7]))],
            WithoutLevel = Stores(new Box<ImmutableArray<int>>([5, 7])),
        },
    ];

    private static Box<ImmutableDictionary<string, ImmutableList<(int, T)>>> Nest<T>(T value) =>
        new(ImmutableDictionary<string, ImmutableList<(int, T)>>.Empty.Add("ada", [(1, value)]));

    private sealed record Order(int Amount);

    private sealed record Purchase(int Amount);

    private sealed record NotedOrder(int Amount, string? Note = null);

    private sealed record InEuros(int Amount, string Currency = "EUR");

    private sealed record DecimalOrder(decimal Amount);

    private sealed record OpenOrder(int? Amount);

    private sealed record Priced(int Price);

    private sealed record KeptPriced([StoredName("Amount")] int Price);

    private sealed record Line(int Amount, int Count);

    private sealed record ReversedLine(int Count, int Amount);

    private sealed record SummedLine(int Amount, int Count)
    {
        public int Total => Amount * Count;
    }

    private sealed record Box<T>(T Content);

    private sealed record DoubleBox<T>(T Content, T? Spare = null) where T : class;

    private static class Marked
    {
        public sealed record NotedOrder(int Amount, [FeatureLevel(Added = 2)] string? Note = null);

        public sealed record LastNotedOrder(int Amount, [FeatureLevel(Removed = 2)] string? Note = null);

        public sealed record InEuros(int Amount, [FeatureLevel(Added = 2)] string Currency = "EUR");

        public sealed record InDollars(int Amount, [FeatureLevel(Added = 2)] string Currency = "USD");

        public sealed record Priced([FeatureLevel(Removed = 2)] int Amount = 0, [FeatureLevel(Added = 2)] decimal? Price = null);

        public sealed record DoubleBox<T>(T Content, [FeatureLevel(Added = 2)] T? Spare = null) where T : class;
    }
}
