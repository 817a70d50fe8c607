using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// §4.2.3, §9.6: disruptive servers. While a leader is alive, no other node can replace it. A node that has just started may have
/// received a heartbeat shortly before.
/// </summary>
public class DisruptiveServersTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(149.999)]
    public void Follower_rejects_pre_votes_while_its_leader_is_alive(double ms)
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.Receive(S3, Messages.PreVote(3, At(9, 9)), afterMs: ms);

        Assert.False(after.Reply<PreVoteReply>().VoteGranted);
        Assert.Equal(new VoteRejectionCause.LeaderAlive(S2, Ms(ms)), after.GetReason<Reason.PreVoteRejected>().Cause);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(149.999)]
    public void Follower_ignores_vote_requests_of_newer_terms_while_its_leader_is_alive(double ms)
    {
        var follower = Given.FollowerOf(S2, term: 3);

        var after = follower.Receive(S3, Messages.RequestVote(8, At(9, 9)), afterMs: ms);

        after.ChangesNothing(follower);
        Assert.Equal(new VoteRejectionCause.LeaderAlive(S2, Ms(ms)), after.GetReason<Reason.VoteRejected>().Cause);
    }

    [Fact]
    public void Follower_rejects_candidates_of_its_own_term_while_its_leader_is_alive()
    {
        var follower = Given.FollowerOf(S2, term: 3);

        var after = follower.Receive(S3, Messages.RequestVote(3, At(9, 9)));

        Assert.Equal(new RequestVoteReply(T(3), VoteGranted: false), after.Reply());
        Assert.True(after.State.VotedFor.IsNone);
        Assert.IsType<VoteRejectionCause.LeaderAlive>(after.GetReason<Reason.VoteRejected>().Cause);
    }

    [Fact]
    public void Follower_grants_votes_when_the_minimum_election_timeout_has_elapsed()
    {
        var follower = Given.FollowerOf(S2, term: 3);

        Assert.True(follower.Receive(S3, Messages.PreVote(3), afterMs: 150).Reply<PreVoteReply>().VoteGranted);
        Assert.True(follower.Receive(S3, Messages.RequestVote(4), afterMs: 150).Reply<RequestVoteReply>().VoteGranted);
        Assert.True(follower.Receive(S3, Messages.RequestVote(3), afterMs: 150).Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void Restarted_node_rejects_pre_votes_for_the_minimum_election_timeout()
    {
        var started = Given.Started(term: 3);

        var after = started.Receive(S2, Messages.PreVote(3), afterMs: 149.999);

        Assert.False(after.Reply<PreVoteReply>().VoteGranted);
        Assert.Equal(new VoteRejectionCause.JustStarted(Ms(149.999)), after.GetReason<Reason.PreVoteRejected>().Cause);
        Assert.True(started.Receive(S2, Messages.PreVote(3), afterMs: 150).Reply<PreVoteReply>().VoteGranted);
    }

    [Fact]
    public void Restarted_node_ignores_vote_requests_for_the_minimum_election_timeout()
    {
        var started = Given.Started(term: 3);

        var early = started.Receive(S2, Messages.RequestVote(4), afterMs: 149.999);

        early.ChangesNothing(started);
        Assert.IsType<VoteRejectionCause.JustStarted>(early.GetReason<Reason.VoteRejected>().Cause);
        Assert.True(started.Receive(S2, Messages.RequestVote(4), afterMs: 150).Reply<RequestVoteReply>().VoteGranted);
    }

    [Fact]
    public void Restarted_node_repeats_its_vote_immediately()
    {
        var started = Given.Started(term: 3, votedFor: S2);

        var after = started.Receive(S2, Messages.RequestVote(3));

        Assert.Equal(new RequestVoteReply(T(3), VoteGranted: true), after.Reply());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(299.9)]
    public void Leader_rejects_pre_votes_and_ignores_vote_requests(double ms)
    {
        var leader = Given.Leader(term: 4);

        var preVote = leader.Receive(S2, Messages.PreVote(4, At(9, 9)), afterMs: ms);
        var vote = leader.Receive(S2, Messages.RequestVote(5, At(9, 9)), afterMs: ms);

        Assert.False(preVote.Reply<PreVoteReply>().VoteGranted);
        Assert.Equal(new VoteRejectionCause.LeaderAlive(S1, Ms(ms)), preVote.GetReason<Reason.PreVoteRejected>().Cause);
        vote.ChangesNothing(leader);
    }

    [Fact]
    public void Leader_that_stepped_down_grants_votes_immediately()
    {
        var formerLeader = Given.Leader(term: 4).TickAfter(300).State;

        var after = formerLeader.Receive(S2, Messages.RequestVote(5, formerLeader.LastLog));

        Assert.Equal(new RequestVoteReply(T(5), VoteGranted: true), after.Reply());
    }

    [Fact]
    public void Heartbeat_of_an_earlier_term_does_not_prevent_a_vote()
    {
        var follower = Given.Follower(term: 3).Receive(S2, Messages.Heartbeat(2)).State;

        var after = follower.Receive(S3, Messages.RequestVote(4));

        Assert.Equal(new RequestVoteReply(T(4), VoteGranted: true), after.Reply());
    }

    // The last sentence of §4.2.3: a leadership transfer need not wait until the leader times out.
    [Fact]
    public void Transfer_target_gets_votes_while_the_leader_is_alive()
    {
        var log = Logs.Of(1, 1);

        Assert.All(new[] { Given.FollowerOf(S2, 4, log: log), Given.Leader(4, log: log) }, voter =>
        {
            var granted = voter.Receive(S3, new RequestVote(T(5), At(9, 9), TransferRound: R(1_000)));
            var rejected = voter.Receive(S3, new RequestVote(T(5), At(1, 1), TransferRound: R(1_000)));

            Assert.Equal(Messages.VoteGranted(5), granted.Reply());
            Assert.Equal(Messages.VoteRejected(5), rejected.Reply());
            Assert.IsType<VoteRejectionCause.LogBehind>(rejected.GetReason<Reason.VoteRejected>().Cause);
        });
    }

    [Fact]
    public void Transfer_target_starts_an_election_immediately_without_a_pre_vote()
    {
        var follower = Given.FollowerOf(S2, term: 4);

        var candidate = follower.Receive(S2, new TimeoutNow(T(4), R(1)));

        Assert.Equal((T(5), Some(S1)), (candidate.State.CurrentTerm, candidate.State.VotedFor));
        Assert.Equal([S2, S3], candidate.ReceiversOf<RequestVote>());
        Assert.All(candidate.Sends(), send => Assert.Equal(new RequestVote(T(5), default, TransferRound: R(1)), send.Message));
        Assert.Equal(Logs.ExpectedWrite(5, S1, RaftLog.Empty, keep: 0), candidate.Effects[0]);
    }

    [Fact]
    public void Node_that_returns_from_a_partition_does_not_disturb_the_leader()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3, S4, S5);
        cluster.Run(1_000);
        var leader = cluster[cluster.Leader];
        var isolated = leader.Self == S1 ? S2 : S1;

        cluster.Isolate(isolated);
        cluster.Run(10_000);
        cluster.Reconnect();
        cluster.Run(10_000);

        Assert.Equal((leader.Self, leader.CurrentTerm), (cluster.Leader, cluster[cluster.Leader].CurrentTerm));
        Assert.Equal(new Role.Follower(leader.Self), cluster[isolated].Role);
        Assert.Equal(leader.CurrentTerm, cluster[isolated].CurrentTerm);
    }

    [Fact]
    public void Partitioned_leader_steps_down_and_later_follows_the_new_leader()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3);
        cluster.Run(1_000);
        var old = cluster.Leader;

        cluster.Isolate(old);
        cluster.Run(2_000);
        var isolatedRole = cluster[old].Role;
        cluster.Reconnect();
        cluster.Run(500);

        var @new = cluster.Leader;
        Assert.NotEqual(old, @new);
        Assert.True(isolatedRole is Role.Follower or Role.PreCandidate, $"{isolatedRole}");
        Assert.Equal(new Role.Follower(@new), cluster[old].Role);
    }

    // S3 campaigned while it was disconnected, so its term is newer than the term of the leader.
    [Fact]
    public void Node_with_a_newer_term_can_rejoin_the_cluster()
    {
        PersistentState behind = new(T(3), None, Logs.Of(1)), ahead = new(T(9), None, RaftLog.Empty);
        var cluster = new TestCluster(Given.Settings, behind, behind, ahead);
        cluster.Isolate(S3);
        cluster.Run(2_000);

        cluster.Reconnect();
        cluster.Run(2_000);

        var leader = cluster[cluster.Leader];
        Assert.True(leader.CurrentTerm > T(9));
        Assert.Equal(new Role.Follower(leader.Self), cluster[S3].Role);
    }

    // S3 is disconnected. Only S1 can win, because it has the longer log, but first it must receive the newer term from S2.
    [Fact]
    public void Node_with_the_longest_log_wins_although_its_term_is_old()
    {
        PersistentState longest = new(T(1), None, Logs.Of(1, 1, 1)), newest = new(T(5), None, Logs.Of(1));
        var cluster = new TestCluster(Given.Settings, longest, newest, PersistentState.Empty);
        cluster.Isolate(S3);

        cluster.Run(3_000);

        Assert.Equal(S1, cluster.Leader);
    }
}
