using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>The log messages of this package. They share their category and their ids with <see cref="LogMessages"/>.</summary>
internal static partial class CoordinationLog
{
    [LoggerMessage(70, LogLevel.Information, "This process has joined the group '{Group}' as {Member}")]
    public static partial void GroupJoined(this ILogger logger, string group, Guid member);

    [LoggerMessage(71, LogLevel.Warning, "This process cannot join the group '{Group}' yet, and keeps trying: {Problem}")]
    public static partial void JoinDelayed(this ILogger logger, string group, string problem);

    [LoggerMessage(72, LogLevel.Error, "This process cannot join the group '{Group}', and keeps trying: {Problem}")]
    public static partial void JoinRefused(this ILogger logger, string group, string problem);

    [LoggerMessage(73, LogLevel.Warning, "This process has lost its lease in the group '{Group}', and stops its work: {Reason}")]
    public static partial void MemberLeaseLost(this ILogger logger, string group, string reason);

    [LoggerMessage(75, LogLevel.Warning, "The work on partition {Partition} of '{Group}' does not end: pass its token to every call")]
    public static partial void PartitionWorkStuck(this ILogger logger, int partition, string group);

    [LoggerMessage(76, LogLevel.Warning, "The work on {Count} partitions of '{Group}' keeps failing: they move if there is another member")]
    public static partial void PartitionsKeepFailing(this ILogger logger, int count, string group);

    [LoggerMessage(77, LogLevel.Information, "In the group '{Group}', {Reason}")]
    public static partial void ShareWithheld(this ILogger logger, string group, string reason);

    [LoggerMessage(80, LogLevel.Warning, "The host does not start before it has the settings of the cluster: {Obstacle}")]
    public static partial void SettingsAwaited(this ILogger logger, string obstacle);

    [LoggerMessage(81, LogLevel.Error, "The setting '{Key}' is invalid for {Options}, which keeps its last valid values: correct it")]
    public static partial void SettingsRejected(this ILogger logger, Exception failure, string key, string options);

    [LoggerMessage(82, LogLevel.Error, "A listener of the configuration threw an exception at a change of the settings")]
    public static partial void SettingsListenerFailed(this ILogger logger, Exception failure);

    [LoggerMessage(83, LogLevel.Warning, "The host starts without the current settings, with {Values}: {Obstacle}")]
    public static partial void SettingsNotAwaited(this ILogger logger, string values, string obstacle);

    [LoggerMessage(84, LogLevel.Warning, "This process ignores the settings of the cluster, because {Switch} is true")]
    public static partial void SettingsIgnored(this ILogger logger, string @switch);

    [LoggerMessage(85, LogLevel.Information, "{Author} has changed these settings, in revision {Revision}: {Keys}")]
    public static partial void SettingsChanged(this ILogger logger, string author, long revision, string keys);

    [LoggerMessage(90, LogLevel.Information, "The job '{Job}' starts attempt {Attempt} of {Occurrence:O}, with the token {Token}")]
    public static partial void JobStarted(this ILogger logger, string job, int attempt, DateTimeOffset occurrence, long token);

    [LoggerMessage(91, LogLevel.Information, "The job '{Job}' has completed {Occurrence:O}")]
    public static partial void JobCompleted(this ILogger logger, string job, DateTimeOffset occurrence);

    [LoggerMessage(92, LogLevel.Warning, "The job '{Job}' has missed the occurrences from {First:O} on, and runs only {Occurrence:O}")]
    public static partial void OccurrencesMissed(this ILogger logger, string job, DateTimeOffset first, DateTimeOffset occurrence);
}
