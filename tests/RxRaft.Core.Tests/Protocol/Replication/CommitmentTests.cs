using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

/// <summary>§3.5, §3.6.2: when an entry is committed, and when followers and the state machine receive it as committed.</summary>
public class CommitmentTests
{
    [Fact]
    public void Entry_is_committed_once_a_majority_has_it_on_disk()
    {
        var leader = Given.EstablishedLeader(cluster: ClusterOf(5)).Propose(8, 8).State.Persisted().State;

        var oneReply = leader.Receive(S2, Messages.AppendSucceeded(leader, through: 3)).State;
        var twoReplies = oneReply.Receive(S3, Messages.AppendSucceeded(oneReply, through: 2));

        Assert.Equal(Index(1), oneReply.CommitIndex);
        Assert.Equal(Index(2), twoReplies.State.CommitIndex);
        Assert.Equal(new(Index(2)), twoReplies.GetReason<Reason.CommitAdvanced>());
    }

    [Fact]
    public void Leader_counts_itself_only_after_its_own_write_is_durable()
    {
        var leader = Given.EstablishedLeader().Propose(8).State;

        var answered = leader.AcknowledgedBy(S2);
        var earlierEntryDurable = answered.Persisted(At(4, 1)).State;
        var durable = earlierEntryDurable.Persisted(At(4, 2)).State;

        Assert.Equal(
            [Index(1), Index(1), Index(2)], new[] { answered, earlierEntryDurable, durable }.Select(state => state.CommitIndex));
    }

    [Fact]
    public void Majority_of_followers_commits_before_leader_has_entry_on_disk()      // §10.2.1
    {
        var leader = Given.EstablishedLeader().Propose(8).State;

        var answered = leader.AcknowledgedBy(S2).AcknowledgedBy(S3);

        Assert.Equal((Index(1), Index(2)), (answered.DurableIndex, answered.CommitIndex));
    }

    [Fact]
    public void Late_persisted_input_does_not_decrease_durable_index()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.Persisted().State;

        var after = leader.Persisted(At(4, 1)).State;

        Assert.Equal(Index(2), after.DurableIndex);
    }

    // The leader writes T4#2 and T4#3. Before the write is complete, another leader overwrites these entries. Then the
    // node is elected again.
    [Fact]
    public void Persisted_input_for_an_overwritten_entry_is_ignored()
    {
        var leader = Given.EstablishedLeader(term: 4).Propose(8, 8).State;
        var overwritten = leader.Receive(S2, Messages.Append(5, At(4, 1), [5, 5])).State;
        var reelected = ElectInTerm6(overwritten);
        var answered = reelected.Receive(S2, Messages.AppendSucceeded(reelected)).State;

        var stale = answered.Persisted(At(4, 3)).State;
        var current = stale.Persisted(At(5, 3)).State.Persisted().State;

        Assert.Equal([4, 5, 5, 6], answered.Log.GetTerms());
        Assert.Equal((Index(1), Index(1)), (stale.DurableIndex, stale.CommitIndex));
        Assert.Equal((Index(4), Index(4)), (current.DurableIndex, current.CommitIndex));
    }

    [Fact]
    public void Overwritten_entries_are_no_longer_durable()
    {
        var follower = Given.Follower(term: 5, log: Logs.Of(1, 4, 4));

        var overwritten = follower.Receive(S2, Messages.Append(5, At(1, 1), [5, 5, 5])).State;
        var appended = follower.Receive(S2, Messages.Append(5, At(4, 3), [5])).State;

        Assert.Equal((Index(1), Index(3)), (overwritten.DurableIndex, appended.DurableIndex));
    }

    // Figure 8 of the paper, 3.7 of the dissertation: (c), where S1 replicates an entry of term 2 in term 4, and (e).
    [Fact]
    public void Entries_of_previous_terms_are_not_committed_by_counting_replicas()
    {
        var leader = Given.Leader(term: 4, ClusterOf(5), log: Logs.Of(1, 2)).Persisted().State;
        leader = leader.Receive(S2, Messages.AppendConflicted(leader, At(1, 1))).State.Receive(
            S3, Messages.AppendConflicted(leader, At(1, 1))).State;

        var previousTerm = leader.Receive(S2, Messages.AppendSucceeded(leader, through: 2)).State;
        previousTerm = previousTerm.Receive(S3, Messages.AppendSucceeded(previousTerm, through: 2)).State;
        var currentTerm = previousTerm.Receive(S2, Messages.AppendSucceeded(previousTerm, through: 3)).State;
        currentTerm = currentTerm.Receive(S3, Messages.AppendSucceeded(currentTerm, through: 3)).State;

        Assert.Equal(LogIndex.Zero, previousTerm.CommitIndex);
        Assert.Equal(Index(3), currentTerm.CommitIndex);            // also commits all earlier entries
    }

    [Fact]
    public void Learners_do_not_count_toward_the_majority()
    {
        var leader = Given.EstablishedLeader(cluster: WithLearners(3, S4, S5)).Propose(8).State.Persisted().State;

        Assert.Equal(Index(1), leader.AcknowledgedBy(S4).AcknowledgedBy(S5).CommitIndex);
        Assert.Equal(Index(2), leader.AcknowledgedBy(S2).CommitIndex);
    }

    [Fact]
    public void Leader_that_is_being_removed_continues_but_does_not_count_itself()        // §4.2.2
    {
        var leader = Given.EstablishedLeader(cluster: Joint(old: [S1, S2, S3], @new: [S2, S3]));

        var oneReply = leader.Persisted().State.AcknowledgedBy(S2);
        var twoReplies = oneReply.AcknowledgedBy(S3);

        Assert.Equal((ClusterConfiguration.Of(2, 3), Index(2)), (leader.Configuration, leader.LastLog.Index));
        Assert.Equal((Index(1), true), (oneReply.CommitIndex, oneReply.Role is Role.Leader));
        Assert.Equal((Index(2), false), (twoReplies.CommitIndex, twoReplies.Role is Role.Leader));
    }

    [Fact]
    public void Single_voter_commits_once_its_own_write_is_durable()
    {
        var leader = Given.Leader(term: 4, ClusterOf(1));

        Assert.Equal(LogIndex.Zero, leader.CommitIndex);
        Assert.Equal(Index(1), leader.Persisted().State.CommitIndex);
    }

    // Checks only the first reported commit. The same step may then leave a joint configuration, and count again.
    [Fact]
    public void Leader_commits_the_same_entries_as_a_naive_count() =>
        Gen.Select(Gen.Int[0, Clusters.Length - 1], Gen.ULong[0, 6].Array[5], Gen.ULong[0, 6], Gen.Int[0, 3])
            .Sample((cluster, matchIndexes, durableIndex, previousEntries) =>
            {
                var leader = Given.Leader(term: 4, Clusters[cluster], Logs.Of([.. Enumerable.Repeat(3ul, previousEntries)]));
                for (var i = previousEntries; i < 5; i++) leader = leader.Propose(8).State;      // six entries in total

                var followers = ((Role.Leader)leader.Role).Followers.Select((node, _) =>
                    (FollowerProgress)new FollowerProgress.Replicate(leader.Round, Index(matchIndexes[node.Value - 1]), Index(7)));
                leader = leader with
                {
                    DurableIndex = LogIndex.Zero,
                    Role = (Role.Leader)leader.Role with { Followers = followers },
                };

                var step = leader.Persisted(leader.Log.PositionAt(Index(durableIndex)));
                var committed = step.Reasons.OfType<Reason.CommitAdvanced>().FirstOrDefault(new Reason.CommitAdvanced(default));

                ulong[] storedIndexes = [durableIndex, .. matchIndexes[1..]];
                Assert.Equal(
                    durableIndex == 0 ? 0 : GetNaiveCommitIndex(Clusters[cluster], storedIndexes, previousEntries),
                    committed.CommitIndex.Value);
            }, iter: 1_000, print: sample => $"{Clusters[sample.Item1]}, match {string.Join(' ', sample.Item2)}, "
                + $"durable {sample.Item3}, {sample.Item4} entries of an earlier term");

    [Fact]
    public void Committed_entries_are_applied_once_in_order_after_write_of_same_step()
    {
        var follower = Given.Follower(term: 3, log: Logs.Of(1, 1));

        var first = follower.Receive(S2, Messages.Append(3, At(1, 2), [3, 3], commit: 3));
        var repeated = first.State.Receive(S2, Messages.Append(3, At(1, 2), [3, 3], commit: 3, round: 2));
        var last = repeated.State.Receive(S2, Messages.Heartbeat(3, At(3, 4), commit: 4, round: 3));

        Assert.Equal(
            [typeof(Effect.Persist), typeof(Effect.Send), typeof(Effect.Apply)],
            first.Effects.ToArray().Select(effect => effect.GetType()));
        Assert.Equal([At(1, 1), At(1, 2), At(3, 3)], GetAppliedPositions(first));
        Assert.Empty(GetAppliedPositions(repeated));
        Assert.Equal([At(3, 4)], GetAppliedPositions(last));
    }

    [Fact]
    public void Further_replies_do_not_report_the_same_commit_again()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.Persisted().State;

        var firstReply = leader.Receive(S2, Messages.AppendSucceeded(leader));
        var secondReply = firstReply.State.Receive(S3, Messages.AppendSucceeded(leader));

        Assert.Equal(new(Index(2)), firstReply.GetReason<Reason.CommitAdvanced>());
        Assert.DoesNotContain(secondReply.Reasons, reason => reason is Reason.CommitAdvanced);
    }

    [Fact]
    public void Commit_index_is_sent_with_next_append_or_heartbeat()
    {
        var leader = Given.EstablishedLeader().Propose(8).State.Persisted().State;

        var committed = leader.Receive(S2, Messages.AppendSucceeded(leader));

        Assert.Equal((Index(2), 0), (committed.State.CommitIndex, committed.Sends().Length));
        Assert.Equal(Index(2), Assert.Single(committed.State.Propose(8).AppendsTo(S2)).LeaderCommit);
        Assert.Equal(Index(2), Assert.Single(committed.State.TickAtDeadline().AppendsTo(S2)).LeaderCommit);
    }

    /// <summary>The leader still waits until the follower has answered all appends with entries.</summary>
    [Fact]
    public void Commit_index_is_sent_at_once_to_follower_with_waiting_clients()
    {
        var proposal = new Proposal(new Payload.Command(new RequestId(new SessionId(1), 1), 1, new byte[8]));
        var leader = Given.EstablishedLeader();
        leader = leader.Receive(S2, new RaftMessage.Forward(leader.CurrentTerm, Seq1(proposal))).State.Persisted().State;

        var committed = leader.Receive(S3, Messages.AppendSucceeded(leader));
        Assert.Equal((Index(2), 0), (committed.State.CommitIndex, committed.Sends().Length));
        var answered = committed.State.Receive(S2, Messages.AppendSucceeded(committed.State));
        Assert.Equal(Index(2), Assert.Single(answered.AppendsTo(S2)).LeaderCommit);
        Assert.Empty(answered.AppendsTo(S3));                                         // no client waits at S3
    }

    [Fact]
    public void Later_commit_index_is_not_sent_at_once_if_no_client_waits_for_it()
    {
        var leader = ClientScenario.CreateLeader().AcknowledgedBy(S3)
            .Receive(S2, new RaftMessage.Forward(T(4), Seq1(ClientScenario.CreateProposal(1)))).State;
        var awaited = leader.Persisted().State.AcknowledgedBy(S3).Receive(S2, Messages.AppendSucceeded(leader));
        var later = awaited.State.AcknowledgedBy(S2).Propose(8).State.Persisted().State.AcknowledgedBy(S3);

        Assert.Equal(Index(2), Assert.Single(awaited.AppendsTo(S2)).LeaderCommit);
        Assert.Equal(Index(3), later.CommitIndex);
        Assert.Empty(later.Receive(S2, Messages.AppendSucceeded(later)).AppendsTo(S2));
    }

    [Fact]
    public void Follower_that_requests_read_index_also_receives_commit_index()
    {
        var leader = Given.EstablishedLeader(settings: Given.Settings with { UseLeaseReads = true }).Propose(8).State.Persisted().State;
        var committed = leader.Receive(S3, Messages.AppendSucceeded(leader)).State.AcknowledgedBy(S2);

        var after = committed.Receive(S2, new RaftMessage.ReadIndex(committed.CurrentTerm, new Round(7)));

        Assert.Equal(Index(2), after.MessageTo<RaftMessage.ReadIndexReply>(S2).Index);
        Assert.Equal(Index(2), Assert.Single(after.AppendsTo(S2)).LeaderCommit);
    }

    [Fact]
    public void Commit_index_in_append_is_not_after_last_entry_sent()
    {
        var leader = Given.EstablishedLeader(settings: Given.SettingsWith(new() { MaxInflightAppends = 1 }));
        leader = leader.Propose(8).State.Propose(8, 8).State.Persisted().State.AcknowledgedBy(S2).AcknowledgedBy(S2);

        var heartbeat = leader.TickAtDeadline();

        Assert.Equal(Index(4), leader.CommitIndex);
        Assert.Equal(Index(2), Assert.Single(heartbeat.AppendsTo(S3)).LeaderCommit);  // only entry 2 was sent to S3
    }

    private static readonly ClusterConfiguration[] Clusters =
    [
        ClusterOf(1), ClusterOf(2), ClusterOf(3), ClusterOf(4), ClusterOf(5), WithLearners(3, S4, S5),
        Joint(old: [S1, S2, S3], @new: [S1, S4, S5]), Joint(old: [S1, S2, S3, S4], @new: [S4, S5]),
        Joint(old: [S1], @new: [S2, S3, S5]), Joint(old: [S2, S3], @new: [S1, S4]),
    ];

    /// <summary>Figure 3.1: the largest N of the leader's term such that a majority of every set of voters has stored it.</summary>
    private static ulong GetNaiveCommitIndex(ClusterConfiguration cluster, ulong[] storedIndexes, int previousEntries)
    {
        var voterSets = cluster is ClusterConfiguration.Joint joint
            ? new[] { joint.OldVoters, joint.NewVoters }
            : [((ClusterConfiguration.Simple)cluster).Voters];
        var replicated = Enumerable.Range(previousEntries + 1, 6 - previousEntries).Select(n => (ulong)n).Where(n =>
            voterSets.All(voters => 2 * voters.Count(voter => storedIndexes[voter.Value - 1] >= n) > voters.Count));
        return replicated.Append(0ul).Max();
    }

    /// <summary>Elects a former leader of term 4 in term 6. No write of its log has completed since term 4.</summary>
    private static NodeState ElectInTerm6(NodeState formerLeader)
    {
        var preCandidate = formerLeader.TickAtDeadline().State;
        var candidate = preCandidate.Receive(S3, Messages.PreVoteGranted(preCandidate)).State;
        var voted = Raft.Step(candidate, new Input.Persisted(T(6), S1, At(4, 1)) { At = candidate.Now }).State;
        return voted.Receive(S3, Messages.VoteGranted(6)).State;
    }

    private static LogPosition[] GetAppliedPositions(Transition step) =>
        [.. step.Effects.OfType<Effect.Apply>().SelectMany(apply => apply.Entries).Select(entry => entry.Position)];
}
