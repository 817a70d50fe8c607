using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§6.4: a follower serves reads after it has requested the read index from the leader.</summary>
public class LinearizableReadsFollowerTests
{
    private static readonly NodeState Follower =
        Given.FollowerOf(S2, log: Logs.Of(1, 1, 1, 1)).Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 2)).State;

    [Fact]
    public void Follower_serves_a_read_once_it_has_committed_the_read_index()
    {
        var requested = Follower.Read(1);
        var request = requested.Reply<ReadIndex>();

        var confirmed = requested.State.Receive(S2, new ReadIndexReply(T(3), request.Round, Index(4)));
        var commit3 = confirmed.State.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 3));
        var commit4 = commit3.State.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 4));

        Assert.Equal(S2, Assert.Single(requested.Sends()).To);
        Assert.Empty(confirmed.Effects);
        Assert.Empty(commit3.GetServedReads());
        Assert.Equal([1ul], commit4.GetServedReads());
    }

    [Fact]
    public void Each_read_waits_only_for_its_own_read_index()
    {
        var first = Follower.Read(1).State;
        var second = first.Receive(S2, new ReadIndexReply(T(3), first.GetReadRound(), Index(4))).State.Read(2).State;
        var confirmed = second.Receive(S2, new ReadIndexReply(T(3), second.GetReadRound(), Index(3))).State;

        var commit3 = confirmed.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 3));
        var commit4 = commit3.State.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 4));

        Assert.Equal([2ul], commit3.GetServedReads());
        Assert.Equal([1ul], commit4.GetServedReads());
    }

    [Fact]
    public void Read_is_served_at_once_if_its_read_index_is_already_committed()
    {
        var requested = Follower.Read(1, 2);

        Assert.Equal(
            [1ul, 2ul], requested.State.Receive(S2, new ReadIndexReply(T(3), requested.State.GetReadRound(), Index(2))).GetServedReads());
    }

    [Fact]
    public void Leader_replies_after_a_quorum_has_answered_a_later_round()
    {
        var leader = ClientScenario.CreateLeader(log: Logs.Of(1, 2));

        var requested = leader.Receive(S3, new ReadIndex(T(4), R(7)));
        var proposed = requested.State.Propose(Samples.Proposal(1)).State.Persisted().State;
        var answered = proposed.Receive(S2, Messages.AppendSucceeded(proposed));

        Assert.DoesNotContain(requested.Sends(), send => send.Message is ReadIndexReply);
        Assert.Equal(Index(4), answered.State.CommitIndex);
        // the commit index at the request
        Assert.Equal(new ReadIndexReply(T(4), R(7), Index(3)), answered.MessageTo<ReadIndexReply>(S3));
        Assert.DoesNotContain(answered.Effects, effect => effect is Effect.ServeReads);             // the leader has no reads of its own
    }

    [Fact]
    public void Reads_that_arrive_during_a_request_share_the_next_one()
    {
        var first = Follower.Read(1);
        var queued = first.State.Read(2).State.Read(3);

        var second = queued.State.Receive(S2, new ReadIndexReply(T(3), first.State.GetReadRound(), Index(2)));
        var last = second.State.Receive(S2, new ReadIndexReply(T(3), second.State.GetReadRound(), Index(2)));

        Assert.Empty(queued.Effects);
        Assert.Equal([1ul], second.GetServedReads());
        Assert.Single(second.Sends(), send => send.Message is ReadIndex);
        Assert.Equal([2ul, 3ul], last.GetServedReads());
        Assert.Empty(last.Sends());
    }

    [Fact]
    public void Reply_to_an_earlier_request_confirms_no_later_read()
    {
        var first = Follower.Read(1).State;
        var reply = new ReadIndexReply(T(3), first.GetReadRound(), Index(2));
        var second = first.Receive(S2, reply).State.Read(2).State;

        second.Receive(S2, reply).IsIgnored(second, IgnoreCause.EarlierRound);
    }

    [Fact]
    public void Read_fails_if_the_reply_contains_no_read_index()
    {
        Assert.All(Given.EveryRole().Where(state => state.Role is not Role.Leader), state => Assert.Equal(
            new ReadIndexReply(state.CurrentTerm, R(7), None), state.Receive(S2, new ReadIndex(state.CurrentTerm, R(7))).Reply()));

        var requested = Follower.Read(1).State;
        var rejected = requested.Receive(S2, new ReadIndexReply(T(3), requested.GetReadRound(), None));
        Assert.Equal(Some(S2), rejected.Answer<RequestOutcome.NotLeader>().Leader);
    }

    [Fact]
    public void Lost_request_expires_after_an_election_timeout_and_the_next_is_sent()
    {
        var requested = Follower.Read(1).State.Read(2).State;

        var beforeDeadline = requested.Receive(S2, Messages.Heartbeat(3, At(1, 4)), afterMs: 298);
        var afterDeadline = beforeDeadline.State.Receive(S2, Messages.Heartbeat(3, At(1, 4)), afterMs: 1);

        Assert.Empty(beforeDeadline.Answers());
        Assert.Equal((Samples.Request(1), new RequestOutcome.NotLeader(S2)), Assert.Single(afterDeadline.Answers()));
        Assert.Single(afterDeadline.Sends(), send => send.Message is ReadIndex);
    }

    [Fact]
    public void Pending_reads_fail_when_the_leader_changes_or_is_lost()
    {
        var requested = Follower.Read(1).State;
        var pending = requested.Receive(S2, new ReadIndexReply(T(3), requested.GetReadRound(), Index(4))).State.Read(2).State.Read(3).State;

        var newLeader = pending.Receive(S3, Messages.Heartbeat(4, At(1, 4)));
        var noLeader = pending.TickAtDeadline();

        Assert.Equal([2ul, 3ul, 1ul], newLeader.Answers().Select(answer => answer.Request.Sequence));
        Assert.All(newLeader.Answers(), answer => Assert.Equal(new RequestOutcome.NotLeader(S3), answer.Outcome));
        Assert.Equal(3, noLeader.Answers().Length);
        Assert.Equal(ForwardedRequests.Empty, newLeader.State.ForwardedRequests);
    }

    [Fact]
    public void Reads_fail_without_a_known_leader() =>
        Assert.All([Given.Follower(), Given.PreCandidate(), Given.Candidate()], state =>
            Assert.True(state.Read(1).Answer<RequestOutcome.NotLeader>().Leader.IsNone));

    [Fact]
    public void Reply_to_a_request_from_before_a_restart_confirms_no_read()
    {
        var before = Follower.Read(1).State;
        var reply = new ReadIndexReply(T(3), before.GetReadRound(), Index(2));

        var restarted = before.Restart(settings: Given.Settings with { Seed = 3 }).State;
        var requested = restarted.Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 2)).State.Read(2).State;

        requested.Receive(S2, reply).IsIgnored(requested, IgnoreCause.EarlierRound);
    }

    /// <summary>
    /// Both runs draw the same random numbers before their first request. Only the leader's round or the time differs.
    /// </summary>
    [Theory]
    [InlineData(1ul, 1)]         // the leader has started another round
    [InlineData(0ul, 2)]         // the request is sent at another time
    public void Request_numbers_differ_after_a_restart_with_the_same_seed(ulong laterRounds, double afterMs)
    {
        var before = Follower.Read(1).State;
        var reply = new ReadIndexReply(T(3), before.GetReadRound(), Index(2));

        var restarted = before.Restart().State;
        var follower = restarted.Receive(S2, Messages.Heartbeat(3, At(1, 4), round: 1 + laterRounds), afterMs: 151).State
            .Receive(S2, Messages.Heartbeat(3, At(1, 4), commit: 2, round: 1 + laterRounds), afterMs).State;
        var requested = follower.Read(2).State;

        Assert.Equal(before.Randomness, requested.Randomness);
        requested.Receive(S2, reply).IsIgnored(requested, IgnoreCause.EarlierRound);
    }

    [Fact]
    public void Queued_requested_and_confirmed_reads_count_as_pending()
    {
        var follower = Given.FollowerOf(S2) with { Options = Given.SettingsWith(new() { MaxPendingReads = 3 }) };
        follower = follower.Read(1).State;
        follower = follower.Receive(S2, new ReadIndexReply(T(3), follower.GetReadRound(), Index(4))).State.Read(2).State.Read(3).State;

        Assert.Equal(new RequestOutcome.Busy("MaxPendingReads is 3"), follower.Read(4).Answer<RequestOutcome.Busy>());
    }
}
