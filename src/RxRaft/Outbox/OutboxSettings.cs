namespace RxRaft;

/// <summary>The limits of each outbox. The options of a host describe and validate them.</summary>
internal sealed record OutboxSettings(int Concurrency, TimeSpan Timeout, TimeSpan RetryDelay, TimeSpan MaxRetryDelay)
{
    public static readonly OutboxSettings Default = new(16, TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    /// <summary>Returns the pause after this many failures in a row, from 1.</summary>
    public TimeSpan GetRetryDelay(int failures) =>
        new((long)Math.Min(MaxRetryDelay.Ticks, RetryDelay.Ticks * Math.Pow(2, failures - 1)));
}
