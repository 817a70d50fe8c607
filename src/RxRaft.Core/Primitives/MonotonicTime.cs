namespace RxRaft.Protocol;

/// <summary>A time on the monotonic clock of one node. Times of different nodes cannot be compared.</summary>
/// <param name="SinceStart">The time since the node started.</param>
[Experimental("RXRAFT001")]
public readonly record struct MonotonicTime(TimeSpan SinceStart) : IComparable<MonotonicTime>
{
    /// <summary>The time at which the node started.</summary>
    public static readonly MonotonicTime Zero;

    /// <summary>A time later than any other.</summary>
    public static readonly MonotonicTime Never = new(TimeSpan.MaxValue);

    /// <inheritdoc/>
    public int CompareTo(MonotonicTime other) => SinceStart.CompareTo(other.SinceStart);

    /// <summary>Returns a text like <c>152.3 ms</c>, or <c>never</c> for <see cref="Never"/>.</summary>
    public override string ToString() => this == Never ? "never" : TextFormat.Milliseconds(SinceStart);

    /// <summary>Returns the earlier of two times.</summary>
    public static MonotonicTime Min(MonotonicTime left, MonotonicTime right) => left < right ? left : right;

    /// <summary>Returns the later of two times.</summary>
    public static MonotonicTime Max(MonotonicTime left, MonotonicTime right) => left > right ? left : right;

    /// <summary>Returns the time after a duration has passed.</summary>
    public static MonotonicTime operator +(MonotonicTime time, TimeSpan duration) => new(time.SinceStart + duration);

    /// <summary>Returns the duration between two times.</summary>
    public static TimeSpan operator -(MonotonicTime left, MonotonicTime right) => left.SinceStart - right.SinceStart;

    /// <summary>Whether the left time is earlier.</summary>
    public static bool operator <(MonotonicTime left, MonotonicTime right) => left.SinceStart < right.SinceStart;

    /// <summary>Whether the left time is later.</summary>
    public static bool operator >(MonotonicTime left, MonotonicTime right) => left.SinceStart > right.SinceStart;

    /// <summary>Whether the left time is earlier or equal.</summary>
    public static bool operator <=(MonotonicTime left, MonotonicTime right) => left.SinceStart <= right.SinceStart;

    /// <summary>Whether the left time is later or equal.</summary>
    public static bool operator >=(MonotonicTime left, MonotonicTime right) => left.SinceStart >= right.SinceStart;
}
