namespace RxRaft;

/// <summary>Limits the reports of one kind, so that neither a client nor a replay floods the log. Not thread-safe.</summary>
internal sealed class ReportLimit(int maxReportsPerPeriod, TimeSpan period)
{
    private DateTimeOffset periodStart;
    private int reportCount;
    private long omittedCount;

    /// <summary>Counts an event.</summary>
    /// <returns>Null if it must not be reported; otherwise the number of events that were omitted directly before it.</returns>
    public long? Count(DateTimeOffset now)
    {
        if ((now - periodStart).Duration() >= period) (periodStart, reportCount) = (now, 0);
        if (++reportCount > maxReportsPerPeriod)
        {
            omittedCount++;
            return null;
        }

        (var omitted, omittedCount) = (omittedCount, 0);
        return omitted;
    }
}
