namespace RxRaft.Testing;

/// <summary>Draws plans of short faults for nodes without hosts, in such quick succession that they overlap.</summary>
/// <remarks>A plan depends only on the random numbers, and not on the cluster. So it stays the same when faults are left out.</remarks>
internal sealed class FaultPlanner(SeededRandom random)
{
    /// <summary>The other steps begin no fault, so that the cluster also gets work done.</summary>
    private const double FaultProbability = 0.7;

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

    private readonly List<PlannedFault> faults = [];

    /// <summary>The faults and requests of all steps that have been drawn, in the order of time.</summary>
    public IReadOnlyList<PlannedFault> Plan => faults;

    /// <summary>Draws steps of 20-300 ms. Most begin with a fault, and have a request of the operator.</summary>
    /// <param name="count">The number of steps, without those that repeat a fault.</param>
    public List<FaultStep> DrawSteps(int count, FaultSet kinds)
    {
        var choices = Choices.Where(choice => kinds.Has(choice.Fault)).ToList();
        List<FaultStep> steps = [];
        for (var number = 0; number < count; number++)
        {
            if (choices is [] || !random.NextBool(FaultProbability))
            {
                steps.Add(DrawStep(strike: null, kinds, isRequestUrgent: false));
                continue;
            }

            var choice = PlannedFault.Draw(random, choices, choice => choice.Weight);
            var repetitions = 1 + random.NextInt(choice.MaxRepetitions);
            for (var repetition = 0; repetition < repetitions; repetition++)
            {
                var step = DrawStep(DrawStrike(choice), kinds, isRequestUrgent: choice.NeedsLease);
                steps.Add(step with { WaitsForLease = choice.NeedsLease && repetition == 0 });
            }
        }
        return steps;
    }

    /// <summary>Adds the rest of an upgrade, which follows the last step. It restarts nodes, so it counts as a fault.</summary>
    public PlannedFault AddRest(Fault upgrade) => AddFault(upgrade, TimeSpan.Zero);

    private Strike DrawStrike(Choice choice) => new(
        AddFault(choice.Fault, random.NextBetween(TimeSpan.Zero, TimeSpan.FromSeconds(choice.MaxSeconds))),
        IsForLeader: random.NextBool(choice.LeaderProbability),
        Share: choice.Shares[random.NextInt(choice.Shares.Count)],
        Delay: random.NextBool(0.5) ? choice.Delay : TimeSpan.Zero);

    /// <param name="isRequestUrgent">Whether the operator surely acts, and early: while the lease of a leader still lasts.</param>
    private FaultStep DrawStep(Strike? strike, FaultSet kinds, bool isRequestUrgent)
    {
        var length = random.NextBetween(MinStep, MaxStep);
        var latest = isRequestUrgent ? length / 3 : length;
        var requestAt = random.NextBool(0.5) ? TimeSpan.Zero : random.NextBetween(TimeSpan.Zero, latest);
        var kind = random.NextBool(0.2) ? Faults.LeadershipTransfer : Faults.MemberChange;
        var hasRequest = random.NextBool(isRequestUrgent ? 1 : 0.7) && kinds.Has(kind);
        var request = hasRequest ? AddFault(kind, TimeSpan.Zero) : null;
        return new(strike, length, requestAt, request, ContinuesRecovery: random.NextBool(0.5));
    }

    private PlannedFault AddFault(Fault fault, TimeSpan duration)
    {
        var planned = new PlannedFault(fault, At: default, duration, random.NextUInt64()) { Number = faults.Count };
        faults.Add(planned);
        return planned;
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
