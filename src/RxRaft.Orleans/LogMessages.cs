using Microsoft.Extensions.Logging;

namespace RxRaft.Orleans;

internal static partial class LogMessages
{
    [LoggerMessage(200, LogLevel.Information, "Waiting for {Subject}, for {Seconds} s so far: {Cause}")]
    public static partial void WaitingAtStart(this ILogger logger, string subject, int seconds, string cause);

    [LoggerMessage(201, LogLevel.Information, "{Address} was an earlier process of the node {Node}, and is now declared dead")]
    public static partial void PredecessorDeclaredDead(this ILogger logger, string address, NodeId node);

    [LoggerMessage(202, LogLevel.Warning, "The cluster has no quorum, so this silo stops without recording that in the membership table")]
    public static partial void StoppingWithoutQuorum(this ILogger logger);
}
