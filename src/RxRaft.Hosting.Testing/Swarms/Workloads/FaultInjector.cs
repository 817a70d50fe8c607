using LanguageExt;
using RxRaft.Protocol;
using static LanguageExt.Prelude;

namespace RxRaft.Testing;

/// <summary>Injects random faults into a simulated cluster: cut links, crashes, pauses, and actions of operators.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="random">Chooses the faults, the nodes and the times.</param>
/// <param name="kinds">The kinds of faults to inject.</param>
internal sealed class FaultInjector(SimulatedCluster cluster, SeededRandom random, FaultSet kinds)
{
    private readonly StorageLossRecovery storageLossRecovery = new(cluster, kinds.Has(Faults.OutdatedDisk));
    private readonly DeploymentFaults deployments = new(cluster, random);

    public SlowDiskFaults SlowDisks { get; } = new(cluster, random);

    /// <summary>Its steps are among the faults, and it is finished with them. None unless the run has such an upgrade.</summary>
    public Option<FeatureUpgrade> Upgrade { get; init; }

    /// <summary>Whether the snapshot of any node is damaged.</summary>
    public bool HasDamagedSnapshot => cluster.Nodes.Any(node => cluster.GetStorage(node).IsSnapshotDamaged);

    /// <summary>Injects faults one after another, and runs the cluster for 20-300 ms after each.</summary>
    /// <param name="faultCount">The number of faults.</param>
    public void Inject(int faultCount)
    {
        var faultActions = CreateFaultActions();
        for (var faultIndex = 0; faultIndex < faultCount; faultIndex++)
        {
            var node = ChooseNode();
            faultActions[random.NextInt(faultActions.Count)](node);
            if (kinds.HasAny(Faults.MemberChange, Faults.LeadershipTransfer) && random.NextBool(0.7)) RunOperatorAction();
            if (kinds.Has(Faults.LostDisk) && random.NextBool(0.5)) storageLossRecovery.ContinueRecovery();
            cluster.RunFor(random.NextBetween(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(300)));
        }
    }

    /// <summary>Ends all faults: the network is reliable from now on, all links are up, and all nodes run.</summary>
    public void StopFaults()
    {
        cluster.CrashAt(default);
        if (kinds.Has(Faults.FullDisk)) FreeDisks();
        SlowDisks.Finish();
        cluster.Nodes.Iter(node => cluster.GetStorage(node).CheckFiles());
        if (kinds.Has(Faults.StalledApply)) cluster.RunningNodes.Iter(node => cluster.FreezeStateMachine(node, TimeSpan.Zero));
        cluster.Network.Faults = NetworkFaults.None;
        cluster.Network.HealAll();
        // A crash at the end of a write may still be pending: the node may be paused, or have a slow clock.
        cluster.TryRunUntil(current => !current.HasPendingCrash, TimeSpan.FromSeconds(5));
        deployments.Finish(kinds);
        Upgrade.IfSome(upgrade => upgrade.Finish());
        cluster.Start();
    }

    /// <summary>Runs the cluster until a node that lost its storage is a voter again. Returns immediately if there is none.</summary>
    /// <exception cref="LivenessException">The recovery takes longer than the limit.</exception>
    public void RecoverLostStorage(TimeSpan limit)
    {
        for (var end = cluster.Now + limit; !storageLossRecovery.IsRecovered; storageLossRecovery.ContinueRecovery())
        {
            if (cluster.Now > end)
                throw new LivenessException(TextFormat.Invariant(
                    $"no recovery from lost storage within {limit.TotalSeconds} s, seed {cluster.Seed}"));
            cluster.RunFor(TimeSpan.FromMilliseconds(50));
        }
    }

    /// <summary>Creates the actions to choose from. An action that is in the list twice is chosen more often.</summary>
    private Seq<Action<NodeId>> CreateFaultActions()
    {
        var network = cluster.Network;
        var actions = Seq<Action<NodeId>>();
        if (kinds.Has(Faults.Isolation))
            actions += Seq<Action<NodeId>>(network.IsolateNode, _ => cluster.Leader.IfSome(network.IsolateNode));
        if (kinds.HasAny(Faults.Isolation, Faults.OneWayCut))
            actions += Seq<Action<NodeId>>(_ => network.HealAll(), _ => network.HealAll());
        if (kinds.Has(Faults.OneWayCut))
            actions += Seq1<Action<NodeId>>(node => network.CutLink(node, ChooseNode()));
        if (kinds.Has(Faults.Crash))
            actions += Seq<Action<NodeId>>(CrashIfRunning, _ => cluster.Leader.IfSome(cluster.Crash));
        if (kinds.Has(Faults.CrashWithinStep))
            actions += Seq<Action<NodeId>>(_ => ScheduleCrash(), _ => ScheduleCrash());
        if (kinds.HasAny(Faults.Crash, Faults.CrashWithinStep))
            actions += Seq<Action<NodeId>>(_ => cluster.Start(), _ => cluster.Start());
        if (kinds.Has(Faults.Suspend))
            actions += Seq<Action<NodeId>>(SuspendIfRunning, _ => cluster.Leader.IfSome(SuspendIfRunning));
        if (kinds.Has(Faults.FullDisk))
            actions += Seq<Action<NodeId>>(ChangeDiskSpace, ChangeDiskSpace, _ => cluster.Nodes.Iter(ChangeDiskSpace), _ => FreeDisks());
        if (kinds.Has(Faults.DamagedSnapshot))
            actions += Seq<Action<NodeId>>(DamageSnapshot, _ => cluster.Leader.IfSome(DamageSnapshot));
        if (kinds.Has(Faults.SlowDisk))
            actions += SlowDisks.CreateActions();
        if (kinds.Has(Faults.StalledApply))
            actions += Seq<Action<NodeId>>(FreezeIfRunning, _ => cluster.Leader.IfSome(FreezeIfRunning));
        if (kinds.Has(Faults.RefusedConnections))
            actions += Seq<Action<NodeId>>(
                _ => cluster.Leader.IfSome(KillAndRestart), _ => RefuseConnections(share: 0.6), _ => RefuseConnections(share: 1));
        if (kinds.Has(Faults.BusyLinks))
            actions += Seq<Action<NodeId>>(OccupyLinks, _ => cluster.Leader.IfSome(OccupyLinks));
        if (kinds.Has(Faults.Pause))
            actions += Seq<Action<NodeId>>(PauseIfRunning, _ => cluster.Leader.IfSome(PauseIfRunning));
        if (kinds.Has(Faults.LostDisk))
            actions += Seq<Action<NodeId>>(storageLossRecovery.LoseStorage, _ => cluster.Leader.IfSome(storageLossRecovery.LoseStorage));
        if (kinds.Has(Faults.Stop))
            actions += Seq<Action<NodeId>>(ShutDownAndRestart, _ => cluster.Leader.IfSome(ShutDownAndRestart));
        if (Upgrade.Case is FeatureUpgrade upgrade)
            actions += toSeq(Enumerable.Repeat<Action<NodeId>>(_ => upgrade.Continue(), 2 + actions.Count / 3)).Strict();
        return (actions + deployments.CreateActions(kinds)).Add(_ => { });
    }

    private void CrashIfRunning(NodeId node)
    {
        if (cluster.IsRunning(node)) cluster.Crash(node);
    }

    private void KillAndRestart(NodeId node)
    {
        cluster.Kill(node);
        cluster.RunFor(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)));
        cluster.Restart(node);
    }

    /// <summary>Other nodes often begin their shutdown at the same time, as when a machine with several of them is drained.</summary>
    private void ShutDownAndRestart(NodeId first)
    {
        var nodes = cluster.Nodes.Where(node => node != first && random.NextBool(0.4)).Prepend(first).Where(cluster.IsRunning).ToList();
        foreach (var node in nodes) _ = cluster[node].BeginShutdownAsync(CancellationToken.None);
        foreach (var node in nodes) ShutDown(node, successor: random.NextBool(0.5) ? nodes[^1] : ChooseNode());
        foreach (var node in nodes.Where(node => !cluster.IsRunning(node))) cluster.Restart(node);
    }

    /// <summary>The node stops at any moment of the transfer, as it does when the host's time for the shutdown is over.</summary>
    private void ShutDown(NodeId node, NodeId successor)
    {
        if (cluster.Leader.Is(node)) _ = cluster[node].Operators.TryTransferLeadership(successor);
        cluster.RunFor(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(random.NextBool(0.6) ? 30 : 600)));
        while (cluster.IsRunning(node) && cluster.IsPaused(node)) cluster.RunFor(TimeSpan.FromMilliseconds(1));
        if (cluster.IsRunning(node) && !cluster[node].StopAsync().IsCompletedSuccessfully)      // it may have crashed meanwhile
            throw new LivenessException($"{node} has not stopped, seed {cluster.Seed}");
    }

    /// <summary>Up to three times, a proxy in front of the current leader refuses a share of the nodes for a while.</summary>
    private void RefuseConnections(double share)
    {
        var network = cluster.Network;
        cluster.TryRunUntil(current => current.Leader.Exists(node => current.GetState(node).LeaseEnd.IsSome), TimeSpan.FromSeconds(1));
        for (var remaining = 1 + random.NextInt(3); remaining > 0 && cluster.Leader.Case is NodeId leader; remaining--)
        {
            var refused = toSeq(cluster.Nodes).Filter(node => node != leader && random.NextBool(share)).Strict();
            var links = refused.Bind(node => Seq((From: node, To: leader), (From: leader, To: node)))
                .Filter(link => network.IsLinkUp(link.From, link.To) && random.NextBool(0.9)).Strict();
            foreach (var (from, to) in links) network.CutLink(from, to);
            foreach (var node in refused) network.RefuseConnection(node, leader);

            cluster.RunFor(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)));
            if (kinds.HasAny(Faults.MemberChange, Faults.LeadershipTransfer)) RunOperatorAction();    // while the old lease lasts
            cluster.RunFor(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(200)));
            foreach (var (from, to) in links) network.HealLink(from, to);
        }
    }

    /// <summary>Worse than a slow link, which delivers its messages in the end. So the reports must not count for any lease.</summary>
    private void OccupyLinks(NodeId sender)
    {
        var network = cluster.Network;
        var receivers = cluster.Nodes.Where(node => node != sender && network.IsLinkUp(sender, node) && random.NextBool(0.8)).ToList();
        var reported = receivers.Where(_ => random.NextBool(0.8)).ToList();
        foreach (var receiver in receivers) network.CutLink(sender, receiver);
        for (var remaining = random.NextInt(30); remaining > 0; remaining--)
        {
            foreach (var receiver in reported) network.ReportBusyLink(sender, receiver);
            cluster.RunFor(TimeSpan.FromMilliseconds(50));
        }

        foreach (var receiver in receivers) network.HealLink(sender, receiver);
    }

    private void ScheduleCrash() => cluster.CrashAt(new CrashPoint(
        cluster.EffectCount + 1 + random.NextInt(40), (CrashMoment)random.NextInt(3)));

    private void PauseIfRunning(NodeId node)
    {
        var duration = random.NextBetween(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(700));
        if (cluster.IsRunning(node)) cluster.Pause(node, duration);
    }

    private void FreezeIfRunning(NodeId node)
    {
        if (!cluster.IsRunning(node)) return;

        cluster.FreezeStateMachine(node, random.NextBetween(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5)));

        // A stall is noticed after 2 s. The next faults then occur during the transfer, instead of ending the leadership before it.
        if (cluster.Leader.Is(node) && random.NextBool(0.5)) cluster.RunFor(TimeSpan.FromSeconds(1.9));
    }

    private void DamageSnapshot(NodeId node)
    {
        if (HasDamagedSnapshot) return;

        cluster.GetStorage(node).DamageSnapshot();
        if (random.NextBool(0.5)) cluster.GetStorage(node).CheckFiles();
        else if (cluster.IsRunning(node) && random.NextBool(0.7)) KillAndRestart(node);
    }

    private void ChangeDiskSpace(NodeId node) => cluster.SetDiskSpace(node, DiskSpace.Sufficient + random.NextInt(3));

    private void FreeDisks() => cluster.Nodes.Iter(node => cluster.SetDiskSpace(node, DiskSpace.Sufficient));

    private void SuspendIfRunning(NodeId node)
    {
        var duration = random.NextBetween(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(900));
        if (cluster.IsRunning(node) && !cluster.IsPaused(node)) cluster.Suspend(node, duration);
    }

    /// <summary>Requests a random membership change or leadership transfer from the leader, and does not wait for it.</summary>
    private void RunOperatorAction()
    {
        if (cluster.Leader.Case is not NodeId leaderId) return;

        var (node, leader, configuration) = (ChooseNode(), cluster[leaderId], cluster.GetState(leaderId).Configuration);
        var voters = toSeq(cluster.Nodes).Filter(configuration.IsVoter).Strict();
        _ = random.NextInt(5) switch
        {
            2 when kinds.Has(Faults.LeadershipTransfer) => leader.Operators.TryTransferLeadership(node),
            _ when !kinds.Has(Faults.MemberChange) => null,
            0 => leader.Operators.TryAddMember(node),
            1 when voters.Count > 3 => leader.Operators.TryRemoveMember(voters[random.NextInt(voters.Count)]),
            3 => leader.Operators.TryChangeMembership(ChooseRandomMembers()),
            // With only two voters left, the cluster could not survive the loss of a node's storage.
            _ when kinds.Has(Faults.LostDisk) && voters.Count <= 3 && configuration.IsVoter(node) => null,
            _ => leader.Operators.TryChangeMembership(new MembershipChange.AddLearner(node)),
        };
    }

    /// <summary>
    /// Chooses new voters at random, at least three if there are so many nodes. Often several voters change at once.
    /// </summary>
    private MembershipChange.Replace ChooseRandomMembers()
    {
        var minimum = Math.Min(3, cluster.Nodes.Count);
        var voters  = cluster.Nodes.Fold(NodeSet.Empty, (chosen, node) => random.NextBool(0.6) ? chosen.TryAdd(node) : chosen);
        while (voters.Count < minimum) voters = voters.TryAdd(ChooseNode());
        return new MembershipChange.Replace(voters, []);
    }

    private NodeId ChooseNode() => cluster.Nodes[random.NextInt(cluster.Nodes.Count)];
}
