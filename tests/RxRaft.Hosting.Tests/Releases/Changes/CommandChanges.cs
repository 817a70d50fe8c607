using static RxRaft.Hosting.Releases.Release;
using static RxRaft.Hosting.Releases.Verdict;

namespace RxRaft.Hosting.Releases;

/// <summary>Changes of the types of commands.</summary>
internal static class CommandChanges
{
    private static readonly Release Buying = Accepts(new Buy(5), new Buy(7));

    private static readonly Release Cancelling = Accepts(new Buy(5), new Cancel(7));

    private static readonly Release CancellingEnds = Accepts(new Buy(5)) with { Removed = [new Marked.LastCancel(7)] };

    private static readonly Release<IPut, string, int, int> Gifts = Accepts(new BuyGift(5), new BuyGift(7, IsGift: true));

    /// <summary>A command may still have a removed member, but no rule may read it.</summary>
    private static readonly Release<IPut, string, int, int> GiftsEnd = new(
        [new Marked.BuyLastGift(5), new Marked.BuyLastGift(7, IsGift: true)],
        (buy, level) => Gifts.Rule(level < 2 ? buy : (Marked.BuyLastGift)buy with { IsGift = false }, level));

    public static readonly Change[] All =
    [
        new("command gets an optional parameter", new RefusedAtStart("IsGift", "Added = 2"))
        {
            Before = [Buying],
            WithLevel = Accepts(new Marked.BuyGift(5)) with { Added = [new Marked.BuyGift(5, IsGift: true)] },
            WithoutLevel = Accepts(new BuyGift(5)) with { Added = [new BuyGift(5, IsGift: true)] },
        },
        new("command gets a nullable property", new RefusedAtStart("Coupon", "Added = 2"))
        {
            Before = [Buying],
            WithLevel = Accepts(new Marked.BuyCheaper(5)) with { Added = [new Marked.BuyCheaper(5) { Coupon = "spring" }] },
            WithoutLevel = Accepts(new BuyCheaper(5)) with { Added = [new BuyCheaper(5) { Coupon = "spring" }] },
        },
        new("new command", new RefusedAtStart("Cancel", "Added = 2"))
        {
            Before = [Buying],
            WithLevel = Accepts(new Buy(5)) with { Added = [new Marked.Cancel(7)] },
            WithoutLevel = Accepts(new Buy(5)) with { Added = [new Cancel(7)] },
        },
        new("member of a command is removed", new RefusedAtStart("IsGift", "Removed = 2"))
        {
            Before = [Gifts],
            WithLevel = GiftsEnd,
            WithoutLevel = Buying,
        },
        new("rule still reads a removed member", new FoundOnlyByUpgradeTest())
        {
            Before = [Gifts],
            WithLevel = GiftsEnd,
            WithoutLevel = GiftsEnd with { Rule = Gifts.Rule },
        },
        new("command is removed", new RefusedAtStart("cancel", "Removed = 2"))
        {
            Before = [Cancelling],
            WithLevel = CancellingEnds,
            WithoutLevel = Buying,
        },
        new("declaration of a removed command is deleted", new StoppedByReplay())
        {
            Before = [Cancelling, CancellingEnds],
            WithLevel = Buying with { MinLevel = 2 },
            WithoutLevel = Buying,
        },
        new("command gets another stored name", new RefusedAtStart("cancel", "Withdraw"))
        {
            Before = [Cancelling],
            WithLevel = Accepts(new Buy(5)) with { Added = [new Marked.Withdraw(7)], Removed = [new Marked.LastCancel(7)] },
            WithoutLevel = Accepts(new Buy(5)) with { Added = [new Withdraw(7)] },
        },
        new("default of an original member changes", new Harmless())
        {
            Before = [Accepts(new BuyGift(5, IsGift: false), new BuyGift(7, IsGift: true))],
            WithoutLevel = Accepts(new BuyGiftByDefault(5, IsGift: false), new BuyGiftByDefault(7)),
        },
    ];

    [RaftCommand("buy")]
    private sealed record Buy(int Amount) : IPut;

    [RaftCommand("buy")]
    private sealed record BuyGift(int Amount, bool IsGift = false) : IPut;

    [RaftCommand("buy")]
    private sealed record BuyGiftByDefault(int Amount, bool IsGift = true) : IPut;

    [RaftCommand("buy")]
    private sealed record BuyCheaper(int Amount) : IPut
    {
        public string? Coupon { get; init; }
    }

    [RaftCommand("cancel")]
    private sealed record Cancel(int Amount) : IPut;

    [RaftCommand("withdraw")]
    private sealed record Withdraw(int Amount) : IPut;

    private static class Marked
    {
        [RaftCommand("buy")]
        public sealed record BuyGift(int Amount, [FeatureLevel(Added = 2)] bool IsGift = false) : IPut;

        [RaftCommand("buy")]
        public sealed record BuyLastGift(int Amount, [FeatureLevel(Removed = 2)] bool IsGift = false) : IPut;

        [RaftCommand("buy")]
        public sealed record BuyCheaper(int Amount) : IPut
        {
            [FeatureLevel(Added = 2)]
            public string? Coupon { get; init; }
        }

        [RaftCommand("cancel"), FeatureLevel(Added = 2)]
        public sealed record Cancel(int Amount) : IPut;

        [RaftCommand("cancel"), FeatureLevel(Removed = 2)]
        public sealed record LastCancel(int Amount) : IPut;

        [RaftCommand("withdraw"), FeatureLevel(Added = 2)]
        public sealed record Withdraw(int Amount) : IPut;
    }
}
