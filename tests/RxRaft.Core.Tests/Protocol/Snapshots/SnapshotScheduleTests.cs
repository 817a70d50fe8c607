using System.Linq;

namespace RxRaft.Tests;

/// <summary>§5.1.2: snapshots are taken in proportion to their size.</summary>
public class SnapshotScheduleTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(1, 64)]         // SnapshotPolicy.Bytes
    [InlineData(20, 64)]
    [InlineData(100, 75)]
    [InlineData(10_000, 768)]   // three quarters of SnapshotPolicy.MaxLogBytes
    public void Log_grows_to_three_quarters_of_a_large_snapshot(long snapshotMiB, long logMiB) =>
        Assert.Equal(logMiB, FindDueSize(WithSnapshot(snapshotMiB)));

    [Fact]
    public void Slow_snapshot_is_followed_by_a_pause_that_only_a_long_log_ends()
    {
        var state = WithSnapshot(100) with { Compaction = CompactionState.Idle with { StartTime = Time(1_000) }, Now = Time(2_000) };
        state = state with { Compaction = state.Compaction with { PauseEnd = SnapshotSchedule.GetPauseEnd(state, state.Snapshot) } };

        Assert.Equal(300, FindDueSize(state with { Now = Time(10_999) }));
        Assert.Equal(75, FindDueSize(state with { Now = Time(11_000) }));
    }

    [Theory]
    [InlineData(50_000, 10, 300)]
    [InlineData(50_000, 20, 150)]
    [InlineData(50_000, 100, 30)]
    [InlineData(5_000, 100, 64)]        // SnapshotPolicy.Bytes
    public void Quick_snapshot_of_a_large_state_needs_a_shorter_log_the_older_it_is(ulong entries, int seconds, long logMiB)
    {
        var taken = WithSnapshot(400) with { LastApplied = new(entries), Now = Time(1_000) };
        var state = taken with { Compaction = taken.Compaction with { PauseEnd = SnapshotSchedule.GetPauseEnd(taken, taken.Snapshot) } };

        Assert.Equal(logMiB, FindDueSize(state with { Now = Time(1_000 * seconds) }));
    }

    [Fact]
    public void Members_take_their_snapshots_at_different_sizes() =>
        Assert.Equal([225L, 195, 165], new[] { S1, S2, S3 }.Select(node => FindDueSize(WithSnapshot(300) with { Self = node })));

    [Fact]
    public void Members_also_differ_when_the_policy_decides_the_size() =>
        Assert.Equal([64L, 56, 47], new[] { S1, S2, S3 }.Select(node => FindDueSize(WithSnapshot(10) with { Self = node })));

    [Theory]
    [InlineData(9_999, 64, 64)]
    [InlineData(10_000, 64, 7)]
    [InlineData(10_000, 20, 4)]
    public void Tenth_of_the_log_is_enough_after_ten_seconds(int age, long policyMiB, long logMiB) =>
        Assert.Equal(logMiB, FindDueSize(WithSnapshot(1, new() { Bytes = policyMiB * MiB }) with { Now = Time(age) }));

    [Theory]
    [InlineData(4_999, false)]
    [InlineData(5_000, true)]
    public void Slow_writer_gets_a_snapshot_after_5000_entries(ulong entries, bool isDue) =>
        Assert.Equal(isDue, SnapshotSchedule.IsDue(WithSnapshot(0) with { LastApplied = new(entries), Now = Time(60_000) }));

    [Theory]
    [InlineData(1, 16)]
    [InlineData(100, 100)]
    [InlineData(1_000, 256)]
    public void Trailing_entries_are_not_much_larger_than_the_snapshot(long snapshotMiB, long trailingMiB) =>
        Assert.Equal(trailingMiB * MiB, SnapshotPolicy.Default.GetMaxTrailingBytes(snapshotMiB * MiB));

    [Fact]
    public void Expansion_factor_zero_ignores_the_size() =>
        Assert.Equal(64, FindDueSize(WithSnapshot(100, new() { ExpansionFactor = 0 })));

    [Fact]
    public void Little_memory_lowers_the_defaults_but_not_the_settings_of_an_operator()
    {
        var (fitted, own) = (SnapshotPolicy.Default.FitInto(256 * MiB), new SnapshotPolicy { MaxLogBytes = 99 });

        Assert.Equal(32 * MiB, fitted.LogLimit);
        Assert.Equal(own, own.FitInto(256 * MiB));
    }

    [Fact]
    public void Little_memory_also_lowers_the_backlog_and_the_window_of_the_feed()
    {
        var fitted = new Limits().FitInto(256 * MiB);
        var own = new Limits { MaxBacklogBytes = 99 * MiB, MaxFeedBytes = 9 << 20, MaxIdempotencyBytes = 99 * MiB };

        Assert.Equal((16 * MiB, 4 << 20), (fitted.BacklogLimit, fitted.FeedLimit));
        Assert.Equal(own, own.FitInto(256 * MiB));
    }

    private static NodeState WithSnapshot(long sizeMiB, SnapshotPolicy? policy = null)
    {
        var follower = Given.Follower(settings: Given.Settings with { Snapshots = policy ?? SnapshotPolicy.Default });
        return follower with { Log = RaftLog.FromSnapshot(follower.Snapshot with { Size = sizeMiB * MiB }) };
    }

    /// <summary>Returns the size of the log in MiB, rounded, at which a snapshot becomes due.</summary>
    private static long FindDueSize(NodeState state) =>
        Enumerable.Range(1, 2000).First(size => SnapshotSchedule.IsDue(state with { AppliedSize = size * MiB + 1000 }));
}
