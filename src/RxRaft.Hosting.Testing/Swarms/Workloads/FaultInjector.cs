using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Chooses short faults for nodes without hosts, in such quick succession that they overlap.</summary>
/// <remarks>What a fault does is declared in <see cref="Faults"/>. For hosts, the <see cref="FaultSchedule"/> chooses.</remarks>
internal sealed class FaultInjector : IFaultRun
{
    /// <summary>The other steps begin no fault, so that the cluster also gets work done.</summary>
    private const double FaultProbability = 0.7;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MinStep = TimeSpan.FromMilliseconds(20), MaxStep = TimeSpan.FromMilliseconds(300);

    private static readonly Choice[] Choices =
    [
        new(Faults.Isolation, MaxSeconds: 2),
        new(Faults.OneWayPartition, MaxSeconds: 2) { Weight = 1, LeaderProbability = 0 },
        new(Faults.PowerOff, MaxSeconds: 2),
        new(Faults.CrashWithinStep, MaxSeconds: 2) { LeaderProbability = 0 },
        new(Faults.KillProcess, MaxSeconds: 0.1) { Weight = 1, LeaderProbability = 1 },
        new(Faults.Stop, MaxSeconds: 0.1) { Shares = [0.4], Delay = TimeSpan.FromSeconds(0.5) },
        new(Faults.Pause, MaxSeconds: 0.7),
        new(Faults.Suspend, MaxSeconds: 0.9),
        new(Faults.LowDisk, MaxSeconds: 3) { Weight = 1.5, LeaderProbability = 0, Shares = [0, 0.5] },
        new(Faults.FullDisk, MaxSeconds: 3) { Weight = 1.5, LeaderProbability = 0, Shares = [0, 0.5] },
        new(Faults.SlowDisk, MaxSeconds: 4) { LeaderProbability = 0, Shares = [0, 1] },
        new(Faults.DamagedSnapshot, MaxSeconds: 4),

        // A stall is noticed after 2 s. The next faults then occur during the transfer, instead of ending the leadership before it.
        new(Faults.StalledApply, MaxSeconds: 5) { Delay = TimeSpan.FromSeconds(1.9) },

        // The repetitions hit the next leader while the old lease lasts.
        new(Faults.RefusedConnections, MaxSeconds: 0.3) { LeaderProbability = 1, NeedsLease = true, MaxRepetitions = 3 },
        new(Faults.BusyLinks, MaxSeconds: 1.5) { Delay = TimeSpan.FromSeconds(1) },
        new(Faults.LostDisk),
        new(Faults.OutdatedDisk),
        new(Faults.DetachedDisks, MaxSeconds: 4) { Weight = 1, LeaderProbability = 0 },
        new(Faults.TimeoutChange) { LeaderProbability = 0 },
        new(Faults.ScaleUp) { Weight = 1, LeaderProbability = 0 },
        new(Faults.LibraryUpgrade) { Weight = 1, LeaderProbability = 0 },
        new(Faults.Upgrade) { Weight = 7, LeaderProbability = 0 },
    ];

    private readonly SimulatedCluster cluster;
    private readonly SeededRandom random;
    private readonly FaultSet kinds;
    private readonly List<Choice> choices;
    private readonly BareNodes nodes;
    private readonly HastyOperator hastyOperator;

    /// <param name="cluster">The cluster.</param>
    /// <param name="random">Chooses the faults, the nodes and the times.</param>
    /// <param name="kinds">The kinds of faults to inject.</param>
    public FaultInjector(SimulatedCluster cluster, SeededRandom random, FaultSet kinds)
    {
        (this.cluster, this.random, this.kinds) = (cluster, random, kinds);
        choices = [.. Choices.Where(choice => kinds.Has(choice.Fault))];
        nodes = new(cluster, random);
        hastyOperator = new(this, random, kinds.LosesDisks);
    }

    public Fleet Fleet => nodes;

    public IOperator Operator => hastyOperator;

    /// <summary>The steps of <see cref="Faults.Upgrade"/>. It is finished with the faults. Null unless the plan has that fault.</summary>
    public FeatureUpgrade? Upgrade { get => hastyOperator.FeatureUpgrade; init => hastyOperator.FeatureUpgrade = value; }

    /// <summary>Whether the snapshot of any node is damaged.</summary>
    public bool HasDamagedSnapshot => nodes.Members.Exists(node => node.Storage.IsSnapshotDamaged);

    /// <summary>Runs the cluster for steps of 20-300 ms. Most begin with a fault, and have a request of the operator.</summary>
    public void Inject(int stepCount)
    {
        for (var step = 0; step < stepCount; step++)
        {
            if (choices is [] || !random.NextBool(FaultProbability)) RunStep();
            else Play(PlannedFault.Draw(random, choices, choice => choice.Weight));
        }
    }

    /// <summary>Ends all faults: the network is reliable from now on, all links are up, and all nodes run.</summary>
    public void StopFaults()
    {
        nodes.EndAll(_ => true);
        cluster.Network.Faults = NetworkFaults.None;
        while (nodes.HasShutdowns) Wait(Tick);

        // A crash at the end of a write may still be pending: the node may be paused, or have a slow clock.
        cluster.TryRunUntil(current => !current.HasPendingCrash, TimeSpan.FromSeconds(5));
        while (kinds.Has(Faults.LibraryUpgrade) && nodes.Members.Exists(node => !node.HasNextLibrary)) Perform(Faults.LibraryUpgrade);
        Upgrade?.Finish();
        cluster.Start();
    }

    /// <summary>Runs the cluster until a node that lost its storage is a voter again. Returns immediately if there is none.</summary>
    /// <exception cref="LivenessException">The recovery takes longer than the limit.</exception>
    public void RecoverLostStorage(TimeSpan limit)
    {
        for (var end = cluster.Now + limit; !hastyOperator.Recovery.IsRecovered; hastyOperator.Recovery.ContinueRecovery())
        {
            if (cluster.Now > end)
                throw new LivenessException(TextFormat.Invariant(
                    $"no recovery from lost storage within {limit.TotalSeconds} s, seed {cluster.Seed}"));
            cluster.RunFor(TimeSpan.FromMilliseconds(50));
        }
    }

    public void Wait(TimeSpan duration)
    {
        for (var end = cluster.Now + duration; cluster.Now < end;) nodes.RunFor(Durations.Min(Tick, end - cluster.Now));
    }

    private void Play(Choice choice)
    {
        for (var end = cluster.Now + TimeSpan.FromSeconds(1); choice.NeedsLease && !HasLease() && cluster.Now < end;) Wait(Tick);
        for (var remaining = 1 + random.NextInt(choice.MaxRepetitions); remaining > 0; remaining--)
        {
            var first = random.NextBool(choice.LeaderProbability) ? nodes.Leader : nodes.Members[random.NextInt(nodes.Members.Count)];
            if (first is not null) BeginAtNodes(first, choice);
            RunStep(isRequestUrgent: choice.NeedsLease);
        }
    }

    private bool HasLease() => cluster.Leader is { } leader && cluster.GetState(leader).LeaseEnd.IsSome;

    private void BeginAtNodes(SwarmProcess first, Choice choice)
    {
        var (isLeader, share) = (first == nodes.Leader, choice.Shares[random.NextInt(choice.Shares.Count)]);
        var duration = random.NextBetween(TimeSpan.Zero, TimeSpan.FromSeconds(choice.MaxSeconds));
        foreach (var node in nodes.Members.FindAll(node => node == first || random.NextBool(share))) Begin(choice.Fault, node, duration);
        if (isLeader && random.NextBool(0.5)) Wait(choice.Delay);
    }

    /// <param name="isRequestUrgent">Whether the operator surely acts, and early: while the lease of a leader still lasts.</param>
    private void RunStep(bool isRequestUrgent = false)
    {
        var length = random.NextBetween(MinStep, MaxStep);
        var latest = isRequestUrgent ? length / 3 : length;
        var beforeRequests = random.NextBool(0.5) ? TimeSpan.Zero : random.NextBetween(TimeSpan.Zero, latest);
        Wait(beforeRequests);
        var request = random.NextBool(0.2) ? Faults.LeadershipTransfer : Faults.MemberChange;
        if (random.NextBool(isRequestUrgent ? 1 : 0.7) && kinds.Has(request)) Perform(request);
        if (random.NextBool(0.5)) hastyOperator.Recovery.ContinueRecovery();
        Wait(length - beforeRequests);
    }

    private void Perform(Fault procedure) => Begin(procedure, target: null, TimeSpan.Zero);

    private void Begin(Fault fault, SwarmProcess? target, TimeSpan duration)
    {
        if (fault.Targets is { } isTarget && !isTarget(target!)) return;

        // The end of the earlier one would also undo this one.
        nodes.EndAll(earlier => earlier.Fault == fault && (fault.Targets is null || earlier.Target == target));
        var planned = new PlannedFault(fault, cluster.Now, Duration: null, random.NextUInt64());
        var incident = new Incident(this, planned, target, new(planned.Seed)) { MaxDuration = duration };
        nodes.Incidents.Add(incident);
        fault.Begin(incident);
        incident.Duration ??= cluster.Now - incident.StartedAt + duration;      // a procedure may have taken some time
    }

    /// <summary>How often a fault is chosen, for how long, and for which nodes.</summary>
    private sealed record Choice(Fault Fault, double MaxSeconds = 0)
    {
        public double Weight { get; init; } = 2;

        /// <summary>How likely it goes for the leader, and is left out if there is none. Otherwise all have the same chance.</summary>
        public double LeaderProbability { get; init; } = 0.5;

        /// <summary>One of these is the chance of each other node to get the fault at the same time.</summary>
        public IReadOnlyList<double> Shares { get; init; } = [0];

        /// <summary>For how long the next fault waits, in half of the cases in which this one has hit the leader.</summary>
        public TimeSpan Delay { get; init; }

        /// <summary>Whether it waits up to a second for a leader with a lease.</summary>
        public bool NeedsLease { get; init; }

        public int MaxRepetitions { get; init; } = 1;
    }
}
