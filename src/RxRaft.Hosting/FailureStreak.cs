namespace RxRaft.Hosting;

/// <summary>Failures of a leader service that follow each other without a long run between them.</summary>
/// <param name="First">The time of the first failure.</param>
/// <param name="Last">The time of the latest one.</param>
/// <param name="End">When the service counts as working again, unless it fails before.</param>
internal sealed record FailureStreak(MonotonicTime First, MonotonicTime Last, MonotonicTime End)
{
    private static readonly TimeSpan AlarmAge = TimeSpan.FromMinutes(1);

    /// <summary>Longer than the usual timeouts, such as the 100 s of <c>HttpClient</c>, after which a run may fail again.</summary>
    private static readonly TimeSpan MinHealthyRun = TimeSpan.FromMinutes(2);

    /// <summary>Adds a failure to a streak, or begins a new one.</summary>
    public static FailureStreak Extend(FailureStreak? streak, MonotonicTime now, TimeSpan restartDelay) =>
        new(now < streak?.End ? streak.First : now, now, now + restartDelay + MinHealthyRun);

    public bool IsAlarming(MonotonicTime now) => Last - First >= AlarmAge && now < End;
}
