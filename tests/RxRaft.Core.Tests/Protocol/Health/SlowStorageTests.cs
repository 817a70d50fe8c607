using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Slow disks: receipts keep the lease, and only the waits of an election grow.</summary>
public class SlowStorageTests
{
    private static readonly TimeSpan WriteTime = TimeSpan.FromSeconds(1);
    private static readonly Input Slow = new Input.StorageMeasured(new(WriteTime, MonotonicTime.Never));

    [Fact]
    public void Follower_with_a_slow_storage_sends_a_receipt_before_its_reply()
    {
        var follower = Given.FollowerOf(S2).Process(Slow).State;

        var sends = follower.Receive(S2, Messages.Append(3, follower.LastLog, [3], round: 7)).Sends();

        Assert.Equal(new AppendEntriesReply(T(3), R(7), new AppendResult.Received(WriteTime)), sends[0].Message);
        Assert.Equal([true, false], sends.Select(send => send.DependsOnlyOnTerm));
    }

    [Fact]
    public void Round_whose_reply_already_waits_gets_a_receipt_when_the_write_turns_out_slow()
    {
        var follower = Given.FollowerOf(S2).Receive(S2, Messages.Heartbeat(3, round: 7)).State;

        var step = follower.Process(new Input.StorageMeasured(new(TimeSpan.Zero, SlowWriteStart: follower.Now)));

        Assert.Equal(new AppendEntriesReply(T(3), R(7), new AppendResult.Received()), step.Reply());
    }

    [Fact]
    public void Follower_whose_storage_has_stopped_sends_no_receipt()
    {
        var follower = Given.FollowerOf(S2);
        follower = follower.Process(new Input.StorageMeasured(new(TimeSpan.Zero, SlowWriteStart: follower.Now))).State;

        var step = follower.Receive(S2, Messages.Heartbeat(3, round: 7), afterMs: 3_000);

        Assert.IsType<AppendResult.Success>(step.Reply<AppendEntriesReply>().Result);
    }

    [Fact]
    public void Receipt_renews_the_lease_but_commits_nothing()
    {
        var leader = Given.EstablishedLeader().Propose(1).State.Persisted().State.TickAtDeadline().State;

        var after = leader.Receive(S2, Receipt(leader)).State;

        Assert.Equal(leader.Now + leader.Options.LeaseDuration, after.LeaseEnd);
        Assert.Equal(leader.CommitIndex, after.CommitIndex);
        Assert.Equal(leader.GetProgress(S2), after.GetProgress(S2));
    }

    [Fact]
    public void Reply_that_a_later_receipt_has_passed_still_commits()
    {
        var leader = Given.EstablishedLeader().Propose(1).State.Persisted().State;
        var reply = Messages.AppendSucceeded(leader);
        leader = leader.TickAtDeadline().State;

        var after = leader.Receive(S2, Receipt(leader)).State.Receive(S2, reply).State;

        Assert.Equal(leader.Log.LastIndex, after.CommitIndex);
    }

    [Fact]
    public void Candidate_waits_for_the_slowest_node_that_granted_its_pre_vote()
    {
        var preCandidate = Given.PreCandidate();
        var reply = Messages.PreVoteGranted(preCandidate);

        var (usual, slow) = (preCandidate.Receive(S2, reply), preCandidate.Receive(S2, reply with { WriteTime = WriteTime }));

        Assert.Equal(usual.State.ElectionDeadline + 4 * WriteTime, slow.State.ElectionDeadline);
        Assert.Equal(WriteTime, slow.SentTo<RequestVote>(S2).WriteTime);
    }

    [Fact]
    public void Voter_waits_as_long_as_the_candidate_until_it_has_a_leader()
    {
        var request = Messages.RequestVote(4);

        var usual = Given.Follower().Receive(S2, request).State;
        var slow = Given.Follower().Receive(S2, request with { WriteTime = WriteTime }).State;

        Assert.Equal(usual.ElectionDeadline + 4 * WriteTime, slow.ElectionDeadline);
        Assert.Equal(Follow(usual).ElectionDeadline, Follow(slow).ElectionDeadline);

        static NodeState Follow(NodeState voter) => voter.Receive(S2, Messages.Heartbeat(4)).State;
    }

    [Fact]
    public void Lease_and_promise_do_not_follow_a_measurement()
    {
        var (leader, follower) = (Given.EstablishedLeader(), Given.FollowerOf(S2));

        Assert.Equal(leader.LeaseEnd, leader.Process(Slow).State.LeaseEnd);
        Assert.Equal(follower.WithholdingEnd, follower.Process(Slow).State.WithholdingEnd);
        Assert.Null(follower.Process(Slow).Persist());
    }

    [Fact]
    public void Probe_writes_without_changing_what_is_stored()
    {
        var follower = Given.FollowerOf(S2);

        var write = follower.Process(new Input.ProbeStorage()).Persist();

        Assert.Equal(follower.Identity.Stored, write?.Metadata);
    }

    private static AppendEntriesReply Receipt(NodeState leader) => new(leader.CurrentTerm, leader.Round, new AppendResult.Received());
}
