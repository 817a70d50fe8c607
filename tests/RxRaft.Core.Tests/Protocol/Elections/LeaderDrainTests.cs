using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>A leader finishes its work before it transfers the leadership.</summary>
public class LeaderDrainTests
{
    private readonly NodeState working = ClientScenario.CreateLeader().Process(new Input.LeaderWorkChanged(Ms(1000))).State;

    [Fact]
    public void Target_is_notified_when_the_work_has_ended()
    {
        var started = working.TransferLeadership(S2);
        var drained = started.State.Process(new Input.LeaderWorkChanged(TimeSpan.Zero));

        Assert.Empty(started.Sends());
        Assert.True(started.State.LeaseEnd.IsSome);
        Assert.Contains(drained.Sends(), send => send.Message is TimeoutNow);
    }

    [Fact]
    public void Leader_that_cannot_apply_commands_does_not_wait()
    {
        var stopped = working.Process(new Input.ApplyStopped(working.LastApplied, "unknown command")).State;

        Assert.Contains(stopped.TransferLeadership(S2).Sends(), send => send.Message is TimeoutNow);
    }

    [Fact]
    public void Operator_gets_an_answer_if_the_leader_is_deposed_during_the_drain()
    {
        var step = working.TransferLeadership(S2).State.Receive(S3, Messages.Append(5, working.LastLog, [5]));

        Assert.Equal([(Samples.Request(80), new RequestOutcome.Unknown())], step.Answers());
    }

    [Fact]
    public void Leader_removes_itself_when_the_work_has_ended_or_its_time_is_up()
    {
        var draining = working.ChangeMembership(new MembershipChange.Remove(S1)).State.RunHeartbeats(10);
        var drained = draining.Process(new Input.LeaderWorkChanged(TimeSpan.Zero)).State;

        Assert.False(HasBegunRemoval(draining.RunHeartbeats(9)));
        Assert.True(HasBegunRemoval(draining.RunHeartbeats(11)));
        Assert.True(HasBegunRemoval(drained));

        static bool HasBegunRemoval(NodeState leader) => leader.PassReachabilityCheck().Configuration is ClusterConfiguration.Joint;
    }
}
