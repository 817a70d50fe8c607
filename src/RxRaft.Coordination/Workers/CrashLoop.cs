using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Slows down work that kills one process after another, as by running out of memory, so that a quorum stays.</summary>
/// <remarks>It limits the rate of the crashes, so the time that the work has run counts towards its backoff.</remarks>
internal static class CrashLoop
{
    /// <summary>So many crashes in a row are a loop. Two can be chance, and must not delay a failover.</summary>
    public const int MinCrashes = 3;

    /// <summary>The cluster sees only that a lease has expired.</summary>
    public const string Error = "a process that crashed or was unreachable";

    /// <summary>With this many crashes, the backoff is at its maximum.</summary>
    private const int MaxCrashes = 8;

    /// <summary>Longer than the five minutes that Kubernetes waits at most before a restart.</summary>
    public static readonly TimeSpan MaxSpacing = TimeSpan.FromMinutes(6);

    /// <summary>It begins with the second delay of Kubernetes, which doubles in the same way.</summary>
    private static readonly Backoff Spacing = new(TimeSpan.FromSeconds(20), MaxSpacing);

    /// <summary>Returns the processes that have crashed in a row, with one more. A long execution resets the count.</summary>
    /// <param name="runTime">From the start of the work to the expiry of its lease.</param>
    public static ImmutableList<Guid> AddCrash(ImmutableList<Guid> earlier, Guid holder, TimeSpan runTime) =>
        runTime < MaxSpacing ? [.. earlier.TakeLast(MaxCrashes - 1), holder] : [holder];

    /// <summary>Returns the time between the latest of so many crashes and the next execution.</summary>
    public static TimeSpan GetBackoff(int crashes, TimeSpan runTime)
    {
        if (crashes < MinCrashes) return TimeSpan.Zero;

        var spacing = Spacing.GetDelay(crashes - MinCrashes + 1);
        return Durations.Max(spacing - runTime, TimeSpan.Zero);
    }
}
