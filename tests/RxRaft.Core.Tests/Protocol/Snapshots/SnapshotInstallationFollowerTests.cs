using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§5.1: how a follower receives a snapshot in chunks, and installs it.</summary>
public class SnapshotInstallationFollowerTests
{
    private static readonly Snapshot Snapshot = new(At(2, 7), ClusterOf(3), Size: 35);

    [Fact]
    public void Chunks_are_stored_in_order_and_each_reply_has_the_bytes_received_so_far()
    {
        var follower = Given.FollowerOf(S2);

        var first = follower.Receive(S2, CreateChunk(0, 20));
        var second = first.State.Receive(S2, CreateChunk(20, 10));

        Assert.Equal((20L, false), GetReply(first));
        Assert.Equal((30L, false), GetReply(second));
        Assert.Equal(20L, second.Effects.OfType<Effect.WriteSnapshotChunk>().Single().Offset);
    }

    [Fact]
    public void Empty_snapshot_is_installed_with_one_empty_chunk() =>
        Assert.True(GetReply(Given.FollowerOf(S2).Receive(S2, CreateChunk(0, 0, Snapshot with { Size = 0 }))).Installed);

    [Theory]
    [InlineData(0, 10)]         // repeated
    [InlineData(30, 5)]         // the chunk before it is missing
    public void Chunk_out_of_order_is_not_stored_and_the_reply_has_the_expected_offset(long offset, int length)
    {
        var follower = Given.FollowerOf(S2).Receive(S2, CreateChunk(0, 20)).State;

        var after = follower.Receive(S2, CreateChunk(offset, length));

        Assert.Equal((20L, false), GetReply(after));
        Assert.DoesNotContain(after.Effects, effect => effect is Effect.WriteSnapshotChunk);
    }

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(30, 6)]
    public void Node_halts_on_a_chunk_outside_of_its_snapshot(long offset, int length)
    {
        var violation = Assert.Throws<InvariantViolationException>(() => Given.FollowerOf(S2).Receive(S2, CreateChunk(offset, length)));

        Assert.Equal("a snapshot chunk lies within its snapshot", violation.Rule);
    }

    [Fact]
    public void Stale_snapshot_is_ignored_and_reported_as_installed()
    {
        var follower = Given.FollowerOf(S2, log: Logs.Of(1, 1, 2, 2, 2, 2, 2, 2));
        follower = follower.Receive(S2, Messages.Heartbeat(3, At(2, 8), commit: 7)).State;

        var after = follower.Receive(S2, CreateChunk(0, 10));

        Assert.Same(follower.Log, after.State.Log);
        Assert.Equal(Index(7), after.State.CommitIndex);
        Assert.True(GetReply(after).Installed);
        Assert.Equal(new(S2, At(2, 7), Index(7)), after.GetReason<Reason.SnapshotIgnored>());
        Assert.Single(after.Effects);
    }

    [Fact]
    public void Snapshot_replaces_the_log_after_the_last_chunk_and_is_durable_before_the_reply()
    {
        var follower = Given.FollowerOf(S2, log: Logs.Of(1, 1)).Receive(S2, CreateChunk(0, 20)).State;

        var after = follower.Receive(S2, CreateChunk(20, 15));

        Assert.Equal((35L, true), GetReply(after));
        Assert.Equal((At(2, 7), At(2, 7), Index(7)), (after.State.Log.Base, after.State.LastLog, after.State.CommitIndex));
        Assert.Equal(new(T(3), None, Snapshot, At(2, 7), Index(7), [], At(2, 7)), after.Persist());
        Assert.Equal(
            [typeof(Effect.WriteSnapshotChunk), typeof(Effect.Persist), typeof(Effect.Send), typeof(Effect.RestoreSnapshot)],
            after.Effects.Map(effect => effect.GetType()).ToArray());
    }

    [Fact]
    public void Later_entries_stay_if_the_log_contains_the_last_included_entry()
    {
        var follower = Given.FollowerOf(S2, log: Logs.Of(1, 1, 1, 1, 1, 2, 2, 3, 3));

        var after = follower.Receive(S2, CreateChunk(0, 35)).State;

        Assert.Equal((At(2, 7), At(3, 9)), (after.Log.Base, after.LastLog));
        Assert.Equal((Index(7), Index(9)), (after.CommitIndex, after.DurableIndex));
        Assert.Equal(2 * Logs.Entry(3, 8).Size, after.Backlog);
    }

    [Fact]
    public void Later_entries_are_durable_only_after_their_own_write()
    {
        var follower = Given.FollowerOf(S2, log: Logs.Of(1, 1, 1, 1, 1, 2, 2)).Receive(S2, Messages.Append(3, At(2, 7), [3, 3])).State;

        var after = follower.Receive(S2, CreateChunk(0, 35)).State;

        Assert.Equal((At(3, 9), Index(7)), (after.LastLog, after.DurableIndex));
    }

    [Theory]
    [InlineData(new ulong[] { 1, 1, 1, 1, 1, 1, 1, 1, 1 })]         // another entry at the last included index
    [InlineData(new ulong[] { 1, 1, 2 })]                           // no entry at that index
    public void Whole_log_is_deleted_if_it_does_not_contain_the_last_included_entry(ulong[] log)
    {
        var after = Given.FollowerOf(S2, log: Logs.Of(log)).Receive(S2, CreateChunk(0, 35)).State;

        Assert.Equal((At(2, 7), At(2, 7)), (after.Log.Base, after.LastLog));
        Assert.Equal((Index(7), 0L), (after.DurableIndex, after.Backlog));
    }

    [Fact]
    public void Each_chunk_resets_the_election_timer()
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.Receive(S2, CreateChunk(0, 10), afterMs: 100).State;

        Assert.Equal(after.Now, after.LastLeaderContact);
        Assert.InRange(after.NextDeadline - after.Now, Ms(150), Ms(300));
    }

    [Fact]
    public void Installation_starts_again_if_the_leader_changes()
    {
        var follower = Given.FollowerOf(S2).Receive(S2, CreateChunk(0, 20)).State;

        Assert.Equal((0L, false), GetReply(follower.Receive(S3, CreateChunk(20, 10) with { Term = T(4) })));
        Assert.Equal((10L, false), GetReply(follower.Receive(S3, CreateChunk(0, 10) with { Term = T(4) })));
    }

    /// <summary>The leader has taken a newer snapshot, while chunks of the older one are still in flight.</summary>
    [Fact]
    public void Chunks_of_two_snapshots_are_never_combined()
    {
        var newer = new Snapshot(At(2, 9), ClusterOf(3), Size: 35);
        var follower = Given.FollowerOf(S2).Receive(S2, CreateChunk(0, 20)).State;

        var secondOfNewer = follower.Receive(S2, CreateChunk(20, 15, newer));
        var firstOfNewer = secondOfNewer.State.Receive(S2, CreateChunk(0, 20, newer));
        var secondOfOlder = firstOfNewer.State.Receive(S2, CreateChunk(20, 15));
        var completed = secondOfOlder.State.Receive(S2, CreateChunk(20, 15, newer));

        Transition[] steps = [secondOfNewer, firstOfNewer, secondOfOlder, completed];
        var stored = steps.SelectMany(step => step.Effects.OfType<Effect.WriteSnapshotChunk>())
            .Select(chunk => (chunk.Snapshot, chunk.Offset));
        Assert.Equal([(0L, false), (20L, false), (0L, false), (35L, true)], steps.Select(GetReply).ToArray());
        Assert.Equal([(newer, 0L), (newer, 20L)], stored.ToArray());
        Assert.Equal(newer, completed.State.Snapshot);
    }

    /// <summary>
    /// §6.3: the snapshot may already contain the result. If the message is delivered twice, the second copy may have another
    /// outcome.
    /// </summary>
    [Fact]
    public void Forwarded_proposals_have_unknown_outcome_after_an_installation()
    {
        var follower = Given.FollowerOf(S2).Propose(ClientScenario.CreateProposal(1), ClientScenario.CreateProposal(2)).State;

        var first = follower.Receive(S2, CreateChunk(0, 20));
        var last = first.State.Receive(S2, CreateChunk(20, 15));

        Assert.Empty(first.Answers());
        Assert.Equal(
            [(new(ClientScenario.Session, 1), new RequestOutcome.Unknown()),
                (new(ClientScenario.Session, 2), new RequestOutcome.Unknown())],
            last.Answers());
        Assert.True(last.State.ForwardedRequests.Proposals.IsEmpty);
    }

    private static (long ReceivedBytes, bool Installed) GetReply(Transition step) =>
        step.Reply<InstallSnapshotReply>() is var reply ? (reply.ReceivedBytes, reply.Installed) : default;

    private static InstallSnapshot CreateChunk(long offset, int length, Snapshot? snapshot = null) =>
        new(T(3), R(2), snapshot ?? Snapshot, offset, new byte[length]);
}
