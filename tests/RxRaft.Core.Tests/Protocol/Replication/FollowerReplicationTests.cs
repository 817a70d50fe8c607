using CsCheck;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.5: how a follower handles AppendEntries. A heartbeat is an append without entries.</summary>
public class FollowerReplicationTests
{
    [Fact]
    public void Append_resets_the_election_timer()
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.Receive(S2, Messages.Heartbeat(3)).State;

        Assert.NotEqual(follower.ElectionDeadline, after.ElectionDeadline);
        Assert.InRange(after.NextDeadline - after.Now, Ms(150), Ms(300));
        Assert.Equal(after.Now, after.LastLeaderContact);
    }

    [Fact]
    public void Rejected_append_resets_the_election_timer_too()
    {
        var follower = Given.FollowerOf(S2);

        var after = follower.Receive(S2, Messages.Heartbeat(3, At(2, 7))).State;

        Assert.NotEqual(follower.ElectionDeadline, after.ElectionDeadline);
    }

    [Theory]
    [InlineData(new ulong[] { }, 1ul, 1ul)]
    [InlineData(new ulong[] { 1, 1 }, 1ul, 3ul)]
    [InlineData(new ulong[] { 1, 1, 2 }, 1ul, 3ul)]
    [InlineData(new ulong[] { 1, 1, 2 }, 3ul, 3ul)]
    public void Follower_rejects_append_and_heartbeat_if_previous_entry_is_missing(
        ulong[] log, ulong prevTerm, ulong prevIndex)
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(log));

        var heartbeat = follower.Receive(S2, Messages.Heartbeat(3, At(prevTerm, prevIndex), commit: 1));
        var append = follower.Receive(S2, Messages.Append(3, At(prevTerm, prevIndex), [3, 3], commit: 1));

        Assert.All([heartbeat, append], after =>
        {
            Assert.IsType<AppendResult.Conflict>(after.Reply<AppendEntriesReply>().Result);
            Assert.Same(follower.Log, after.State.Log);
            Assert.Equal(LogIndex.Zero, after.State.CommitIndex);
            Assert.Equal(At(prevTerm, prevIndex), after.GetReason<Reason.AppendConflicted>().PrevLog);
        });
    }

    // Each row: the follower's log, the previous entry of the append, the hint.
    [Theory]
    [InlineData(new ulong[] { }, 4ul, 4ul, 0ul, 0ul)]
    [InlineData(new ulong[] { 1, 1, 1 }, 4ul, 9ul, 1ul, 3ul)]               // the log is too short: its last entry
    [InlineData(new ulong[] { 1, 1, 1, 3, 3 }, 2ul, 9ul, 1ul, 3ul)]         // term 3 is later than term 2: skips all of it
    [InlineData(new ulong[] { 1, 2, 2, 2, 2 }, 4ul, 4ul, 2ul, 4ul)]         // the same index, in an earlier term
    [InlineData(new ulong[] { 1, 5, 5, 5, 5 }, 4ul, 4ul, 1ul, 1ul)]         // term 5 is later than term 4: skips all of it
    [InlineData(new ulong[] { 5, 5, 5 }, 4ul, 3ul, 0ul, 0ul)]
    [InlineData(new ulong[] { 1, 2, 3, 5, 5 }, 3ul, 5ul, 3ul, 3ul)]
    public void Conflict_hint_is_the_last_entry_that_the_leader_may_also_have(
        ulong[] log, ulong prevTerm, ulong prevIndex, ulong hintTerm, ulong hintIndex)
    {
        var follower = Given.Follower(term: 6, log: Logs.Of(log));

        var after = follower.Receive(S2, Messages.Heartbeat(6, At(prevTerm, prevIndex), round: 7));

        var conflict = new AppendResult.Conflict(At(hintTerm, hintIndex));
        Assert.Equal(new AppendEntriesReply(T(6), R(7), conflict), after.Reply());
    }

    [Fact]
    public void New_entries_are_appended()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1));

        var after = follower.Receive(S2, Messages.Append(3, At(1, 2), [2, 3], round: 7));

        Assert.Equal([1, 1, 2, 3], after.State.Log.GetTerms());
        Assert.Equal(new AppendEntriesReply(T(3), R(7), new AppendResult.Success(Index(4))), after.Reply());
        Assert.Equal(new(S2, Index(4), 2), after.GetReason<Reason.EntriesAppended>());
    }

    [Fact]
    public void Success_acknowledges_only_the_entries_of_the_append_and_not_the_whole_log()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1, 2, 2, 2));

        var heartbeat = follower.Receive(S2, Messages.Heartbeat(3, At(1, 2)));
        var append = follower.Receive(S2, Messages.Append(3, At(1, 2), [2]));

        Assert.Equal(new AppendResult.Success(Index(2)), heartbeat.Reply<AppendEntriesReply>().Result);
        Assert.Equal(new AppendResult.Success(Index(3)), append.Reply<AppendEntriesReply>().Result);
    }

    // The reply waits for all earlier writes, so it does not depend on which entries are already durable.
    [Fact]
    public void Heartbeat_reply_waits_for_the_write_of_the_entry_that_it_acknowledges()
    {
        var follower = Given.Follower(term: 4, log: Logs.Of(1));
        var writing = follower.Receive(S2, Messages.Append(4, At(1, 1), [4, 4])).State;

        var heartbeat = writing.Receive(S2, Messages.Heartbeat(4, At(4, 2), round: 2));

        Assert.Equal(new AppendResult.Success(Index(2)), heartbeat.Reply<AppendEntriesReply>().Result);
        Assert.All(heartbeat.Effects, effect => Assert.False(effect.CanPrecedePersist));
    }

    [Theory]
    [InlineData(0ul, 0ul, new ulong[] { 1, 1 })]
    [InlineData(1ul, 1ul, new ulong[] { 1, 2 })]
    [InlineData(2ul, 3ul, new ulong[] { })]
    [InlineData(2ul, 4ul, new ulong[] { 2 })]
    public void Repeated_or_late_append_deletes_nothing(ulong prevTerm, ulong prevIndex, ulong[] entries)
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1, 2, 2, 2));

        var after = follower.Receive(S2, Messages.Append(3, At(prevTerm, prevIndex), entries));

        Assert.Same(follower.Log, after.State.Log);
        Assert.Null(after.Persist());
    }

    [Fact]
    public void Log_only_grows_even_if_appends_are_lost_repeated_and_reordered() =>
        Gen.Int[0, 1_000].Array[1, 30].Sample(draws =>
        {
            ulong[] terms = [1, 1, 2, 4, 4, 4, 4, 4];
            var follower = Given.Follower(term: 4, log: Logs.Of(1, 1, 2, 3, 3));
            var (lastIndex, matchIndex) = (LogIndex.Zero, LogIndex.Zero);
            foreach (var draw in draws)
            {
                var (start, count) = (draw % 9, draw / 9 % (9 - draw % 9));
                var prevLog = start == 0 ? LogPosition.Zero : At(terms[start - 1], (ulong)start);
                var step = follower.Receive(S2, Messages.Append(4, prevLog, terms[start..(start + count)], commit: 8));
                follower = step.State;

                if (step.Reply<AppendEntriesReply>().Result is AppendResult.Success(var acknowledged))
                {
                    Assert.Equal(prevLog.Index + count, acknowledged);
                    matchIndex = LogIndex.Max(matchIndex, acknowledged);
                }

                Assert.Equal(matchIndex, follower.CommitIndex);
                Assert.True(
                    follower.LastLog.Term < T(4) || follower.LastLog.Index >= lastIndex, "entries of the leader are not deleted");
                if (follower.LastLog.Term == T(4)) lastIndex = follower.LastLog.Index;
            }
        }, iter: 1_000, print: draws => string.Join(", ", draws));

    [Fact]
    public void Conflicting_entry_and_all_entries_after_it_are_deleted()
    {
        var follower = Given.Follower(term: 4, log: Logs.Of(1, 1, 2, 2, 2));

        var after = follower.Receive(S2, Messages.Append(4, At(1, 1), [1, 3, 4]));

        Assert.Equal([1, 1, 3, 4], after.State.Log.GetTerms());
        Assert.Equal(new(Index(2), 3), after.GetReason<Reason.EntriesDeleted>());
        Assert.Equal(new(S2, Index(4), 2), after.GetReason<Reason.EntriesAppended>());
    }

    [Theory]
    [InlineData(0ul, 0ul)]
    [InlineData(1ul, 1ul)]
    [InlineData(3ul, 3ul)]
    [InlineData(4ul, 3ul)]          // the append covers three entries
    [InlineData(9ul, 3ul)]
    public void Commit_index_is_the_minimum_of_leader_commit_and_last_new_entry(
        ulong leaderCommit, ulong expected)
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1, 2, 2, 2));

        var after = follower.Receive(S2, Messages.Append(3, At(1, 1), [1, 2], leaderCommit)).State;

        Assert.Equal(Index(expected), after.CommitIndex);
    }

    [Fact]
    public void Heartbeat_commits_nothing_after_its_previous_entry()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1, 2, 2));      // the leader may lack the last two entries

        var after = follower.Receive(S2, Messages.Heartbeat(3, At(1, 2), commit: 4));

        Assert.Equal(Index(2), after.State.CommitIndex);
        Assert.Equal(new(Index(2)), after.GetReason<Reason.CommitAdvanced>());
    }

    [Fact]
    public void Commit_index_never_decreases()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1));
        follower = follower.Receive(S2, Messages.Heartbeat(3, At(1, 2), commit: 2)).State;

        var after = follower.Receive(S2, Messages.Heartbeat(3, At(1, 2), commit: 1));

        Assert.Equal(Index(2), after.State.CommitIndex);
        Assert.Empty(after.Reasons);
    }

    [Fact]
    public void Node_halts_if_a_leader_conflicts_with_a_committed_entry()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1));
        follower = follower.Receive(S2, Messages.Heartbeat(3, At(1, 2), commit: 2)).State;

        var violation = Assert.Throws<InvariantViolationException>(() =>
            follower.Receive(S3, Messages.Append(4, At(1, 1), [4])));

        Assert.Equal("no committed entry is deleted", violation.Rule);
    }

    [Fact]
    public void Node_halts_if_a_term_has_two_leaders()
    {
        Assert.All([Given.FollowerOf(S2, term: 4), Given.Leader(term: 4)], state =>
        {
            var violation = Assert.Throws<InvariantViolationException>(() => state.Receive(S3, Messages.Heartbeat(4)));

            Assert.Equal("Election Safety: at most one leader in a term", violation.Rule);
        });
    }

    [Fact]
    public void Node_halts_on_append_with_a_gap_or_decreasing_terms()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1));
        var gap = new AppendEntries(T(3), R(1), At(1, 2), Logs.Entries(after: 3, 2), LogIndex.Zero);

        Assert.Throws<InvariantViolationException>(() => follower.Receive(S2, gap));
        Assert.Throws<InvariantViolationException>(() => follower.Receive(S2, Messages.Append(3, At(1, 2), [3, 2])));
    }
}
