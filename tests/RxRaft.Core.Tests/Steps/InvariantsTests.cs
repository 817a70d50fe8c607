namespace RxRaft.Tests;

/// <summary>Figure 3.2: the invariants that one node can check by itself. A violation halts the node.</summary>
public class InvariantsTests
{
    private static readonly Input AnyInput = new Input.Persisted(T(4), None, LogPosition.Zero);

    public static TheoryData<string, NodeState, NodeState> Violations()
    {
        var follower = Given.Follower(term: 4, log: Logs.Of(1, 2));
        var candidate = Given.Candidate(term: 4, log: Logs.Of(1, 2));
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2));
        var committed = follower with { CommitIndex = Index(2) };

        return new()
        {
            { "the current term never decreases (§3.3)", follower, follower with { CurrentTerm = T(3) } },
            { "a node votes for at most one candidate per term (§3.4)", follower with { VotedFor = S2 }, follower with { VotedFor = S3 } },
            { "a node votes for at most one candidate per term (§3.4)", follower with { VotedFor = S2 },
                follower with { VotedFor = None } },
            {
                "Election Safety: at most one leader in a term",
                follower with { Role = new Role.Follower(S2) }, follower with { Role = new Role.Follower(S3) }
            },
            { "no log entry is from a term after the current one", follower, follower with { Log = Logs.Of(1, 2, 5) } },
            {
                "a candidate or leader has voted for itself (§3.4)",
                follower, follower with { Role = candidate.Role }
            },
            {
                "a candidate or leader has voted for itself (§3.4)",
                follower, candidate with { CurrentTerm = T(5), VotedFor = S2 }
            },
            {
                "a candidate is, or was, a voter",
                candidate, candidate with
                {
                    Log = candidate.Log.Append(Seq(
                        new LogEntry(At(4, 3), Without(S1)), new LogEntry(At(4, 4), Without(S1)))),
                }
            },
            {
                "only a candidate becomes leader (Figure 3.3)",
                follower with { VotedFor = S1 }, follower with { VotedFor = S1, Role = leader.Role }
            },
            { "a leader leads only in the term of its election", leader, leader with { CurrentTerm = T(5) } },
            { "no committed entry is deleted", committed, committed with { Log = Logs.Of(1) } },
            { "no committed entry is deleted", committed, committed with { Log = Logs.Of(1, 3) } },
            {
                "Leader Append-Only: a leader never overwrites or deletes entries in its log",
                leader, leader with { Log = leader.Log.TruncateAfter(Index(1)) }
            },
            {
                "Leader Append-Only: a leader never overwrites or deletes entries in its log",
                leader, leader with { Log = leader.Log.TruncateAfter(Index(1)), Role = new Role.Follower(None) }
            },
            { "the commit index never decreases", committed, committed with { CommitIndex = Index(1) } },
            { "the commit index is not after the last log entry", committed, committed with { CommitIndex = Index(3) } },
        };
    }

    [Theory, MemberData(nameof(Violations))]
    public void Violated_invariant_halts_the_node_and_is_named(string rule, NodeState before, NodeState after)
    {
        Invariants.Check(before, AnyInput, before);         // the state before satisfies the invariant

        var exception = Assert.Throws<InvariantViolationException>(() => Invariants.Check(before, AnyInput, after));

        Assert.Equal(rule, exception.Rule);
    }

    [Fact]
    public void Deadline_in_the_past_after_a_tick_halts_the_node()
    {
        var follower = Given.Follower();
        var late = follower with { Now = follower.ElectionDeadline };

        var exception = Assert.Throws<InvariantViolationException>(() =>
            Invariants.Check(follower, new Input.Tick(), late));

        Assert.Equal("after a tick, no deadline is in the past", exception.Rule);
    }

    [Fact]
    public void State_machine_ahead_of_the_commit_index_halts_the_node()
    {
        var follower = Given.FollowerOf(S2, log: Logs.Of(1, 1));
        var ahead = new Snapshot(At(1, 1), ClusterOf(3), Size: 9);

        Assert.Equal("only committed entries are applied",
            Assert.Throws<InvariantViolationException>(() => follower.Applied(1)).Rule);
        Assert.Equal("a snapshot contains only committed entries",
            Assert.Throws<InvariantViolationException>(() => follower.SnapshotTaken(ahead)).Rule);
    }

    /// <summary>Preconditions are also checked in release builds.</summary>
    [Fact]
    public void Protocol_function_called_in_a_wrong_state_halts_the_node()
    {
        var follower = Given.Follower(term: 3);
        var calls = new Func<Transition>[]
        {
            () => Election.OnRequestVote(follower, S2, Messages.RequestVote(4)),
            () => FollowerReplication.OnAppendEntries(follower, S2, Messages.Heartbeat(4)),
            () => SnapshotInstallation.OnInstallSnapshot(
                follower, S2, (RaftMessage.InstallSnapshot)Samples.Message(nameof(RaftMessage.InstallSnapshot), term: 4)),
            () => Terms.AdoptTerm(follower, S2, T(3)),
            () => Terms.OnStaleMessage(follower, S2, Messages.Heartbeat(3)),
            () => PreVotePhase.OnElectionTimeout(Given.Leader()),
            () => Election.StartTransferElection(Given.Follower(cluster: S1AsLearner), S2, new(T(3), R(1))),
        };

        Assert.All(calls, call => Assert.Throws<InvariantViolationException>(() => call()));
    }

    [Fact]
    public void Leader_may_delete_entries_in_the_step_in_which_it_steps_down()
    {
        var leader = Given.Leader(term: 4, log: Logs.Of(1, 2));

        var after = leader.Receive(S2, Messages.Append(5, At(1, 1), [5])).State;

        Assert.Equal([1, 5], after.Log.GetTerms());
    }

    [Fact]
    public void Exception_names_node_role_term_and_input()
    {
        var follower = Given.FollowerOf(S2, term: 4);
        var input = follower.CreateReceive(S3, Messages.Heartbeat(4)) with { At = follower.Now };

        var exception = Assert.Throws<InvariantViolationException>(() => Raft.Step(follower, input));

        Assert.Equal("Election Safety: at most one leader in a term", exception.Rule);
        Assert.StartsWith($"Invariant violated: {exception.Rule}, at S1 (follower in T4) on Receive", exception.Message);
    }

    private static Payload.Configure Without(NodeId node) =>
        new(new ClusterConfiguration.Simple(ClusterOf(3).MemberSet.Remove(node), NodeSet.Empty));
}
