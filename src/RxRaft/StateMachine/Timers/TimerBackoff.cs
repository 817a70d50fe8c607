namespace RxRaft;

/// <summary>The pauses of a timer that stays the next one although it has fired. Not thread-safe.</summary>
/// <remarks>A timer is recognized by its time and by the bytes of its command. Any other timer starts without a pause.</remarks>
internal sealed class TimerBackoff
{
    /// <summary>They take 0.3 s. One failure is normal if <c>Apply</c> waits until a deadline has <i>passed</i>.</summary>
    private const int FailuresBeforeAlarm = 6;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(10);

    /// <summary>Many items may have the same deadline and command. But a command that only counts its calls would never end.</summary>
    private static readonly TimeSpan MaxRepetition = TimeSpan.FromMinutes(1);

    private (long Due, ReadOnlyMemory<byte> Command)? timer;
    private MonotonicTime firstFired;
    private int failures;
    private string? problem;

    /// <summary>The timer must not fire before this time.</summary>
    public MonotonicTime PauseEnd { get; private set; }

    /// <summary>Why the timer is stuck, once that is worth an alarm; otherwise null.</summary>
    public string? Problem => failures >= FailuresBeforeAlarm ? problem : null;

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
        problem ??= cause;
        PauseEnd = now + TimeSpan.FromTicks(Math.Min(MaxPause.Ticks, FirstPause.Ticks << Math.Min(failures, 20)));
        failures++;
    }

    public void Reset() => (timer, failures, problem, PauseEnd) = (null, 0, null, MonotonicTime.Zero);
}
