using System.Linq;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Random faults detect each defect of the MIT Raft lab. The same runs pass with the correct algorithm.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class DefectTests
{
    [Fact]
    public void Defect_1_accepting_stale_vote_requests_decreases_terms() =>
        AssertDetected(Defects.AcceptStaleVoteRequests, "Terms never decrease");

    [Fact]
    public void Defect_2_append_without_consistency_check_acknowledges_missing_entries() =>
        AssertDetected(Defects.SkipConsistencyCheck, "Durable before sent", InitializeDifferentLogs);

    [Fact]
    public void Defect_2_append_that_keeps_the_old_vote_votes_for_a_node_that_is_no_candidate() =>
        AssertDetected(Defects.KeepVoteOnNewerAppend, "Votes go to candidates of the term");

    [Fact]
    public void Defect_3_vote_that_is_sent_before_it_is_persisted_can_be_lost() =>
        AssertDetected(Defects.ReplyBeforePersisting, "Durable before sent");

    [Fact]
    public void Defect_4_election_that_starts_in_two_parts_overwrites_a_vote() =>
        AssertDetected(Defects.StartElectionInTwoParts, "One vote per term");

    [Fact]
    public void Defect_5_rejected_append_that_keeps_the_old_vote_votes_for_a_non_candidate() =>
        AssertDetected(Defects.KeepVoteOnRejectedAppend, "Votes go to candidates of the term");

    [Fact]
    public void Defect_6_polled_election_timer_detects_a_crashed_leader_too_late()
    {
        var maximum = ProtocolOptions.Paper.MaxElectionTimeout;

        Assert.True(GetLongestTimeWithoutLeader(Raft.Step) <= maximum);
        Assert.True(GetLongestTimeWithoutLeader(Defects.PollElectionTimer()) > maximum + ProtocolOptions.Paper.MinElectionTimeout / 2);
    }

    private static void AssertDetected(
        Func<NodeState, Input, Transition> defect, string property, Action<SimulatedCluster>? prepare = null)
    {
        var seeds = toSeq(Range(1, 100)).Map(seed => (ulong)seed).Strict();

        seeds.Iter(seed => FindViolation(Raft.Step, seed, prepare).IfSome(violation => throw violation));
        Assert.Equal(property, seeds.Map(seed => FindViolation(defect, seed, prepare)).Somes().Head.Property);
    }

    private static Option<PropertyViolationException> FindViolation(
        Func<NodeState, Input, Transition> step, ulong seed, Action<SimulatedCluster>? prepare)
    {
        using var cluster = Campaign.RunWithFaults(step, seed, prepare);
        return cluster.Violation;
    }

    /// <summary>Gives the nodes logs with a common prefix, followed by entries of different terms and counts.</summary>
    internal static void InitializeDifferentLogs(SimulatedCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            var terms = Seq(1, 1, 2).Concat(Range(0, (int)node.Value).Map(_ => 2 + (int)node.Value)).Strict();
            var log = RaftLog.Empty.Append(toSeq(Enumerable.Select(terms, (term, index) => CreateEntry(index + 1, term)).ToArray()));
            cluster.InitializeStorage(node, new PersistentState(new Term(10), None, log));
        }
    }

    private static LogEntry CreateEntry(int index, int term) =>
        new(new LogPosition(new Term((ulong)term), new LogIndex((ulong)index)), Payload.Noop.Instance);

    /// <summary>Returns how long a follower waited at most for a leader that had crashed, before it started a pre-vote.</summary>
    private static TimeSpan GetLongestTimeWithoutLeader(Func<NodeState, Input, Transition> step)
    {
        var longest = TimeSpan.Zero;
        for (var seed = 1UL; seed <= 50; seed++)
        {
            using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(3, seed) with { Step = step }, new TestScheduler());
            using var subscription = cluster.Events.OfType<SimulationEvent.Stepped>().SelectMany(stepped => stepped.Transition.Reasons)
                .OfType<Reason.LeaderTimedOut>().Where(reason => reason.Leader.IsSome)
                .Subscribe(reason => longest = reason.TimeSinceContact > longest ? reason.TimeSinceContact : longest);

            cluster.Start();
            cluster.RunUntil(IsLeaderKnownToAll, TimeSpan.FromSeconds(5));
            cluster.RunFor(TimeSpan.FromMilliseconds(700 + 10 * (int)seed));
            cluster.Leader.IfSome(cluster.PowerOff);
            cluster.RunFor(TimeSpan.FromSeconds(1));
        }

        return longest;
    }

    private static bool IsLeaderKnownToAll(SimulatedCluster cluster) =>
        cluster.Leader is not null && cluster.Nodes.ForAll(node => cluster.GetState(node).LeaderId.IsSome);
}
