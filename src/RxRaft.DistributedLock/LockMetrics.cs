using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace RxRaft.DistributedLock;

/// <summary>The metrics and log messages of the locks of one process. Thread-safe.</summary>
internal sealed partial class LockMetrics
{
    private const int MaxLoggedWaits = 10;

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly List<(LockTarget Target, TimeSpan Time)> loggedWaits = [];
    private readonly ILogger logger;
    private readonly Histogram<double>? acquireDuration;
    private long held, waiting, lost;

    public LockMetrics(IMeterFactory? meterFactory, ILoggerFactory loggerFactory)
    {
        logger = loggerFactory.CreateLogger("RxRaft.DistributedLock");
        if (meterFactory?.Create("RxRaft") is not { } meter) return;

        acquireDuration = meter.CreateHistogram<double>(
            "rxraft.lock.acquire.duration", "s",
            "Time of attempts to acquire a lock, by rxraft.lock.outcome: acquired, timed_out, cancelled or failed", tags: null,
            new() { HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60] });
        meter.CreateObservableUpDownCounter("rxraft.lock.held", () => Volatile.Read(ref held), "{handle}", "Handles that are not disposed");
        meter.CreateObservableUpDownCounter("rxraft.lock.waiting", () => Volatile.Read(ref waiting), "{call}", "Attempts in progress");
        meter.CreateObservableCounter("rxraft.lock.lost", () => Volatile.Read(ref lost), "{handle}", "Handles that have lost their lock");
    }

    public void RecordAttemptStarted() => Interlocked.Increment(ref waiting);

    public void RecordAttemptEnded(TimeSpan duration, string outcome)
    {
        Interlocked.Decrement(ref waiting);
        try
        {
            acquireDuration?.Record(duration.TotalSeconds, new KeyValuePair<string, object?>("rxraft.lock.outcome", outcome));
        }
        catch (Exception)
        {
            // A listener that fails must not keep a handle from its caller.
        }
    }

    public void AddHeld(int count) => Interlocked.Add(ref held, count);

    public void RecordLost(string name, long token, string reason, bool hasThreads)
    {
        Interlocked.Increment(ref lost);
        Write(() => LogLost(logger, name, token, reason), hasThreads);
    }

    /// <summary>Logs a wait, unless the last minute has had a message for this lock, or for ten others.</summary>
    public bool TryRecordLongWait(LockTarget target, string reason, TimeSpan now, bool hasThreads)
    {
        lock (gate)
        {
            loggedWaits.RemoveAll(wait => now - wait.Time >= LogInterval);
            if (loggedWaits.Count >= MaxLoggedWaits || loggedWaits.Exists(wait => wait.Target == target)) return false;

            loggedWaits.Add((target, now));
        }

        var name = target.GetQueueName();
        Write(() => LogWaiting(logger, name, reason), hasThreads);
        return true;
    }

    public void RecordEndOfLongWait(LockTarget target, long token, TimeSpan duration, bool hasThreads)
    {
        var name = target.GetQueueName();
        Write(() => LogAcquired(logger, name, token, duration), hasThreads);
    }

    /// <remarks>A logger may block, and the caller may have to report the loss of other locks in time.</remarks>
    private static void Write(Action log, bool hasThreads)
    {
        if (hasThreads) ThreadPool.QueueUserWorkItem(_ => TryWrite(log));
        else TryWrite(log);
    }

    private static void TryWrite(Action log)
    {
        try
        {
            log();
        }
        catch (Exception)
        {
            // On the thread pool, a logger that fails would end the process.
        }
    }

    [LoggerMessage(EventId = 1, EventName = "LockLost", Level = LogLevel.Warning, Message = "Lost '{Name}' with token {Token}: {Reason}")]
    private static partial void LogLost(ILogger logger, string name, long token, string reason);

    [LoggerMessage(2, LogLevel.Information, "This process is waiting for the {Resource}. {Reason}", EventName = "LockAwaited")]
    private static partial void LogWaiting(ILogger logger, string resource, string reason);

    [LoggerMessage(3, LogLevel.Information, "Acquired the {Resource} with token {Token} after {Duration}", EventName = "LockAcquired")]
    private static partial void LogAcquired(ILogger logger, string resource, long token, TimeSpan duration);
}
