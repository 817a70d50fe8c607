using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.4: the randomized election timeout, and which inputs reset it.</summary>
public class ElectionTimerTests
{
    [Fact]
    public void Only_granted_votes_and_messages_of_the_leader_reset_the_election_timer()
    {
        var (reset, notReset) = (0, 0);
        NodeState[] nodes = [Given.Follower(), Given.FollowerOf(S2).TickAfter(150).State, Given.PreCandidate(), Given.Candidate()];

        foreach (var before in nodes)
            foreach (var termOffset in new[] { -1, 0, 1 })
                foreach (var message in Samples.Messages(before.CurrentTerm.Value + (ulong)termOffset))
                {
                    var after = before.Receive(S2, message).State;
                    if (after.Role is Role.Leader or Role.Candidate && before.Role != after.Role) continue;

                    var voteGranted = after.VotedFor == Some(S2) && before.VotedFor != Some(S2);
                    var isFromLeader = message is AppendEntries or InstallSnapshot && message.Term >= before.CurrentTerm;
                    Assert.Equal(voteGranted || isFromLeader, before.ElectionDeadline != after.ElectionDeadline);
                    if (voteGranted || isFromLeader) reset++; else notReset++;
                }

        Assert.True(reset > 20 && notReset > 100, $"{reset} {notReset}");
    }

    [Fact]
    public void Snapshot_chunk_resets_the_election_timer_like_a_heartbeat()
    {
        var chunk = new InstallSnapshot(T(3), R(1), new Snapshot(At(2, 9), ClusterOf(3), Size: 4), Offset: 0, new byte[2]);

        var after = Given.Follower(term: 3).Receive(S2, chunk).State;

        Assert.Equal((after.Now, Some(S2)), (after.LastLeaderContact, after.LeaderId));
        Assert.False(after.Receive(S3, Messages.PreVote(3, At(9, 9))).Reply<PreVoteReply>().VoteGranted);
    }

    [Fact]
    public void Client_storage_and_state_machine_inputs_do_not_reset_the_election_timer() =>
        Assert.All(new[] { Given.Follower(), Given.FollowerOf(S2), Given.PreCandidate() }, before =>
            Assert.All(Samples.Inputs(before).Where(input => input is not (Input.Tick or Input.LinkBusy)), input =>
                Assert.Equal(before.ElectionDeadline, Raft.Step(before, input).State.ElectionDeadline)));

    [Fact]
    public void Candidate_draws_a_new_election_timeout_when_its_election_starts()
    {
        var preCandidate = Given.PreCandidate(cluster: ClusterOf(3));

        var candidate = preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate)).State;

        Assert.NotEqual(preCandidate.ElectionDeadline, candidate.ElectionDeadline);
        Assert.InRange(candidate.ElectionDeadline - candidate.Now, Ms(150), Ms(300));
    }

    [Fact]
    public void Election_timeouts_are_uniformly_distributed_between_minimum_and_maximum()
    {
        const int draws = 30_000, bins = 15;
        var counts = new int[bins];
        var state = Given.Follower();

        for (var i = 0; i < draws; i++)
        {
            state = state.Receive(S2, Messages.Heartbeat(3)).State;
            var wait = state.ElectionDeadline - state.Now;
            Assert.InRange(wait, Ms(150), Ms(300));
            counts[Math.Min(bins - 1, (int)((wait - Ms(150)) / Ms(10)))]++;
        }

        Assert.True(ChiSquare.Compute(counts) < ChiSquare.CriticalValue14, $"{string.Join(' ', counts)}");
    }

    [Fact]
    public void Nodes_with_the_same_seed_draw_different_election_timeouts()
    {
        var deadlines = Enumerable.Range(1, 5)
            .Select(id => FoundedCluster.Boot(new NodeId((ulong)id), ClusterOf(5), Given.Settings).State)
            .Select(node => node.ElectionDeadline).ToArray();

        Assert.Equal(5, deadlines.Distinct().Count());
    }
}
