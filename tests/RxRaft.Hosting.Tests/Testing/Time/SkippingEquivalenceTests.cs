using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting.Time;

/// <summary>Users see the same events at the same times, whether or not the simulation skips its idle time.</summary>
public sealed class SkippingEquivalenceTests
{
    /// <summary>The period of the slowest sampling, that of alarms.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    /// <summary>Elections, leases and reconnections take a random time, and delay what follows from them.</summary>
    private static readonly TimeSpan TolerancePerFault = TimeSpan.FromSeconds(8);

    /// <summary>The elapsed time loses up to a minute when all nodes restart: the time since its last tick.</summary>
    private static readonly TimeSpan TolerancePerOutage = TimeSpan.FromMinutes(1);

    /// <summary>No deadline of the application is further away than this.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(40);

    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, Math.Max(1, CampaignSeeds.Count / 25)).Select(seed => (ulong)seed)];

    [Theory, MemberData(nameof(Seeds)), Trait(Category.Name, Category.Slow)]
    public void Three_hours_of_a_random_application_look_the_same(ulong seed)
    {
        using var skipping = new RandomApplication(seed, skips: true);
        using var complete = new RandomApplication(seed, skips: false);

        skipping.Run(TimeSpan.FromHours(3));
        complete.Run(TimeSpan.FromHours(3));

        Assert.Equal(TimeSpan.Zero, complete.SkippedTime);
        Assert.InRange(skipping.SkippedTime.TotalHours, 1, 3.5);
        var differences = FindDifferences(complete, skipping).ToList();
        Assert.True(differences is [], $"Seed {seed}:\n{string.Join('\n', differences)}\nFaults at {string.Join(", ", complete.Faults)}");
    }

    private static IEnumerable<string> FindDifferences(RandomApplication complete, RandomApplication skipping)
    {
        var expected = complete.Seen.ToLookup(seen => seen.Text, seen => seen.At);
        var actual = skipping.Seen.ToLookup(seen => seen.Text, seen => seen.At);
        return
            from text in expected.Select(times => times.Key).Union(actual.Select(times => times.Key))
            where expected[text].Count() != actual[text].Count() || !expected[text].Zip(actual[text], IsNear).All(isNear => isNear)
            select $"{text}: at [{string.Join(", ", expected[text])}] without skips, at [{string.Join(", ", actual[text])}] with them";

        bool IsNear(TimeSpan time, TimeSpan other) => (time - other).Duration() <= Tolerance
            + CountBefore(complete.Faults, time) * TolerancePerFault + CountBefore(complete.Outages, time) * TolerancePerOutage;
    }

    private static int CountBefore(List<TimeSpan> faults, TimeSpan time) => faults.Count(fault => fault <= time && time - fault < Memory);
}
