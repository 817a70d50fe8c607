using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// While a quorum replies quickly, only the followers needed for it receive new entries at once. The others receive them up
/// to a millisecond later.
/// </summary>
public class DeferredReplicationTests
{
    private const double FastReplyMs = 0.1;

    [Fact]
    public void Follower_not_needed_for_quorum_receives_entries_later_in_one_message()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, FastReplyMs);

        var first = Propose(leader);
        var second = Propose(first.State.AcknowledgedBy(S2, FastReplyMs));
        var deferred = second.State.AcknowledgedBy(S2, FastReplyMs).TickAtDeadline();

        Assert.Equal([S2], first.ReceiversOf<AppendEntries>());
        Assert.Equal([S2], second.ReceiversOf<AppendEntries>());
        Assert.Equal(first.State.Now + Ms(1), second.State.NextDeadline);
        Assert.Equal([S3], deferred.ReceiversOf<AppendEntries>());
        Assert.Equal(2, Assert.Single(deferred.AppendsTo(S3)).Entries.Count);
    }

    [Fact]
    public void Next_deadline_is_the_heartbeat_after_deferred_entries_are_sent()
    {
        var leader = Propose(Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, FastReplyMs)).State;

        var after = leader.TickAtDeadline().State;

        Assert.Equal(MonotonicTime.Never, after.GetLeaderRole().DeferralDeadline);
        Assert.Equal(after.GetLeaderRole().HeartbeatDeadline, after.NextDeadline);
        Assert.True(after.NextDeadline > after.Now);
    }

    [Fact]
    public void All_followers_receive_entries_at_once_if_replies_are_slow()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, afterMs: 0.2);

        Assert.Equal([S2, S3], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Silent_follower_is_deferred_as_soon_as_another_one_has_replied()
    {
        // S2 does not reply any more
        var leader = Propose(Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, FastReplyMs)).State;

        var answered = leader.TickAtDeadline().State.AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal([S3], Propose(answered).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Quorum_of_five_voters_needs_two_followers()
    {
        var leader = Given.EstablishedLeader(cluster: ClusterOf(5)).Propose(8).State.AcknowledgedBy(S5, FastReplyMs / 2)
            .AcknowledgedBy(S4, FastReplyMs / 2);

        Assert.Equal([S4, S5], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Learner_is_deferred_and_not_needed_for_quorum()
    {
        var cluster = new ClusterConfiguration.Simple(toSet(Seq(S1, S3, S4)), toSet(Seq1(S2)));

        var leader = Given.EstablishedLeader(cluster: cluster).Propose(8).State.AcknowledgedBy(S2, FastReplyMs / 2)
            .AcknowledgedBy(S4, FastReplyMs / 2);

        Assert.Equal([S4], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Follower_with_waiting_clients_receives_their_entries_at_once()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, FastReplyMs);

        var forwarded = leader.Receive(S3, new Forward(leader.CurrentTerm, Seq1(Samples.Proposal(7))), FastReplyMs);

        Assert.Equal([S2, S3], forwarded.ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Thirty_two_missing_entries_are_sent_at_once()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, FastReplyMs).AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal([S2], Propose(leader, commands: 31).ReceiversOf<AppendEntries>());
        Assert.Equal([S2, S3], Propose(leader, commands: 32).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Joint_configuration_defers_no_follower()
    {
        var cluster = new ClusterConfiguration.Joint(toSet(Seq(S1, S2, S3)), toSet(Seq(S1, S2, S4)), []);

        var leader = Given.Leader(cluster: cluster).AcknowledgedBy(S2, FastReplyMs).AcknowledgedBy(S3, FastReplyMs);    // not committed yet

        Assert.Equal([S2, S3], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Heartbeat_carries_deferred_entries()
    {
        var leader = Given.EstablishedLeader();
        var untilHeartbeat = leader.GetLeaderRole().HeartbeatDeadline - leader.Now;
        leader = leader.TickAfter(untilHeartbeat.TotalMilliseconds - 1 - 3 * FastReplyMs).State
            .Propose(8).State.AcknowledgedBy(S2, FastReplyMs);

        var proposed = Propose(leader);
        var heartbeat = proposed.State.TickAt(leader.GetLeaderRole().HeartbeatDeadline);

        Assert.Equal([S2], proposed.ReceiversOf<AppendEntries>());
        Assert.Single(Assert.Single(heartbeat.AppendsTo(S3)).Entries);
        Assert.Equal([S2, S3], heartbeat.ReceiversOf<AppendEntries>());
    }

    /// <summary>After a pause, earlier reply times do not show which follower is faster now.</summary>
    [Fact]
    public void All_followers_receive_entries_at_once_after_a_pause()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, FastReplyMs).AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal([S2], Propose(leader).ReceiversOf<AppendEntries>());
        Assert.Equal([S2, S3], leader.Propose(8).ReceiversOf<AppendEntries>());                           // 1 ms later
    }

    [Fact]
    public void Deferred_entries_are_sent_with_the_next_ones_after_a_millisecond()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, FastReplyMs);
        var first = Propose(leader).State;

        var fifth = Enumerable.Range(0, 4).Aggregate(first, (state, _) => Propose(state.AcknowledgedBy(S2, FastReplyMs)).State);
        var sixth = Propose(fifth.AcknowledgedBy(S2, FastReplyMs));                                        // 1 ms after the first

        Assert.Equal(6, Assert.Single(sixth.AppendsTo(S3)).Entries.Count);
    }

    [Fact]
    public void Overloaded_follower_does_not_count_toward_quorum()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S3, FastReplyMs).AcknowledgedBy(S2, FastReplyMs);
        var overloaded = new AppendEntriesReply(
            leader.CurrentTerm, leader.Round.Next, new AppendResult.Overloaded(leader.LastLog.Index));

        var after = Propose(leader).State.Receive(S2, overloaded, FastReplyMs);

        Assert.Equal([S3], after.ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Zero_threshold_disables_deferred_replication()
    {
        var settings = Given.Settings with { DeferredReplicationThreshold = TimeSpan.Zero };

        var leader = Given.EstablishedLeader(settings: settings).Propose(8).State.AcknowledgedBy(S2, afterMs: 0);

        Assert.Equal([S2, S3], Propose(leader).ReceiversOf<AppendEntries>());
    }

    /// <summary>Clients propose commands so soon after the previous input that entries may still be deferred.</summary>
    private static Transition Propose(NodeState leader, int commands = 1) =>
        Raft.Step(leader, new Input.Propose(toSeq(Enumerable.Range(0, commands).Select(i =>
            Samples.Proposal(leader.LastLog.Index.Value + (ulong)i, 8)).ToArray()))
        { At = leader.Now + Ms(FastReplyMs) });
}
