namespace RxRaft.Testing;

/// <summary>Nodes without hosts. This does for them what a host and its supervisor would do.</summary>
internal sealed class BareNodes : Fleet
{
    /// <summary>New timeouts are at most this multiple of those in the options.</summary>
    public const int MaxTimeoutFactor = 4;

    private static readonly TimeSpan MaxRestartDelay = TimeSpan.FromSeconds(1.5);

    private readonly SeededRandom random;
    private readonly List<Shutdown> shutdowns = [];
    private readonly Dictionary<NodeId, TimeSpan> restartAt = [];

    public BareNodes(SimulatedCluster cluster, SeededRandom random)
    {
        (Cluster, this.random) = (cluster, random);
        Trace = new(() => cluster.ProtocolTime, log: null);

        // With the slower disks, two writes no longer fit into an election timeout.
        double[] latencies = [0.2, 0.4, 0.7, 1, 1.5];
        Sizes = new(
            MaxEffectsBeforeCrash: 40,
            WriteLatencies: [.. latencies.Select(share => share * cluster.Options.Protocol.MinElectionTimeout)],
            TimeoutFactors: [2, 3, MaxTimeoutFactor]);
        var group = new ProcessGroup(cluster.Nodes.Count, (_, _) => { });
        Processes.AddRange(cluster.Nodes.Select(node => new SwarmProcess(this, group, node)));
    }

    public override SimulatedCluster Cluster { get; }

    public override RunTrace Trace { get; }

    public override FaultSizes Sizes { get; }

    public bool HasShutdowns => shutdowns is not [];

    /// <remarks>The node stops at any moment of the transfer, as it does when the host's time for the shutdown is over.</remarks>
    public override void ShutDown(SwarmProcess process)
    {
        if (process.RunningNode is not { } node || shutdowns.Exists(other => other.Node == node)) return;

        _ = node.BeginShutdownAsync(CancellationToken.None);
        var limit = random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(random.NextBool(0.6) ? 30 : 600));
        shutdowns.Add(new(process, node, Cluster.Now + limit));
    }

    public override void CheckFiles(SwarmProcess node) => node.Storage.CheckFiles();

    /// <summary>Advances the time by one tick. A node that crashes within it stays down for a while.</summary>
    public void RunFor(TimeSpan tick)
    {
        Supervise();
        var running = Cluster.RunningNodes;
        Cluster.RunFor(tick);
        foreach (var node in running.Where(node => !Cluster.IsRunning(node)))
            restartAt[node] = Cluster.Now + random.NextBetween(TimeSpan.Zero, MaxRestartDelay);
        UpdateIncidents();
    }

    private void Supervise()
    {
        shutdowns.RemoveAll(shutdown => shutdown.Process.RunningNode != shutdown.Node);
        shutdowns.ForEach(Continue);
        foreach (var node in Processes.Where(node => node is { IsRunning: false, IsEnabled: true }))
            if (Cluster.Now >= restartAt.GetValueOrDefault(node.Node)) Cluster.Restart(node.Node);
    }

    private void Continue(Shutdown shutdown)
    {
        var (process, node, endAt) = shutdown;
        if (!shutdown.HasAskedForTransfer && process == Leader)
        {
            // The successor is often about to stop too, as when a machine with several nodes is drained.
            var successors = random.NextBool(0.5) ? shutdowns.ConvertAll(other => other.Process) : Processes;
            _ = node.Operators.TryTransferLeadership(successors[random.NextInt(successors.Count)].Node);
            shutdown.HasAskedForTransfer = true;
        }
        if (Cluster.Now >= endAt && process is { IsRunning: true, IsPaused: false } && !node.StopAsync().IsCompletedSuccessfully)
            throw new LivenessException($"{process} has not stopped, seed {Cluster.Seed}");
    }

    private sealed record Shutdown(SwarmProcess Process, RaftNode Node, TimeSpan EndAt)
    {
        public bool HasAskedForTransfer { get; set; }
    }
}
