using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>§3.5: the leader finds the last entry at which a follower's log agrees with its own.</summary>
public class ReplicationBacktrackingTests
{
    [Fact]
    public void New_leader_sets_next_index_to_first_entry_of_its_term()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2, 3));

        Assert.All(GetFollowers(leader), follower =>
            Assert.Equal(new FollowerProgress.Probe(R(1), LogIndex.Zero, Index(4), ProbeRound: R(1)), follower));
    }

    [Fact]
    public void Probe_carries_no_entries_except_first_entry_of_term()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2, 3));

        var firstProbe = Assert.Single(leader.TickAtDeadline().AppendsTo(S2));
        var afterConflict = leader.Receive(S2, Messages.AppendConflicted(leader, At(1, 1)));

        Assert.Equal((At(3, 3), Logs.Entries(after: 3, 4)), (firstProbe.PrevLog, firstProbe.Entries));
        Assert.Equal(new AppendEntries(T(4), leader.Round.Next, At(1, 1), [], LogIndex.Zero), afterConflict.Reply());
        Assert.Equal(new(S2, Index(4), Index(2)), afterConflict.GetReason<Reason.NextIndexDecreased>());
    }

    [Fact]
    public void Leader_sends_missing_entries_as_soon_as_logs_agree()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2, 3));
        var probing = leader.Receive(S2, Messages.AppendConflicted(leader, At(1, 1))).State;

        var matched = probing.Receive(S2, Messages.AppendSucceeded(probing, through: 1));

        Assert.Equal(Logs.Entries(after: 1, 2, 3, 4), matched.Reply<AppendEntries>().Entries);
        Assert.Equal(new(S2, Index(1)), matched.GetReason<Reason.FollowerMatched>());
        Assert.Equal(
            new FollowerProgress.Replicate(probing.Round, Index(1), Index(5), Seq1(new InflightAppend(Index(4), 3 * 32)), LogIndex.Zero),
            matched.State.GetProgress(S2));
    }

    [Fact]
    public void Leader_goes_back_only_after_follower_reports_missing_entries()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2, 3));
        leader = leader.Receive(S2, Messages.AppendConflicted(leader, At(1, 1))).State;
        leader = leader.Receive(S2, Messages.AppendSucceeded(leader, through: 1)).State;

        var heartbeat = leader.TickAtDeadline();
        var afterConflict = heartbeat.State.Receive(S2, Messages.AppendConflicted(heartbeat.State, At(1, 1)));

        Assert.Equal((At(4, 4), 0), (Assert.Single(heartbeat.AppendsTo(S2)).PrevLog, heartbeat.AppendsTo(S2)[0].Entries.Count));
        Assert.Equal((At(1, 1), 0), (Assert.Single(afterConflict.AppendsTo(S2)).PrevLog, afterConflict.AppendsTo(S2)[0].Entries.Count));
    }

    // Each row: the leader's log, the hint of the follower, the previous entry that the leader tries next.
    [Theory]
    [InlineData(new ulong[] { 1, 1, 2, 2 }, 1ul, 2ul, 1ul, 2ul)]
    [InlineData(new ulong[] { 1, 1, 2, 2 }, 0ul, 0ul, 0ul, 0ul)]
    [InlineData(new ulong[] { 1, 1, 4, 4 }, 3ul, 4ul, 1ul, 2ul)]        // no entry of term 3: skips all of term 4
    [InlineData(new ulong[] { 1, 4, 4, 4 }, 1ul, 3ul, 1ul, 1ul)]
    [InlineData(new ulong[] { 4, 4 }, 3ul, 2ul, 0ul, 0ul)]
    public void Conflict_moves_next_index_back_by_whole_terms(
        ulong[] log, ulong hintTerm, ulong hintIndex, ulong prevTerm, ulong prevIndex)
    {
        var leader = Given.Leader(term: 5, log: Logs.Of(log));

        var after = leader.Receive(S2, Messages.AppendConflicted(leader, At(hintTerm, hintIndex)));

        Assert.Equal(At(prevTerm, prevIndex), after.Reply<AppendEntries>().PrevLog);
    }

    // Figure 7 of the paper, Figure 3.6 of the dissertation: possible logs of followers when a leader is elected.
    [Theory]
    [InlineData("a", new ulong[] { 1, 1, 1, 4, 4, 5, 5, 6, 6 })]
    [InlineData("b", new ulong[] { 1, 1, 1, 4 })]
    [InlineData("c", new ulong[] { 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6 })]
    [InlineData("d", new ulong[] { 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7 })]
    [InlineData("e", new ulong[] { 1, 1, 1, 4, 4, 4, 4 })]
    [InlineData("f", new ulong[] { 1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3 })]
    public void Logs_of_Figure_7_agree_after_one_round_trip_per_term_plus_two(string name, ulong[] followerTerms)
    {
        var leader = Given.Leader(term: 8, log: Logs.Of(1, 1, 1, 4, 4, 5, 5, 6, 6, 6));
        var follower = FoundedCluster.Boot(S2, ClusterOf(3), Given.Settings, new(T(7), None, Logs.Of(followerTerms))).State;

        var roundTrips = ReplicateUntilIdle(leader, follower, out var updatedFollower);

        Assert.Equal(leader.Log.GetTerms(), updatedFollower.Log.GetTerms().Take(11));
        Assert.True(
            roundTrips <= followerTerms.Concat(leader.Log.GetTerms().SkipLast(1)).Distinct().Count() + 2, $"{name}: {roundTrips}");
    }

    [Fact]
    public void Replies_to_earlier_rounds_are_ignored()
    {
        var firstRound = Given.Leader(term: 4, log: Logs.Of(1, 2, 3));
        var secondRound = firstRound.TickAtDeadline().State;

        var answered = secondRound.Receive(S2, Messages.AppendSucceeded(secondRound, through: 3)).State;

        answered.Receive(S2, Messages.AppendConflicted(firstRound, LogPosition.Zero)).IsIgnored(answered, IgnoreCause.EarlierRound);
        answered.Receive(S2, Messages.AppendSucceeded(secondRound, through: 3)).IsIgnored(answered, IgnoreCause.EarlierRound);
    }

    [Fact]
    public void Replies_from_earlier_terms_are_ignored()
    {
        var leader = Given.Leader(term: 4);

        var reply = Messages.AppendSucceeded(leader);
        var formerLeader = leader.Receive(S2, Messages.Heartbeat(6)).State;

        formerLeader.Receive(S3, reply).IsIgnored(formerLeader, IgnoreCause.EarlierTerm);
    }

    [Fact]
    public void Append_replies_are_ignored_unless_node_is_leader()
    {
        var reply = new AppendEntriesReply(T(4), R(9), new AppendResult.Success(LogIndex.Zero));

        Assert.All([Given.Follower(term: 4), Given.PreCandidate(term: 4), Given.Candidate(term: 4)], state =>
            state.Receive(S2, reply).IsIgnored(state, IgnoreCause.UnexpectedReply));
    }

    [Fact]
    public void Match_index_never_decreases()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2));
        leader = leader.Receive(S2, Messages.AppendSucceeded(leader, through: 2)).State.TickAtDeadline().State;

        var after = leader.Receive(S2, Messages.AppendSucceeded(leader, through: 1)).State;

        Assert.Equal(Index(2), Assert.IsType<FollowerProgress.Replicate>(after.GetProgress(S2)).MatchIndex);
    }

    [Fact]
    public void Leader_halts_if_follower_acknowledges_more_than_its_log()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2));

        var violation = Assert.Throws<InvariantViolationException>(() =>
            leader.Receive(S2, Messages.AppendSucceeded(leader, through: 4)));

        Assert.Equal("a follower's match index is not after the leader's last log entry", violation.Rule);
    }

    [Fact]
    public void Leader_never_overwrites_or_deletes_entries_in_its_log()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2, 3));

        var messages = Samples.Messages(term: 4).Where(message => message is not (AppendEntries or InstallSnapshot));

        Assert.All(messages, message =>
            Assert.Equal(leader.Log.LastIndex, leader.Receive(S2, message).State.Log.FindLastCommonIndex(leader.Log)));
    }

    // The leader has already counted the lost entries. No further commit may depend on this follower.
    [Fact]
    public void Follower_that_lost_acknowledged_entries_is_excluded()
    {
        var leader = Given.EstablishedLeader(term: 4).Propose(8).State;
        var firstConflict = leader.Receive(S2, Messages.AppendConflicted(leader, LogPosition.Zero));
        var probing = firstConflict.State;

        var secondConflict = probing.Receive(S2, Messages.AppendConflicted(probing, LogPosition.Zero));
        var after = secondConflict.State.Propose(8).State.Persisted().State;

        Assert.Equal(At(4, 1), Assert.Single(firstConflict.AppendsTo(S2)).PrevLog);       // probes once more at the match index
        Assert.Equal(new(S2, Index(1)), secondConflict.GetReason<Reason.FollowerExcluded>());
        Assert.Empty(after.TickAtDeadline().AppendsTo(S2));
        after.Receive(S2, Messages.AppendSucceeded(after)).IsIgnored(after, IgnoreCause.SenderExcluded);
        Assert.Equal(Index(1), after.CommitIndex);
    }

    [Fact]
    public void Excluded_follower_receives_only_the_rejection()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.Persisted().State.AcknowledgedBy(S2).AcknowledgedBy(S3);
        for (var i = 0; leader.GetProgress(S3) is not FollowerProgress.Excluded && i < 3; i++)      // S3 has lost its log
            leader = leader.Receive(S3, Messages.AppendConflicted(leader, LogPosition.Zero)).State.TickAtDeadline().State;

        Assert.IsType<FollowerProgress.Excluded>(leader.GetProgress(S3));
        var heartbeats = leader.TickAtDeadline();
        Assert.Equal([S2], heartbeats.Sends().Where(send => send.Message is not SenderRejected).Select(send => send.To));
        Assert.Equal(SenderRejectionCause.LostEntries, heartbeats.MessageTo<SenderRejected>(S3).Cause);
    }

    [Fact]
    public void Adding_a_member_does_not_repeat_probes_of_other_followers()
    {
        var leader = ClientScenario.CreateLeader();                                              // S3 has not replied yet

        var added = leader.ChangeMembership(new MembershipChange.AddLearner(S4));

        Assert.IsType<FollowerProgress.Probe>(leader.GetProgress(S3));
        Assert.Equal([S2, S4], added.ReceiversOf<AppendEntries>().Order());
    }

    [Fact]
    public void Follower_receives_snapshot_if_its_next_entry_is_compacted()
    {
        var settings = Given.SettingsWith(new() { MaxInflightAppends = 1 }) with { Snapshots = new() { TrailingEntries = 0 } };
        var probing = Given.Leader(settings: settings).Persisted().State.AcknowledgedBy(S2);               // S3 does not reply
        var replicating = Given.EstablishedLeader(settings: settings).Propose(8).State.Propose(8, 8).State;
        replicating = replicating.Persisted().State.AcknowledgedBy(S2).AcknowledgedBy(S2);

        Assert.All(new[] { probing, replicating }, leader =>
        {
            var compacted = leader.SnapshotTaken();
            var heartbeat = compacted.State.TickAtDeadline();

            Assert.Equal(leader.CommitIndex, compacted.State.Log.Base.Index);
            Assert.Equal(S3, Assert.Single(compacted.Effects.OfType<Effect.SendSnapshotChunk>()).To);
            Assert.Equal(new(S3, compacted.State.Snapshot.LastIncluded), compacted.GetReason<Reason.SnapshotNeeded>());
            Assert.Equal(compacted.State.Log.Last, Assert.Single(heartbeat.AppendsTo(S2)).PrevLog);
        });
    }

    /// <summary>Exchanges messages until the leader has nothing more to send. Returns the number of round trips.</summary>
    private static int ReplicateUntilIdle(NodeState leader, NodeState follower, out NodeState updatedFollower)
    {
        var append = Assert.Single(leader.TickAtDeadline().Into(out leader).AppendsTo(S2));
        for (var roundTrips = 1; roundTrips < 100; roundTrips++)
        {
            var received = follower.Receive(S1, append);
            var next = leader.Receive(S2, received.Reply());
            (leader, follower) = (next.State, received.State);
            if (next.Sends().Length == 0)
            {
                updatedFollower = follower;
                return roundTrips;
            }

            append = Assert.Single(next.AppendsTo(S2));
        }

        throw new InvalidOperationException("the logs do not agree after 100 round trips");
    }

    private static FollowerProgress[] GetFollowers(NodeState leader) => [.. ((Role.Leader)leader.Role).Followers.Values];
}
