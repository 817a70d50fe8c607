using System.Linq;
using static RxRaft.Tests.TransferScenario;

namespace RxRaft.Tests;

/// <summary>§5.1: a follower catches up from a snapshot of 100 MB, with a round trip of 80 ms, while clients write 6 MB/s.</summary>
public class CatchUpTests
{
    // The default of 1,000 trailing entries would be 60 MB here, which hides what the leader keeps for the follower.
    private static readonly SnapshotPolicy NoTrailingEntries = new() { Bytes = 16 << 20, TrailingEntries = 0, ExpansionFactor = 0 };

    [Fact]
    public void Follower_catches_up_within_seconds_with_the_default_settings()
    {
        var scenario = new TransferScenario();

        scenario.RunFor(seconds: 5);

        Assert.True(scenario.HasCaughtUp);
    }

    [Fact]
    public void One_transfer_is_enough_on_a_link_that_is_little_faster_than_the_writes()
    {
        var scenario = new TransferScenario(NoTrailingEntries) { LinkBytesPerSecond = 8 * Megabyte };

        scenario.RunFor(seconds: 60);

        Assert.Equal((true, StateBytes), (scenario.HasCaughtUp, scenario.SentSnapshotBytes));
    }

    [Fact]
    public void Log_is_kept_while_the_follower_restores_its_state_and_refuses_entries()
    {
        var scenario = new TransferScenario(NoTrailingEntries) { RestoreTime = TimeSpan.FromSeconds(20) };

        scenario.RunFor(seconds: 30);

        Assert.NotEmpty(scenario.GetReasons<Reason.EntriesRejected>());
        Assert.Equal((true, 1), (scenario.HasCaughtUp, scenario.Installations));
    }

    [Fact]
    public void Nothing_is_kept_any_more_for_a_follower_that_has_caught_up()
    {
        var scenario = new TransferScenario(NoTrailingEntries);

        scenario.RunFor(seconds: 35);

        Assert.True(scenario.Sender.GetLeaderRole().CatchUps.IsEmpty);
        Assert.InRange(scenario.LogBytes, 0, 21 * Megabyte);
    }

    [Fact]
    public void Transfer_continues_after_an_interruption_longer_than_the_election_timeout()
    {
        var scenario = new TransferScenario();
        scenario.RunFor(seconds: 2);

        Interrupt(scenario, seconds: 15);
        scenario.RunFor(seconds: 6);

        Assert.True(scenario.HasCaughtUp);
        Assert.InRange(scenario.SentSnapshotBytes, StateBytes, StateBytes + 5 * Megabyte);
    }

    [Theory]
    [InlineData(0.2, 10)]
    [InlineData(2, 80)]
    [InlineData(10, 1)]
    [InlineData(10, 80)]
    [InlineData(10, 300)]
    [InlineData(30, 80)]
    public void Transfer_uses_the_bandwidth_of_the_link(double megabytesPerSecond, int roundTrip)
    {
        var scenario = new TransferScenario
        {
            LinkBytesPerSecond = megabytesPerSecond * Megabyte,
            RoundTrip = Ms(roundTrip),
            WrittenBytesPerSecond = 0,
        };

        scenario.RunFor(seconds: 1.05 * StateBytes / scenario.LinkBytesPerSecond + 10 * scenario.RoundTrip.TotalSeconds);

        Assert.Equal((1, StateBytes), (scenario.Installations, scenario.SentSnapshotBytes));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public void Heartbeats_wait_less_than_an_election_timeout_behind_chunks(int megabytesPerSecond)
    {
        var scenario = new TransferScenario { LinkBytesPerSecond = megabytesPerSecond * Megabyte };

        scenario.RunFor(seconds: 8);

        Assert.InRange(scenario.MaxQueueTime, TimeSpan.Zero, Given.Settings.MinElectionTimeout);
    }

    [Fact]
    public void Chunks_in_flight_stay_within_the_limit_for_bytes()
    {
        var scenario = new TransferScenario();

        scenario.RunFor(seconds: 3);

        Assert.Equal(Limits.Default.MaxInflightBytes, scenario.MaxInflightBytes);
    }

    [Fact]
    public void Transfer_regains_its_speed_after_the_round_trip_has_grown()
    {
        var scenario = new TransferScenario { RoundTrip = Ms(10) };
        scenario.RunFor(seconds: 0.2);

        scenario.RoundTrip = Ms(200);
        scenario.RunFor(seconds: 10);

        Assert.Equal(1, scenario.Installations);
    }

    [Theory]
    [InlineData(1)]         // during the transfer
    [InlineData(4)]         // after it
    public void Log_stays_within_the_budget_if_the_follower_can_never_catch_up(int megabytesPerSecond)
    {
        var scenario = new TransferScenario(NoTrailingEntries with { MaxCatchUpBytes = 180 * Megabyte })
        {
            LinkBytesPerSecond = megabytesPerSecond * Megabyte,
        };

        scenario.RunFor(seconds: 60);

        Assert.InRange(scenario.MaxLogBytes, 180 * Megabyte, 201 * Megabyte);        // the log shrinks with the next snapshot
        Assert.True(scenario.GetReasons<Reason.CatchUpAbandoned>().First().IsOverBudget);
    }

    [Fact]
    public void Follower_below_the_minimum_rate_is_given_up_once()
    {
        var scenario = new TransferScenario(NoTrailingEntries with { CatchUpGracePeriod = Ms(5_000) }) { LinkBytesPerSecond = 30_000 };

        scenario.RunFor(seconds: 40);

        Assert.False(Assert.Single(scenario.GetReasons<Reason.CatchUpAbandoned>()).IsOverBudget);
        Assert.InRange(scenario.MaxLogBytes, 0, 80 * Megabyte);
    }

    [Fact]
    public void Follower_that_dies_is_given_up_and_catches_up_when_it_returns()
    {
        var scenario = new TransferScenario(NoTrailingEntries) { LinkBytesPerSecond = 8 * Megabyte };
        scenario.RunFor(seconds: 1);

        Interrupt(scenario, seconds: 33);
        Assert.InRange(scenario.LogBytes, 0, 20 * Megabyte);
        scenario.RunFor(seconds: 70);

        Assert.False(Assert.Single(scenario.GetReasons<Reason.CatchUpAbandoned>()).IsOverBudget);
        Assert.True(scenario.HasCaughtUp);
    }

    [Fact]
    public void Leader_that_is_short_of_space_keeps_nothing_for_a_follower()
    {
        var scenario = new TransferScenario(NoTrailingEntries) { LinkBytesPerSecond = 2 * Megabyte };
        scenario.RunFor(seconds: 15);

        scenario.Process(S2, new Input.DiskSpaceChanged(DiskSpace.Critical));       // or the leader would hand over
        scenario.RunFor(seconds: 1);
        scenario.Process(S1, new Input.DiskSpaceChanged(DiskSpace.Critical));
        scenario.RunFor(seconds: 1);

        Assert.InRange(scenario.LogBytes, 0, Megabyte);
    }

    [Fact]
    public void Limits_for_catching_up_must_be_above_zero() =>
        Assert.Equal(
            [
                "Snapshots.MaxCatchUpBytes is 0: it must be above 0", "Snapshots.MinCatchUpBytesPerSecond is 0: it must be above 0",
                "Snapshots.CatchUpGracePeriod is 00:00:00: it must be above 0",
            ],
            new SnapshotPolicy { MaxCatchUpBytes = 0, MinCatchUpBytesPerSecond = 0, CatchUpGracePeriod = default }.Problems.ToArray());

    private static void Interrupt(TransferScenario scenario, double seconds)
    {
        scenario.IsLinkDown = true;
        scenario.RunFor(seconds);
        scenario.IsLinkDown = false;
    }
}
