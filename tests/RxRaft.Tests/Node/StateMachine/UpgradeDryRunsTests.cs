using System.Collections.Generic;
using System.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

public sealed class UpgradeDryRunsTests : IDisposable
{
    private readonly TestScheduler clock = new(), background = new();
    private readonly List<Input.UpgradeTried> results = [];
    private readonly UpgradeDryRuns dryRuns;

    public UpgradeDryRunsTests() => dryRuns = new(background, clock, input => results.Add((Input.UpgradeTried)input));

    public void Dispose() => dryRuns.Dispose();

    [Fact]
    public void Slow_dry_run_is_followed_by_a_long_pause_and_then_only_by_the_latest_state()
    {
        Enqueue(1, whileRunning: () => Advance(seconds: 10));
        RunAfter(seconds: 1);
        Enqueue(2);
        RunAfter(seconds: 180);
        Enqueue(3);
        RunAfter(seconds: 20);

        Assert.Equal([1ul, 3ul], results.Select(result => result.Index.Value));
    }

    [Fact]
    public void Dry_run_for_which_the_leader_waits_has_no_pause()
    {
        Enqueue(1, whileRunning: () => Advance(seconds: 10));
        RunAfter(seconds: 1);
        Enqueue(2, skipsPause: true);
        RunAfter(seconds: 1);

        Assert.Equal([1ul, 2ul], results.Select(result => result.Index.Value));
    }

    [Fact]
    public void Dry_run_that_hangs_fails_once_and_takes_no_second_thread()
    {
        Enqueue(1, whileRunning: () =>
        {
            Advance(seconds: 61);
            Enqueue(2, skipsPause: true);
            Advance(seconds: 600);
        });

        RunAfter(seconds: 1);

        // The second result is that of its late return. A second run would have given a third.
        Assert.Equal([1ul, 1ul], results.Select(result => result.Index.Value));
        Assert.Equal("UpgradeState of the state machine 'notes' to level 2 has not returned for 60 s", (string)results[0].Problem);
    }

    [Fact]
    public void Dry_run_that_takes_almost_a_minute_passes()
    {
        Enqueue(1, whileRunning: () => Advance(seconds: 59));

        RunAfter(seconds: 1);
        Advance(seconds: 600);

        Assert.True(Assert.Single(results).Problem.IsNone);
    }

    private void Enqueue(ulong index, bool skipsPause = false, Action? whileRunning = null)
    {
        dryRuns.Enqueue(new(index), [new("notes", 2, Upgrade)], skipsPause);

        bool Upgrade()
        {
            whileRunning?.Invoke();
            return false;
        }
    }

    private void Advance(int seconds) => clock.AdvanceBy(seconds * TimeSpan.TicksPerSecond);

    private void RunAfter(int seconds)
    {
        Advance(seconds);
        background.Start();
    }
}
