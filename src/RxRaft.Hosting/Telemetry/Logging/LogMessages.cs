using System.Net;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>All log messages, as source-generated methods that format nothing unless their level is enabled.</summary>
internal static partial class LogMessages
{
    /// <summary>Category of the transitions of the node.</summary>
    public const string NodeCategory = "RxRaft.Node";

    /// <summary>Category of the connections to other nodes.</summary>
    public const string TransportCategory = "RxRaft.Transport";

    /// <summary>Category of start, stop and leader services.</summary>
    public const string HostingCategory = "RxRaft.Hosting";

    /// <summary>Creates a logger that ignores exceptions of its providers.</summary>
    public static ILogger CreateExceptionSafeLogger(this ILoggerFactory loggerFactory, string category) =>
        new ExceptionSafeLogger(loggerFactory.CreateLogger(category));

    [LoggerMessage(EventId = 1, EventName = "Reason", Message = "{Node} {Term} {Kind}: {Reason}")]
    public static partial void ReasonReported(
        this ILogger logger, LogLevel level, NodeId node, Term term, string kind, Reason reason);

    [LoggerMessage(EventId = 2, EventName = "TransportEvent", Message = "{Node} {Kind}: {Event}")]
    public static partial void TransportEventReported(
        this ILogger logger, LogLevel level, NodeId node, string kind, TransportEventText @event);

    [LoggerMessage(3, LogLevel.Information, "{Node} of cluster {Cluster} starts: listens at {EndPoint}, storage is {Storage}")]
    public static partial void NodeStarting(
        this ILogger logger, NodeId node, ClusterName cluster, IPEndPoint endPoint, string storage);

    [LoggerMessage(50, LogLevel.Warning, "{Count} messages of the node were dropped, because a log provider is too slow or blocks")]
    public static partial void MessagesDropped(this ILogger logger, long count);

    [LoggerMessage(4, LogLevel.Warning,
        "{Node} has no DataDirectory: its vote and its log are only in memory. After a restart the other nodes reject it, "
        + "and after a restart of all nodes the data is gone. Use this only for tests")]
    public static partial void InMemoryStorageUsed(this ILogger logger, NodeId node);

    [LoggerMessage(230, LogLevel.Warning,
        "No node has any data, so nothing is served. If the data was lost, restore a backup. To create a new, empty cluster, stop {Node}, "
        + "run this command once with its user, directory and environment, and start it again. Replace each ... with its value: {Command}")]
    public static partial void ClusterNotCreated(this ILogger logger, NodeId node, string command);

    [LoggerMessage(19, LogLevel.Warning, "{Problem}")]
    public static partial void CheckUnavailable(this ILogger logger, string problem);

    [LoggerMessage(45, LogLevel.Warning,
        "{Reason}. So this process is the only node of the cluster '{Cluster}', at {EndPoint}, with its data in {Storage}. "
        + "It shares no lock, work or state with any other process")]
    public static partial void SingleNodeAssumed(
        this ILogger logger, string reason, ClusterName cluster, IPEndPoint endPoint, string storage);

    [LoggerMessage(5, LogLevel.Information,
        "{Node} recovered {Entries} entries in {Changes} changes from {Segments} segments; new storage: {IsNew}")]
    public static partial void StorageRecovered(
        this ILogger logger, NodeId node, long entries, long changes, int segments, bool isNew);

    [LoggerMessage(21, LogLevel.Information, "{Node} {Progress}")]
    public static partial void StartProgressed(this ILogger logger, NodeId node, string progress);

    [LoggerMessage(6, LogLevel.Warning,
        "{Node} removed an incomplete write from the end of {File}: {Length} bytes at {Offset}. A crash had interrupted the write")]
    public static partial void TornWriteRemoved(this ILogger logger, NodeId node, string file, long length, long offset);

    [LoggerMessage(7, LogLevel.Critical, "{Node} has halted: {Error}")]
    public static partial void NodeHalted(this ILogger logger, Exception failure, NodeId node, string error);

    [LoggerMessage(8, LogLevel.Information, "{Node} stops and transfers leadership of {Term} to {Target}")]
    public static partial void LeadershipTransferStarted(this ILogger logger, NodeId node, Term term, NodeId target);

    [LoggerMessage(9, LogLevel.Information, "{Node} transferred leadership to {Target}")]
    public static partial void LeadershipTransferCompleted(this ILogger logger, NodeId node, NodeId target);

    [LoggerMessage(10, LogLevel.Warning, "{Node} could not transfer leadership to {Target}: {Outcome}")]
    public static partial void LeadershipTransferFailed(this ILogger logger, NodeId node, NodeId target, string outcome);

    [LoggerMessage(11, LogLevel.Information, "{Node} has stopped")]
    public static partial void NodeStopped(this ILogger logger, NodeId node);

    [LoggerMessage(12, LogLevel.Warning, "{Node} did not stop in time: pending requests and writes were abandoned")]
    public static partial void NodeStopTimedOut(this ILogger logger, NodeId node);

    [LoggerMessage(78, LogLevel.Warning, "{Node} has stopped without waiting longer for leader work that ignores its cancellation")]
    public static partial void NodeStoppedBeforeItsWork(this ILogger logger, NodeId node);

    /// <summary>Returns the log of one piece of work under a lease.</summary>
    /// <param name="reason">Why it starts in this process.</param>
    /// <param name="run">Chooses the thread for the logger.</param>
    /// <remarks>Work that is being stopped may fail in any way, such as with a token that its store refuses. That is no error.</remarks>
    public static ExecutionLog CreateExecutionLog(this ILogger logger, string work, string reason, Action<Action> run) => new(
        Started: (token, failures) => run(() => logger.WorkStarted(work, token, reason, failures)),
        Ended: end => run(() => logger.WorkEnded(work, end)),
        Failed: (failure, isStopping) =>
            run(isStopping ? () => logger.WorkFailedWhileStopping(failure, work) : () => logger.WorkFailed(failure, work)));

    [LoggerMessage(13, LogLevel.Information,
        "The work of {Work} starts in this process with the token {Token}, because {Reason}. Failures in a row: {Failures}")]
    private static partial void WorkStarted(this ILogger logger, string work, long token, string reason, int failures);

    [LoggerMessage(14, LogLevel.Information, "The work of {Work} has ended in this process, because {Reason}")]
    private static partial void WorkEnded(this ILogger logger, string work, string reason);

    [LoggerMessage(15, LogLevel.Error, "The work of {Work} has failed, and will be tried again")]
    private static partial void WorkFailed(this ILogger logger, Exception failure, string work);

    [LoggerMessage(74, LogLevel.Warning, "The work of {Work} has failed while it was being stopped")]
    private static partial void WorkFailedWhileStopping(this ILogger logger, Exception failure, string work);

    [LoggerMessage(16, LogLevel.Warning, "{Service} did not return within {Timeout} after it was cancelled")]
    public static partial void LeaderServiceStopTimedOut(this ILogger logger, string service, TimeSpan timeout);

    [LoggerMessage(33, LogLevel.Warning,
        "Attempt {Attempt} of the outbox item {Key} failed, and is repeated. {Omitted} earlier failures were not logged")]
    public static partial void OutboxAttemptFailed(this ILogger logger, Exception failure, int attempt, string key, long omitted);

    [LoggerMessage(20, LogLevel.Warning, "{Node} cannot record that generation {Generation} is current: it would accept an older one")]
    public static partial void GenerationNotMarked(this ILogger logger, Exception failure, NodeId node, int generation);

    [LoggerMessage(30, LogLevel.Warning, "{Problem}")]
    public static partial void QuorumLost(this ILogger logger, string problem);

    [LoggerMessage(17, LogLevel.Information, "{Node} records its inputs in the journal {Directory}")]
    public static partial void JournalOpened(this ILogger logger, NodeId node, string directory);

    [LoggerMessage(18, LogLevel.Warning, "{Node} has a problem with its journal: {Error}")]
    public static partial void JournalIncomplete(this ILogger logger, NodeId node, string error);

    [LoggerMessage(22, LogLevel.Information, "{Report}")]
    public static partial void CommandNotApplied(this ILogger logger, string report);

    [LoggerMessage(23, LogLevel.Information, "Continuous backup in {Directory}: {Progress}")]
    public static partial void BackupProgressed(this ILogger logger, string directory, string progress);

    [LoggerMessage(24, LogLevel.Warning, "Continuous backup in {Directory}: {Problem}")]
    public static partial void BackupDisturbed(this ILogger logger, string directory, string problem);

    [LoggerMessage(86, LogLevel.Warning, "A request from {Address} was refused: {Reason}")]
    public static partial void ClientRefused(this ILogger logger, IPEndPoint address, string reason);

    [LoggerMessage(34, LogLevel.Warning, "{Node} keeps trying to delete a file: {Error}")]
    public static partial void ObsoleteFileKept(this ILogger logger, NodeId node, string error);

    [LoggerMessage(32, LogLevel.Warning, "An observer of {Stream} threw an exception and was unsubscribed")]
    public static partial void ObserverFailed(this ILogger logger, Exception failure, string stream);

    [LoggerMessage(35, LogLevel.Error, "{Problem}")]
    public static partial void QueryKeysWrong(this ILogger logger, string problem, Exception? failure);

    [LoggerMessage(39, LogLevel.Error, "{Problem}")]
    public static partial void FeedFilterWrong(this ILogger logger, string problem);

    [LoggerMessage(31, LogLevel.Information, "{Node} has handled an operator's request '{Request}', received at {Receiver}: {Result}")]
    public static partial void OperatorRequestEnded(
        this ILogger logger, NodeId node, string request, NodeId receiver, string result);

    [LoggerMessage(41, LogLevel.Information, "The client of {Cluster} is connected to {Address}")]
    public static partial void ClientConnected(this ILogger logger, string cluster, string address);

    [LoggerMessage(42, LogLevel.Warning, "The client of {Cluster} has no connection to {Address}: {Problem}")]
    public static partial void ClientDisconnected(this ILogger logger, string cluster, string address, string problem);

    [LoggerMessage(43, LogLevel.Error, "The client of {Cluster} has a problem with its certificate: {Problem}")]
    public static partial void ClientCertificateProblem(this ILogger logger, string cluster, string problem);
}
