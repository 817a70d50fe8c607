using Cronos;

namespace RxRaft.Coordination;

/// <summary>The occurrences of a job, in UTC. Only its owner computes them, because machines can have different rules for zones.</summary>
/// <remarks>
/// Cronos is asked only for local times, and the zone only for its offset at an instant. When Cronos 0.13.0 is given the zone, it can
/// return a next occurrence that is not later, as seen with .NET 10.0.12 on Linux.
/// </remarks>
/// <param name="findLocal">Returns the first local time of the schedule after another one, both marked as UTC; null for none.</param>
/// <param name="isInterval">See <see cref="CronSyntax.IsInterval"/>.</param>
internal sealed class JobSchedule(string cron, TimeZoneInfo zone, Func<DateTime, DateTime?> findLocal, bool isInterval)
{
    /// <summary>No zone changes its offset twice within this time, or goes back by more.</summary>
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private static readonly TimeSpan Tick = TimeSpan.FromTicks(1);

    public string Cron => cron;

    public TimeZoneInfo Zone => zone;

    /// <inheritdoc cref="CronSyntax.IsInterval"/>
    public bool IsInterval => isInterval;

    /// <exception cref="ArgumentException">The expression is invalid, ambiguous or never due.</exception>
    public static JobSchedule Parse(string job, string cron, TimeZoneInfo zone)
    {
        var fields = cron.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries);
        var text = string.Join(' ', fields);
        if (text.Length > CronSyntax.MaxLength) throw Refuse($"use at most {CronSyntax.MaxLength} characters");
        if (CronSyntax.FindProblem(fields) is { } problem) throw Refuse(problem);

        var expression = ParseExpression();
        if (expression.GetNextOccurrence(DateTime.UnixEpoch) is null)
            throw Refuse("it names a day that does not exist. To switch a job off, run rxraft jobs pause");
        return new(text, zone, after => expression.GetNextOccurrence(after), CronSyntax.IsInterval(fields));

        CronExpression ParseExpression()
        {
            try
            {
                return CronExpression.Parse(text, fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
            }
            catch (Exception failure)       // the types differ between the versions of Cronos
            {
                throw Refuse($"{failure.Message.TrimEnd('.')}. Write minute, hour, day, month and weekday, such as '0 3 * * *'");
            }
        }

        ArgumentException Refuse(string reason) => new($"The job '{job}' cannot have the schedule '{cron}': {reason}", nameof(cron));
    }

    /// <summary>Reads the schedule that another release has declared; null if this process does not know its zone or syntax.</summary>
    public static JobSchedule? TryParse(JobDefinition definition)
    {
        try
        {
            return TimeZoneInfo.TryFindSystemTimeZoneById(definition.TimeZone, out var zone) ? Parse("", definition.Cron, zone) : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns the first occurrence after a time; the maximum if there is none.</summary>
    /// <exception cref="InvalidOperationException">The expression has answered with a time that is not later.</exception>
    public DateTimeOffset GetNext(DateTimeOffset after)
    {
        for (var from = after.ToUniversalTime(); ;)
        {
            var offset = zone.GetUtcOffset(from + Tick);
            if (findLocal((from + offset).UtcDateTime) is not { } local) return DateTimeOffset.MaxValue;

            var candidate = new DateTimeOffset(local.Ticks, TimeSpan.Zero) - offset;
            if (candidate <= from)
                throw new InvalidOperationException($"The schedule '{cron}' has no later occurrence after {from:u}: please report this");

            if (FindChange(from + Tick, candidate) is { } change)
            {
                var isSkipped = candidate + offset < change + zone.GetUtcOffset(change);
                if (isSkipped) return change;

                from = change - Tick;
            }
            else if (isInterval || !IsRepeated(candidate, offset))
            {
                return candidate;
            }
            else
            {
                from = candidate;
            }
        }
    }

    /// <summary>Returns whether the clocks have shown the local time of an instant before.</summary>
    private bool IsRepeated(DateTimeOffset instant, TimeSpan offset) =>
        zone.GetUtcOffset(instant - Day) is var earlier && earlier > offset && zone.GetUtcOffset(instant + offset - earlier) == earlier;

    /// <summary>Returns the first instant up to an end, inclusive, at which the offset is not that of the start.</summary>
    private DateTimeOffset? FindChange(DateTimeOffset start, DateTimeOffset end)
    {
        var offset = zone.GetUtcOffset(start);
        for (var before = start; before < end; before += Day)
        {
            var after = end - before < Day ? end : before + Day;
            if (zone.GetUtcOffset(after) != offset) return Bisect(before, after);
        }

        return null;

        DateTimeOffset Bisect(DateTimeOffset same, DateTimeOffset changed)
        {
            while (changed - same > Tick)
            {
                var middle = same + (changed - same) / 2;
                (same, changed) = zone.GetUtcOffset(middle) == offset ? (middle, changed) : (same, middle);
            }

            return changed;
        }
    }
}
