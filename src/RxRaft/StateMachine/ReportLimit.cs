namespace RxRaft;

/// <summary>Limits the reports of failed commands, so that neither a client nor a replay floods the log. Not thread-safe.</summary>
internal sealed class ReportLimit
{
    private const int MaxReportsPerPeriod = 10;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private DateTimeOffset periodStart;
    private int reportCount;
    private long omittedCount;

    /// <summary>Counts an event.</summary>
    /// <returns>Null if it must not be reported; otherwise the number of events that were omitted directly before it.</returns>
    public long? Count(DateTimeOffset now)
    {
        if ((now - periodStart).Duration() >= Period) (periodStart, reportCount) = (now, 0);
        if (++reportCount > MaxReportsPerPeriod)
        {
            omittedCount++;
            return null;
        }

        (var omitted, omittedCount) = (omittedCount, 0);
        return omitted;
    }
}
