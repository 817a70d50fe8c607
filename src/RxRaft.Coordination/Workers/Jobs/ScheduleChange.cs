using System.Collections.Generic;

namespace RxRaft.Coordination;

/// <summary>Finds the first occurrence after a release has changed the schedule or the time zone of a job.</summary>
/// <remarks>
/// Two schedules with equally many occurrences in each calendar period, such as a day or a month, differ only in when these run. The
/// occurrence that the old schedule still owes then becomes its counterpart in the new one, so no period runs twice or not at all.
/// A schedule with another frequency simply counts from now.
/// </remarks>
internal static class ScheduleChange
{
    /// <summary>Two years of a job for each day. Schedules with more occurrences agree in a shorter period, or never.</summary>
    private const int MaxCompared = 732;

    /// <summary>The longest time between two occurrences: the 29th of February, around a century that is no leap year.</summary>
    private static readonly TimeSpan MaxGap = TimeSpan.FromDays(9 * 366);

    private enum Period { Minute, Hour, Day, Week, Month, Quarter, HalfYear, Year }

    /// <summary>Returns the past under the schedule that the cluster has, and the next occurrence under that of this process.</summary>
    public static JobCalendar CreateCalendar(JobPosition position, JobSchedule own)
    {
        var calendar = JobSchedule.TryParse(position.Definition) is { } old
            ? Continue(old, new AlignedSchedule(old, position))
            : JobCalendar.Create(position, GetKnownNext, own.GetNext);
        return calendar with { NextOffset = own.Zone.GetUtcOffset(calendar.Next) };

        JobCalendar Continue(JobSchedule old, AlignedSchedule past) =>
            JobCalendar.Create(position, past.GetNext, now => FindNext(old, own, owed: past.GetNext(now), now));

        // Of a schedule that this process cannot read, only the next occurrence is known.
        DateTimeOffset GetKnownNext(DateTimeOffset after) => after < position.Next ? position.Next : Dates.Never;
    }

    /// <param name="owed">The next occurrence before the change, which is after <paramref name="now"/>.</param>
    /// <returns>A time after <paramref name="now"/>, from which the new schedule continues.</returns>
    private static DateTimeOffset FindNext(JobSchedule old, JobSchedule own, DateTimeOffset owed, DateTimeOffset now)
    {
        if (FindCounterpart(old, own, owed) is not { } counterpart) return own.GetNext(now);
        if (counterpart > now) return counterpart;

        // The new time has passed. The old one is still a good time for the job, unless the next period would overtake it.
        return owed < own.GetNext(counterpart) ? owed : DateTimeOffset.FromUnixTimeSeconds(now.ToUnixTimeSeconds() + 1);
    }

    private static DateTimeOffset? FindCounterpart(JobSchedule old, JobSchedule own, DateTimeOffset owed)
    {
        // After an earlier change, the time that is owed may stand for an occurrence before it.
        if (owed == Dates.Never || FindLatest(old, owed) is not { } coming) return null;
        if (FindLatest(old, coming.AddTicks(-1)) is not { } previous) return null;

        // A job for every few minutes must not pause for the difference between two zones.
        var (oldZone, ownZone) = old.IsInterval && own.IsInterval ? (TimeZoneInfo.Utc, TimeZoneInfo.Utc) : (old.Zone, own.Zone);
        foreach (var period in Enum.GetValues<Period>())
        {
            var start = GetBounds(period, TimeZoneInfo.ConvertTime(previous, oldZone).DateTime).Start;
            var (middle, end) = GetBounds(period, TimeZoneInfo.ConvertTime(coming, oldZone).DateTime);
            var (before, after) = (List(old, oldZone, start, end), List(own, ownZone, start, end));
            if (before is null || after is null) return null;

            var position = before.IndexOf(coming);
            var isSameFrequency = before.Count == after.Count && position >= 0 && after[position] >= ToInstant(middle, ownZone);
            if (isSameFrequency) return after[position];
        }

        return null;
    }

    private static DateTimeOffset? FindLatest(JobSchedule schedule, DateTimeOffset until) =>
        Occurrences.FindLatest(schedule.GetNext, after: until.Year > 10 ? until - MaxGap : until, until);

    /// <summary>Returns the occurrences from one local time to before another; null if there are too many.</summary>
    private static List<DateTimeOffset>? List(JobSchedule schedule, TimeZoneInfo zone, DateTime start, DateTime end)
    {
        var (found, until) = (new List<DateTimeOffset>(), ToInstant(end, zone));
        for (var next = schedule.GetNext(ToInstant(start, zone).AddTicks(-1)); next < until; next = schedule.GetNext(next))
        {
            if (found.Count == MaxCompared) return null;

            found.Add(next);
        }

        return found;
    }

    private static DateTimeOffset ToInstant(DateTime local, TimeZoneInfo zone)
    {
        var asUtc = new DateTimeOffset(local.Ticks, TimeSpan.Zero);
        return asUtc - zone.GetUtcOffset(asUtc - zone.GetUtcOffset(asUtc));
    }

    /// <summary>Returns the start of the period with a local time, and that of the next one. A week begins on Monday.</summary>
    private static (DateTime Start, DateTime End) GetBounds(Period period, DateTime time)
    {
        return period switch
        {
            Period.Minute => Within(TimeSpan.TicksPerMinute),
            Period.Hour => Within(TimeSpan.TicksPerHour),
            Period.Day => Within(TimeSpan.TicksPerDay),
            Period.Week => Within(7 * TimeSpan.TicksPerDay),        // the first day of DateTime is a Monday
            Period.Month => WithinMonths(1),
            Period.Quarter => WithinMonths(3),
            Period.HalfYear => WithinMonths(6),
            Period.Year => WithinMonths(12),
        };

        (DateTime, DateTime) Within(long ticks)
        {
            var start = new DateTime(time.Ticks - time.Ticks % ticks);
            return (start, start.AddTicks(ticks));
        }

        (DateTime, DateTime) WithinMonths(int months)
        {
            var start = new DateTime(time.Year, time.Month - (time.Month - 1) % months, day: 1);
            return (start, start.AddMonths(months));
        }
    }
}
