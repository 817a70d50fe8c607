using Microsoft.Extensions.Logging;

namespace RxRaft.Coordination;

/// <summary>The log messages of workers and jobs. They share their category and their ids with <see cref="LogMessages"/>.</summary>
internal static partial class WorkerLog
{
    public static void Write(this ILogger logger, WorkerEffect.Log line)
    {
        var (notice, group, detail) = line;
        Action write = notice switch
        {
            WorkerNotice.Joined => () => logger.GroupJoined(group, detail),
            WorkerNotice.JoinDelayed => () => logger.JoinDelayed(detail),
            WorkerNotice.JoinRefused => () => logger.JoinRefused(group is "" ? "its groups" : $"the group '{group}'", detail),
            WorkerNotice.LeaseLost => () => logger.MemberLeaseLost(detail),
            WorkerNotice.ShareWithheld => () => logger.ShareWithheld(group, detail),
            WorkerNotice.RunStuck => () => logger.PartitionWorkStuck(detail, group),
        };
        write();
    }

    /// <param name="failure">Null if the attempt has returned.</param>
    public static void Write(this ILogger logger, string job, JobContext run, AttemptReport report, Exception? failure)
    {
        var unexpected = failure is OperationCanceledException ? null : failure;
        if (report.Outcome == AttemptOutcome.Completed) logger.JobCompleted(unexpected, job, run.Occurrence, report.Duration);
        else if (report.Outcome == AttemptOutcome.Failed) logger.JobFailed(failure, job, run.Attempt, run.Occurrence, report.Error);
        else logger.JobInterrupted(unexpected, job, run.Attempt, run.Occurrence);
    }

    /// <summary>Logs occurrences that were given up or skipped.</summary>
    public static void Write(this ILogger logger, string job, JobRecord record) =>
        logger.OccurrencesLost(job, record.Count, record.Occurrence, record.LastOccurrence, record.Describe());

    [LoggerMessage(90, LogLevel.Information,
        "The job '{Job}' starts attempt {Attempt} of {Occurrence:u}, with the token {Token}. Last failure: {Failure}")]
    public static partial void JobStarted(
        this ILogger logger, string job, int attempt, DateTimeOffset occurrence, long token, string failure);

    [LoggerMessage(93, LogLevel.Information, "The job '{Job}' has the schedule '{Cron}' in {TimeZone}. It is next due at: {Occurrences}")]
    public static partial void JobScheduled(this ILogger logger, string job, string cron, string timeZone, string occurrences);

    [LoggerMessage(94, LogLevel.Information, "The shutdown waits up to {GracePeriod} for the running attempt of the job '{Job}'")]
    public static partial void JobDelaysShutdown(this ILogger logger, string job, TimeSpan gracePeriod);

    [LoggerMessage(91, LogLevel.Information, "The job '{Job}' has completed {Occurrence:u} in {Duration}")]
    private static partial void JobCompleted(
        this ILogger logger, Exception? failure, string job, DateTimeOffset occurrence, TimeSpan duration);

    [LoggerMessage(95, LogLevel.Error, "The job '{Job}' has failed in attempt {Attempt} of {Occurrence:u}, with {Error}")]
    private static partial void JobFailed(
        this ILogger logger, Exception? failure, string job, int attempt, DateTimeOffset occurrence, string error);

    [LoggerMessage(96, LogLevel.Information, "The job '{Job}' was interrupted in attempt {Attempt} of {Occurrence:u}")]
    private static partial void JobInterrupted(this ILogger logger, Exception? failure, string job, int attempt, DateTimeOffset occurrence);

    [LoggerMessage(92, LogLevel.Warning, "The job '{Job}' did not complete {Count} occurrence(s) from {First:u} to {Last:u}: {Outcome}")]
    private static partial void OccurrencesLost(
        this ILogger logger, string job, int count, DateTimeOffset first, DateTimeOffset last, string outcome);

    [LoggerMessage(210, LogLevel.Critical, "{Reason}")]
    public static partial void ProcessExits(this ILogger logger, string reason);

    [LoggerMessage(211, LogLevel.Error,
        "The host stops, because the singleton services '{Name}' must end here, and start only once in a process: {Reason}")]
    public static partial void HostStops(this ILogger logger, Exception? failure, string name, string reason);

    [LoggerMessage(213, LogLevel.Information,
        "This replica is a standby for the singleton services '{Name}', until the cluster chooses it. Their health check is: {Check}")]
    public static partial void StandsBy(this ILogger logger, string name, string check);

    [LoggerMessage(214, LogLevel.Warning, "The start of {Service} has not returned for 30 s. Later singleton services wait for it")]
    public static partial void StartIsSlow(this ILogger logger, string service);

    [LoggerMessage(212, LogLevel.Warning, "{Problem}")]
    public static partial void ServicesRunNowhere(this ILogger logger, string problem);

    [LoggerMessage(70, LogLevel.Information, "This process has joined the group '{Group}' as {Member}")]
    private static partial void GroupJoined(this ILogger logger, string group, string member);

    [LoggerMessage(71, LogLevel.Warning, "This process cannot report its work to the cluster yet, and keeps trying: {Problem}")]
    private static partial void JoinDelayed(this ILogger logger, string problem);

    [LoggerMessage(72, LogLevel.Error, "This process cannot join {Groups}, and keeps trying: {Problem}")]
    private static partial void JoinRefused(this ILogger logger, string groups, string problem);

    [LoggerMessage(73, LogLevel.Warning, "This process has lost its lease, and with it any work that it owns: {Reason}")]
    private static partial void MemberLeaseLost(this ILogger logger, string reason);

    [LoggerMessage(75, LogLevel.Warning, "The work on partition {Partition} of '{Group}' does not end: pass its token to every call")]
    private static partial void PartitionWorkStuck(this ILogger logger, string partition, string group);

    [LoggerMessage(77, LogLevel.Information, "In the group '{Group}', {Reason}")]
    private static partial void ShareWithheld(this ILogger logger, string group, string reason);
}
