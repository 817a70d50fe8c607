using System.Collections.Immutable;
using static RxRaft.Hosting.Releases.Release;
using static RxRaft.Hosting.Releases.Verdict;

namespace RxRaft.Hosting.Releases;

/// <summary>Changes of enums. Each moves the numbers of the values that stay.</summary>
internal static class EnumChanges
{
    private static readonly Release Statuses = Stores(Status.Shipped, Status.Open, Status.Paid);

    private static readonly Release PaidEnds = Stores(Marked.LastPaid.Shipped, Marked.LastPaid.Open) with
    {
        Removed = [Marked.LastPaid.Paid],
        Upgrade = status => status is Marked.LastPaid.Paid ? Marked.LastPaid.Open : status,
        Migration = ("Paid", "Open"),
    };

    public static readonly Change[] All =
    [
        new("enum gets a value in the middle", new RefusedAtStart("OnHold", "Added = 2"))
        {
            Before = [Statuses],
            WithLevel = Stores(Marked.Holding.Shipped, Marked.Holding.Paid) with { Added = [Marked.Holding.OnHold] },
            WithoutLevel = Stores(Holding.Shipped, Holding.Paid) with { Added = [Holding.OnHold] },
        },
        new("enum that is a key gets a value", new RefusedAtStart("OnHold", "Added = 2"))
        {
            Before = [Stores(Count(Status.Paid, Status.Shipped))],
            WithLevel = Stores(Count(Marked.Holding.Paid, Marked.Holding.Shipped)) with { Added = [Count(Marked.Holding.OnHold)] },
            WithoutLevel = Stores(Count(Holding.Paid, Holding.Shipped)) with { Added = [Count(Holding.OnHold)] },
        },
        new("flags get a value in the middle", new RefusedAtStart("Share", "Added = 2"))
        {
            Before = [Stores(Rights.Read | Rights.Write, Rights.Write, Rights.None)],
            WithLevel = Stores(Marked.Sharing.Read | Marked.Sharing.Write) with { Added = [Marked.Sharing.Read | Marked.Sharing.Share] },
            WithoutLevel = Stores(Sharing.Read | Sharing.Write) with { Added = [Sharing.Read | Sharing.Share] },
        },
        new("enum in the Either of a result gets a value", new RefusedAtStart("OnHold", "Added = 2"))
        {
            Before = [Answers((amount, _) => Refuse(amount, Status.Paid))],
            WithLevel = Answers((amount, level) => Refuse(amount, level < 2 ? Marked.Holding.Paid : Marked.Holding.OnHold)),
            WithoutLevel = Answers((amount, _) => Refuse(amount, Holding.OnHold)),
        },
        new("values of an enum change places", new Harmless())
        {
            Before = [Statuses],
            WithoutLevel = Stores(Reversed.Shipped, Reversed.Open, Reversed.Paid),
        },
        new("values of an enum that is a sorted key change places", new Harmless())
        {
            Before = [Stores(Count(Status.Open, Status.Shipped))],
            WithoutLevel = Stores(Count(Reversed.Open, Reversed.Shipped)),
        },
        new("value of an enum is removed", new RefusedAtStart("Paid", "Removed = 2"))
        {
            Before = [Statuses],
            WithLevel = PaidEnds,
            WithoutLevel = Stores(Unpaid.Shipped, Unpaid.Open),
        },
        new("declaration of a removed value is deleted", new StoppedByReplay())
        {
            Before = [Statuses, PaidEnds],
            WithLevel = Stores(Unpaid.Shipped, Unpaid.Open) with { MinLevel = 2 },
            WithoutLevel = Stores(Unpaid.Shipped, Unpaid.Open),
        },
        new("value of an enum is renamed", new RefusedAtStart("Paid", "Settled", "StoredName"))
        {
            Before = [Statuses],
            WithLevel = Stores(Marked.Settling.Shipped) with
            {
                Added = [Marked.Settling.Settled],
                Removed = [Marked.Settling.Paid],
                Upgrade = status => status is Marked.Settling.Paid ? Marked.Settling.Settled : status,
                Migration = ("Paid", "Settled"),
            },
            WithoutLevel = Stores(Settling.Shipped) with { Added = [Settling.Settled] },
        },
        new("value of an enum is renamed, and keeps its stored name", new Harmless())
        {
            Before = [Statuses],
            WithoutLevel = Stores(KeptSettling.Shipped, KeptSettling.Settled) with { Synonym = ("Settled", "Paid") },
        },
    ];

    private enum Status { Open, Paid, Shipped }

    private enum Holding { Open, OnHold, Paid, Shipped }

    private enum Reversed { Shipped, Paid, Open }

    private enum Unpaid { Open, Shipped }

    private enum Settling { Open, Settled, Shipped }

    private enum KeptSettling { Open, [StoredName("Paid")] Settled, Shipped }

    [Flags]
    private enum Rights { None = 0, Read = 1, Write = 2 }

    [Flags]
    private enum Sharing { None = 0, Read = 1, Share = 2, Write = 4 }

    private static ImmutableSortedDictionary<T, int> Count<T>(params T[] keys) where T : notnull =>
        keys.ToImmutableSortedDictionary(key => key, key => keys.IndexOf(key) + 1);

    private static Either<T, int> Refuse<T>(int amount, T reason) => amount == 5 ? Left<T, int>(reason) : Right<T, int>(amount);

    private static class Marked
    {
        public enum Holding { Open, [FeatureLevel(Added = 2)] OnHold, Paid, Shipped }

        public enum LastPaid { Open, [FeatureLevel(Removed = 2)] Paid, Shipped }

        public enum Settling { Open, [FeatureLevel(Added = 2)] Settled, [FeatureLevel(Removed = 2)] Paid, Shipped }

        [Flags]
        public enum Sharing { None = 0, Read = 1, [FeatureLevel(Added = 2)] Share = 2, Write = 4 }
    }
}
