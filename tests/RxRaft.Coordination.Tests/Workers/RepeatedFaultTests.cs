using System.IO;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>No verdict outlives its cause: earlier faults do not slow down the answer to the next one.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class RepeatedFaultTests : IDisposable
{
    private readonly WorkerFleet fleet = new(nodes: 1);
    private readonly SimulatedClient[] workers;

    public RepeatedFaultTests() => workers = [.. "abc".Select(name => fleet.Add($"{name}"))];

    public void Dispose() => fleet.Dispose();

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6)]
    [Trait(Category.Name, Category.Slow)]
    public void Fault_after_any_others_and_the_longest_backoff_is_handled_as_fast_as_the_first(ulong seed)
    {
        var random = new SeededRandom(seed);
        var first = MeasureBrokenMember();
        for (var step = 0; step < 25; step++) InjectFault(random);

        fleet.Behave = _ => null;
        fleet.Advance(15 * 60 + 20);
        Assert.Equal(("a4 b4 c4", ""), (fleet.Shares, fleet.Alarm));

        Assert.Equal(first, MeasureBrokenMember());
        fleet.Kill(workers[0]);
        Assert.InRange(CountSecondsUntil("b6 c6"), 0, 11);
        Assert.Empty(fleet.Overlaps);
    }

    [Fact]
    public void Network_cuts_in_which_no_process_dies_slow_nothing_down()
    {
        for (var cut = 0; cut < 7; cut++)
        {
            Cut(workers, seconds: 15);

            Assert.InRange(CountSecondsUntil("a4 b4 c4"), 0, 5);
        }
    }

    [Fact]
    public void Short_outage_of_all_does_not_keep_work_at_a_member_that_stays_broken()
    {
        fleet.ReportsProgress = false;
        fleet.Behave = _ => throw new IOException();
        fleet.Interrupt();
        fleet.Advance(2);

        fleet.Behave = run => run.Worker == "c" ? throw new IOException() : null;

        Assert.Equal(7 - 2, CountSecondsUntil("a6 b6"));
    }

    /// <returns>The seconds until its share works elsewhere, and then until that is back at the repaired member.</returns>
    private (int, int) MeasureBrokenMember()
    {
        fleet.Behave = run => run.Worker == "c" ? throw new IOException() : null;
        fleet.Interrupt("c");
        var move = CountSecondsUntil("a6 b6");
        fleet.Behave = _ => null;
        return (move, CountSecondsUntil("a4 b4 c4"));
    }

    private int CountSecondsUntil(string shares)
    {
        var start = fleet.Cluster.Now;
        fleet.Cluster.RunUntil(_ => fleet.Shares == shares, TimeSpan.FromMinutes(20));
        return (int)Math.Round((fleet.Cluster.Now - start).TotalSeconds);
    }

    private void Cut(SimulatedClient[] cutOff, int seconds)
    {
        foreach (var worker in cutOff) fleet.Cluster.Isolate(worker);
        fleet.Advance(seconds);
        foreach (var worker in cutOff) fleet.Cluster.Reconnect(worker);
    }

    private void InjectFault(SeededRandom random)
    {
        var (hit, poisoned) = (workers.Where(_ => random.NextBool(0.6)).ToArray(), random.NextInt(24));
        switch (random.NextInt(3))
        {
            case 0:
                fleet.Behave = run => run.Partition == poisoned || hit.Any(one => one.Name == run.Worker) ? throw new IOException() : null;
                fleet.Interrupt();
                fleet.Advance(random.NextInt(200));
                break;
            case 1:
                Cut(hit, random.NextInt(20));
                break;
            default:
                foreach (var worker in hit) fleet.Kill(worker);
                foreach (var worker in hit) fleet.Cluster.Restart(worker);
                break;
        }

        fleet.Advance(1 + random.NextInt(20));
    }
}
