namespace RxRaft;

/// <summary>What a leader knows about a timer whose command sets it to "now" again and again. The default is no such timer.</summary>
/// <remarks>
/// Such a timer is never late, but it fills the log. A rate limit would also slow down a real backlog. So the timers of its clock fire
/// with a delay instead: a loop then writes one entry for each delay, and the number of other timers is not limited.
/// </remarks>
/// <param name="Batches">The number of batches in which a loop was found, since the clock last had no timer that was due.</param>
/// <param name="Command">The first looping command, as text. It stays, because each new text would be logged as an alarm.</param>
/// <param name="Backdating">How far before "now" the command sets its timer.</param>
internal readonly record struct TimerLoop(int Batches, MonotonicTime FirstSeen, MonotonicTime LastSeen, string Command, TimeSpan Backdating)
{
    /// <summary>A command may have a few follow-ups that are due at once. This many in a row count as a loop.</summary>
    public const int MinLength = 16;

    /// <summary>A loop that ends within these batches runs at full speed.</summary>
    private const int UnthrottledBatches = 4;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    public bool IsThrottled => Batches >= UnthrottledBatches;

    /// <summary>How late a timer must be before it fires.</summary>
    public TimeSpan Delay => IsThrottled ? Period + Backdating : TimeSpan.Zero;

    public bool IsAlarming => IsThrottled && LastSeen - FirstSeen >= TimerLateness.Limit;

    /// <summary>Records one more batch with a looping command.</summary>
    public TimerLoop Observe(string command, TimeSpan backdating, MonotonicTime now) => Batches == 0
        ? new(Batches: 1, now, now, command, backdating)
        : this with { Batches = Math.Min(Batches + 1, UnthrottledBatches), LastSeen = now, Backdating = backdating };

    /// <summary>Forgets a loop that has ended while other timers keep its clock busy.</summary>
    public TimerLoop Expire(MonotonicTime now) => now - LastSeen > TimerLateness.Limit ? default : this;
}
