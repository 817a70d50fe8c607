using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>A fault that a seed has chosen. Its process is chosen when it begins, because the leader is not known before.</summary>
/// <param name="At">The time since the start of the main phase. Without hosts, its <see cref="FaultStep"/> gives the time.</param>
/// <param name="Duration">Null if it lasts until it is healed.</param>
internal sealed record PlannedFault(Fault Fault, TimeSpan At, TimeSpan? Duration, ulong Seed)
{
    private const int MaxKinds = 7, MaxRepetitions = 3, TargetedAlone = 8, TargetedWithOthers = 4;

    /// <summary>In a long simulation, how much likelier a fault of the application is repeated than a built-in one.</summary>
    private const double OwnFaultFactor = 20;

    /// <summary>What many seeds get in addition, because it costs little and shows what the other faults would hide.</summary>
    private static readonly (Fault Fault, FaultPhase Phase, double Probability, int? Seconds)[] Extras =
    [
        (Faults.TargetedAtRaft, FaultPhase.First, 0.5, null),
        (Faults.RevokedLease, FaultPhase.Last, 0.1, null),
        (Faults.AllDisksLow, FaultPhase.Last, 0.15, 20),
        (Faults.AllDisksFull, FaultPhase.Last, 0.08, 16),
        (Faults.FailedTransfer, FaultPhase.Last, 0.15, null),
        (Faults.Hiccup, FaultPhase.Last, 0.4, 2),
        (Faults.SlowDisk, FaultPhase.AfterCheck, 0.08, 18),
        (Faults.FullDisk, FaultPhase.AfterCheck, 0.04, 18),
        (Faults.StalledApply, FaultPhase.AfterCheck, 0.04, 18),
        (Faults.LeadershipTransfer, FaultPhase.AfterCheck, 0.7, null),
        (Faults.KillProcess, FaultPhase.AfterCheck, 0.3, 0),
    ];

    /// <summary>Its position in the whole plan.</summary>
    public int Number { get; init; }

    /// <summary>Its time has a meaning only in the phases <c>Main</c> and <c>Repeated</c>.</summary>
    public FaultPhase Phase { get; private init; }

    /// <summary>How likely it goes for the leader. Otherwise all processes have the same chance.</summary>
    public double LeaderProbability => Phase == FaultPhase.AfterCheck && Fault != Faults.KillProcess ? 1 : 0.25;

    /// <summary>Returns the plan of a seed, in the order of time.</summary>
    /// <remarks>Each kind has its own random numbers. So a new kind changes only the plans that choose it.</remarks>
    public static List<PlannedFault> Choose(Swarm swarm)
    {
        var (seed, definition) = (swarm.Seed, swarm.Definition);
        var repeatable = definition.Faults.FindAll(fault => fault.IsPossible(definition) && !fault.IsProcedure);
        var targeted = repeatable.FindAll(fault => fault.TargetedWeight > 0);
        var kindCount = 1 + CreateRandom(seed, "").NextInt(MaxKinds);
        var kinds = definition.Faults
            .Where(fault => fault.IsPossible(definition))
            .Select(fault => (Fault: fault, Random: CreateRandom(seed, fault.RandomKey ?? fault.Name)))
            .OrderBy(kind => kind.Random.NextBetween(0, 1) / kind.Fault.Weight)
            .Take(kindCount)
            .ToList();
        return [.. kinds
            .Where(kind => !kinds.Exists(other => kind.Fault.Conflicts.Contains(other.Fault)))
            .SelectMany(kind => ChooseTimes(kind.Fault, kind.Random.Fork()))
            .OrderBy(planned => planned.At)
            .Concat(ChooseExtras(seed, definition))
            .Concat(ChooseTargeted(CreateRandom(seed, "targeted"), targeted))
            .Concat(ChooseFinal(CreateRandom(seed, "final"), targeted.FindAll(fault => !fault.IsBuiltIn)))
            .Concat(swarm.IsLong ? ChooseRepeated(CreateRandom(seed, "long"), repeatable) : [])
            .Select((planned, number) => planned with { Number = number })];
    }

    /// <summary>Draws an item with a chance in proportion to its weight (Efraimidis and Spirakis, 2006).</summary>
    public static T Draw<T>(SeededRandom random, List<T> items, Func<T, double> getWeight) =>
        items.MaxBy(item => Math.Log(random.NextBetween(0, 1)) / getWeight(item))!;

    private static IEnumerable<PlannedFault> ChooseExtras(ulong seed, SwarmDefinition definition) =>
        from extra in Extras
        join fault in definition.Faults on extra.Fault equals fault         // the test may have changed its targets
        let random = CreateRandom(seed, $"extra {fault}")
        where fault.IsPossible(definition) && random.NextBool(extra.Probability)
        let duration = extra.Seconds * TimeSpan.FromSeconds(1)
        select new PlannedFault(fault, At: default, duration, random.NextUInt64()) { Phase = extra.Phase };

    /// <remarks>Some seeds have none, because they would hide what takes a long time without a change of the owner.</remarks>
    private static IEnumerable<PlannedFault> ChooseTargeted(SeededRandom random, List<Fault> faults)
    {
        if (faults is [] || random.NextBool(0.1)) yield break;

        for (var number = 0; number < TargetedAlone + TargetedWithOthers; number++)
        {
            var fault = Draw(random, faults, fault => fault.TargetedWeight);
            var duration = TimeSpan.FromSeconds(random.NextBetween(1, 6));
            var phase = number < TargetedAlone ? FaultPhase.TargetedAlone : FaultPhase.Targeted;
            yield return new(fault, At: default, duration, random.NextUInt64()) { Phase = phase };
        }
    }

    /// <summary>Ends most simulations with a fault of the application. A restart may have repaired the damage of earlier faults.</summary>
    private static IEnumerable<PlannedFault> ChooseFinal(SeededRandom random, List<Fault> faults)
    {
        if (faults is [] || random.NextBool(0.3)) yield break;

        var fault = Draw(random, faults, fault => fault.TargetedWeight);
        var duration = TimeSpan.FromSeconds(random.NextBetween(5, 25));
        yield return new(fault, At: default, duration, random.NextUInt64()) { Phase = FaultPhase.AfterCheck };
    }

    /// <remarks>At most two kinds, because a restart would wipe out what the others build up over time.</remarks>
    private static IEnumerable<PlannedFault> ChooseRepeated(SeededRandom random, List<Fault> faults)
    {
        if (faults is []) yield break;

        Fault[] kinds = [DrawKind(), DrawKind()];
        if (random.NextBool(0.5)) kinds = kinds[..1];
        var end = DrawMinutes(60, 90);
        for (var at = DrawMinutes(5, 10); ; at += DrawMinutes(2, 8))
        {
            var fault = kinds[random.NextInt(kinds.Length)];
            var duration = fault.CanLast && random.NextBool(0.25) ? DrawMinutes(15, 30) : DrawMinutes(0.3, 2);
            yield return new(fault, at, duration, random.NextUInt64()) { Phase = FaultPhase.Repeated };

            at += duration;
            if (at >= end) yield break;
        }

        Fault DrawKind() => Draw(random, faults, fault => fault.IsBuiltIn ? fault.Weight : OwnFaultFactor * fault.Weight);

        TimeSpan DrawMinutes(double min, double max) => TimeSpan.FromMinutes(random.NextBetween(min, max));
    }

    private static SeededRandom CreateRandom(ulong seed, string name) =>
        new(name.Aggregate(Randomness.Mix(~seed), (hash, letter) => Randomness.Mix(hash ^ letter)));

    private static IEnumerable<PlannedFault> ChooseTimes(Fault fault, SeededRandom random)
    {
        for (var count = fault.IsProcedure ? 1 : 1 + random.NextInt(MaxRepetitions); count > 0; count--)
        {
            var at = TimeSpan.FromSeconds(random.NextBetween(1, 50));

            // Most outlast a lease with the default lifetime of 10 s.
            var duration = TimeSpan.FromSeconds(random.NextBool(0.4) ? random.NextBetween(1, 10) : random.NextBetween(10, 25));
            var lasts = random.NextBool(0.4) && fault.CanLast;
            yield return new(fault, at, lasts || fault.IsProcedure ? null : duration, random.NextUInt64());
        }
    }
}

internal enum FaultPhase
{
    Main,

    /// <summary>Before the main phase, and until its end.</summary>
    First,

    /// <summary>For faults that the leader survives. Any later election or restart would repair what they have left behind.</summary>
    Last,

    /// <summary>Some damage shows only when a leader becomes unhealthy, when a node leads again, or when a lease has to expire.</summary>
    AfterCheck,

    /// <summary>At waits of the work, before all other faults, which could keep the next owner from taking over.</summary>
    TargetedAlone,

    /// <summary>At waits of the work, during the main phase. See <see cref="TargetedFaults"/>.</summary>
    Targeted,

    /// <summary>The hour or two at the end of a long simulation, with one fault at a time.</summary>
    Repeated,
}
