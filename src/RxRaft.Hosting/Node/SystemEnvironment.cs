using System.IO;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>The real machine: files, TCP, threads and the system's clock.</summary>
internal sealed class SystemEnvironment(ILoggerFactory loggerFactory, IHostEnvironment? host = null) : INodeEnvironment
{
    private readonly ILogger logger = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory);
    private (string Volume, int Number)? generation;

    public TimeProvider Time => TimeProvider.System;

    public void RunLogging(Action write) => ObserverThreads.Instance.Run(write);

    public NodeResources Open(RaftOptions options, ResolvedRaftOptions resolved, NodeEventLogger eventLogger)
    {
        if (ClusterCreation.IsRequested(Environment.GetCommandLineArgs())) Environment.Exit(ClusterCreation.Run(options, resolved));

        var (storage, closeStorage) = OpenStorage(options, resolved);
        Journal? journal = null;
        try
        {
            journal = OpenJournal(options, resolved);

            // A connection from before the node's first step would pass as that of a blank node, and hide a peer of another cluster.
            var identity  = (storage as FileStorage)?.RecoveredIdentity ?? ClusterIdentity.None;
            var transport = TcpTransport.Start(
                resolved.Transport with { OnEvent = eventLogger.LogTransportEvent, GetClusterIdentity = () => identity });
            if (options.SingleNodeReason is { } reason)
                logger.SingleNodeAssumed(reason, resolved.Cluster, transport.LocalEndPoint, options.DataDirectory ?? "memory");

            var peers = new TcpPeerRequests(transport);
            return new(storage, transport, peers, transport.Clients, journal, () => CloseAsync(journal, transport, closeStorage));
        }
        catch (Exception)
        {
            journal?.Dispose();
            closeStorage();
            throw;
        }
    }

    public RaftNode StartNode(NodeStarter start, RaftNodeOptions options)
    {
        var node = start(options);
        LogCreationCommand(node);
        if (generation is var (volume, number))
            node.Runtime.Observers.States
                .Where(state => state is { IsVoter: true, IsServicePaused: false, LeaderId.IsSome: true })
                .Take(1)
                .Where(state => state.Configuration.Metadata.RestoreTerm > Term.Zero)
                .Subscribe(_ => ObserverThreads.Instance.Run(() => MarkRestored(node.Id, volume, number)), onError: _ => { });
        return node;
    }

    private static async Task CloseAsync(Journal? journal, TcpTransport transport, Action closeStorage)
    {
        journal?.Dispose();
        await transport.DisposeAsync().ConfigureAwait(false);
        closeStorage();
    }

    /// <summary>Logs the command only when all nodes are known to be blank. A node that replaces a lost disk must not suggest it.</summary>
    private void LogCreationCommand(RaftNode node) => node.Runtime.Observers.States
        .TakeWhile(state => state.HasNeverJoined)
        .Where(Bootstrap.LacksOnlyPermission)
        .Take(1)
        .Subscribe(_ => RunLogging(() => logger.ClusterNotCreated(node.Id, ClusterCreation.FormatCommand())));

    private void MarkRestored(NodeId node, string volume, int number)
    {
        try
        {
            DataGenerations.MarkRestored(volume, number);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            logger.GenerationNotMarked(failure, node, number);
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
        if (options.SingleNodeReason is null)
            logger.NodeStarting(resolved.NodeId, resolved.Cluster, resolved.Transport.Listen, options.DataDirectory ?? "memory");
        if (options.DataDirectory is not { } directory)
        {
            if (!options.AllowInMemoryStorage && host?.IsDevelopment() != true)
                throw new ArgumentException($"Raft: {nameof(options.DataDirectory)} is missing, so a restart would lose all data: "
                    + $"name a directory or, for a test, set {nameof(options.AllowInMemoryStorage)} to true");

            if (options.SingleNodeReason is null) logger.InMemoryStorageUsed(resolved.NodeId);
            return (new InMemoryStorage(), () => { });
        }

        if (options.DataGeneration is { } number) generation = (directory, number);
        directory = DataGenerations.ResolveDirectory(directory, options.DataGeneration);

        var storage  = FileStorage.Open(directory, resolved.Cluster, resolved.NodeId, options.Storage);
        var recovery = storage.RecoveryReport;
        logger.StorageRecovered(
            resolved.NodeId, recovery.EntryCount, recovery.ChangeCount, recovery.SegmentCount, recovery.IsNew);
        recovery.TornTail.IfSome(tail => logger.TornWriteRemoved(resolved.NodeId, tail.File, tail.Length, tail.Offset));
        storage.Problems.Subscribe(problem => logger.ObsoleteFileKept(resolved.NodeId, problem));
        return (storage, storage.Dispose);
    }
}
