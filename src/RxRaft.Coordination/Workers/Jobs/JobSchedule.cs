using System.Linq;
using Cronos;

namespace RxRaft.Hosting;

/// <summary>The occurrences of a job, in UTC. Only its owner computes them, because machines can have different rules for zones.</summary>
internal sealed class JobSchedule
{
    private static readonly TimeSpan MinDefaultDuration = TimeSpan.FromMinutes(1), MaxDefaultDuration = TimeSpan.FromHours(1);

    private readonly CronExpression expression;
    private readonly TimeZoneInfo zone;
    private readonly TimeSpan? maxDuration;

    /// <exception cref="ArgumentException">The expression is invalid or never due, or the duration is out of range.</exception>
    public JobSchedule(string job, string cron, TimeZoneInfo zone, TimeSpan? maxDuration)
    {
        (this.zone, this.maxDuration) = (zone, maxDuration);
        var fields = cron.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Text = ForeignNames.Clean($"{zone.Id} {string.Join(' ', fields)}");
        try
        {
            expression = CronExpression.Parse(cron, fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (Exception failure) when (failure is FormatException or ArgumentException or MissingSeedException)
        {
            throw new ArgumentException($"The job '{job}' has the invalid schedule '{cron}' ({failure.Message.TrimEnd('.')}): "
                + "write minute, hour, day, month and weekday, such as '0 3 * * *'", nameof(cron));
        }

        if (GetNext(DateTimeOffset.UnixEpoch) == DateTimeOffset.MaxValue)
            throw new ArgumentException($"The job '{job}' would never run: '{cron}' names a day that does not exist", nameof(cron));
        if (maxDuration is { Ticks: <= 0 } or { TotalDays: > 366 })
            throw new ArgumentOutOfRangeException(nameof(maxDuration), maxDuration, $"Give the job '{job}' more than 0, and up to a year");
    }

    /// <summary>Such as <c>Europe/Berlin 0 3 * * *</c>.</summary>
    public string Text { get; }

    /// <summary>Returns the first occurrence after a time; the maximum if there is none.</summary>
    public DateTimeOffset GetNext(DateTimeOffset after) =>
        expression.GetNextOccurrence(after, zone)?.ToUniversalTime() ?? DateTimeOffset.MaxValue;

    /// <summary>Returns the latest occurrence up to a date, inclusive.</summary>
    /// <param name="first">The result if no occurrence has followed it.</param>
    /// <remarks>It looks back in growing steps, because a job for each second may have missed millions.</remarks>
    public DateTimeOffset GetLatest(DateTimeOffset first, DateTimeOffset now)
    {
        if (GetNext(first) > now) return first;

        var window = TimeSpan.FromSeconds(1);
        while (GetNext(now - window) > now) window *= 2;
        return expression.GetOccurrences(now - window, now, zone, fromInclusive: false, toInclusive: true).Last().ToUniversalTime();
    }

    /// <summary>Returns how long after its first attempt an occurrence is overdue.</summary>
    public TimeSpan GetMaxDuration(DateTimeOffset occurrence) =>
        maxDuration ?? Durations.Min(Durations.Max(GetNext(occurrence) - occurrence, MinDefaultDuration), MaxDefaultDuration);
}
