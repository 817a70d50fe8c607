using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>A trouble that a seed has chosen. Its process is chosen when it begins, because the leader is not known before.</summary>
/// <param name="At">The time since all processes have started.</param>
/// <param name="Duration">Null if it lasts until it is healed.</param>
internal sealed record PlannedTrouble(Trouble Trouble, TimeSpan At, TimeSpan? Duration, ulong Seed)
{
    private const int MaxKinds = 7, MaxRepetitions = 3;

    /// <summary>What many seeds get in addition, because it costs little and shows what the other troubles would hide.</summary>
    private static readonly (Trouble Trouble, TroublePhase Phase, double Probability, int? Seconds)[] Extras =
    [
        (Troubles.Ambush, TroublePhase.First, 0.5, null),
        (Troubles.RevokedLease, TroublePhase.Last, 0.1, null),
        (Troubles.AllDisksFull, TroublePhase.Last, 0.15, 16),
        (Troubles.FailedTransfer, TroublePhase.Last, 0.15, null),
        (Troubles.Hiccup, TroublePhase.Last, 0.4, 2),
        (Troubles.SlowDisk, TroublePhase.AfterJudgement, 0.08, 18),
        (Troubles.FullDisk, TroublePhase.AfterJudgement, 0.04, 18),
        (Troubles.StalledApply, TroublePhase.AfterJudgement, 0.04, 18),
        (Troubles.LeadershipTransfer, TroublePhase.AfterJudgement, 0.7, null),
        (Troubles.Kill, TroublePhase.AfterJudgement, 0.3, 0),
    ];

    /// <summary>Its position in the whole plan.</summary>
    public int Number { get; private init; }

    /// <summary>Its time has a meaning only in the main phase.</summary>
    public TroublePhase Phase { get; private init; }

    /// <summary>How likely it goes for the leader. Otherwise all processes have the same chance.</summary>
    public double LeaderProbability => Phase == TroublePhase.AfterJudgement && Trouble != Troubles.Kill ? 1 : 0.25;

    /// <summary>Returns the plan of a seed, in the order of time.</summary>
    /// <remarks>Each kind has its own random numbers. So a new kind changes only the plans that choose it.</remarks>
    public static List<PlannedTrouble> Choose(ulong seed, SwarmDefinition definition)
    {
        var kindCount = 1 + CreateRandom(seed, "").NextInt(MaxKinds);
        return [.. definition.Troubles
            .Where(trouble => trouble.IsPossible(definition))
            .Select(trouble => (Trouble: trouble, Random: CreateRandom(seed, trouble.Name)))
            .OrderBy(kind => kind.Random.NextBetween(0, 1) / kind.Trouble.Weight)
            .Take(kindCount)
            .SelectMany(kind => ChooseTimes(kind.Trouble, kind.Random.Fork()))
            .OrderBy(planned => planned.At)
            .Concat(ChooseExtras(seed, definition))
            .Select((planned, number) => planned with { Number = number })];
    }

    private static IEnumerable<PlannedTrouble> ChooseExtras(ulong seed, SwarmDefinition definition) =>
        from extra in Extras
        join trouble in definition.Troubles on extra.Trouble equals trouble         // the test may have changed its targets
        let random = CreateRandom(seed, $"extra {trouble}")
        where trouble.IsPossible(definition) && random.NextBool(extra.Probability)
        let duration = extra.Seconds * TimeSpan.FromSeconds(1)
        select new PlannedTrouble(trouble, At: default, duration, random.NextUInt64()) { Phase = extra.Phase };

    private static SeededRandom CreateRandom(ulong seed, string name) =>
        new(name.Aggregate(Randomness.Mix(~seed), (hash, letter) => Randomness.Mix(hash ^ letter)));

    private static IEnumerable<PlannedTrouble> ChooseTimes(Trouble trouble, SeededRandom random)
    {
        for (var count = trouble.IsProcedure ? 1 : 1 + random.NextInt(MaxRepetitions); count > 0; count--)
        {
            var at = TimeSpan.FromSeconds(random.NextBetween(1, 50));

            // Most outlast a lease with the default lifetime of 10 s.
            var duration = TimeSpan.FromSeconds(random.NextBool(0.4) ? random.NextBetween(1, 10) : random.NextBetween(10, 25));
            var lasts = random.NextBool(0.4) && trouble.CanLast;
            yield return new(trouble, at, lasts || trouble.IsProcedure ? null : duration, random.NextUInt64());
        }
    }
}

internal enum TroublePhase
{
    Main,

    /// <summary>Before the main phase, and until its end.</summary>
    First,

    /// <summary>For troubles that the leader survives. Any later election or restart would repair what they have left behind.</summary>
    Last,

    /// <summary>Some damage shows only when a leader falls sick, when a node leads again, or when a lease has to expire.</summary>
    AfterJudgement,
}
