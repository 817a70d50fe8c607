using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§6.4.1: a cluster changes its timeouts without extending a lease or breaking a promise.</summary>
public sealed class TimeoutChangeTests
{
    private static readonly Timeouts Short = Timeouts.From(Given.Settings), Long = new(Ms(1_000), Ms(2_000), Ms(100), 0.05);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Restarted_node_uses_its_new_timeouts_only_if_all_voters_have_them(bool hasS3Changed)
    {
        var follower = ConfigureLong(Given.Follower(), hasS3Changed ? [S2, S3] : [S2]);

        var restarted = follower.Restart(settings: Long.ApplyTo(Given.Settings)).State;

        Assert.Equal(hasS3Changed ? Long : Short, Timeouts.From(restarted.Options));
        Assert.InRange(restarted.ElectionDeadline.SinceStart, restarted.Options.MinElectionTimeout, restarted.Options.MaxElectionTimeout);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Leader_records_new_timeouts_only_if_all_voters_have_them(bool hasS3Changed)
    {
        var leader = ConfigureLong(Given.EstablishedLeader(), hasS3Changed ? [S1, S2, S3] : [S1, S2]).RunHeartbeats(4);

        Assert.Equal(hasS3Changed ? Long : Short, leader.Configuration.Metadata.Timeouts);
    }

    [Theory]
    [InlineData("AppendEntries", 3, true)]
    [InlineData("AppendEntries", 2, false)]
    [InlineData("PreVote", 3, false)]
    public void Follower_takes_timeouts_only_from_a_current_leader(string kind, ulong term, bool areTaken)
    {
        var follower = Given.Follower(term: 3).Receive(S2, WithTimeouts(Samples.Message(kind, term), Long)).State;

        Assert.Equal(areTaken ? Long : Short, Timeouts.From(follower.Options));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Longer_timeouts_extend_the_lease_only_when_a_quorum_has_heard_of_them(int msSinceHeartbeat)
    {
        var leader = Given.EstablishedLeader().TickAtDeadline().State.AcknowledgedBy(S2, msSinceHeartbeat);

        var changed = AgreedTimeouts.Use(leader, Long).State;
        var confirmed = changed.TickAtDeadline().State.AcknowledgedBy(S2, afterMs: 0);

        Assert.Equal((MonotonicTime)leader.LeaseEnd, changed.LeaseEnd);
        Assert.Equal(confirmed.Now + Long.ApplyTo(Given.Settings).LeaseDuration, confirmed.LeaseEnd);
    }

    [Theory]
    [InlineData(999, false)]
    [InlineData(1_000, true)]
    public void Shorter_timeouts_do_not_shorten_an_earlier_promise(int afterMs, bool hasEnded)
    {
        var follower = Given.Follower().Receive(S2, WithTimeouts(Messages.Heartbeat(3), Long)).State
            .Receive(S2, WithTimeouts(Messages.Heartbeat(3, round: 2), Short), afterMs: 0).State;

        var step = follower.Receive(S3, Messages.PreVote(3), afterMs);

        Assert.Equal(hasEnded, step.Reply<PreVoteReply>().VoteGranted);
        Assert.Equal((hasEnded ? Short : Long).MinElectionTimeout, step.State.Identity.Stored.PromisedTimeout);
    }

    private static NodeState ConfigureLong(NodeState node, NodeId[] members) =>
        members.Fold(node, (state, member) => state.WithMember(member, info => info with { ConfiguredTimeouts = Long }));

    private static RaftMessage WithTimeouts(RaftMessage ofS2, Timeouts timeouts) =>
        ofS2 with { Sender = FoundedCluster.GetInfo(S2, Given.Settings) with { Timeouts = timeouts } };
}
