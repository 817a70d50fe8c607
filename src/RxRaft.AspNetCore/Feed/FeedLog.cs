using System.Threading;
using Microsoft.Extensions.Logging;

namespace RxRaft.AspNetCore;

/// <summary>Logs each kind of problem of an endpoint at most once a second, because all browsers have it at once. Thread-safe.</summary>
internal sealed partial class FeedLog(ILogger logger, TimeProvider time, string route)
{
    private long lastEventSecond = -1, lastResetSecond = -1, lastRefusalSecond = -1;

    public void OnEventFailed(FeedPosition position, Exception failure)
    {
        if (IsFirstInSecond(ref lastEventSecond)) LogEventFailed(logger, route, position, failure);
    }

    public void OnResetFailed(Exception failure)
    {
        if (IsFirstInSecond(ref lastResetSecond)) LogResetFailed(logger, route, failure);
    }

    public void OnRefused(string reason)
    {
        if (IsFirstInSecond(ref lastRefusalSecond)) LogRefused(logger, route, reason);
    }

    [LoggerMessage(2, LogLevel.Error, "{Route} cannot create the event after {Position}, and sends a reset instead",
        EventName = "RaftFeedEventFailed")]
    private static partial void LogEventFailed(ILogger logger, string route, FeedPosition position, Exception failure);

    [LoggerMessage(3, LogLevel.Error, "{Route} cannot create a reset. The browser gets nothing until that works again",
        EventName = "RaftFeedResetFailed")]
    private static partial void LogResetFailed(ILogger logger, string route, Exception failure);

    [LoggerMessage(4, LogLevel.Warning, "{Route} refuses a browser: {Reason}", EventName = "RaftFeedRefused")]
    private static partial void LogRefused(ILogger logger, string route, string reason);

    private bool IsFirstInSecond(ref long lastSecond)
    {
        var second = time.GetUtcNow().ToUnixTimeSeconds();
        return Interlocked.Exchange(ref lastSecond, second) != second;
    }
}
