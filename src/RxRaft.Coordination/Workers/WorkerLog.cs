using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>The log messages of workers and jobs. They share their category and their ids with <see cref="LogMessages"/>.</summary>
internal static partial class WorkerLog
{
    public static void Write(this ILogger logger, WorkerEffect.Log line)
    {
        var (notice, group, detail) = line;
        switch (notice)
        {
            case WorkerNotice.Joined: logger.GroupJoined(group, detail); break;
            case WorkerNotice.JoinDelayed: logger.JoinDelayed(detail); break;
            case WorkerNotice.JoinRefused: logger.JoinRefused(group is "" ? "its groups" : $"the group '{group}'", detail); break;
            case WorkerNotice.LeaseLost: logger.MemberLeaseLost(detail); break;
            case WorkerNotice.ShareWithheld: logger.ShareWithheld(group, detail); break;
            case WorkerNotice.RunStuck: logger.PartitionWorkStuck(detail, group); break;
            default: throw Unreachable.Case(notice);
        }
    }

    [LoggerMessage(90, LogLevel.Information, "The job '{Job}' starts attempt {Attempt} of {Occurrence:O}, with the token {Token}")]
    public static partial void JobStarted(this ILogger logger, string job, int attempt, DateTimeOffset occurrence, long token);

    [LoggerMessage(91, LogLevel.Information, "The job '{Job}' has completed {Occurrence:O}")]
    public static partial void JobCompleted(this ILogger logger, string job, DateTimeOffset occurrence);

    [LoggerMessage(92, LogLevel.Warning, "The job '{Job}' has missed the occurrences from {First:O} on, and runs only {Occurrence:O}")]
    public static partial void OccurrencesMissed(this ILogger logger, string job, DateTimeOffset first, DateTimeOffset occurrence);

    [LoggerMessage(70, LogLevel.Information, "This process has joined the group '{Group}' as {Member}")]
    private static partial void GroupJoined(this ILogger logger, string group, string member);

    [LoggerMessage(71, LogLevel.Warning, "This process cannot report its work to the cluster yet, and keeps trying: {Problem}")]
    private static partial void JoinDelayed(this ILogger logger, string problem);

    [LoggerMessage(72, LogLevel.Error, "This process cannot join {Groups}, and keeps trying: {Problem}")]
    private static partial void JoinRefused(this ILogger logger, string groups, string problem);

    [LoggerMessage(73, LogLevel.Warning, "This process has lost its lease, and stops its workers, jobs and singleton services: {Reason}")]
    private static partial void MemberLeaseLost(this ILogger logger, string reason);

    [LoggerMessage(75, LogLevel.Warning, "The work on partition {Partition} of '{Group}' does not end: pass its token to every call")]
    private static partial void PartitionWorkStuck(this ILogger logger, string partition, string group);

    [LoggerMessage(77, LogLevel.Information, "In the group '{Group}', {Reason}")]
    private static partial void ShareWithheld(this ILogger logger, string group, string reason);
}
