using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Slows down work that kills one process after another, as by running out of memory, so that a quorum stays.</summary>
/// <remarks>It limits the rate of the deaths, so the time that the work has run counts towards its backoff.</remarks>
internal static class CrashLoop
{
    /// <summary>So many deaths in a row are a loop. Two can be chance, and must not delay a failover.</summary>
    public const int MinDeaths = 3;

    /// <summary>The cluster sees only that a lease has expired.</summary>
    public const string Error = "a process that died or was cut off";

    /// <summary>With this many deaths, the backoff is at its maximum.</summary>
    private const int MaxDeaths = 8;

    /// <summary>Longer than the five minutes that Kubernetes waits at most before a restart.</summary>
    public static readonly TimeSpan MaxSpacing = TimeSpan.FromMinutes(6);

    /// <summary>It begins with the second delay of Kubernetes, which doubles in the same way.</summary>
    private static readonly Backoff Spacing = new(TimeSpan.FromSeconds(20), MaxSpacing);

    /// <summary>Returns the processes that have died in a row, with one more. A long run resets the count.</summary>
    /// <param name="runTime">From the start of the work to the expiry of its lease.</param>
    public static ImmutableList<Guid> AddDeath(ImmutableList<Guid> earlier, Guid holder, TimeSpan runTime) =>
        runTime < MaxSpacing ? [.. earlier.TakeLast(MaxDeaths - 1), holder] : [holder];

    /// <summary>Returns the time between the latest of so many deaths and the next run.</summary>
    public static TimeSpan GetBackoff(int deaths, TimeSpan runTime)
    {
        if (deaths < MinDeaths) return TimeSpan.Zero;

        var spacing = Spacing.GetDelay(deaths - MinDeaths + 1);
        return Durations.Max(spacing - runTime, TimeSpan.Zero);
    }
}
