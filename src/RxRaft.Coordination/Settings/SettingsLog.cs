using Microsoft.Extensions.Logging;

namespace RxRaft.Coordination;

/// <summary>The log messages of the settings. They share their category and their ids with <see cref="LogMessages"/>.</summary>
internal static partial class SettingsLog
{
    [LoggerMessage(80, LogLevel.Warning, "The host does not start before it has the settings of the cluster: {Obstacle}")]
    public static partial void SettingsAwaited(this ILogger logger, string obstacle);

    [LoggerMessage(81, LogLevel.Error, "The setting '{Key}' is invalid for {Options}, so this process takes no changes: correct it")]
    public static partial void SettingsRejected(this ILogger logger, Exception failure, string key, string options);

    [LoggerMessage(88, LogLevel.Error, "{Options} cannot be created from the current settings, so a start would fail: look at '{Key}'")]
    public static partial void SettingsBecameInvalid(this ILogger logger, Exception failure, string key, string options);

    [LoggerMessage(89, LogLevel.Information, "The change of a client was refused, because '{Key}' would be invalid for {Options}")]
    public static partial void SettingsRefused(this ILogger logger, Exception failure, string key, string options);

    [LoggerMessage(82, LogLevel.Error, "A listener of the configuration threw an exception at a change of the settings")]
    public static partial void SettingsListenerFailed(this ILogger logger, Exception failure);

    [LoggerMessage(83, LogLevel.Warning, "The host starts without the current settings, with {Values}: {Obstacle}")]
    public static partial void SettingsNotAwaited(this ILogger logger, string values, string obstacle);

    [LoggerMessage(84, LogLevel.Warning, "This process ignores the settings of the cluster, because {Switch} is true")]
    public static partial void SettingsIgnored(this ILogger logger, string @switch);

    [LoggerMessage(85, LogLevel.Information, "{Author} has changed these settings, in revision {Revision}: {Keys}")]
    public static partial void SettingsChanged(this ILogger logger, string author, long revision, string keys);
}
