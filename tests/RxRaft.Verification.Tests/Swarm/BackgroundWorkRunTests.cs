using System.Linq;
using RxRaft.Verification;

namespace RxRaft.Testing;

public sealed class BackgroundWorkRunTests
{
    [Fact]
    public void Timers_and_the_outbox_keep_their_promises_under_faults_and_restores()
    {
        var runs = Enumerable.Range(1, Math.Max(8, CampaignSeeds.Count / 3)).Select(seed => (seed, Run: new BackgroundWorkRun((ulong)seed)))
            .ToList();

        Assert.Empty(runs.SelectMany(run => run.Run.Run().Map(failure => $"seed {run.seed}: {failure.Detail}")));
        Assert.Contains(runs, run => run.Run.Coverage is { FiredTimers: > 0, DoneItems: > 0, HasRestored: true });
    }
}
