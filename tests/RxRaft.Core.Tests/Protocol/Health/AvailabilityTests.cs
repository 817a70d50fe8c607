using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>The voters on which a cluster cannot rely. The maximum election timeout is six heartbeats.</summary>
public sealed class AvailabilityTests
{
    private readonly NodeState leader = Given.EstablishedLeader().RunHeartbeats(2);

    [Fact]
    public void Voters_that_answer_stay_available() => Assert.Empty(leader.RunHeartbeats(20).Availability.Unavailable);

    [Fact]
    public void Voter_is_silent_from_an_election_timeout_after_its_last_answer_until_its_next()
    {
        var silent = leader.RunHeartbeats(7, _ => null);

        Assert.Empty(leader.RunHeartbeats(6, _ => null).Availability.Unavailable);
        AssertOnly(S3, VoterProblem.Silent, silent);
        Assert.Empty(silent.RunHeartbeats(1).Availability.Unavailable);
    }

    [Fact]
    public void Voter_that_answers_from_another_disk_is_rejected()
    {
        var wiped = FoundedCluster.GetInfo(S3, Given.Settings) with { Disk = new(99) };

        AssertOnly(S3, VoterProblem.Rejected, leader.RunHeartbeats(7, reply => reply with { Sender = wiped }));
    }

    [Fact]
    public void Voter_with_a_blocked_state_machine_is_stalled() =>
        AssertOnly(S3, VoterProblem.Stalled, leader.RunHeartbeats(1, reply => reply.WithLoad(StateMachineLoad.Blocked)));

    [Fact]
    public void Voter_that_reports_a_shortage_is_short_of_space()
    {
        var follower = Given.FollowerOf(S2).Process(new Input.DiskSpaceChanged(DiskSpace.Low)).State;
        var shortage = follower.Receive(S2, Messages.Heartbeat(3)).Reply<AppendEntriesReply>().Shortage;

        AssertOnly(S3, VoterProblem.ShortOfSpace, leader.RunHeartbeats(1, reply => reply with { Shortage = shortage }));
    }

    [Fact]
    public void Voter_is_behind_if_it_lacks_a_committed_entry_for_an_election_timeout()
    {
        var committed = leader.Propose(1).State.RunHeartbeats(1, StoreNothingNew);

        Assert.Empty(committed.RunHeartbeats(6, StoreNothingNew).Availability.Unavailable);
        AssertOnly(S3, VoterProblem.Behind, committed.RunHeartbeats(7, StoreNothingNew));
    }

    [Fact]
    public void Voter_stays_behind_until_it_has_once_caught_up_in_time()
    {
        var late = leader.Propose(1).State.RunHeartbeats(8, StoreNothingNew).RunHeartbeats(1);

        AssertOnly(S3, VoterProblem.Behind, late);
        Assert.Empty(late.RunHeartbeats(1).Availability.Unavailable);
    }

    [Fact]
    public void Silent_learner_is_not_listed() =>
        Assert.Empty(Given.EstablishedLeader(cluster: WithLearners(2, S3)).RunHeartbeats(10, _ => null).Availability.Unavailable);

    [Fact]
    public void New_leader_gives_voters_time_to_answer() =>
        Assert.Empty(Given.Leader().RunHeartbeats(1, _ => null).Availability.Unavailable);

    [Fact]
    public void New_leader_keeps_the_assessment_of_the_old_one()
    {
        var elected = Given.Leader() with { Availability = Report(Given.FollowerOf(S2), S3, VoterProblem.Silent).Availability };

        AssertOnly(S3, VoterProblem.Silent, elected.RunHeartbeats(1, _ => null));
        Assert.Empty(elected.RunHeartbeats(2).Availability.Unavailable);
    }

    [Fact]
    public void Follower_has_the_latest_assessment_of_its_leader()
    {
        var follower = Report(Given.FollowerOf(S2), S3, VoterProblem.Silent);

        AssertOnly(S3, VoterProblem.Behind, Report(follower, S3, VoterProblem.Behind));
        Assert.Empty(follower.Receive(S2, Messages.Heartbeat(3)).State.Availability.Unavailable);
    }

    [Theory]
    [InlineData(VoterProblem.Stopping)]
    [InlineData(VoterProblem.Stalled)]
    [InlineData(VoterProblem.ShortOfSpace)]
    [InlineData(VoterProblem.Damaged)]
    public void Node_knows_its_own_problem_before_its_leader_does(VoterProblem problem)
    {
        Input cause = problem switch
        {
            VoterProblem.Stopping => new Input.BeginShutdown(Samples.Request(1)),
            VoterProblem.Stalled => new Input.ApplyStopped(LogIndex.Zero, "unknown command"),
            VoterProblem.ShortOfSpace => new Input.DiskSpaceChanged(DiskSpace.Low),
            _ => new Input.DamageChanged(new(None, "wrong checksum")),
        };

        var tolerance = (FailureTolerance)FailureTolerance.Of(Given.FollowerOf(S2).Process(cause).State);

        Assert.Equal(problem, tolerance.Problems[S1]);
    }

    [Theory]
    [InlineData(300, null)]
    [InlineData(301, VoterProblem.Behind)]
    public void Node_is_behind_while_a_write_takes_longer_than_an_election_timeout(int milliseconds, VoterProblem? expected)
    {
        var writing = leader.Process(new Input.StorageMeasured(new(TimeSpan.Zero, leader.Now)), milliseconds).State;

        Assert.Equal(expected, Availability.FindOwnProblem(writing));
    }

    private AppendEntriesReply StoreNothingNew(AppendEntriesReply reply) =>
        reply with { Result = new AppendResult.Success(leader.LastLog.Index) };

    private static NodeState Report(NodeState follower, NodeId voter, VoterProblem problem) =>
        follower.Receive(S2, Messages.Heartbeat(3) with { UnavailableVoters = Seq1(new UnavailableVoter(voter, problem)) }).State;

    private static void AssertOnly(NodeId voter, VoterProblem problem, NodeState state) =>
        Assert.Equal(new(voter, problem), Assert.Single(state.Availability.Unavailable));
}
