using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Entries that arrive faster than a snapshot is written wait for it, so that the memory does not run out.</summary>
public class AwaitedSnapshotTests
{
    private const int Limit = 4 * 32;       // four entries without a command

    private static readonly ProtocolOptions SmallLog = Given.Settings with { Snapshots = new() { MaxLogBytes = Limit } };

    [Fact]
    public void Follower_takes_entries_during_a_snapshot_until_its_log_is_full()
    {
        var accepted = Append(CreateFollowerWithSnapshotInProgress());
        var rejected = Append(accepted.State);

        Assert.IsType<AppendResult.Success>(accepted.Reply<AppendEntriesReply>().Result);
        Assert.IsType<AppendResult.Overloaded>(rejected.Reply<AppendEntriesReply>().Result);
        Assert.Equal(
            "Entries from S2 rejected: the log is full until a snapshot ends", rejected.GetReason<Reason.EntriesRejected>().ToString());
    }

    [Fact]
    public void Follower_takes_entries_again_after_the_snapshot()
    {
        var full = Append(CreateFollowerWithSnapshotInProgress()).State;

        Assert.IsType<AppendResult.Success>(Append(full.SnapshotTaken().State).Reply<AppendEntriesReply>().Result);
    }

    [Fact]
    public void Leader_is_busy_until_its_snapshot_ends()
    {
        var leader = Given.EstablishedLeader(settings: SmallLog).Propose(Limit).State.Persisted().State.AcknowledgedBy(S2).Applied().State;

        Assert.Equal(new($"MaxLogBytes is {Limit}"), leader.Propose(8).Answer<RequestOutcome.Busy>());
        Assert.Empty(leader.SnapshotTaken().State.Propose(8).Answers());
    }

    [Fact]
    public void Snapshot_that_hangs_counts_as_failed_until_it_ends()
    {
        var full = Append(CreateFollowerWithSnapshotInProgress()).State;

        var slow = Append(full, afterMs: 9_000).State;
        var hanging = Append(slow, afterMs: 2_000).State;

        Assert.Empty(slow.Alarms);
        Assert.Equal(AlarmKind.SnapshotFailed, Assert.Single(hanging.Alarms).Kind);
        Assert.Equal(Shortage.FullLog, Append(hanging).Reply<AppendEntriesReply>().Shortage);
        Assert.Empty(hanging.SnapshotTaken().State.Alarms);
    }

    [Fact]
    public void Wait_counts_from_the_moment_at_which_the_log_is_full()
    {
        var full = Append(CreateFollowerWithSnapshotInProgress(), afterMs: 60_000).State;

        Assert.Empty(Append(full, afterMs: 9_000).State.Alarms);
    }

    [Fact]
    public void Slow_snapshot_raises_no_alarm_while_the_log_has_room() =>
        Assert.Empty(CreateFollowerWithSnapshotInProgress().Receive(S2, Messages.Heartbeat(4, At(4, 3), 3), afterMs: 60_000).State.Alarms);

    [Fact]
    public void Snapshot_that_takes_ten_minutes_raises_the_alarm_although_the_log_has_room() => Assert.Matches(
        "has not ended after 10 min",
        CreateFollowerWithSnapshotInProgress().Receive(S2, Messages.Heartbeat(4, At(4, 3), 3), afterMs: 601_000).State.Alarms[0].Message);

    private static NodeState CreateFollowerWithSnapshotInProgress() =>
        Given.Follower(term: 4, log: Logs.Of(4, 4, 4), settings: SmallLog)
            .Receive(S2, Messages.Heartbeat(4, At(4, 3), 3)).State.Applied().State;

    private static Transition Append(NodeState follower, double afterMs = 1) =>
        follower.Receive(S2, Messages.Append(4, follower.LastLog, [4], commit: 3), afterMs);
}
