namespace RxRaft.Testing;

/// <summary>Deployments, and the mistakes that operators make in them. Each one restarts nodes with something changed.</summary>
internal static class DeploymentFaults
{
    /// <summary>Goes on with the current change. When all nodes have it, the next one begins.</summary>
    public static void ChangeTimeouts(Incident incident)
    {
        var (fleet, cluster) = (incident.Fleet, incident.Cluster);
        if (FindOutdated() is []) fleet.TimeoutFactor = fleet.TimeoutFactor == 1 ? incident.Choose(fleet.Sizes.TimeoutFactors) : 1;

        var factor = fleet.TimeoutFactor;
        var usual = cluster.Options.Protocol;
        var timeouts = new Timeouts(
            usual.MinElectionTimeout * factor, usual.MaxElectionTimeout * factor, usual.HeartbeatInterval * factor, usual.ClockDriftBound);
        fleet.Trace.Add($"the operator deploys: {timeouts}");
        incident.Operator.Roll(FindOutdated(), node =>
        {
            node.TimeoutFactor = factor;
            cluster.SetTimeouts(node.Node, timeouts);
        });

        List<SwarmProcess> FindOutdated() => fleet.Processes.FindAll(node => node.IsNode && node.TimeoutFactor != fleet.TimeoutFactor);
    }

    public static void UpgradeLibrary(Incident incident) =>
        incident.Operator.Roll(incident.Fleet.Processes.FindAll(node => node is { IsNode: true, HasNextLibrary: false }), node =>
        {
            node.HasNextLibrary = true;
            incident.Cluster.Upgrade(node.Node);
        });

    /// <summary>Starts first members on blank storage, often a majority. Never all: they would be a new cluster.</summary>
    public static void DetachDisks(Incident incident)
    {
        var cluster = incident.Cluster;
        if (!cluster.HasBootstrapped) return;

        var founders = incident.Fleet.Members.FindAll(node => cluster.Options.Configuration.MemberSet.Contains(node.Node));
        var chosen = founders.FindAll(_ => incident.Random.NextBool(0.7)).DefaultIfEmpty(founders[0]);
        foreach (var node in chosen.Take(founders.Count - 1))
        {
            incident.Fleet.Trace.Add($"{node} starts without its disk");
            var own = ExchangeDisk(node, StorageBackup.Blank);
            incident.OnEnd(() => ExchangeDisk(node, own));
        }
        incident.Operator.OverlookMistake();

        StorageBackup ExchangeDisk(SwarmProcess node, StorageBackup disk)
        {
            node.PowerOff();
            var removed = cluster.BackUpStorage(node.Node);
            cluster.RestoreStorage(node.Node, disk);
            return removed;
        }
    }

    /// <summary>Lists all nodes as members: at the new ones, and at one more, as the template of a StatefulSet does.</summary>
    public static void ScaleUp(Incident incident)
    {
        // Before the bootstrap, different lists would only prevent it.
        var cluster = incident.Cluster;
        if (cluster.Nodes.All(node => cluster.GetDurableState(node).Log.LastIndex == LogIndex.Zero)) return;

        var newNodes = incident.Fleet.Processes.FindAll(node =>
            !node.IsDeployed || (cluster.Options.NewMembers.Contains(node.Node) && cluster.GetState(node.Node).IsBlank));
        var all = ClusterConfiguration.OfNodes(cluster.Nodes);
        incident.Operator.ScaleUp([.. newNodes.Union([incident.ChooseMember()])], node => cluster.SetListedMembers(node.Node, all));
    }
}
