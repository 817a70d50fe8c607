using System.Linq;
using CsCheck;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.8: term, vote and log are durable before a node sends messages that depend on them. §10.2.1: group commit.</summary>
public class PersistenceTests
{
    private static readonly PersistentState Initial =
        PersistentState.Empty with { Log = RaftLog.FromSnapshot(Snapshot.CreateInitial(ClusterConfiguration.Of(1, 2, 3))) };

    /// <summary>For each write: the increase of the term, the entries deleted at the end, the entries added, and their content.</summary>
    private static readonly Gen<(int Terms, int Deleted, int Added, ulong Content)[]> Histories =
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 4], Gen.Int[0, 4], Gen.ULong).Array[1, 8];

    [Fact]
    public void Vote_is_durable_before_the_reply()
    {
        var after = Given.Follower(term: 3).Receive(S2, Messages.RequestVote(3));

        Assert.Equal(Logs.ExpectedWrite(3, S2, RaftLog.Empty, keep: 0), after.Effects[0]);
        Assert.Equal(new Effect.Send(S2, Messages.VoteGranted(3) with { Sender = after.State.Identity.Info }), after.Effects[1]);
        Assert.Equal(2, after.Effects.Count);
    }

    [Fact]
    public void Newer_term_and_vote_become_durable_together()
    {
        var after = Given.Follower(term: 3, votedFor: S3).Receive(S2, Messages.RequestVote(5));

        Assert.Equal(Logs.ExpectedWrite(5, S2, RaftLog.Empty, keep: 0), after.Effects[0]);
        Assert.Equal(new Effect.Send(S2, Messages.VoteGranted(5) with { Sender = after.State.Identity.Info }), after.Effects[1]);
    }

    [Fact]
    public void Candidate_persists_term_and_vote_before_it_requests_votes()
    {
        var preCandidate = Given.PreCandidate(term: 3);

        var candidate = preCandidate.Receive(S2, Messages.PreVoteGranted(preCandidate));

        Assert.Equal(Logs.ExpectedWrite(4, S1, RaftLog.Empty, keep: 0), candidate.Effects[0]);
        Assert.Equal([S2, S3], candidate.ReceiversOf<RequestVote>());
    }

    [Fact]
    public void Adopted_term_is_durable_before_the_rejection_that_contains_it()
    {
        var after = Given.Follower(term: 3, log: Logs.Of(2)).Receive(S2, Messages.RequestVote(5, At(1, 1)));

        Assert.Equal(Logs.ExpectedWrite(5, None, Logs.Of(2), keep: 1), after.Effects[0]);
        Assert.Equal(new Effect.Send(S2, Messages.VoteRejected(5) with { Sender = after.State.Identity.Info }), after.Effects[1]);
    }

    [Fact]
    public void Entries_are_durable_before_the_follower_acknowledges_them()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1));

        var after = follower.Receive(S2, Messages.Append(3, At(1, 1), [2, 3]));

        Assert.Equal((T(3), Index(1)), (after.Persist()!.CurrentTerm, after.Persist()!.LastKeptIndex));
        Assert.Equal(Logs.Entries(after: 1, 2, 3), after.Persist()!.Entries);
        Assert.IsType<Effect.Persist>(after.Effects[0]);
        Assert.IsType<AppendEntriesReply>(after.Reply());
    }

    [Fact]
    public void Conflicting_entries_are_replaced_in_one_write()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 2, 2));

        var after = follower.Receive(S2, Messages.Append(3, At(1, 1), [3]));

        Assert.Equal(Index(1), after.Persist()!.LastKeptIndex);
        Assert.Equal(Logs.Entries(after: 1, 3), after.Persist()!.Entries);
    }

    [Fact]
    public void Only_messages_from_leader_to_followers_may_precede_a_write()         // §10.2.1
    {
        Assert.All(Samples.Messages(term: 1), message =>
            Assert.Equal(message is AppendEntries, new Effect.Send(S2, message).CanPrecedePersist));
        Assert.True(new Effect.SendSnapshotChunk(S2, T(1), R(1), Samples.Snapshot, Offset: 0, Length: 2).CanPrecedePersist);
        Assert.False(Logs.ExpectedWrite(1, None, RaftLog.Empty, keep: 0).CanPrecedePersist);
    }

    [Fact]
    public void Elected_leader_writes_its_first_entry()
    {
        var candidate = Given.Candidate(term: 4, log: Logs.Of(1));

        var leader = candidate.Receive(S2, Messages.VoteGranted(4));

        Assert.Equal(Logs.ExpectedWrite(4, S1, Logs.Of(1, 4), keep: 1), leader.Persist());
    }

    [Fact]
    public void Initial_configuration_is_written_only_at_the_first_start()
    {
        var firstBoot = Raft.Boot(S1, ClusterConfiguration.Of(1), Given.Settings, PersistentState.Empty, startId: 1);
        var secondBoot = Raft.Boot(S1, ClusterConfiguration.Of(1, 2), Given.Settings, PersistentState.Empty.Apply(firstBoot.Persist()!), 2);

        Assert.Equal(Snapshot.CreateInitial(ClusterOf(1)), firstBoot.Persist()!.Snapshot);
        Assert.True(secondBoot.Persist()!.Snapshot.IsNone);
        Assert.Equal(ClusterOf(1), secondBoot.State.Configuration);
    }

    [Fact]
    public void Nothing_is_written_if_term_vote_and_log_do_not_change()
    {
        Transition[] steps =
        [
            Given.Follower().TickAtDeadline(),
            Given.Follower().Receive(S2, Messages.PreVote(9)),
            Given.Follower().Receive(S2, Messages.RequestVote(2)),
            Given.Follower(votedFor: S2).Receive(S2, Messages.RequestVote(3)),
            Given.Follower().Receive(S2, Messages.Heartbeat(3)),
            Given.Candidate(cluster: ClusterOf(5)).Receive(S2, Messages.VoteGranted(4)),
            Given.Candidate().Receive(S2, Messages.Heartbeat(4)),
            Given.Leader().TickAtDeadline(),
            Given.Leader().TickAfter(300),
        ];

        Assert.All(steps, step => Assert.Null(step.Persist()));
    }

    [Fact]
    public void Restarted_node_keeps_only_its_term_vote_and_log()
    {
        var before = Given.FollowerOf(S2, term: 3, log: Logs.Of(1, 2), votedFor: S2);

        var after = before.Restart().State;

        Assert.Equal((T(3), Some(S2)), (after.CurrentTerm, after.VotedFor));
        Assert.Equal(Logs.Of(1, 2), after.Log);
        Assert.Equal(new Role.Follower(None), after.Role);
        Assert.Equal((LogIndex.Zero, MonotonicTime.Zero), (after.CommitIndex, after.Now));
    }

    [Fact]
    public void Node_that_crashes_after_its_vote_is_durable_does_not_vote_twice_in_term()
    {
        var vote = Given.Follower(term: 3).Receive(S2, Messages.RequestVote(3));
        var storage = Given.StorageOf(Given.Follower(term: 3)).Apply(vote.Persist()!);

        var restarted = vote.State.Restart(storage).State.TickAt(Time(150)).State;

        Assert.Equal(Messages.VoteRejected(3), restarted.Receive(S3, Messages.RequestVote(3)).Reply());
        Assert.Equal(Messages.VoteGranted(3), restarted.Receive(S2, Messages.RequestVote(3)).Reply());
    }

    [Fact]
    public void Node_that_crashes_before_its_vote_is_durable_has_sent_no_vote()
    {
        var vote = Given.Follower(term: 3).Receive(S2, Messages.RequestVote(3));
        var effectsBeforeWrite = vote.Effects.TakeWhile(effect => effect is not Effect.Persist);

        var restarted = Given.Follower(term: 3).Restart().State.TickAt(Time(150)).State;

        Assert.Empty(effectsBeforeWrite);
        Assert.Equal(Messages.VoteGranted(3), restarted.Receive(S3, Messages.RequestVote(3)).Reply());
    }

    [Fact]
    public void Candidate_that_crashes_does_not_campaign_in_the_same_term_again()
    {
        var candidate = Given.Candidate(term: 4, ClusterOf(1));

        var restarted = candidate.Restart().State.TickAtDeadline().State;

        Assert.Equal(T(5), restarted.CurrentTerm);
    }

    [Fact]
    public void Write_keeps_entries_up_to_its_last_kept_index_and_appends_the_others()
    {
        var storage = new PersistentState(T(3), S2, Logs.Of(1, 1, 2, 2));

        var after = storage.Apply(Logs.ExpectedWrite(4, None, Logs.Of(1, 1, 4), keep: 2));

        Assert.Equal(new PersistentState(T(4), None, Logs.Of(1, 1, 4)), after);
    }

    [Fact]
    public void Storage_matches_term_vote_and_log_of_the_node_after_every_step() =>
        RandomSchedules.Generate(steps: 60).Sample(schedule =>
        {
            var storage = RandomSchedules.InitialStorage;
            foreach (var (_, step) in schedule.Run())
            {
                var writes = step.Effects.OfType<Effect.Persist>().ToArray();
                var effectsBeforeWrite = step.Effects.TakeWhile(effect => effect is not Effect.Persist).ToArray();
                Assert.True(writes.Length == 0
                    || effectsBeforeWrite.All(effect => effect.CanPrecedePersist || effect is Effect.WriteSnapshotChunk));
                storage = writes.Aggregate(storage, (current, write) => current.Apply(write));

                Assert.True(writes.Length <= 1);
                Assert.Equal((step.State.CurrentTerm, step.State.VotedFor), (storage.CurrentTerm, storage.VotedFor));
                Assert.Equal(step.State.Log, storage.Log);
            }
        }, iter: 600, print: RandomSchedules.Print);

    [Fact]
    public void Merged_write_has_the_same_result_as_separate_writes() => Histories.Sample(history =>
    {
        var before = Initial.Apply(CreateWrite(Initial, (1, 0, 5, 0)));
        var merged = CreateWrite(before, history[0]);
        var separate = before.Apply(merged);
        foreach (var change in history.Skip(1))
        {
            var next = CreateWrite(separate, change);
            (separate, merged) = (separate.Apply(next), merged.MergeWith(next));
        }

        var together = before.Apply(merged);
        Assert.Equal((separate.CurrentTerm, separate.VotedFor), (together.CurrentTerm, together.VotedFor));
        Assert.Equal(separate.Log.EntriesAfter(LogIndex.Zero), together.Log.EntriesAfter(LogIndex.Zero));
        Assert.Equal(separate.Log.Last, merged.LastLog);
    });

    [Fact]
    public void Write_with_snapshot_can_only_be_the_first_of_a_merged_write()
    {
        var withSnapshot = CreateWrite(Initial, (1, 0, 2, 0)) with { Snapshot = Samples.Snapshot };
        var withoutSnapshot = CreateWrite(Initial.Apply(withSnapshot with { Snapshot = None }), (1, 0, 1, 0));

        Assert.Equal(Samples.Snapshot, withSnapshot.MergeWith(withoutSnapshot).Snapshot);
        Assert.Equal(withSnapshot.Base, withSnapshot.MergeWith(withoutSnapshot).Base);
        Assert.False(withSnapshot.CanBeMerged);
        Assert.Throws<InvariantViolationException>(() => withoutSnapshot.MergeWith(withSnapshot));
    }

    /// <summary>Creates a write as <see cref="Raft.Step"/> does for such a change of term and log.</summary>
    private static Effect.Persist CreateWrite(PersistentState storage, (int Terms, int Deleted, int Added, ulong Content) change)
    {
        var term = new Term(storage.CurrentTerm.Value + (ulong)change.Terms);
        var lastKept = new LogIndex(storage.Log.LastIndex.Value - Math.Min((ulong)change.Deleted, storage.Log.LastIndex.Value));
        var added = toSeq(Enumerable.Range(1, change.Added).Select(n => new LogEntry(
            new LogPosition(term, lastKept + n), new Payload.Command(default, FirstUnanswered: change.Content, default))).ToArray());
        var last = added.IsEmpty ? storage.Log.PositionAt(lastKept) : added[^1].Position;
        return new(term, new NodeId(term.Value % 3 + 1), None, storage.Log.Base, lastKept, added, last);
    }
}
