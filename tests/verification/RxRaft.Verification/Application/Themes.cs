using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>Faults that have most to find together. Among sixty kinds, chance alone would seldom combine two given ones.</summary>
internal static class Themes
{
    /// <summary>Each has parts of the names of its faults.</summary>
    private static readonly string[][] All =
    [
        ["stop", "kill", "crash", "isolation", "network partition"],
        ["all disks", "work throws in", "stop", "crash loop", "revoked"],
        ["ignores its token", "outage", "flapping", "change of members", "stop"],
        ["mail server", "done command", "transfer", "flapping", "all disks"],
        ["wrong clock", "outage", "timer", "failed transfer"],
        ["restore", "recovery", "change of members", "upgrade to", "invalid setting"],
        ["isolation", "full disk", "damaged snapshot", "out of memory", "lossy", "stalled"],
        ["slow disk", "burst", "one-way partition", "slow handshakes", "lost disk"],
    ];

    /// <summary>Returns a function that gives the faults of one theme, or of none, a high weight.</summary>
    public static Func<Fault, Fault> Choose(Shop shop)
    {
        var theme = shop.Random.NextBool(0.6) ? shop.Choose<string[]>(All) : [];
        return fault => theme.Any(fault.Name.Contains) ? fault with { Weight = 25 } : fault;
    }
}
