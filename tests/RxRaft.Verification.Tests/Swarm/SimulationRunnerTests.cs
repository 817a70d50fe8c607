using System.Collections.Generic;
using System.Linq;
using System.Threading;
using RxRaft.Verification;

namespace RxRaft.Tests;

public sealed class SimulationRunnerTests
{
    [Fact]
    public void Each_run_is_executed_once_with_several_workers()
    {
        var seeds = new List<ulong>();
        var summary = new SimulationRunner { WorkerCount = 4 }.Run(CreateRuns(seed =>
        {
            lock (seeds) seeds.Add(seed);
        }), (_, _) => { });

        Assert.Equal(Enumerable.Range(1, 100).Select(seed => (ulong)seed), seeds.Order());
        Assert.Equal((100UL, 10), (summary.CompletedRuns, summary.Failures.Count));
        Assert.Equal(TimeSpan.FromSeconds(200), summary.VirtualTime);
    }

    [Fact]
    public void No_run_starts_after_cancellation()
    {
        using var cancellation = new CancellationTokenSource();
        var summary = new SimulationRunner { WorkerCount = 1 }.Run(CreateRuns(seed =>
        {
            if (seed == 7) cancellation.Cancel();
        }), (_, _) => { }, cancellation.Token);

        Assert.Equal(7UL, summary.CompletedRuns);
    }

    [Fact]
    public void No_run_starts_after_the_time_limit()
    {
        var clock = new ManualClock();
        var runner = new SimulationRunner { WorkerCount = 1, TimeLimit = TimeSpan.FromMinutes(1), Clock = clock };

        Assert.Equal(3UL, runner.Run(CreateRuns(_ => clock.Elapsed += TimeSpan.FromSeconds(20)), (_, _) => { }).CompletedRuns);
    }

    /// <summary>Creates 100 runs with 2 s of virtual time each. Every tenth run fails.</summary>
    private static IEnumerable<Func<SimulationResult>> CreateRuns(Action<ulong> onRun) =>
        new SeedRange(1, 100).Seeds.Select(Func<SimulationResult> (seed) => () =>
        {
            onRun(seed);
            var failure = seed % 10 == 0 ? new SimulationFailure("Liveness", "none") : Option<SimulationFailure>.None;
            return new SimulationResult(seed, "", TimeSpan.FromSeconds(2), failure);
        });

    private sealed class ManualClock : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;
    }
}
