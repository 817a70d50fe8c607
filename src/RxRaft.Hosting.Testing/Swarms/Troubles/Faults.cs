namespace RxRaft.Testing;

/// <summary>Begins the faults of machines that <see cref="Troubles"/> describes.</summary>
internal static class Faults
{
    private static readonly TimeSpan ForEver = TimeSpan.FromDays(30);

    public static bool HasStateMachine(SwarmProcess process) => process.RunningNode is { } node && node.GetType() != typeof(RaftNode);

    public static void Crash(Incident incident) => KeepDown(incident, incident.Process).Crash();

    public static void Kill(Incident incident) => KeepDown(incident, incident.Process).Kill();

    public static void Stop(Incident incident) => KeepDown(incident, incident.Process).Stop();

    public static void CrashAllNodes(Incident incident)
    {
        foreach (var node in incident.Run.Site.Members) KeepDown(incident, node).Crash();
    }

    public static void CrashWithinStep(Incident incident)
    {
        var effect = incident.Cluster.EffectCount + 1 + incident.Random.NextInt(100);
        incident.Cluster.CrashAt(new(effect, incident.Choose(Enum.GetValues<CrashMoment>())));
        incident.Duration = TimeSpan.FromSeconds(3);
        incident.OnEnd(() => incident.Cluster.CrashAt(default));
    }

    public static void KillAfterEachStart(Incident incident)
    {
        var lifetime = TimeSpan.FromSeconds(incident.Random.NextBetween(1, 4));
        incident.Detail = $"it dies {Story.Format(lifetime)} after each start";
        incident.OnTick = () =>
        {
            if (incident.Process.Uptime >= lifetime) incident.Process.Kill();
        };
    }

    public static void Pause(Incident incident)
    {
        incident.Process.Pause(ForEver);
        incident.OnEnd(() => incident.Process.Pause(TimeSpan.Zero));
        EndWithProcess(incident);
    }

    public static void Suspend(Incident incident)
    {
        incident.Duration = TimeSpan.FromSeconds(3);
        incident.Cluster.Suspend(incident.Process.Node, incident.Duration.Value);
    }

    public static void Isolate(Incident incident)
    {
        incident.MustBeReported = true;
        incident.Process.Isolate();
        incident.OnEnd(incident.Process.Reconnect);
    }

    public static void Partition(Incident incident)
    {
        var node = incident.Process.Node;
        Cut(incident, [.. incident.Cluster.Nodes.Except([node]).SelectMany(other => new[] { (node, other), (other, node) })]);
    }

    public static void CutOneWay(Incident incident)
    {
        var (node, isOutward) = (incident.Process.Node, incident.Random.NextBool(0.5));
        var others = incident.Run.Site.Members.FindAll(other => other != incident.Process);
        if (incident.Random.NextBool(0.5))
        {
            // If one end leads, it keeps its quorum, and Raft gives the other end no way around the cut.
            incident.Bystander = incident.Choose<SwarmProcess>(others);
            others = [incident.Bystander];
        }
        incident.Detail = $"nothing {(isOutward ? "reaches" : "comes from")} {string.Join(", ", others)}";
        var ends = incident.Bystander is { } single ? [single.Node] : incident.Cluster.Nodes.Except([node]);
        Cut(incident, [.. ends.Select(other => isOutward ? (node, other) : (other, node))]);
    }

    public static void LoseMessages(Incident incident)
    {
        incident.Cluster.Network.Faults = NetworkFaults.Unreliable;
        incident.OnEnd(() => incident.Cluster.Network.Faults = NetworkFaults.None);
    }

    public static void SlowDownHandshakes(Incident incident)
    {
        incident.Process.HandshakeTime = TimeSpan.FromSeconds(incident.Random.NextBetween(0.2, 3));
        incident.Detail = $"{Story.Format(incident.Process.HandshakeTime)} each";
        incident.Process.ResetConnections();
        incident.OnEnd(() => incident.Process.HandshakeTime = TimeSpan.Zero);
    }

    public static void ReuseAddress(Incident incident)
    {
        Kill(incident);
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
        var storage = incident.Cluster.GetStorage(incident.Process.Node);
        incident.MustBeReported = true;
        Maintain(incident, () =>
        {
            if (storage.Space.Value < space) storage.Space.OnNext(space);
        });
        incident.OnEnd(() => storage.Space.OnNext(DiskSpace.Sufficient));
    }

    public static void SlowDownDisk(Incident incident)
    {
        var latency = TimeSpan.FromSeconds(incident.Choose(0.1, 1.2, 25));
        incident.Detail = $"{Story.Format(latency)} for each write";
        incident.Cluster.SlowDownStorage(incident.Process.Node, latency);
        incident.OnEnd(() => incident.Cluster.SlowDownStorage(incident.Process.Node, TimeSpan.Zero));
        incident.Aftermath = latency;
    }

    public static void StallApply(Incident incident)
    {
        incident.Cluster.FreezeStateMachine(incident.Process.Node, ForEver);
        incident.OnEnd(() =>
        {
            if (incident.Process.IsRunning) incident.Cluster.FreezeStateMachine(incident.Process.Node, TimeSpan.Zero);
        });
        EndWithProcess(incident);
    }

    public static void SetClock(Incident incident)
    {
        var (error, isAhead) = (TimeSpan.FromSeconds(incident.Choose(10, 3_600, 86_400)), incident.Random.NextBool(0.5));
        incident.Detail = $"{Story.Format(error)} {(isAhead ? "ahead" : "behind")}";
        incident.Cluster.SetWallClockOffset(incident.Process.Node, isAhead ? error : -error);
        incident.OnTick = () => incident.MustBeReported = HasStateMachine(incident.Process);       // other nodes do not use the date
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

    private static void Cut(Incident incident, List<(NodeId From, NodeId To)> links)
    {
        var network = incident.Cluster.Network;
        incident.MustBeReported = true;
        Maintain(incident, () => links.ForEach(link => network.CutLink(link.From, link.To)));
        incident.OnEnd(() => links.ForEach(link => network.HealLink(link.From, link.To)));
    }

    /// <summary>Applies a fault now and at each tick, because the end of another incident may repair the same thing.</summary>
    private static void Maintain(Incident incident, Action apply)
    {
        apply();
        incident.OnTick = apply;
    }
}
