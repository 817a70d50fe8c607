using System.Diagnostics.Metrics;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Opens the storage, the journal and the transport of a node, and starts the node.</summary>
internal sealed class NodeFactory(IMeterFactory meterFactory, ILoggerFactory loggerFactory, HostName host, NodeHistory history)
{
    private readonly ILogger logger = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory);

    /// <summary>Starts a node. If anything fails, everything that was opened is closed again.</summary>
    /// <param name="stopNode">Stops the node when the application disposes it.</param>
    /// <exception cref="ArgumentException">Options are invalid. The message lists all problems.</exception>
    /// <exception cref="StorageUnusableException">The data directory cannot be used by this node.</exception>
    /// <exception cref="StorageCorruptionException">The stored data is damaged.</exception>
    /// <exception cref="StorageFailureException">The storage cannot be read or prepared.</exception>
    /// <exception cref="System.IO.IOException">The journal directory cannot be used, or another journal uses it.</exception>
    /// <exception cref="System.Net.Sockets.SocketException">The transport cannot listen at its address.</exception>
    public RunningNode StartNode(RaftOptions options, NodeStarter startNode, Func<Task> stopNode)
    {
        var resolved = ResolvedRaftOptions.Resolve(options, host.Name).Match(
            valid => valid, problems => throw new ArgumentException($"Raft: {string.Join("; ", problems)}"));
        var eventLogger = new NodeEventLogger(
            resolved.NodeId,
            loggerFactory.CreateExceptionSafeLogger(LogMessages.NodeCategory),
            loggerFactory.CreateExceptionSafeLogger(LogMessages.TransportCategory));

        var (storage, closeStorage) = OpenStorage(options, resolved);
        Journal? journal = null;
        try
        {
            journal = OpenJournal(options, resolved);
            return StartOnStorage(storage, closeStorage, journal, resolved, eventLogger, startNode, stopNode);
        }
        catch (Exception)
        {
            journal?.Dispose();
            closeStorage();
            throw;
        }
    }

    private Journal? OpenJournal(RaftOptions options, ResolvedRaftOptions resolved)
    {
        if (options.Journal is not { } journalOptions) return null;

        var journal = Journal.Open(journalOptions.Directory, journalOptions);
        logger.JournalOpened(resolved.NodeId, journal.Directory);
        journal.Problems.Subscribe(problem => logger.JournalIncomplete(resolved.NodeId, problem));
        return journal;
    }

    private (IStorage Storage, Action Close) OpenStorage(RaftOptions options, ResolvedRaftOptions resolved)
    {
        logger.NodeStarting(resolved.NodeId, resolved.Cluster, resolved.Transport.Listen, options.DataDirectory ?? "memory");
        if (options.DataDirectory is not { } directory)
        {
            logger.InMemoryStorageUsed(resolved.NodeId);
            return (new InMemoryStorage(), () => { });
        }

        var storage  = FileStorage.Open(directory, resolved.Cluster, resolved.NodeId, options.Storage);
        var recovery = storage.RecoveryReport;
        logger.StorageRecovered(
            resolved.NodeId, recovery.EntryCount, recovery.ChangeCount, recovery.SegmentCount, recovery.IsNew);
        recovery.TornTail.IfSome(tail => logger.TornWriteRemoved(resolved.NodeId, tail.File, tail.Length, tail.Offset));
        return (storage, storage.Dispose);
    }

    private RunningNode StartOnStorage(
        IStorage storage, Action closeStorage, Journal? journal, ResolvedRaftOptions resolved, NodeEventLogger eventLogger,
        NodeStarter startNode, Func<Task> stopNode)
    {
        // A connection from before the node's first step would pass as that of a blank node, and hide a peer of another cluster.
        var identity  = (storage as FileStorage)?.RecoveredIdentity ?? ClusterIdentity.None;
        var transport = TcpTransport.Start(
            resolved.Transport with { OnEvent = eventLogger.LogTransportEvent, GetClusterIdentity = () => identity });
        try
        {
            RaftNode? node = null;
            var metrics    = new RaftMetrics(
                meterFactory, resolved, () => node is { Completion.IsCompleted: false } ? node.State : null, transport);
            var instrumentedStorage = new InstrumentedStorage(storage, metrics.StorageWriteDuration, history);
            var telemetry           = new NodeTelemetry(eventLogger, metrics, history);

            node = startNode(new()
            {
                Id                            = resolved.NodeId,
                InitialConfiguration          = resolved.InitialConfiguration.IfNoneUnsafe((ClusterConfiguration?)null),
                Transport                     = transport,
                Storage                       = instrumentedStorage,
                Settings                      = resolved.Settings,
                RequestTimeout                = resolved.RequestTimeout,
                Journal                       = journal,
                AllowSynchronousContinuations = resolved.AllowSynchronousContinuations,
                Host                          = new(telemetry, stopNode),
            });
            return new(node, transport, instrumentedStorage, closeStorage, journal, telemetry);
        }
        catch (Exception)
        {
            transport.DisposeAsync().AsTask().GetAwaiter().GetResult();
            throw;
        }
    }
}
