using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§5.1: how a leader sends a snapshot to a follower in chunks.</summary>
public class SnapshotInstallationTests
{
    private static readonly ProtocolOptions SmallChunks = Given.Settings with
    {
        Limits = new() { SnapshotChunkBytes = 10, MaxInflightChunks = 2 },
        Snapshots = new() { Entries = 4, TrailingEntries = 0 },
    };

    [Fact]
    public void Follower_that_needs_compacted_entries_receives_the_snapshot()
    {
        var leader = CreateLeader();

        var after = leader.Receive(S3, Messages.AppendConflicted(leader, At(1, 1)));

        Assert.Equal([0L, 10L], GetChunks(after).Select(chunk => chunk.Offset));
        Assert.Equal(new(S3, leader.Snapshot.LastIncluded), after.GetReason<Reason.SnapshotNeeded>());
    }

    [Fact]
    public void Compaction_starts_an_installation_for_followers_that_need_the_entries()
    {
        var leader = ClientScenario.CreateLeader(log: Logs.Of(1, 1, 1, 1), settings: SmallChunks);

        var after = leader.SnapshotTaken(new(At(4, 5), ClusterOf(3), Size: 35));

        Assert.Equal([(S3, 0L), (S3, 10L)], GetChunks(after).Select(chunk => (chunk.To, chunk.Offset)));
    }

    [Fact]
    public void Chunks_in_flight_are_limited_and_each_reply_allows_another_one()
    {
        var leader = CreateInstallingLeader();

        var first = leader.Receive(S3, CreateReply(leader, 10));
        var second = first.State.Receive(S3, CreateReply(leader, 20));
        var repeated = second.State.Receive(S3, CreateReply(leader, 20));

        Assert.Equal([(20L, 10)], GetChunks(first).Select(chunk => (chunk.Offset, chunk.Length)));
        Assert.Equal([(30L, 5)], GetChunks(second).Select(chunk => (chunk.Offset, chunk.Length)));
        Assert.Empty(repeated.Effects);
    }

    [Fact]
    public void Reply_without_progress_does_not_repeat_chunks_in_flight()
    {
        var leader = CreateInstallingLeader();
        var heartbeat = leader.Receive(S3, CreateReply(leader, 10)).State.TickAtDeadline().State;

        Assert.Empty(GetChunks(heartbeat.Receive(S3, CreateReply(heartbeat, 10))));
    }

    [Fact]
    public void Heartbeats_continue_during_an_installation_and_repeat_no_chunks_in_flight()
    {
        var heartbeat = CreateInstallingLeader().TickAtDeadline();

        Assert.Equal([S2, S3], heartbeat.ReceiversOf<AppendEntries>());
        Assert.Equal(LogPosition.Zero, heartbeat.MessageTo<AppendEntries>(S3).PrevLog);
        Assert.Empty(GetChunks(heartbeat));
    }

    [Fact]
    public void Leader_repeats_one_chunk_whenever_only_a_later_heartbeat_is_answered()
    {
        var leader = CreateInstallingLeader();
        leader = leader.Receive(S3, CreateReply(leader, 10)).State;

        var first = leader.TickAtDeadline();
        var second = AnswerHeartbeat(first.State).TickAtDeadline();
        var third = AnswerHeartbeat(second.State.TickAtDeadline().State).TickAtDeadline();
        var answered = third.State.Receive(S3, CreateReply(third.State, 20));

        Assert.Empty(GetChunks(first));
        Assert.Equal([10L], GetChunks(second).Select(chunk => chunk.Offset));
        Assert.Equal([10L], GetChunks(third).Select(chunk => chunk.Offset));
        Assert.Equal([20L, 30L], GetChunks(answered).Select(chunk => chunk.Offset));
    }

    [Fact]
    public void Newer_snapshot_starts_with_a_single_chunk_if_the_follower_is_silent()
    {
        var leader = TakeNewerSnapshot(CreateInstallingLeader().TickAtDeadline().State.AcknowledgedBy(S2));

        var heartbeat = leader.TickAtDeadline();

        Assert.Equal([(leader.LastLog, 0L)], GetChunks(heartbeat).Select(chunk => (chunk.Snapshot.LastIncluded, chunk.Offset)));
        Assert.Equal(
            [10L, 20L], GetChunks(heartbeat.State.Receive(S3, CreateReply(heartbeat.State, 10))).Select(chunk => chunk.Offset));
    }

    /// <summary>The leader must read a chunk from disk before it can send it. Heartbeats and read rounds do not wait.</summary>
    [Fact]
    public void Reply_to_a_chunk_counts_even_after_replies_to_later_rounds()
    {
        var sent = CreateInstallingLeader();
        var leader = sent.TickAtDeadline().State;
        leader = leader.Receive(S3, Messages.AppendSucceeded(leader, through: 0)).State;

        var after = leader.Receive(S3, CreateReply(sent, 20));
        var installed = leader.Receive(S3, CreateReply(sent, 35, installed: true)).State;

        Assert.Equal([20L, 30L], GetChunks(after).Select(chunk => chunk.Offset));
        Assert.Equal(leader.GetProgress(S3).LastAnsweredRound, after.State.GetProgress(S3).LastAnsweredRound);
        Assert.IsType<FollowerProgress.Replicate>(installed.GetProgress(S3));
    }

    [Fact]
    public void Reordered_replies_of_one_round_do_not_repeat_chunks()
    {
        var leader = CreateInstallingLeader();

        var after = leader.Receive(S3, CreateReply(leader, 20)).State.Receive(S3, CreateReply(leader, 10));

        Assert.Empty(GetChunks(after));
        Assert.Equal(
            (20L, 35L),
            after.State.GetProgress(S3) is FollowerProgress.Install install ? (install.ReceivedBytes, install.SentBytes) : default);
    }

    [Fact]
    public void Newer_snapshot_restarts_the_installation()
    {
        var leader = CreateInstallingLeader();
        leader = TakeNewerSnapshot(leader.Receive(S3, CreateReply(leader, 20)).State);

        var heartbeat = leader.TickAfter(50);

        Assert.Equal(
            [(leader.LastLog, 0L), (leader.LastLog, 10L)],
            GetChunks(heartbeat).Select(chunk => (chunk.Snapshot.LastIncluded, chunk.Offset)));
        heartbeat.State.Receive(S3, new InstallSnapshotReply(T(4), heartbeat.State.Round, At(1, 4), 30, false))
            .IsIgnored(heartbeat.State, IgnoreCause.EarlierRound);
    }

    [Fact]
    public void Installed_snapshot_counts_even_if_the_follower_now_needs_a_newer_one()
    {
        var leader = CreateInstallingLeader();
        var installed = CreateReply(leader, 35, installed: true);
        leader = TakeNewerSnapshot(leader);

        var after = leader.Receive(S3, installed);

        Assert.Equal((leader.LastLog, 0L, 20L, Index(4)), after.State.GetProgress(S3) is FollowerProgress.Install next
            ? (next.Snapshot.LastIncluded, next.ReceivedBytes, next.SentBytes, next.MatchIndex) : default);
        Assert.Equal(new(S3, leader.LastLog), after.GetReason<Reason.SnapshotNeeded>());
        Assert.Equal(
            [(leader.LastLog, 0L), (leader.LastLog, 10L)],
            GetChunks(after).Select(chunk => (chunk.Snapshot.LastIncluded, chunk.Offset)));
    }

    [Fact]
    public void Replication_continues_directly_after_the_installed_snapshot()
    {
        var leader = CreateInstallingLeader();

        var after = leader.Receive(S3, CreateReply(leader, 35, installed: true));

        Assert.Equal((At(1, 4), 1), (after.MessageTo<AppendEntries>(S3).PrevLog, after.MessageTo<AppendEntries>(S3).Entries.Count));
        Assert.Equal(new(S3, Index(4)), after.GetReason<Reason.FollowerMatched>());
        Assert.IsType<FollowerProgress.Replicate>(after.State.GetProgress(S3));
    }

    [Fact]
    public void Follower_counts_toward_commits_after_the_installation()
    {
        var leader = CreateInstallingLeader();
        leader = leader.Propose(Samples.Proposal(1)).State.Persisted().State
            .Receive(S3, CreateReply(leader, 35, installed: true)).State;

        Assert.Equal(Index(5), leader.CommitIndex);
        Assert.Equal(Index(6), leader.AcknowledgedBy(S3).CommitIndex);
    }

    [Fact]
    public void Empty_snapshot_is_sent_as_one_empty_chunk()
    {
        var leader = CreateLeader(snapshotSize: 0);

        Assert.Equal((0L, 0), Assert.Single(
            GetChunks(leader.Receive(S3, Messages.AppendConflicted(leader, At(1, 1)))).Select(chunk => (chunk.Offset, chunk.Length))));
    }

    [Fact]
    public void Reply_to_a_chunk_extends_the_quorum_deadline()
    {
        var leader = CreateInstallingLeader().TickAtDeadline().State;

        Assert.Equal(leader.Now + Ms(300), leader.Receive(S3, CreateReply(leader, 10)).State.GetStepDownTime());
    }

    /// <summary>The first of two chunks is lost, so the reply to the second one reports no progress.</summary>
    [Fact]
    public void Reply_without_progress_does_not_delay_the_repetition_of_a_lost_chunk()
    {
        var leader = CreateInstallingLeader().TickAtDeadline().State;

        var heartbeat = leader.Receive(S3, CreateReply(leader, 0)).State.AcknowledgedBy(S2).TickAtDeadline();

        Assert.Equal([0L], GetChunks(heartbeat).Select(chunk => chunk.Offset));
    }

    [Fact]
    public void Leader_goes_back_to_the_offset_of_a_follower_that_has_started_again()
    {
        var leader = CreateInstallingLeader();
        leader = leader.Receive(S3, CreateReply(leader, 20)).State.TickAtDeadline().State;

        var restarted = leader.Receive(S3, CreateReply(leader, 0));
        var heartbeat = restarted.State.AcknowledgedBy(S2).TickAtDeadline();

        Assert.Equal([0L, 10L], GetChunks(restarted).Select(chunk => chunk.Offset));
        Assert.Empty(GetChunks(heartbeat));
    }

    [Fact]
    public void Silent_follower_gets_no_copies_of_the_chunks_in_flight()
    {
        var leader = CreateInstallingLeader().TickAtDeadline().State.AcknowledgedBy(S2);

        Assert.Empty(GetChunks(leader.TickAtDeadline()));
    }

    private static NodeState AnswerHeartbeat(NodeState leader) => leader.Receive(S3, Messages.AppendSucceeded(leader, through: 0)).State;

    private static Effect.SendSnapshotChunk[] GetChunks(Transition step) => [.. step.Effects.OfType<Effect.SendSnapshotChunk>()];

    private static InstallSnapshotReply CreateReply(NodeState leader, long receivedBytes, bool installed = false) =>
        new(leader.CurrentTerm, leader.Round, leader.Snapshot.LastIncluded, receivedBytes, installed);

    /// <summary>A leader with a log that starts after a snapshot at T1#4. S2 has all entries, and S3 has not replied yet.</summary>
    private static NodeState CreateLeader(long snapshotSize = 35) =>
        ClientScenario.CreateLeader(log: RaftLog.FromSnapshot(new Snapshot(At(1, 4), ClusterOf(3), snapshotSize)), settings: SmallChunks);

    /// <summary>The same leader after it has sent the first chunks of the snapshot to S3.</summary>
    private static NodeState CreateInstallingLeader()
    {
        var leader = CreateLeader();
        return leader.Receive(S3, Messages.AppendConflicted(leader, At(1, 1))).State;
    }

    /// <summary>Commits and applies 16 more entries, and takes a snapshot of them with 25 bytes.</summary>
    private static NodeState TakeNewerSnapshot(NodeState leader)
    {
        for (var sequence = 1ul; sequence <= 16; sequence++)
            leader = leader.Propose(Samples.Proposal(sequence)).State.Persisted().State.AcknowledgedBy(S2).Applied().State;
        return leader.SnapshotTaken(new(leader.LastLog, leader.Configuration, Size: 25)).State;
    }
}
