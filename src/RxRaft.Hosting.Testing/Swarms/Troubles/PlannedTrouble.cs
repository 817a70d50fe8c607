using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>A trouble that a seed has chosen. Its process is chosen when it begins, because the leader is not known before.</summary>
/// <param name="At">The time since all processes have started.</param>
/// <param name="Duration">Null if it lasts until it is healed.</param>
internal sealed record PlannedTrouble(Trouble Trouble, TimeSpan At, TimeSpan? Duration, ulong Seed)
{
    private const int MaxKinds = 7, MaxRepetitions = 3;

    /// <summary>Its position in the whole plan.</summary>
    public int Number { get; private init; }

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
            .Select((planned, number) => planned with { Number = number })];
    }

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
