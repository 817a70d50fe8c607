using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§4.1, §4.3: joint configurations need both majorities, and a configuration takes effect when it is appended.</summary>
public class JointConsensusTests
{
    private static readonly ClusterConfiguration Old = ClusterOf(3);
    private static readonly ClusterConfiguration OldAndNew = Joint(old: [S1, S2, S3], @new: [S1, S4, S5]);

    [Theory]
    [InlineData(new ulong[] { 2, 3 }, false)]
    [InlineData(new ulong[] { 4, 5 }, false)]
    [InlineData(new ulong[] { 2, 4 }, true)]
    public void Election_needs_both_majorities(ulong[] voters, bool won)
    {
        var candidate = Given.Candidate(term: 4, OldAndNew);

        var after = voters.Aggregate(candidate, (state, voter) => state.Receive(new(voter), Messages.VoteGranted(4)).State);

        Assert.Equal(won, after.Role is Role.Leader);
    }

    [Theory]
    [InlineData(new ulong[] { 2, 3 }, false)]
    [InlineData(new ulong[] { 4, 5 }, false)]
    [InlineData(new ulong[] { 2, 4 }, true)]
    public void Pre_vote_needs_both_majorities(ulong[] voters, bool won)
    {
        var preCandidate = Given.PreCandidate(term: 3, OldAndNew);

        var after = voters.Aggregate(preCandidate, (state, voter) =>
            state.Receive(new(voter), Messages.PreVoteGranted(preCandidate)).State);

        Assert.Equal(won, after.Role is Role.Candidate);
    }

    [Theory]
    [InlineData(new ulong[] { 2, 3 }, false)]
    [InlineData(new ulong[] { 4, 5 }, false)]
    [InlineData(new ulong[] { 2, 4 }, true)]
    public void Commit_needs_both_majorities(ulong[] voters, bool committed)
    {
        var leader = Given.Leader(term: 4, OldAndNew).Persisted().State;

        var after = voters.Aggregate(leader, (state, voter) =>
            state.Receive(new(voter), Messages.AppendSucceeded(leader, through: 1)).State);

        Assert.Equal(committed, after.CommitIndex == Index(1));
    }

    [Fact]
    public void Configuration_takes_effect_when_it_is_appended()
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.Receive(S2, Configure(OldAndNew)).State;

        Assert.Equal((Old, OldAndNew, LogIndex.Zero), (follower.Configuration, after.Configuration, after.CommitIndex));
        Assert.Equal([S2, S3, S4, S5], Campaign(after).ReceiversOf<PreVote>());
    }

    [Fact]
    public void Previous_configuration_returns_when_the_entry_is_deleted()
    {
        var follower = Given.FollowerOf(S2).Receive(S2, Configure(OldAndNew)).State;

        var after = follower.Receive(S3, Messages.Append(4, LogPosition.Zero, [4])).State;

        Assert.Equal(Old, after.Configuration);
        Assert.Equal([S2, S3], Campaign(after).ReceiversOf<PreVote>());
    }

    [Fact]
    public void Uncommitted_configuration_survives_a_restart()
    {
        var follower = Given.Started(term: 0, Old);
        var step = follower.Receive(S2, Configure(OldAndNew));

        var after = follower.Restart(Given.StorageOf(follower).Apply(step.Persist()!)).State;

        Assert.Equal((OldAndNew, LogIndex.Zero), (after.Configuration, after.CommitIndex));
    }

    [Fact]
    public void Listed_members_do_not_replace_the_stored_configuration()
    {
        var stored = Given.StorageOf(Given.Started(term: 0, Old));

        var second = Raft.Boot(S1, ClusterConfiguration.Of(1, 2, 3, 4, 5), Given.Settings, stored, startId: 7);

        Assert.Equal(Old, second.State.Configuration);
        Assert.Same(stored.Log, second.State.Log);
    }

    [Fact]
    public void Next_leader_completes_a_joint_configuration()
    {
        var cluster = new TestCluster(Given.Settings, S1, S2, S3, S4);
        var leader = cluster.ElectLeader();
        var removed = leader == S4 ? S3 : S4;
        cluster.IsLost = (from, _, message) => from != leader && message is AppendEntriesReply
            && cluster[leader].Configuration is ClusterConfiguration.Joint;         // so the leader cannot commit it

        cluster.Process(leader, new Input.ChangeMembership(Samples.Request(90), new MembershipChange.Remove(removed)));
        cluster.Stop(leader);
        cluster.IsLost = (_, _, _) => false;
        var next = cluster.ElectLeader();
        cluster.Run(200);

        Assert.NotEqual(leader, next);
        Assert.DoesNotContain(cluster.Answers, answer => answer.Outcome is RequestOutcome.Done);
        Assert.Equal(new ClusterConfiguration.Simple(ClusterOf(4).MemberSet.Remove(removed), NodeSet.Empty), cluster[next].Configuration);
        Assert.True(cluster[next].Log.ConfigurationIndex <= cluster[next].CommitIndex);
        Assert.Equal(2, cluster.Reasons.Count(entry => entry.Reason is Reason.ConfigurationAppended));
    }

    private static AppendEntries Configure(ClusterConfiguration configuration) => new(
        T(3), R(2), LogPosition.Zero, Seq1(new LogEntry(At(3, 1), new Payload.Configure(configuration))), LogIndex.Zero);

    private static Transition Campaign(NodeState follower) => follower.TickAtDeadline();
}
