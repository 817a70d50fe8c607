namespace RxRaft.Testing;

/// <summary>The processes of one cluster, and their faults: a <see cref="Site"/> with hosts, or <see cref="BareNodes"/>.</summary>
internal abstract class Fleet
{
    public abstract SimulatedCluster Cluster { get; }

    public abstract RunTrace Trace { get; }

    public abstract FaultSizes Sizes { get; }

    public List<SwarmProcess> Processes { get; } = [];

    public List<Incident> Incidents { get; } = [];

    /// <summary>The <see cref="SwarmProcess.TimeoutFactor"/> that all nodes have, or that the operator is rolling out.</summary>
    public double TimeoutFactor { get; set; } = 1;

    public List<SwarmProcess> Deployed => Processes.FindAll(process => process.IsDeployed);

    public List<SwarmProcess> Members => Processes.FindAll(process => process is { IsDeployed: true, IsNode: true });

    public SwarmProcess? Leader => Cluster.Leader is { } leader ? Processes.Find(one => one.IsNode && one.Node == leader) : null;

    public List<Incident> ActiveIncidents => Incidents.FindAll(incident => incident.IsActive);

    public SwarmProcess Find(string name) => Processes.Find(process => process.Name == name)!;

    /// <summary>Ends the incidents whose time is over, and continues the others.</summary>
    public void UpdateIncidents()
    {
        foreach (var incident in ActiveIncidents)
        {
            if (Cluster.ProtocolTime >= incident.StartedAt + incident.Duration && !incident.IsProlonged()) incident.End();
            else incident.OnTick?.Invoke();
        }
    }

    public void EndAll(Predicate<Incident> match) => ActiveIncidents.FindAll(match).ForEach(incident => incident.End());

    /// <summary>Begins the graceful shutdown of a process, if it runs.</summary>
    public abstract void ShutDown(SwarmProcess process);

    /// <summary>Lets a node check its files, as it does in the background.</summary>
    public abstract void CheckFiles(SwarmProcess node);
}

/// <summary>How severe the faults are. That must suit the timeouts of the cluster, and the length of the simulation.</summary>
/// <param name="MaxEffectsBeforeCrash">For <see cref="Faults.CrashWithinStep"/>.</param>
/// <param name="WriteLatencies">For <see cref="Faults.SlowDisk"/>.</param>
/// <param name="TimeoutFactors">For <see cref="Faults.TimeoutChange"/>.</param>
internal sealed record FaultSizes(int MaxEffectsBeforeCrash, IReadOnlyList<TimeSpan> WriteLatencies, IReadOnlyList<double> TimeoutFactors);
