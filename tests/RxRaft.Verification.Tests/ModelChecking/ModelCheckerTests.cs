using System.Collections.Generic;
using RxRaft.Verification.ModelChecking;

namespace RxRaft.Tests;

/// <summary>Searches of small state spaces. The expected numbers are those of distinct states and of the depth.</summary>
public sealed class ModelCheckerTests
{
    private static readonly Bounds OneElection = new() { Terms = 1, Timeouts = 1, Proposals = 0 };
    private static readonly Bounds TwoTerms = new() { InFlight = 3 };
    private static readonly CheckOptions WithRefusals = new()
    {
        Bounds = new() { Timeouts = 3, Proposals = 0, InFlight = 2 },
        ModelPreVoteMessages = false,
        ModelRefusedConnections = true,
    };

    [Fact]
    public void One_election_of_three_nodes_has_no_violation() => AssertExhaustive(53, 11, new() { Bounds = OneElection });

    [Fact]
    public void One_election_of_five_nodes_has_no_violation() => AssertExhaustive(262, 15, new()
    {
        Configuration = ClusterConfiguration.Of(1, 2, 3, 4, 5),
        Bounds = OneElection,
        ModelPreVoteMessages = false,
    });

    [Fact]
    public void Two_terms_with_pre_votes_have_no_violation() => AssertExhaustive(36_808, 23, new() { Bounds = TwoTerms });

    [Fact]
    public void Two_terms_without_pre_votes_have_no_violation() =>
        AssertExhaustive(13_630, 19, new() { Bounds = TwoTerms with { InFlight = 4 }, ModelPreVoteMessages = false });

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Two_terms_with_a_crash_have_no_violation() =>
        AssertExhaustive(589_354, 22, new() { Bounds = TwoTerms with { Crashes = 1 }, ModelPreVoteMessages = false });

    [Fact]
    public void Two_terms_with_a_duplicated_message_have_no_violation() =>
        AssertExhaustive(68_012, 19, new() { Bounds = TwoTerms with { Duplicates = 1 }, ModelPreVoteMessages = false });

    [Fact]
    public void Refused_connections_have_no_violation() => AssertExhaustive(71_107, 22, WithRefusals);

    [Fact]
    public void Early_vote_for_an_outdated_log_is_found_and_replayed()
    {
        var options = WithRefusals with { Step = IgnoreLogOfEarlyCandidate, Bounds = WithRefusals.Bounds with { Proposals = 1 } };

        var found = Assert.Single(ModelChecker.Run(options).Counterexample);

        Assert.Equal("Leader Completeness", found.Property);
        Assert.Contains("is refused", found.Trace.ToTranscript(), StringComparison.Ordinal);

        static Transition IgnoreLogOfEarlyCandidate(NodeState state, Input input) => Raft.Step(state, input switch
        {
            Input.Receive(_, RaftMessage.PreVote { IsEarly: true } request) receive =>
                receive with { Message = request with { LastLog = state.LastLog } },
            Input.Receive(_, RaftMessage.RequestVote { IsEarly: true } request) receive =>
                receive with { Message = request with { LastLog = state.LastLog } },
            _ => input,
        });
    }

    [Fact]
    public void Leadership_transfer_has_no_violation() =>
        AssertExhaustive(3_704, 19, new() { Bounds = TwoTerms with { Timeouts = 1, Transfers = 1 }, ModelPreVoteMessages = false });

    [Fact]
    public void Read_has_no_violation() =>
        AssertExhaustive(1_549, 16, new() { Bounds = OneElection with { Reads = 1, InFlight = 3 }, ModelPreVoteMessages = false });

    [Fact]
    public void Removal_of_a_node_has_no_violation() => AssertExhaustive(1_077, 20, new()
    {
        Bounds = TwoTerms with { MembershipChanges = 1, Timeouts = 1, Entries = 4, Proposals = 0, InFlight = 4 },
        MembershipChanges = Seq1<MembershipChange>(new MembershipChange.Remove(new NodeId(3))),
        ModelPreVoteMessages = false,
    });

    [Fact]
    public void Addition_of_a_node_has_no_violation() => AssertExhaustive(112, 26, new()
    {
        Configuration = ClusterConfiguration.Of(1, 2),
        NewMembers = NodeSet.Of(new NodeId(3)),
        Bounds = TwoTerms with { MembershipChanges = 1, Timeouts = 1, Entries = 4, Proposals = 0, InFlight = 2 },
        MembershipChanges = Seq1<MembershipChange>(new MembershipChange.Add(new NodeId(3))),
        ModelPreVoteMessages = false,
    });

    [Fact]
    public void Blank_nodes_found_one_cluster_from_every_state() => AssertExhaustive(1_245, 17, new()
    {
        StartsBlank = true,
        Bounds = OneElection with { Discoveries = 1, InFlight = 2 },
        LivenessCheckInterval = 1,
    });

    [Fact]
    public void Founding_with_a_crash_has_no_violation() => AssertExhaustive(49_083, 19, new()
    {
        StartsBlank = true,
        Bounds = OneElection with { Discoveries = 1, Crashes = 1, InFlight = 2 },
        ModelPreVoteMessages = false,
    });

    [Fact]
    public void Founding_with_a_wiped_disk_has_no_violation() => AssertExhaustive(75_477, 20, new()
    {
        StartsBlank = true,
        Bounds = OneElection with { Discoveries = 1, Wipes = 1, InFlight = 2 },
        ModelPreVoteMessages = false,
        LivenessCheckInterval = 50,
    });

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Two_terms_with_a_wiped_disk_have_no_violation() => AssertExhaustive(73_041, 23, new()
    {
        Bounds = TwoTerms with { Wipes = 1, Proposals = 0, InFlight = 2 },
        ModelPreVoteMessages = false,
        LivenessCheckInterval = 50,
    });

    [Fact]
    public void Wiped_disk_that_returns_has_no_violation() =>
        AssertExhaustive(21_917, 18, new() { Bounds = OneElection with { Wipes = 1, Returns = 1, InFlight = 2 } });

    [Fact]
    public void Liveness_check_covers_every_state_but_the_initial_one()
    {
        var result = AssertExhaustive(11_046, 19, new()
        {
            Bounds = TwoTerms,
            ModelPreVoteMessages = false,
            LivenessCheckInterval = 1,
        });

        Assert.Equal(result.DistinctStates - 1, result.LivenessCheckedStates);
    }

    [Fact]
    public void Symmetry_reduction_leaves_about_a_sixth_of_the_states()
    {
        var options = new CheckOptions { Bounds = TwoTerms with { InFlight = 2 } };
        var (reduced, full) = (ModelChecker.Run(options), ModelChecker.Run(options with { UseSymmetryReduction = false }));

        Assert.True(reduced.IsExhaustive && full.IsExhaustive);
        Assert.Equal(reduced.Depth, full.Depth);
        Assert.InRange(full.DistinctStates, reduced.DistinctStates * 5, reduced.DistinctStates * 6);
    }

    [Fact]
    public void Symmetry_reduction_renames_disks_and_starts_with_their_nodes()
    {
        var options = new CheckOptions
        {
            Bounds = OneElection with { Crashes = 1, Wipes = 1, InFlight = 1 },
            ModelPreVoteMessages = false,
        };
        var (reduced, full) = (ModelChecker.Run(options), ModelChecker.Run(options with { UseSymmetryReduction = false }));

        Assert.True(reduced.IsExhaustive && full.IsExhaustive);
        Assert.Equal(reduced.Depth, full.Depth);
        Assert.InRange(full.DistinctStates, reduced.DistinctStates * 5, reduced.DistinctStates * 6);
    }

    [Fact]
    public void Ineffective_replies_add_states_without_a_violation() =>
        AssertExhaustive(241, 12, new() { Bounds = OneElection, DropIneffectiveReplies = false });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    [Trait(Category.Name, Category.Slow)]
    public void Number_of_workers_does_not_change_the_result(int workers)
    {
        var result = ModelChecker.Run(new CheckOptions
        {
            Bounds = TwoTerms with { Crashes = 1, Duplicates = 1, InFlight = 2 },
            ModelPreVoteMessages = false,
            Workers = workers,
        });

        Assert.Equal((557_650L, 1_795_909L, 23, true), (result.DistinctStates, result.Transitions, result.Depth, result.IsExhaustive));
    }

    [Fact]
    public void Search_that_stops_at_a_bound_is_not_exhaustive()
    {
        var options = new CheckOptions { Bounds = TwoTerms with { Depth = 3 } };

        Assert.Equal((3, false), (ModelChecker.Run(options).Depth, ModelChecker.Run(options).IsExhaustive));
        Assert.False(ModelChecker.Run(options with { Bounds = TwoTerms with { States = 10 } }).IsExhaustive);
        Assert.Matches(@" states to depth 3, not exhaustive, in .*: no violation found so far$", ModelChecker.Run(options).ToString());
    }

    /// <summary>With 16 messages in flight and 6 more that a step sends, there are 74,613 selections of 16.</summary>
    [Fact]
    public void State_can_have_more_than_65536_successors()
    {
        var partition = new LevelPartition(width: 1);
        partition.Add([7], parent: 3, ordinal: 74_612);

        Assert.Equal((3, 74_612), partition.GetPredecessor(0));
        Assert.Equal((3, 74_612), new SearchLevel([new LevelPartition(width: 1), partition]).GetPredecessor(0));
    }

    [Fact]
    public void Search_reports_its_progress_and_its_result()
    {
        var progress = new List<CheckProgress>();

        var result = ModelChecker.Run(new CheckOptions { Bounds = OneElection, OnProgress = progress.Add });

        Assert.Equal((result.DistinctStates, 0L), (progress[^1].DistinctStates, progress[^1].Remaining));
        Assert.Matches(@"^depth \d+, 53 states, [\d,]+ per second, frontier 0 \(0 left, 0 s\)$", progress[^1].ToString());
        Assert.Matches(@"^53 states to depth 11, exhaustive within the bounds, in \d+\.\d s: no violation found$", result.ToString());
    }

    [Fact]
    public void Invalid_options_are_reported_with_their_values()
    {
        var exception = Assert.Throws<ArgumentException>(() => ModelChecker.Run(new CheckOptions
        {
            Bounds = new Bounds { Terms = 8, InFlight = 0, MembershipChanges = 1 },
            Workers = 0,
        }));

        Assert.Contains("Terms is 8: it must be from 1 to 7; InFlight is 0: it must be from 1 to 16", exception.Message,
            StringComparison.Ordinal);
        Assert.Contains(
            "Bounds.MembershipChanges is 1, but MembershipChanges contains only 0", exception.Message, StringComparison.Ordinal);
        Assert.Contains("Workers is 0: it must be at least 1", exception.Message, StringComparison.Ordinal);
    }

    private static CheckResult AssertExhaustive(long states, int depth, CheckOptions options)
    {
        var result = ModelChecker.Run(options);

        Assert.True(result.Counterexample.IsNone, result.ToString());
        Assert.Equal((states, depth, true), (result.DistinctStates, result.Depth, result.IsExhaustive));
        return result;
    }
}
