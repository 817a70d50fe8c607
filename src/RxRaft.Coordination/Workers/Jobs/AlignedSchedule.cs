namespace RxRaft.Coordination;

/// <summary>Continues a schedule from the next occurrence that the cluster has, which another process may have computed.</summary>
/// <remarks>
/// Two processes can have different rules for one zone. They then disagree on the instant of an occurrence, but not on its local time.
/// So this process shifts its schedule by the difference, until there is enough time between two occurrences to drop the shift.
/// </remarks>
internal sealed class AlignedSchedule(JobSchedule own, JobPosition position)
{
    /// <summary>No zone has a larger offset, but a client may send anything.</summary>
    private const int MaxOffsetHours = 24;

    /// <summary>How much later the occurrences are by the rules of this process.</summary>
    private readonly TimeSpan shift = GetShift(own.Zone, position);

    /// <summary>Returns the first occurrence after a time, which must not be before the cursor; the maximum if there is none.</summary>
    public DateTimeOffset GetNext(DateTimeOffset after)
    {
        if (after < position.Next) return position.Next;

        var next = own.GetNext(after + shift);
        return next == Dates.Never ? next : next - shift;
    }

    public JobCalendar CreateCalendar()
    {
        var calendar = JobCalendar.Create(position, GetNext, GetNext);
        if (calendar.Next == position.Next || calendar.Next == Dates.Never) return calendar with { NextOffset = position.NextOffset };

        var ownNext = calendar.Next + shift;
        var ownOffset = own.Zone.GetUtcOffset(ownNext);
        return calendar.Next - Dates.Max(position.Cursor, position.Clock) > shift.Duration()
            ? calendar with { Next = ownNext, NextOffset = ownOffset }
            : calendar with { NextOffset = ownOffset + shift };
    }

    private static TimeSpan GetShift(TimeZoneInfo zone, JobPosition position)
    {
        var hasPassedNext = position.Cursor < position.Next && position.Next <= position.Clock;
        if (!hasPassedNext || Math.Abs(position.NextOffset.TotalHours) > MaxOffsetHours) return TimeSpan.Zero;

        // The two differ if the clocks of this process skip that local time. Only the larger one is past its occurrence.
        var first = position.NextOffset - zone.GetUtcOffset(position.Next);
        var second = position.NextOffset - zone.GetUtcOffset(position.Next + first);
        return Durations.Max(first, second);
    }
}
