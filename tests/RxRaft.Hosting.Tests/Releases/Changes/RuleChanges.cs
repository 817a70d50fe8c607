using System.Collections.Immutable;
using static RxRaft.Hosting.Releases.Release;
using static RxRaft.Hosting.Releases.Verdict;

namespace RxRaft.Hosting.Releases;

/// <summary>Changes of behaviour. No contract shows them, so their level is stated by hand.</summary>
internal static class RuleChanges
{
    private static readonly Release<int, Order, int, int> Orders = Computes((amount, _) => new Order(amount));

    private static readonly Release FeeBegins = Computes((amount, level) => new Order(amount + GetFee(level))) with { MaxLevel = 2 };

    private static readonly Release WithFee = Computes((amount, _) => new Order(amount + 1));

    private static readonly Release<int, Order, int, int> Seeded = Orders with { Seed = [new(10)] };

    private static readonly Release<int, Order, int, int> SeedGrows = Seeded with
    {
        MaxLevel = 2,
        Upgrade = order => order.Amount == 10 ? new(20) : order,
        Migration = ("=10", "=20"),
    };

    public static readonly Change[] All =
    [
        new("rule changes", new StoppedByReplay())
        {
            Before = [Orders],
            WithLevel = FeeBegins,
            WithoutLevel = WithFee,
        },
        new("rule changes, and a type is renamed", new StoppedByReplay())
        {
            Before = [Orders],
            WithLevel = Computes((amount, level) => new Purchase(amount + GetFee(level))) with { MaxLevel = 2 },
            WithoutLevel = Computes((amount, _) => new Purchase(amount + 1)),
        },
        new("rule changes, and a member is added with its level", new StoppedByReplay())
        {
            Before = [Orders],
            WithLevel = Computes((amount, level) => new NotedOrder(amount + GetFee(level))),
            WithoutLevel = Computes((amount, _) => new NotedOrder(amount + 1)),
        },
        new("rule changes only the order of a list", new StoppedByReplay())
        {
            Before = [Computes((amount, _) => ImmutableList.Create(amount, 1))],
            WithLevel = Computes<ImmutableList<int>>((amount, level) => level < 2 ? [amount, 1] : [1, amount]) with { MaxLevel = 2 },
            WithoutLevel = Computes((amount, _) => ImmutableList.Create(1, amount)),
        },
        new("rule changes right after a snapshot", new StoppedByComparison())
        {
            Before = [Orders],
            WithLevel = FeeBegins,
            WithoutLevel = WithFee,
            History = History.OnlySnapshot,
        },
        new("rule changes for a command that nobody has sent since the snapshot", new FoundOnlyByUpgradeTest())
        {
            Before = [Orders with { Rare = [500] }],
            WithLevel = Computes((amount, level) => new Order(level < 2 ? amount : Math.Min(amount, 100))) with { MaxLevel = 2 },
            WithoutLevel = Computes((amount, _) => new Order(Math.Min(amount, 100))),
        },
        new("rule changes only a result", new FoundOnlyByUpgradeTest())
        {
            Before = [Answers((amount, _) => amount)],
            WithLevel = Answers((amount, level) => amount + GetFee(level)) with { MaxLevel = 2 },
            WithoutLevel = Answers((amount, _) => amount + 1),
        },
        new("rule changes only an item of the outbox, which is handled at once", new FoundOnlyByUpgradeTest())
        {
            Before = [Mails((amount, _) => amount)],
            WithLevel = Mails((amount, level) => amount + GetFee(level)) with { MaxLevel = 2 },
            WithoutLevel = Mails((amount, _) => amount + 1),
        },
        new("initial state changes before the first snapshot", new StoppedByReplay())
        {
            Before = [Seeded],
            WithLevel = SeedGrows,
            WithoutLevel = Orders with { Seed = [new(20)] },
            History = History.OnlyLog,
        },
        new("initial state changes after the first snapshot", new FoundOnlyByUpgradeTest())
        {
            Before = [Seeded],
            WithLevel = SeedGrows,
            WithoutLevel = Orders with { Seed = [new(20)] },
        },
        new("migration to the active level changes", new FoundOnlyByUpgradeTest())
        {
            Before = [Seeded, SeedGrows],
            WithLevel = Orders with { Seed = [new(20)], MinLevel = 2 },
            WithoutLevel = SeedGrows with { Upgrade = order => order.Amount == 10 ? new(30) : order },
        },
        new("old rule is deleted", new FoundOnlyByUpgradeTest())
        {
            Before = [Orders, FeeBegins],
            WithLevel = WithFee with { MinLevel = 2 },
            WithoutLevel = WithFee with { MaxLevel = 2 },
        },
    ];

    private static int GetFee(int level) => level < 2 ? 0 : 1;

    private sealed record Order(int Amount);

    private sealed record Purchase(int Amount);

    private sealed record NotedOrder(int Amount, [FeatureLevel(Added = 2)] string? Note = null);
}
