namespace RxRaft;

/// <summary>The limits of each outbox. The options of a host describe and validate them.</summary>
internal sealed record OutboxSettings
{
    public static readonly OutboxSettings Default = new();

    public int Concurrency { get; init; } = 256;

    public int ReceiverConcurrency { get; init; } = 16;

    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan MaxRetryDelay { get; init; } = TimeSpan.FromMinutes(1);

    public TimeSpan AlarmAge { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Returns the pause after this many failures in a row, from 1.</summary>
    public TimeSpan GetRetryDelay(int failures) =>
        new((long)Math.Min(MaxRetryDelay.Ticks, RetryDelay.Ticks * Math.Pow(2, failures - 1)));
}
