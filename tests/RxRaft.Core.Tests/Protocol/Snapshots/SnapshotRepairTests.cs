using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§5.1: the repair of a damaged snapshot, and the alarms about damage.</summary>
public class SnapshotRepairTests
{
    [Fact]
    public void Damaged_log_raises_an_alarm_and_drops_nothing()
    {
        var follower = Given.FollowerOf(S2);

        var step = follower.Process(new Input.DamageChanged(new(None, "log-1 is damaged")));

        Assert.Equal(AlarmKind.LogDamaged, Assert.Single(step.State.Alarms).Kind);
        Assert.Empty(step.Effects);
        Assert.Empty(step.State.Process(new Input.DamageChanged(DamagedFiles.Intact)).State.Alarms);
    }

    [Fact]
    public void No_other_voter_may_stop_while_the_quorum_would_need_a_damaged_log()
    {
        var follower = Given.FollowerOf(S2).Process(new Input.DamageChanged(new(None, "log-1 is damaged"))).State;

        var tolerance = (FailureTolerance)FailureTolerance.Of(follower);

        Assert.EndsWith("S1 has a damaged log, and could not start again", tolerance.FindObstacleToStop(S3));
        Assert.Null(tolerance.FindObstacleToStop(S1));
    }

    [Fact]
    public void Follower_whose_state_differs_stops_taking_entries_at_its_limit_while_it_waits_for_a_snapshot()
    {
        var follower = Given.FollowerOf(S2);
        follower = follower with { Options = follower.Options with { Snapshots = new() { MaxLogBytes = 1 } } };
        follower = follower.Process(new Input.AlarmChanged(AlarmKind.StateDiverged, "differs")).State;
        follower = follower.Process(new Input.DamageChanged(new((follower.Snapshot.LastIncluded, "damaged"), None))).State;
        follower = follower.Receive(S2, Messages.Append(3, follower.LastLog, [3, 3], commit: 2)).State;

        var step = follower.Receive(S2, Messages.Append(3, follower.LastLog, [3], commit: 3, round: 7));

        Assert.Equal((Index(2), Shortage.CriticalLog), (step.State.Log.LastIndex, step.Reply<AppendEntriesReply>().Shortage));
    }

    [Fact]
    public void Follower_without_a_state_stores_entries_but_commits_none_until_it_has_the_leaders_snapshot()
    {
        var follower = Given.FollowerOf(S2);
        follower = follower.Process(new Input.DamageChanged(new((follower.Snapshot.LastIncluded, "damaged"), None))).State;
        follower = follower.Process(new Input.ApplyStopped(LogIndex.Zero, "damaged")).State;

        var step = follower.Receive(S2, Messages.Append(3, follower.LastLog, [3, 3], commit: 2));

        var reply = step.Reply<AppendEntriesReply>();
        Assert.Equal((new AppendResult.Success(Index(2)), Index(1)), (reply.Result, reply.AwaitedSnapshotIndex));
        Assert.Equal(LogIndex.Zero, step.State.CommitIndex);
    }

    [Fact]
    public void Follower_that_has_stopped_applying_commits_entries_if_its_snapshot_is_intact()
    {
        var follower = Given.FollowerOf(S2).Process(new Input.ApplyStopped(LogIndex.Zero, "too old")).State;

        var step = follower.Receive(S2, Messages.Append(3, follower.LastLog, [3, 3], commit: 2));

        Assert.Equal((Index(2), LogIndex.Zero), (step.State.CommitIndex, step.Reply<AppendEntriesReply>().AwaitedSnapshotIndex));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Leader_sends_an_awaited_snapshot_unless_its_own_is_damaged(bool isDamaged)
    {
        var leader = AskForSnapshot(Given.EstablishedLeader().Applied().State, 1).State.SnapshotTaken().State;
        if (isDamaged) leader = leader.Process(new Input.DamageChanged(new((leader.LastLog, "damaged"), None))).State;

        Assert.Equal(!isDamaged, AskForSnapshot(leader, 1).State.GetProgress(S2) is FollowerProgress.Install);
    }

    [Fact]
    public void Leader_takes_an_awaited_snapshot_when_it_has_applied_the_entry()
    {
        var leader = Given.EstablishedLeader();

        Assert.DoesNotContain(AskForSnapshot(leader, 1).Effects, effect => effect is Effect.TakeSnapshot);
        Assert.Contains(AskForSnapshot(leader.Applied().State, 1).Effects, effect => effect is Effect.TakeSnapshot);
    }

    [Theory]
    [InlineData(4, DiskSpace.Sufficient, false)]
    [InlineData(5, DiskSpace.Sufficient, true)]
    [InlineData(5, DiskSpace.Low, false)]
    public void Awaited_snapshot_is_tried_again_after_five_seconds_if_the_disk_has_room(int seconds, DiskSpace disk, bool isTried)
    {
        var leader = Given.EstablishedLeader().Applied().State;
        var delay = TimeSpan.FromMinutes(1);
        leader = leader with
        {
            Compaction = leader.Compaction with { Retry = (leader.Now + (delay - TimeSpan.FromSeconds(seconds)), delay) },
            Space = leader.Space with { Disk = disk },
        };

        Assert.Equal(isTried, AskForSnapshot(leader, 1).Effects.Exists(effect => effect is Effect.TakeSnapshot));
    }

    [Fact]
    public void Idle_leader_appends_an_entry_for_an_awaited_snapshot() =>
        Assert.Equal(Index(2), AskForSnapshot(Given.EstablishedLeader().Applied().State, 2).State.Log.LastIndex);

    [Fact]
    public void Damage_is_the_same_only_if_both_files_have_the_same_problems()
    {
        var damage = new DamagedFiles((At(1, 1), "too short"), "wrong checksum");

        Assert.True(damage == damage with { });
        Assert.False(damage == damage with { Snapshot = None });
        Assert.False(damage == damage with { Log = None });
    }

    private static Transition AskForSnapshot(NodeState leader, ulong index)
    {
        var sent = leader.TickAtDeadline().State;
        return sent.Receive(S2, Messages.AppendSucceeded(sent) with { AwaitedSnapshotIndex = Index(index) });
    }
}
