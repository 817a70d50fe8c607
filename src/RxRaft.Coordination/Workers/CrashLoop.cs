namespace RxRaft.Hosting;

/// <summary>Slows down work that kills one process after another, as by running out of memory, so that a quorum stays.</summary>
internal static class CrashLoop
{
    /// <summary>So many deaths in a row are a loop. Two can be chance, and must not delay a failover.</summary>
    public const int MinDeaths = 3;

    public const string Error = "the death of its process";

    /// <summary>Longer than the five minutes that Kubernetes waits at most before a restart.</summary>
    public static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(6);

    /// <summary>The first delay of Kubernetes, which doubles in the same way.</summary>
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(10);

    /// <summary>Returns the time between the latest of so many deaths and the next run.</summary>
    public static TimeSpan GetBackoff(int deaths) =>
        deaths < MinDeaths ? TimeSpan.Zero : Durations.Min(FirstBackoff * (1 << Math.Min(deaths - MinDeaths, 10)), MaxBackoff);
}
