using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// While commits are quick, only the followers that a quorum needs receive new entries at once. The others receive them in
/// batches, or as soon as a commit is overdue.
/// </summary>
public class DeferredReplicationTests
{
    private const double FastReplyMs = 0.1;

    [Fact]
    public void Follower_not_needed_for_quorum_receives_entries_later_in_one_message()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(), S2);

        var first = Propose(leader);
        var second = Propose(first.State.Persisted().State.AcknowledgedBy(S2, FastReplyMs));
        var committed = second.State.Persisted().State.AcknowledgedBy(S2, FastReplyMs);
        var deferred = committed.TickAtDeadline();

        Assert.Equal([S2], first.ReceiversOf<AppendEntries>());
        Assert.Equal([S2], second.ReceiversOf<AppendEntries>());
        Assert.Equal(committed.Now + Ms(2), committed.NextDeadline);
        Assert.Equal([S3], deferred.ReceiversOf<AppendEntries>());
        Assert.Equal(2, Assert.Single(deferred.AppendsTo(S3)).Entries.Count);
    }

    [Fact]
    public void Next_deadline_is_the_heartbeat_after_deferred_entries_are_sent()
    {
        var leader = Propose(CommitQuickly(Given.EstablishedLeader(), S2)).State;

        var after = leader.TickAtDeadline().State;

        Assert.False(after.GetLeaderRole().HasDeferredEntries);
        Assert.Equal(after.GetLeaderRole().HeartbeatDeadline, after.NextDeadline);
        Assert.True(after.NextDeadline > after.Now);
    }

    [Fact]
    public void All_followers_receive_entries_at_once_if_replies_are_slow()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.Persisted().State.AcknowledgedBy(S2, afterMs: 1);

        Assert.Equal([S2, S3], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Silent_follower_is_deferred_as_soon_as_another_one_has_replied()
    {
        // S2 does not reply any more
        var leader = Propose(CommitQuickly(Given.EstablishedLeader(), S2)).State;

        var answered = leader.Persisted().State.TickAtDeadline().State.AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal([S3], Propose(answered).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Quorum_of_five_voters_needs_two_followers()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(cluster: ClusterOf(5)), S5, S4);

        Assert.Equal([S4, S5], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Learner_is_deferred_and_not_needed_for_quorum()
    {
        var cluster = new ClusterConfiguration.Simple(toSet(Seq(S1, S3, S4)), toSet(Seq1(S2)));

        var leader = CommitQuickly(Given.EstablishedLeader(cluster: cluster), S2, S4);

        Assert.Equal([S4], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Follower_with_waiting_clients_receives_their_entries_at_once()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(), S2);

        var forwarded = leader.Receive(S3, new Forward(leader.CurrentTerm, Seq1(Samples.Proposal(7))), FastReplyMs);

        Assert.Equal([S2, S3], forwarded.ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Sixteen_missing_entries_are_sent_at_once()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(), S2).AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal([S2], Propose(leader, commands: 15).ReceiversOf<AppendEntries>());
        Assert.Equal([S2, S3], Propose(leader, commands: 16).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void No_more_entries_are_deferred_than_a_snapshot_keeps()
    {
        var settings = Given.Settings with { Snapshots = Given.Settings.Snapshots with { TrailingEntries = 3 } };

        var leader = CommitQuickly(Given.EstablishedLeader(settings: settings), S2).AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal([S2], Propose(leader, commands: 3).ReceiversOf<AppendEntries>());
        Assert.Equal([S2, S3], Propose(leader, commands: 4).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void No_more_bytes_are_deferred_than_a_snapshot_keeps()
    {
        var settings = Given.Settings with { Snapshots = Given.Settings.Snapshots with { Bytes = 1_024, MaxLogBytes = 1_024 } };

        var leader = CommitQuickly(Given.EstablishedLeader(settings: settings), S2).AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal([S2], Propose(leader).ReceiversOf<AppendEntries>());
        Assert.Equal([S2, S3], Propose(leader, commands: 10).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Snapshot_keeps_the_entries_of_a_deferred_follower()
    {
        var settings = Given.Settings with { Snapshots = new() { Entries = 8, MaxLogBytes = 1_024 } };
        var leader = CommitQuickly(Given.EstablishedLeader(settings: settings), S2).AcknowledgedBy(S3, FastReplyMs);
        var proposed = Propose(leader, commands: 6);

        var compacted = proposed.State.Persisted().State.AcknowledgedBy(S2, FastReplyMs).Applied().State.SnapshotTaken().State;

        Assert.Equal([S2], proposed.ReceiversOf<AppendEntries>());
        Assert.Equal(leader.LastLog, compacted.Log.Base);
    }

    [Fact]
    public void New_configuration_is_not_deferred()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(), S2).AcknowledgedBy(S3, FastReplyMs);

        var changed = leader.ChangeMembership(new MembershipChange.AddLearner(S4));

        Assert.True(changed.State.Now < changed.State.GetLeaderRole().DeferralDeadline);
        Assert.Contains(S3, changed.ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Joint_configuration_defers_no_follower()
    {
        var cluster = new ClusterConfiguration.Joint(toSet(Seq(S1, S2, S3)), toSet(Seq(S1, S2, S4)), []);

        var leader = Given.Leader(cluster: cluster).AcknowledgedBy(S2, FastReplyMs).AcknowledgedBy(S3, FastReplyMs);    // not committed yet
        leader = leader with { Role = leader.GetLeaderRole() with { DeferralDeadline = leader.Now + Ms(2) } };

        Assert.Equal([S2, S3], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Heartbeat_carries_deferred_entries()
    {
        var leader = Given.EstablishedLeader();
        var untilHeartbeat = leader.GetLeaderRole().HeartbeatDeadline - leader.Now;
        leader = CommitQuickly(leader.TickAfter(untilHeartbeat.TotalMilliseconds - 1 - 3 * FastReplyMs).State, S2);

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
        var leader = CommitQuickly(Given.EstablishedLeader(), S2).AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal([S2], Propose(leader).ReceiversOf<AppendEntries>());
        Assert.Equal([S2, S3], Propose(leader.TickAfter(2).State).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Entries_stay_deferred_as_long_as_commits_are_quick()
    {
        var leader = Enumerable.Range(0, 10).Aggregate(Given.EstablishedLeader(), (state, _) => CommitQuickly(state, S2));

        var proposed = Propose(leader);

        Assert.Equal([S2], proposed.ReceiversOf<AppendEntries>());
        Assert.Equal(10, Assert.Single(proposed.State.TickAtDeadline().AppendsTo(S3)).Entries.Count);
    }

    [Fact]
    public void Quick_replies_do_not_move_the_deadline_while_the_storage_of_the_leader_stalls()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(), S2);

        var stalled = Enumerable.Range(0, 5).Aggregate(leader, (state, _) => Propose(state).State.AcknowledgedBy(S2, FastReplyMs));

        Assert.Equal(leader.Now + Ms(2), stalled.NextDeadline);
        Assert.Equal([S3], stalled.TickAtDeadline().ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Commit_that_waited_for_the_storage_of_the_leader_does_not_move_the_deadline()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(), S2);

        var late = Propose(leader).State.AcknowledgedBy(S2, FastReplyMs).TickAfter(1.4).State.Persisted().State;

        Assert.Equal(late.LastLog.Index, late.CommitIndex);
        Assert.Equal(leader.Now + Ms(2), late.NextDeadline);
    }

    [Fact]
    public void Quick_reply_to_a_later_entry_does_not_hide_a_slow_write_of_the_leader()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(), S2);
        var first = Propose(leader).State.AcknowledgedBy(S2, FastReplyMs);
        var second = Propose(first.TickAfter(1.4).State).State.AcknowledgedBy(S2, FastReplyMs);

        var late = Raft.Step(second, new Input.Persisted(first.CurrentTerm, first.VotedFor, first.LastLog) { At = second.Now }).State;

        Assert.Equal(first.LastLog.Index, late.CommitIndex);
        Assert.Equal(leader.Now + Ms(2), late.NextDeadline);
    }

    [Fact]
    public void Target_of_a_leadership_transfer_receives_its_deferred_entries_at_once()
    {
        var leader = Propose(CommitQuickly(Given.EstablishedLeader(), S2)).State;

        var transfer = leader.TransferLeadership(S3);

        Assert.True(transfer.State.Now < leader.NextDeadline);
        Assert.Equal([S3], transfer.ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Leader_whose_storage_is_slower_than_the_followers_defers_none()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.AcknowledgedBy(S2, FastReplyMs).AcknowledgedBy(S3, FastReplyMs);

        Assert.Equal(leader.LastLog.Index, leader.CommitIndex);
        Assert.Equal([S2, S3], Propose(leader).ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Overloaded_follower_does_not_count_toward_quorum()
    {
        var leader = CommitQuickly(Given.EstablishedLeader(), S3).AcknowledgedBy(S2, FastReplyMs);
        var overloaded = new AppendEntriesReply(
            leader.CurrentTerm, leader.Round.Next, new AppendResult.Overloaded(leader.LastLog.Index));

        var after = Propose(leader).State.Receive(S2, overloaded, FastReplyMs);

        Assert.Equal([S3], after.ReceiversOf<AppendEntries>());
    }

    [Fact]
    public void Zero_threshold_disables_deferred_replication()
    {
        var settings = Given.Settings with { DeferredReplicationThreshold = TimeSpan.Zero };

        var leader = Given.EstablishedLeader(settings: settings).Propose(8).State.Persisted().State.AcknowledgedBy(S2, afterMs: 0);

        Assert.Equal([S2, S3], Propose(leader).ReceiversOf<AppendEntries>());
    }

    /// <summary>A millisecond later, the leader stores a command, and these followers acknowledge it quickly.</summary>
    private static NodeState CommitQuickly(NodeState leader, params NodeId[] followers) =>
        followers.Aggregate(leader.Propose(8).State.Persisted().State, (state, follower) => state.AcknowledgedBy(follower, FastReplyMs));

    /// <summary>Clients propose commands so soon after the previous input that entries may still be deferred.</summary>
    private static Transition Propose(NodeState leader, int commands = 1) =>
        Raft.Step(leader, new Input.Propose(toSeq(Enumerable.Range(0, commands).Select(i =>
            Samples.Proposal(leader.LastLog.Index.Value + (ulong)i, 8)).ToArray()))
        { At = leader.Now + Ms(FastReplyMs) });
}
