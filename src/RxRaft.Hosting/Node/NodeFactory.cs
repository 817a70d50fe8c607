using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Opens the storage, the journal and the transport of a node, and starts the node.</summary>
internal sealed class NodeFactory(
    INodeEnvironment environment, IMeterFactory meterFactory, ILoggerFactory loggerFactory, HostName host, NodeHistory history,
    HostedOutboxes outboxes, IEnumerable<HandledOutbox> handled, IEnumerable<StateAlarm> alarms, IHostEnvironment? hostEnvironment = null)
{
    /// <summary>Starts a node. If anything fails, everything that was opened is closed again.</summary>
    /// <param name="stopNode">Stops the node when the application disposes it.</param>
    /// <param name="willServeClients">Whether the caller lets the node serve remote clients after this call.</param>
    /// <exception cref="ArgumentException">Options are invalid. The message lists all problems.</exception>
    /// <exception cref="StorageUnusableException">The data directory cannot be used by this node.</exception>
    /// <exception cref="StorageCorruptionException">The stored data is damaged.</exception>
    /// <exception cref="StorageFailureException">The storage cannot be read or prepared.</exception>
    /// <exception cref="System.IO.IOException">The journal directory cannot be used, or another journal uses it.</exception>
    /// <exception cref="System.Net.Sockets.SocketException">The transport cannot listen at its address.</exception>
    public RunningNode StartNode(RaftOptions options, NodeStarter startNode, Func<Task> stopNode, bool willServeClients)
    {
        var resolved = ResolvedRaftOptions.Require(options, host.Name);
        var log = new LogQueue(environment.RunLogging, loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory));
        var eventLogger = new NodeEventLogger(
            resolved.NodeId,
            log.Wrap(loggerFactory.CreateExceptionSafeLogger(LogMessages.NodeCategory)),
            log.Wrap(loggerFactory.CreateExceptionSafeLogger(LogMessages.TransportCategory)));

        var resources = environment.Open(options, resolved, eventLogger);
        resources.Clients.IsHandlerPromised = willServeClients;
        resources.Clients.OnRefused = log.Wrap(loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory)).ClientRefused;

        RaftNode? node = null;
        try
        {
            var metrics    = new RaftMetrics(
                meterFactory, resolved, () => node is { Completion.IsCompleted: false } ? node.State : null, resources.Transport,
                outboxes.Measure, () => node!.Machines.GetQueryCounters(), alarms.Select(alarm => alarm.Kind),
                () => node!.Machines.CountFeedSubscribers(), () => node!.Machines.GetOldestKeyAges());
            var storage    = new InstrumentedStorage(resources.Storage, metrics.StorageWriteDuration, environment.Time, history);
            var telemetry  = new NodeTelemetry(eventLogger, metrics, history, environment.Time);
            var workLogger = log.Wrap(loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory));
            var hooks      = new HostHooks(telemetry, stopNode)
            {
                LogObserverFailure = LogObserverFailure,
                CreateExecutionLog       = work => workLogger.CreateExecutionLog(work, "this node leads", write => write()),
                LogMissingCheck    = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory).CheckUnavailable,
                LogWrongKeys       = log.Wrap(loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory)).QueryKeysWrong,
                LogWrongFilter     = log.Wrap(loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory)).FeedFilterWrong,
                LogUnappliedCommand = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory).CommandNotApplied,
                Outboxes           = options.RequiresOutboxHandlers ? [.. handled] : null,
            };

            node = environment.StartNode(startNode, new()
            {
                Id                            = resolved.NodeId,
                InitialConfiguration          = resolved.InitialConfiguration.IfNoneUnsafe((ClusterConfiguration?)null),
                Transport                     = resources.Transport,
                Storage                       = storage,
                Protocol                      = resolved.Protocol,
                RequestTimeout                = options.RequestTimeout,
                Journal                       = resources.Journal,
                CheckDeterminism              = options.CheckDeterminism,
                AcceptContract                = options.AcceptContract,
                IsDataDisposable              = resources.Storage is InMemoryStorage ? true : options.IsDataDisposable,
                IsDevelopment                 = hostEnvironment?.IsDevelopment() ?? false,
                Host                          = hooks,
            });
            outboxes.Start(node, options, environment.Time);
            foreach (var alarm in alarms) alarm.Start(node);
            return new(node, resources, storage, telemetry, log) { BackupLag = metrics.BackupLag };
        }
        catch (Exception)
        {
            node?.StopImmediately();
            resources.CloseAsync().GetAwaiter().GetResult();
            throw;
        }
    }

    private void LogObserverFailure(string stream, Exception failure) =>
        loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory).ObserverFailed(failure, stream);
}
