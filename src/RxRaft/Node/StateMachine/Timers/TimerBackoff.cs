namespace RxRaft;

/// <summary>The backoffs of a timer that stays the next one although it has fired. Not thread-safe.</summary>
/// <remarks>A timer is recognized by its time and by the bytes of its command. Any other timer starts without a backoff.</remarks>
internal sealed class TimerBackoff
{
    private static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(10));

    /// <summary>Many items may have the same deadline and command. But a command that only counts its calls would never end.</summary>
    private static readonly TimeSpan MaxRepetition = TimeSpan.FromMinutes(1);

    private (long Due, ReadOnlyMemory<byte> Command)? timer;
    private MonotonicTime firstFired;
    private int failures;

    /// <summary>The timer must not fire before this time.</summary>
    public MonotonicTime RetryAt { get; private set; }

    /// <summary>Why the timer has failed; null if it has not.</summary>
    public string? Problem { get; private set; }

    /// <summary>Takes the next timer, which is due.</summary>
    public void OnDue(long due, ReadOnlyMemory<byte> command, MonotonicTime now)
    {
        if (timer is { } previous && previous.Due == due && previous.Command.Span.SequenceEqual(command.Span)) return;

        Reset();
        (timer, firstFired) = ((due, command), now);
    }

    public bool HasRepeatedTooLong(MonotonicTime now) => now - firstFired > MaxRepetition;

    public void OnFailure(string cause, MonotonicTime now)
    {
        // The first text stays, because each new one would be logged as an alarm.
        Problem ??= cause;
        failures++;
        RetryAt = now + Retries.GetDelay(failures);
    }

    public void Reset() => (timer, failures, Problem, RetryAt) = (null, 0, null, MonotonicTime.Zero);
}
