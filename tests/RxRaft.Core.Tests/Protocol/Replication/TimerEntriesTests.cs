namespace RxRaft.Tests;

/// <summary>Only the leader of the term appends the entries of timers, one batch at a time.</summary>
public sealed class TimerEntriesTests
{
    private static readonly Seq<Proposal> Commands = Seq1(new Proposal(new Payload.Command(new(SessionId.None, 1), 0, new byte[1])));

    [Fact]
    public void Leader_appends_the_commands_with_its_clocks()
    {
        var leader = Given.Leader().Process(new Input.WallClockChanged(TimeSpan.FromDays(1))).State;

        var log = Raft.Step(leader, Due(leader, Commands) with { At = leader.Now + Ms(7) }).State.Log;

        var command = Assert.IsType<Payload.Command>(log[leader.Log.LastIndex.Next].Payload);
        Assert.Equal(leader.Now + Ms(7) - leader.LastCommandTime, command.TimeSincePrevious);
        Assert.Equal((long)(TimeSpan.FromDays(1) + leader.Now.SinceStart + Ms(7)).TotalMilliseconds, command.WallClock);
    }

    [Fact]
    public void Time_of_a_tick_is_not_counted_again_by_the_next_command()
    {
        var leader = Given.Leader();
        var ticked = Raft.Step(leader, Due(leader, []) with { At = leader.Now + Ms(7) }).State;

        var log = Raft.Step(ticked, new Input.Propose(Commands) { At = ticked.Now + Ms(2) }).State.Log;

        Assert.IsType<Payload.ClockTick>(log[log.LastIndex.Previous].Payload);
        Assert.Equal(Ms(2), Assert.IsType<Payload.Command>(log[log.LastIndex].Payload).TimeSincePrevious);
    }

    /// <remarks>The inputs of one batch have the same time. The previous command may be from before an outage.</remarks>
    [Fact]
    public void Command_at_the_same_time_as_a_tick_gets_the_wall_clock()
    {
        var leader = Given.Leader().Process(new Input.WallClockChanged(TimeSpan.FromDays(1))).State;
        var ticked = Raft.Step(leader, Due(leader, []) with { At = leader.Now + Ms(7) }).State;

        var log = Raft.Step(ticked, new Input.Propose(Commands) { At = ticked.Now }).State.Log;

        var command = Assert.IsType<Payload.Command>(log[log.LastIndex].Payload);
        Assert.Equal((long)(TimeSpan.FromDays(1) + ticked.Now.SinceStart).TotalMilliseconds, command.WallClock);
    }

    [Fact]
    public void Follower_neither_appends_nor_forwards_them()
    {
        var follower = Given.Follower();

        var transition = follower.Process(Due(follower, Commands));

        Assert.Equal(follower.LastLog, transition.State.LastLog);
        Assert.Empty(transition.Effects);
    }

    [Fact]
    public void Timers_from_an_earlier_term_are_dropped()
    {
        var leader = Given.Leader();

        var transition = leader.Process(Due(leader, Commands) with { Term = new(leader.CurrentTerm.Value - 1) });

        Assert.Equal(leader.LastLog, transition.State.LastLog);
    }

    [Fact]
    public void Timers_fire_while_a_follower_that_no_quorum_needs_is_short_of_space()
    {
        var healthy = Given.EstablishedLeader().RunHeartbeats(1);
        var role = healthy.GetLeaderRole();
        var leader = healthy with { Role = role with { FollowersShortOfSpace = role.FollowersShortOfSpace.Add(S3, Shortage.Disk) } };

        Assert.Equal(leader.Log.LastIndex.Next, leader.Process(Due(leader, Commands)).State.Log.LastIndex);
    }

    [Fact]
    public void Timers_of_a_state_without_the_previous_batch_are_dropped()
    {
        var leader = Given.Leader();
        var first = leader.Process(Due(leader, Commands)).State;

        Assert.Equal(first.LastLog, first.Process(Due(leader, Commands)).State.LastLog);
    }

    private static Input.TimersDue Due(NodeState node, Seq<Proposal> commands) => new(node.CurrentTerm, node.Log.LastIndex, commands);
}
