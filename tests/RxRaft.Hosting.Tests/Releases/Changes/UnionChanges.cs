using System.Text.Json.Serialization;
using static RxRaft.Hosting.Releases.Release;
using static RxRaft.Hosting.Releases.Verdict;

namespace RxRaft.Hosting.Releases;

/// <summary>Changes of a union of derived types. Each class below has one version of the union.</summary>
internal static class UnionChanges
{
    private static readonly Release OnlyCards = Stores<Cards.Payment>(new Cards.Card(5));

    private static readonly Release CardsAndCash = Stores<WithCash.Payment>(new WithCash.Card(5), new WithCash.Cash(7));

    public static readonly Change[] All =
    [
        new("union gets a case", new RefusedAtStart("Cash", "Added = 2"))
        {
            Before = [OnlyCards],
            WithLevel = Stores<CashBegins.Payment>(new CashBegins.Card(5)) with { Added = [new CashBegins.Cash(7)] },
            WithoutLevel = Stores<WithCash.Payment>(new WithCash.Card(5)) with { Added = [new WithCash.Cash(7)] },
        },
        new("case of a union gets a member", new RefusedAtStart("Tip", "Added = 2"))
        {
            Before = [OnlyCards],
            WithLevel = Stores<TipsBegin.Payment>(new TipsBegin.Card(5)) with { Added = [new TipsBegin.Card(5, Tip: 1)] },
            WithoutLevel = Stores<WithTips.Payment>(new WithTips.Card(5)) with { Added = [new WithTips.Card(5, Tip: 1)] },
        },
        new("case of a union is removed", new RefusedAtStart("cash", "Removed = 2"))
        {
            Before = [CardsAndCash],
            WithLevel = Stores<CashEnds.Payment>(new CashEnds.Card(5)) with
            {
                Removed = [new CashEnds.Cash(7)],
                Upgrade = payment => payment is CashEnds.Cash cash ? new CashEnds.Card(cash.Amount) : payment,
                Migration = (":Cash", ":Card"),
            },
            WithoutLevel = OnlyCards,
        },
    ];

    private static class Cards
    {
        [JsonDerivedType(typeof(Card), "card")]
        public abstract record Payment;

        public sealed record Card(int Amount) : Payment;
    }

    private static class WithCash
    {
        [JsonDerivedType(typeof(Card), "card"), JsonDerivedType(typeof(Cash), "cash")]
        public abstract record Payment;

        public sealed record Card(int Amount) : Payment;

        public sealed record Cash(int Amount) : Payment;
    }

    private static class CashBegins
    {
        [JsonDerivedType(typeof(Cash), "cash"), JsonDerivedType(typeof(Card), "card")]
        public abstract record Payment;

        public sealed record Card(int Amount) : Payment;

        [FeatureLevel(Added = 2)]
        public sealed record Cash(int Amount) : Payment;
    }

    private static class CashEnds
    {
        [JsonDerivedType(typeof(Card), "card"), JsonDerivedType(typeof(Cash), "cash")]
        public abstract record Payment;

        public sealed record Card(int Amount) : Payment;

        [FeatureLevel(Removed = 2)]
        public sealed record Cash(int Amount) : Payment;
    }

    private static class WithTips
    {
        [JsonDerivedType(typeof(Card), "card")]
        public abstract record Payment;

        public sealed record Card(int Amount, int? Tip = null) : Payment;
    }

    private static class TipsBegin
    {
        [JsonDerivedType(typeof(Card), "card")]
        public abstract record Payment;

        public sealed record Card(int Amount, [FeatureLevel(Added = 2)] int? Tip = null) : Payment;
    }
}
