using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Begins the faults of machines that <see cref="Faults"/> describes.</summary>
internal static class MachineFaults
{
    private static readonly TimeSpan ShortTime = TimeSpan.FromSeconds(3), BusyReportInterval = TimeSpan.FromMilliseconds(50);

    public static bool HasStateMachine(SwarmProcess process) => process.RunningNode is { Machines.All.Count: > 0 };

    public static void PowerOff(Incident incident) => KeepDown(incident, incident.Process).PowerOff();

    public static void KillProcess(Incident incident) => KeepDown(incident, incident.Process).Kill();

    public static void Stop(Incident incident) => incident.Fleet.ShutDown(KeepDown(incident, incident.Process));

    public static void CrashAllNodes(Incident incident)
    {
        foreach (var node in incident.Fleet.Members) KeepDown(incident, node).PowerOff();
    }

    public static void CrashWithinStep(Incident incident)
    {
        var effect = incident.Cluster.EffectCount + 1 + incident.Random.NextInt(incident.Fleet.Sizes.MaxEffectsBeforeCrash);
        incident.Cluster.CrashAt(new(effect, incident.Choose(Enum.GetValues<CrashMoment>())));
        incident.Duration = Durations.Min(ShortTime, incident.MaxDuration);
        incident.OnEnd(() => incident.Cluster.CrashAt(default));
    }

    /// <remarks>Such moments last for milliseconds, so a fault at a random time would hardly ever meet one.</remarks>
    public static void TargetRaft(Incident incident)
    {
        var strikesLeft = 2;
        incident.OnEnd(incident.Cluster.Events.Subscribe(OnEvent).Dispose);

        void OnEvent(SimulationEvent happened)
        {
            if (happened is not SimulationEvent.Stepped step || FindCriticalWork(step.Transition.State) is not { } work) return;
            if (strikesLeft == 0 || work == FindCriticalWork(step.StateBefore) || incident.Random.NextBool(0.5)) return;

            strikesLeft--;
            incident.Cluster.Schedule(TimeSpan.FromMilliseconds(incident.Random.NextBetween(0, 4)), () => Strike(step.Node, work));
        }

        void Strike(NodeId id, string work)
        {
            if (!incident.IsActive || incident.Fleet.Members.Find(member => member.Node == id) is not { } node) return;

            incident.Run.Trace.Add($"{node} is targeted during {work}");
            var duration = TimeSpan.FromSeconds(incident.Random.NextBetween(2, 6));
            incident.Run.Schedule.Strike(incident, incident.Choose(Faults.KillProcess, Faults.Isolation), node, duration);
        }
    }

    public static void InterruptLeader(Incident incident)
    {
        incident.Duration = TimeSpan.Zero;
        if (incident.Fleet.Leader is not { } leader) return;

        incident.Duration = 1.2 * incident.Cluster.GetState(leader.Node).Options.MinElectionTimeout;
        leader.ResetConnections();
        BlockLinks(incident, [.. incident.Cluster.Nodes.Except([leader.Node]).Select(other => (other, leader.Node))]);
    }

    public static void KillAfterEachStart(Incident incident)
    {
        var lifetime = TimeSpan.FromSeconds(incident.Random.NextBetween(1, 4));
        incident.Detail = $"it is killed {RunTrace.Format(lifetime)} after each start";
        incident.OnTick = () =>
        {
            if (incident.Process.Uptime >= lifetime) incident.Process.Kill();
        };
    }

    public static void Pause(Incident incident)
    {
        incident.Process.Pause(incident.MaxDuration);
        incident.OnEnd(() =>
        {
            if (incident.Process.IsPaused) incident.Process.Pause(TimeSpan.Zero);
        });
        EndWithProcess(incident);
    }

    public static void Suspend(Incident incident)
    {
        incident.Duration = Durations.Min(ShortTime, incident.MaxDuration);
        incident.Cluster.Suspend(incident.Process.Node, incident.Duration.Value);
    }

    public static void Isolate(Incident incident)
    {
        incident.MustBeReported = true;
        incident.Process.Isolate();
        incident.OnEnd(incident.Process.Reconnect);
    }

    /// <remarks>The gaps are about as long as a leader's lease, so that work may get it back before it has stopped.</remarks>
    public static void Flap(Incident incident)
    {
        var (process, random) = (incident.Process, incident.Random);
        var (nextChange, isBlocked) = (TimeSpan.Zero, false);
        incident.OnEnd(process.Reconnect);
        incident.OnTick = () =>
        {
            if (incident.Run.Now < nextChange) return;

            isBlocked = !isBlocked;
            nextChange = incident.Run.Now + TimeSpan.FromSeconds(isBlocked ? random.NextBetween(0.7, 1.5) : random.NextBetween(0.1, 3));
            if (!isBlocked) process.Reconnect();
            else if (random.NextBool(0.3)) process.ResetConnections();
            else process.Isolate();
        };
    }

    public static void Partition(Incident incident)
    {
        var node = incident.Process.Node;
        BlockLinks(incident, [.. incident.Cluster.Nodes.Except([node]).SelectMany(other => new[] { (node, other), (other, node) })]);
    }

    public static void PartitionOneWay(Incident incident)
    {
        var (node, isOutward) = (incident.Process.Node, incident.Random.NextBool(0.5));
        var others = incident.Fleet.Members.FindAll(other => other != incident.Process);
        if (others is not [] && incident.Random.NextBool(0.5))
        {
            // If one end leads, it keeps its quorum, and Raft gives the other end no way around the partition.
            incident.Bystander = incident.Choose<SwarmProcess>(others);
            others = [incident.Bystander];
        }
        incident.Detail = $"nothing {(isOutward ? "reaches" : "comes from")} {string.Join(", ", others)}";
        var ends = incident.Bystander is { } single ? [single.Node] : incident.Cluster.Nodes.Except([node]);
        BlockLinks(incident, [.. ends.Select(other => isOutward ? (node, other) : (other, node))]);
    }

    /// <summary>A proxy in front of the leader refuses some or all of the other nodes.</summary>
    public static void RefuseConnections(Incident incident)
    {
        incident.Duration = Durations.Min(ShortTime, incident.MaxDuration);
        if (incident.Cluster.Leader is not { } leader) return;

        var (random, share) = (incident.Random, incident.Choose(0.6, 1));
        var refused = incident.Cluster.Nodes.Where(node => node != leader && random.NextBool(share)).ToList();
        incident.Detail = $"{leader} refuses {TextFormat.Nodes(NodeSet.From(refused))}";
        BlockLinks(incident, [.. refused.SelectMany(node => new[] { (node, leader), (leader, node) }).Where(_ => random.NextBool(0.9))]);
        foreach (var node in refused) incident.Cluster.Network.RefuseConnection(node, leader);
    }

    /// <summary>Worse than a slow link, which delivers its messages in the end. So the reports must not count for any lease.</summary>
    public static void OccupyLinks(Incident incident)
    {
        var (cluster, sender) = (incident.Cluster, incident.Process.Node);
        var receivers = cluster.Nodes.Where(node => node != sender && cluster.Network.IsLinkUp(sender, node)).ToList()
            .FindAll(_ => incident.Random.NextBool(0.8));
        var reported = receivers.FindAll(_ => incident.Random.NextBool(0.8));
        var nextReport = TimeSpan.Zero;
        incident.Duration = Durations.Min(ShortTime, incident.MaxDuration);
        BlockLinks(incident, receivers.ConvertAll(receiver => (sender, receiver)));
        Maintain(incident, () =>
        {
            if (cluster.ProtocolTime < nextReport) return;

            nextReport = cluster.ProtocolTime + BusyReportInterval;
            foreach (var receiver in reported) cluster.Network.ReportBusyLink(sender, receiver);
        });
    }

    public static void LoseMessages(Incident incident)
    {
        incident.Cluster.Network.Faults = NetworkFaults.Unreliable;
        incident.OnEnd(() => incident.Cluster.Network.Faults = NetworkFaults.None);
    }

    public static void SlowDownHandshakes(Incident incident)
    {
        incident.Process.HandshakeTime = TimeSpan.FromSeconds(incident.Random.NextBetween(0.2, 3));
        incident.Detail = $"{RunTrace.Format(incident.Process.HandshakeTime)} each";
        incident.Process.ResetConnections();
        incident.OnEnd(() => incident.Process.HandshakeTime = TimeSpan.Zero);
    }

    public static void ReuseAddress(Incident incident)
    {
        KillProcess(incident);
        var node = incident.Process.Node;
        var staging = incident.Run.AddStaging(incident.Random);
        var stranger = staging.Processes[0];
        staging.Network.Resolve(node, stranger.Node);
        incident.OnEnd(() =>
        {
            incident.Run.Site.Network.Resolve(node, node);
            stranger.IsDeployed = false;
            stranger.Kill();
        });
    }

    public static void FillDisk(Incident incident, DiskSpace space)
    {
        Maintain(incident, () => Fill(incident, incident.Process, space));
        incident.OnEnd(() => incident.Process.Storage.Space.OnNext(DiskSpace.Sufficient));
    }

    public static void FillAllDisks(Incident incident, DiskSpace space) => AffectInTurn(
        incident, node => Fill(incident, node, space), repair: node => node.Storage.Space.OnNext(DiskSpace.Sufficient));

    /// <summary>Applies a fault to one more member every 0 to 1.5 s, in a random order, and again at each tick.</summary>
    public static void AffectInTurn(Incident incident, Action<SwarmProcess> apply, Action<SwarmProcess> repair)
    {
        var nodes = incident.Fleet.Members.OrderBy(_ => incident.Random.NextUInt64()).ToList();
        var gap = TimeSpan.FromSeconds(incident.Random.NextBetween(0, 1.5));
        var affected = nodes.Where((_, position) => incident.Cluster.ProtocolTime >= incident.StartedAt + position * gap);
        incident.Detail = $"{string.Join(", ", nodes)}, {RunTrace.Format(gap)} apart";
        Maintain(incident, () => affected.ToList().ForEach(apply));
        incident.OnEnd(() => affected.ToList().ForEach(repair));
    }

    public static void SlowDownDisk(Incident incident)
    {
        var latency = incident.Choose(incident.Fleet.Sizes.WriteLatencies);
        incident.Detail = $"{RunTrace.Format(latency)} for each write";
        incident.Cluster.SlowDownStorage(incident.Process.Node, latency);
        incident.OnEnd(() => incident.Cluster.SlowDownStorage(incident.Process.Node, TimeSpan.Zero));
        incident.Aftermath = latency;
    }

    public static void StallApply(Incident incident)
    {
        incident.Cluster.FreezeStateMachine(incident.Process.Node, incident.MaxDuration);
        incident.OnEnd(() =>
        {
            if (incident.Process.IsRunning) incident.Cluster.FreezeStateMachine(incident.Process.Node, TimeSpan.Zero);
        });
        EndWithProcess(incident);
    }

    public static void SetClock(Incident incident)
    {
        var (error, isAhead) = (TimeSpan.FromSeconds(incident.Choose(10, 3_600, 86_400)), incident.Random.NextBool(0.5));
        incident.Detail = $"{RunTrace.Format(error)} {(isAhead ? "ahead" : "behind")}";
        incident.Cluster.SetWallClockOffset(incident.Process.Node, isAhead ? error : -error);
        incident.OnTick = () => incident.MustBeReported = HasStateMachine(incident.Process);       // other nodes do not use the wall clock
        incident.OnEnd(() => incident.Cluster.SetWallClockOffset(incident.Process.Node, TimeSpan.Zero));
    }

    public static void SendBurst(Incident incident)
    {
        if (incident.Run.Site.Callers.FindAll(caller => caller.IsActive) is not [_, ..] callers) return;

        var (caller, count) = (incident.Choose<Caller>(callers), 1_000 * incident.Choose(1, 2, 3));
        var timePerCommand = TimeSpan.FromMilliseconds(6);
        incident.Detail = $"{count} at {caller.Process}";
        incident.Duration = count * timePerCommand;
        SlowDown(timePerCommand);
        incident.OnEnd(() => SlowDown(TimeSpan.Zero));
        for (var i = 0; i < count; i++) caller.Send();
        incident.IsProlonged = () => caller.IsDraining;

        void SlowDown(TimeSpan time)
        {
            foreach (var node in incident.Cluster.Nodes) incident.Cluster.SlowDownStateMachine(node, time);
        }
    }

    private static string? FindCriticalWork(NodeState node) => node switch
    {
        { Compaction.Incoming.IsSome: true } => "the receipt of a snapshot",
        { Role: not Role.Leader } => null,
        { Configuration: ClusterConfiguration.Joint } => "a joint configuration",
        { Role: Role.Leader { Requests.FinalDryRun: not null } } => "the dry run of an upgrade",
        { Role: Role.Leader { Requests.Transfer.IsSome: true } } => "a transfer",
        { Role: Role.Leader { Requests.Change.IsSome: true } } => "a change of members",
        _ => null,
    };

    private static void Fill(Incident incident, SwarmProcess node, DiskSpace space)
    {
        incident.MustBeReported = true;
        if (node.Storage.Space.Value < space) node.Storage.Space.OnNext(space);
    }

    private static SwarmProcess KeepDown(Incident incident, SwarmProcess process)
    {
        incident.MustBeReported = true;
        process.KeepDownCount++;
        incident.OnEnd(() => process.KeepDownCount--);
        return process;
    }

    private static void EndWithProcess(Incident incident)
    {
        incident.MustBeReported = true;
        incident.OnTick = () =>
        {
            if (!incident.Process.IsRunning) incident.End();
        };
    }

    private static void BlockLinks(Incident incident, List<(NodeId From, NodeId To)> links)
    {
        var network = incident.Cluster.Network;
        incident.MustBeReported = true;
        Maintain(incident, () => links.ForEach(link => network.BlockLink(link.From, link.To)));
        incident.OnEnd(() => links.ForEach(link => network.HealLink(link.From, link.To)));
    }

    /// <summary>Applies a fault now and at each tick, because the end of another incident may repair the same thing.</summary>
    private static void Maintain(Incident incident, Action apply)
    {
        apply();
        incident.OnTick += apply;
    }
}
