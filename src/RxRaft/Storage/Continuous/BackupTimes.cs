using System.Globalization;

namespace RxRaft.Storage;

/// <summary>Converts the times in backups. All have whole milliseconds, as commands do, so a printed time is exact.</summary>
internal static class BackupTimes
{
    public static DateTimeOffset FromMilliseconds(long sinceYear1) => new(sinceYear1 * TimeSpan.TicksPerMillisecond, TimeSpan.Zero);

    public static long ToMilliseconds(DateTimeOffset time) => time.UtcTicks / TimeSpan.TicksPerMillisecond;

    public static DateTimeOffset Truncate(DateTimeOffset time) => FromMilliseconds(ToMilliseconds(time));

    /// <summary>Returns the time that an entry stores. Null if it is no command, or has the time of the previous command.</summary>
    public static DateTimeOffset? Find(LogEntry entry) =>
        entry.Payload is Payload.Command { WallClock: not 0 and var clock } ? FromMilliseconds(clock) : null;

    /// <summary>Returns a time in UTC, such as <c>2027-01-05T09:30:00.250Z</c>.</summary>
    public static string Format(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
