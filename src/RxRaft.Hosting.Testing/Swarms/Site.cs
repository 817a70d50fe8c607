using System.Reactive.Concurrency;
using Microsoft.Extensions.Hosting;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>One installation of the application of a swarm: its cluster, its processes and their requests.</summary>
internal sealed class Site : Fleet, IDisposable
{
    private Site(Swarm swarm, SimulatedClusterOptions options, Site? production, Action<string>? log)
    {
        Swarm = swarm;
        Work = new(this);
        options = options.WithHosts(RegisterNode) with
        {
            CreateHosts = cluster => new SimulatedHosts(cluster, RegisterNode, failOnExceptions: false, production?.Network)
            {
                WorkObserver = Work,
            },
            CustomizeNode = node => swarm.Definition.CustomizeNode(StartTermsAtWallClock(node)),
            Storage = StorageFaults.None with { CanFillUp = true },
            MaxClockDrift = ProtocolOptions.Default.ClockDriftBound,
            SkipIdleTime = false,       // the simulation decides when to skip: see Deadlines
        };
        Cluster = new(options, production?.Cluster.Scheduler ?? new HistoricalScheduler(VirtualTime.FirstDay));
        Trace = new(() => Cluster.ProtocolTime, log);
        foreach (var node in Cluster.Nodes)
            Processes.Add(new(this, swarm.Definition.Nodes!, node) { IsDeployed = !options.NewMembers.Contains(node) });
        if (production is null) AddClients();

        Callers = [.. swarm.Definition.Requests.SelectMany(source => Processes.Select(process => new Caller(this, process, source)))];
        Network.CreateTls = name => new(Find(name).Node) { CheckTime = Find(name).HandshakeTime };
        if (log is not null) Transcript.Describe(Cluster).Subscribe(log);
        Cluster.Events.Subscribe(OnEvent);
        swarm.Attach(this);
    }

    public Swarm Swarm { get; }

    public override SimulatedCluster Cluster { get; }

    public override RunTrace Trace { get; }

    /// <remarks>Timeouts only get shorter, because the limits of the manual and of a test's rules assume the usual ones.</remarks>
    public override FaultSizes Sizes { get; } = new(
        MaxEffectsBeforeCrash: 100,
        WriteLatencies: [TimeSpan.FromSeconds(0.1), TimeSpan.FromSeconds(1.2), TimeSpan.FromSeconds(25)],
        TimeoutFactors: [0.5, 0.75]);

    public WorkLog Work { get; }

    public List<Caller> Callers { get; }

    /// <summary>Whether the callers send no new requests, so that the application can become idle.</summary>
    public bool IsQuiescing { get; set; }

    /// <summary>Whether the cluster was restored or recovered. That can lower a feature level after a request has checked it.</summary>
    public bool HasLostData { get; set; }

    /// <summary>When a process has last logged an exception; null if none has.</summary>
    public TimeSpan? LastErrorAt { get; private set; }

    /// <summary>The nodes that have become the leader, oldest first.</summary>
    public List<(SwarmProcess Node, TimeSpan At)> Elections { get; } = [];

    /// <summary>By which factor the application has made the election timeouts longer; at least 1.</summary>
    public double Slowness { get; private set; } = 1;

    public bool HoldsUpgrades => Members.Exists(node => node.RunningNode?.State.Options.HoldUpgrades == true);

    public ClientNetwork Network => SimulatedHosts.Of(Cluster).Network;

    /// <summary>Whether a fault affects all processes. One that may last is left out: it must not keep the cluster from serving.</summary>
    public bool HasSharedFault =>
        Incidents.Exists(incident => incident is { IsActive: true, Target: null, Fault: { CanLast: false, IsProcedure: false } });

    public static Site CreateProduction(Swarm swarm, List<PlannedFault> plan, Action<string>? log)
    {
        var count = swarm.Definition.Nodes!.Count;
        var spareCount = plan.Select(planned => planned.Fault.CountSpareNodes(count)).DefaultIfEmpty().Max();
        var mayDiverge = swarm.Definition.Faults.Exists(fault => fault.Alarms.Contains(AlarmKind.StateDiverged));
        var options = SimulatedClusterOptions.Create(count, swarm.Seed) with
        {
            BatchLimits = BatchPlanner.SwarmLimits,
            NewMembers = [.. Enumerable.Range(count + 1, spareCount).Select(id => new NodeId((ulong)id))],
            CheckDeterminism = swarm.Seed % 8 == 1 && !mayDiverge,        // it takes longer than all the rest
        };
        return new(swarm, options, production: null, log);
    }

    /// <summary>Creates a cluster of one node, in the same network and the same virtual time as this one.</summary>
    /// <param name="swarm">Has other fakes than this site.</param>
    public Site CreateStaging(Swarm swarm, ulong seed) =>
        new(swarm, SimulatedClusterOptions.Create(nodes: 1, seed) with { CheckDeterminism = false }, this, log: null);

    public bool Has(Fault fault) => Incidents.Exists(incident => incident.IsActive && incident.Fault == fault);

    public void Tick()
    {
        foreach (var process in Processes) process.Supervise();
        foreach (var caller in Callers) caller.Tick();
    }

    public void Dispose() => Cluster.Dispose();

    public override void ShutDown(SwarmProcess process) => process.Stop();

    public override void CheckFiles(SwarmProcess node) => _ = node.CallAsync(_ =>
    {
        node.Storage.CheckFiles();
        return Task.CompletedTask;
    });

    private void RegisterNode(NodeId node, IHostApplicationBuilder builder) => Find($"{node}").Register(builder);

    private void AddClients()
    {
        var groups = Swarm.Definition.Clients.SelectMany(group => Enumerable.Repeat(group, group.Count));
        foreach (var (index, group) in groups.Index()) Processes.Add(new(this, group, $"client {index + 1}"));
    }

    /// <summary>As on a real node. Fencing tokens after a restore depend on it, and so do those of two clusters.</summary>
    private static RaftNodeOptions StartTermsAtWallClock(RaftNodeOptions node) =>
        node with { Protocol = node.Protocol with { MinTerm = node.Protocol.MinTerm ?? 1 } };

    private void OnError(SimulationEvent.Logged line, Exception error)
    {
        LastErrorAt = Cluster.ProtocolTime;
        if (line.Category.StartsWith(SimulatedLog.HostCategory, StringComparison.Ordinal)) Find(line.Process).HostFailure ??= error;
        else Trace.AddDetail($"{line.Process} logs {RunTrace.Format(error)}");
    }

    private void OnElected(SimulationEvent.Stepped step)
    {
        Elections.Add((Find($"{step.Node}"), Cluster.ProtocolTime));
        Slowness = Math.Max(1, step.StateBefore.Options.MaxElectionTimeout / ProtocolOptions.Default.MaxElectionTimeout);
    }

    private void OnEvent(SimulationEvent happened)
    {
        if (happened is SimulationEvent.Logged { Exception: { } error } line) OnError(line, error);
        if (happened is SimulationEvent.Stepped { Transition.State.Role: Role.Leader, StateBefore.Role: not Role.Leader } won)
            OnElected(won);
        if (happened is not SimulationEvent.Stepped { Transition.State.Alarms: { IsEmpty: false } alarms } step) return;

        foreach (var alarm in alarms.Where(alarm => !step.StateBefore.HasAlarm(alarm.Kind)))
        {
            Trace.Alarms.Add(alarm.Kind);
            Trace.AddDetail($"{step.Node} raises {alarm.Kind}");
        }
    }
}
