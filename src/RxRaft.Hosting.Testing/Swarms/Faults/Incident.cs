namespace RxRaft.Testing;

/// <summary>One occurrence of a <see cref="Testing.Fault"/>.</summary>
public sealed class Incident
{
    private readonly IFaultRun run;
    private Action? repair;

    internal Incident(IFaultRun run, PlannedFault plan, SwarmProcess? target, SeededRandom random)
    {
        (this.run, Plan, Target, Random) = (run, plan, target, random);
        StartedAt = Cluster.ProtocolTime;
        Duration = plan.Duration;
    }

    /// <summary>The kind of fault.</summary>
    public Fault Fault => Plan.Fault;

    /// <summary>The process that the incident affects.</summary>
    /// <exception cref="InvalidOperationException">The fault has no <see cref="Fault.Targets"/>.</exception>
    public SwarmProcess Process =>
        Target ?? throw new InvalidOperationException($"The fault \"{Fault}\" affects no process: set its {nameof(Fault.Targets)}");

    /// <summary>Random numbers that stay the same when other faults are left out.</summary>
    public SeededRandom Random { get; }

    /// <summary>The <see cref="Swarm.Now"/> at the beginning of the incident.</summary>
    public TimeSpan StartedAt { get; }

    /// <summary>The <see cref="Swarm.Now"/> at the end of the incident; <see cref="TimeSpan.MaxValue"/> while it lasts.</summary>
    public TimeSpan EndedAt { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Whether the incident has not ended yet.</summary>
    public bool IsActive => EndedAt == TimeSpan.MaxValue;

    /// <summary>Text that the trace shows after the fault and its process. Set it when the incident begins. By default empty.</summary>
    public string Detail { get; set; } = "";

    internal Fleet Fleet => run.Fleet;

    internal IOperator Operator => run.Operator;

    /// <summary>For the faults that need hosts, which are those outside <see cref="Faults.OfWorkloads"/>.</summary>
    internal SwarmRun Run => (SwarmRun)run;

    internal PlannedFault Plan { get; }

    internal SwarmProcess? Target { get; }

    /// <summary>Another process that may be unable to work, although it still counts for the majority.</summary>
    internal SwarmProcess? Bystander { get; set; }

    /// <summary>Null if it lasts until it is healed.</summary>
    internal TimeSpan? Duration { get; set; }

    /// <summary>The limit of its <see cref="Duration"/>. By default longer than any run, because an incident may be prolonged.</summary>
    internal TimeSpan MaxDuration { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Whether the cluster can tolerate one failure less than it promises, so that an operator must learn of it.</summary>
    internal bool MustBeReported { get; set; }

    /// <summary>For how long the machine may still be unhealthy after the end, as with a slow write that has already started.</summary>
    internal TimeSpan Aftermath { get; set; }

    /// <summary>The end of its <see cref="Aftermath"/>; <see cref="TimeSpan.MaxValue"/> while it lasts.</summary>
    internal TimeSpan OverAt => IsActive ? TimeSpan.MaxValue : EndedAt + Aftermath;

    /// <summary>Returns whether it continues beyond its <see cref="Duration"/>.</summary>
    internal Func<bool> IsProlonged { get; set; } = () => false;

    internal Action? OnTick { get; set; }

    internal SimulatedCluster Cluster => Fleet.Cluster;

    /// <summary>Adds an action that undoes the fault. It is not called if the simulation ends first.</summary>
    public void OnEnd(Action repair)
    {
        ArgumentNullException.ThrowIfNull(repair);
        this.repair += repair;
    }

    /// <summary>Returns a text such as <c>pause at client 2</c>.</summary>
    public override string ToString() => Target is null || Fault.Targets is null ? Fault.Name : $"{Fault} at {Target}";

    internal bool Affects(SwarmProcess process) => IsActive && (Target == process || Bystander == process);

    internal T Choose<T>(params IReadOnlyList<T> choices) => choices[Random.NextInt(choices.Count)];

    /// <summary>Returns the node that the simulation has chosen, or else a random one.</summary>
    internal SwarmProcess ChooseMember() => Target ?? Choose<SwarmProcess>(Fleet.Members);

    internal void Wait(TimeSpan duration) => run.Wait(duration);

    internal void End()
    {
        if (!IsActive) return;

        EndedAt = Cluster.ProtocolTime;
        Fleet.Trace.Add($"end of {this}");
        repair?.Invoke();
    }
}
