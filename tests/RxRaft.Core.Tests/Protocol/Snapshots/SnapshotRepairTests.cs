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
        follower = follower with { Settings = follower.Settings with { Snapshots = new() { MaxLogBytes = 1 } } };
        follower = follower.Process(new Input.AlarmChanged(AlarmKind.StateDiverged, "differs")).State;
        follower = follower.Process(new Input.DamageChanged(new((follower.Snapshot.LastIncluded, "damaged"), None))).State;
        follower = follower.Receive(S2, Messages.Append(3, follower.LastLog, [3, 3], commit: 2)).State;

        var step = follower.Receive(S2, Messages.Append(3, follower.LastLog, [3], commit: 3, round: 7));

        Assert.Equal((Index(2), Shortage.FullLog), (step.State.Log.LastIndex, step.Reply<AppendEntriesReply>().Shortage));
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
}
