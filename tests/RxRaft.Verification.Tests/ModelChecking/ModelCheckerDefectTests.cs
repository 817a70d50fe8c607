using RxRaft.Verification.ModelChecking;

namespace RxRaft.Tests;

/// <summary>
/// The model checker detects defects of the algorithm: at least one for each property. Each test also checks that the correct
/// algorithm passes, and that the counterexample is the shortest one.
/// </summary>
public sealed class ModelCheckerDefectTests
{
    private static readonly Bounds SmallBounds = new() { Terms = 2, Timeouts = 2, Entries = 2, Proposals = 0, InFlight = 3 };
    private static readonly Bounds OneTerm = SmallBounds with { Terms = 1, Timeouts = 1, InFlight = 2 };

    [Fact]
    public void Second_vote_in_a_term_is_detected() =>
        AssertDetected(ModelCheckerDefects.VoteTwice, "One vote per term", CreateOptions(SmallBounds));

    [Fact]
    public void Counted_rejections_elect_two_leaders() => AssertDetected(
        ModelCheckerDefects.CountRejectedVotes, "Election Safety", CreateOptions(SmallBounds) with { DropIneffectiveReplies = false });

    [Fact]
    public void Reply_before_its_vote_is_durable_is_detected() =>
        AssertDetected(Defects.ReplyBeforePersisting, "Durable before sent", CreateOptions(SmallBounds with { Crashes = 1 }));

    [Fact]
    public void Accepted_stale_vote_request_decreases_a_term() =>
        AssertDetected(Defects.AcceptStaleVoteRequests, "Terms never decrease", CreateOptions(SmallBounds));

    [Fact]
    public void Vote_for_an_outdated_log_elects_a_leader_without_committed_entries() =>
        AssertDetected(ModelCheckerDefects.VoteForOutdatedLogs, "Leader Completeness", CreateOptions(SmallBounds));

    [Fact]
    public void Follower_that_commits_conflicting_entries_is_detected() => AssertDetected(
        ModelCheckerDefects.CommitConflictingEntries, "State Machine Safety",
        ConflictingLogs with { Bounds = SmallBounds with { Terms = 4, Timeouts = 1, Entries = 3, Heartbeats = 1, InFlight = 2 } });

    [Fact]
    public void Leader_that_overwrites_its_log_is_detected() => AssertDetected(
        ModelCheckerDefects.OverwriteLeaderLog, "Leader Append-Only", CreateOptions(SmallBounds with { Proposals = 1 }));

    [Fact]
    public void Follower_that_appends_other_entries_is_detected() =>
        AssertDetected(ModelCheckerDefects.AppendOtherEntries, "Log Matching", CreateOptions(SmallBounds));

    [Fact]
    public void Append_without_consistency_check_acknowledges_missing_entries() => AssertDetected(
        Defects.SkipConsistencyCheck, "Durable before sent",
        ConflictingLogs with { Bounds = SmallBounds with { Terms = 4, Timeouts = 1, Entries = 4 } });

    /// <summary>Figure 8 of the paper.</summary>
    [Fact]
    public void Commit_of_an_entry_of_an_older_term_is_detected() => AssertDetected(
        Defects.CommitEntriesOfAnyTerm, "Leader Completeness",
        ConflictingLogs with { Bounds = SmallBounds with { Terms = 5, Timeouts = 3, Entries = 3, InFlight = 2 } });

    [Fact]
    public void Read_without_contact_to_a_quorum_is_stale() =>
        AssertDetected(ModelCheckerDefects.ReadWithoutQuorum, "Linearizable reads", CreateOptions(SmallBounds with { Reads = 1 }));

    [Fact]
    public void Read_that_uses_an_earlier_read_request_is_stale() => AssertDetected(
        ModelCheckerDefects.AddReadToSentRequest, "Linearizable reads",
        CreateOptions(SmallBounds with { Terms = 1, Timeouts = 1, Reads = 2, Proposals = 1, InFlight = 2 }) with
        {
            Configuration = ClusterConfiguration.Of(1, 2),
        });

    [Fact]
    public void Membership_change_without_joint_configuration_is_detected() => AssertDetected(
        ModelCheckerDefects.SkipJointConfiguration, "Membership Safety",
        CreateOptions(SmallBounds with { MembershipChanges = 1, Timeouts = 1, Entries = 3 }) with
        {
            MembershipChanges = Seq1<MembershipChange>(new MembershipChange.Remove(new NodeId(3))),
        });

    /// <summary>S4 replaces all voters. Only S1 has the new configuration, so that the vote of S4 is enough to elect it.</summary>
    [Fact]
    public void Rollback_by_a_later_leader_loses_committed_entries()
    {
        var (s1, s2, s3, s4) = (new NodeId(1), new NodeId(2), new NodeId(3), new NodeId(4));
        var joint = Append(PersistentStates.Create(1, s1), new ClusterConfiguration.Joint(NodeSet.Of(s1, s2, s3), NodeSet.Of(s4), []));

        AssertDetected(
            ModelCheckerDefects.RollBackInLaterTerm, "Leader Completeness",
            CreateOptions(SmallBounds with { Terms = 3, Timeouts = 3, Entries = 3, InFlight = 2 }) with
            {
                NewMembers = NodeSet.Of(s4),
                InitialPersistentStates =
                    NodeMap.Of((s1, Append(joint, ClusterConfiguration.Of(4))), (s2, joint), (s3, joint), (s4, joint)),
            });

        static PersistentState Append(PersistentState state, ClusterConfiguration next) => state with
        {
            Log = state.Log.Append(Seq1(new LogEntry(new(state.CurrentTerm, state.Log.LastIndex.Next), new Payload.Configure(next)))),
        };
    }

    [Fact]
    public void Rollback_by_the_leader_of_the_change_is_safe_with_any_next_leader()
    {
        var committed = new System.Collections.Generic.HashSet<string>();
        var result = ModelChecker.Run(
            CreateOptions(SmallBounds with { MembershipChanges = 1, Heartbeats = 1, Entries = 4, InFlight = 2 }) with
            {
                Configuration = ClusterConfiguration.Of(1, 2),
                MembershipChanges = Seq1<MembershipChange>(new MembershipChange.Remove(new NodeId(2))),
                CommittedLogInvariant = entries =>
                {
                    if (entries.Last.Payload is Payload.Configure last) committed.Add($"{entries.Last.Position} {last.Configuration}");
                    return None;
                },
            });

        Assert.True(result.IsExhaustive, result.ToString());
        Assert.Contains("T1#3 voters S1 S2", committed);         // the search has reached the rollback,
        Assert.Contains("T2#4 voters S1", committed);            // and a leader that completes the change
    }

    [Fact]
    public void Cluster_without_vote_requests_does_not_recover() => AssertDetected(
        ModelCheckerDefects.SendNoVoteRequests, "Liveness", CreateOptions(SmallBounds) with { LivenessCheckInterval = 1 });

    [Fact]
    public void Cluster_that_does_not_replicate_commands_does_not_recover() => AssertDetected(
        ModelCheckerDefects.SendNoCommands, "Liveness", CreateOptions(SmallBounds) with { LivenessCheckInterval = 1 });

    [Fact]
    public void Committed_entries_are_known_after_all_nodes_compacted_their_logs() => AssertDetected(
        ModelCheckerDefects.VoteForOutdatedLogs, "Leader Completeness",
        CreateOptions(SmallBounds) with { Settings = FrequentSnapshots });

    [Fact]
    public void Committed_entries_are_known_after_an_initial_snapshot() => AssertDetected(
        ModelCheckerDefects.VoteForOutdatedLogs, "Leader Completeness",
        CreateOptions(SmallBounds with { Terms = 3, Entries = 3 }) with
        {
            InitialPersistentStates = NodeMap.Of(
                (new NodeId(1), CompactedState), (new NodeId(2), CompactedState), (new NodeId(3), CompactedState)),
        });

    [Fact]
    public void Snapshot_with_a_wrong_term_is_detected() => AssertDetected(
        ModelCheckerDefects.TakeSnapshotWithWrongTerm, "State Machine Safety",
        CreateOptions(SmallBounds) with { Settings = FrequentSnapshots });

    [Fact]
    public void Read_before_committed_entries_are_applied_is_stale() => AssertDetected(
        ModelCheckerDefects.ReadBeforeApply, "Linearizable reads",
        CreateOptions(SmallBounds with { Terms = 1, Timeouts = 1, Reads = 1, Heartbeats = 1 }));

    [Fact]
    public void Committed_entry_that_is_not_applied_is_detected() => AssertDetected(
        ModelCheckerDefects.NeverApplyOnFollower, "Committed and applied",
        CreateOptions(SmallBounds with { Terms = 1, Timeouts = 1, Heartbeats = 1 }));

    [Fact]
    public void Follower_that_deletes_committed_entries_is_detected() => AssertDetected(
        ModelCheckerDefects.TruncateOnEveryAppend, "State Machine Safety",
        CreateOptions(SmallBounds with { Terms = 1, Timeouts = 1, Proposals = 1, Heartbeats = 1, Duplicates = 1 }));

    [Fact]
    public void Leader_can_crash_after_it_sends_entries_and_before_it_writes_them()
    {
        var options = CreateOptions(SmallBounds with { Terms = 1, Timeouts = 1, Crashes = 1 }) with { DropIneffectiveReplies = false };
        var result = ModelChecker.Run(options with { Step = ModelCheckerDefects.HaltOnLostEntry });

        var counterexample = Assert.IsType<Counterexample>(result.Counterexample.Case);
        Assert.Contains("acknowledges a lost entry", counterexample.Detail, StringComparison.Ordinal);
        Assert.True(counterexample.Trace.Steps.Exists(step => step.CrashBeforeWrite.IsSome));
        Assert.Contains("crashes before its write completes", counterexample.Trace.ToTranscript(), StringComparison.Ordinal);
        Assert.Equal((counterexample.Property, counterexample.Detail), counterexample.Trace.Replay());
    }

    [Fact]
    public void Second_founder_is_detected() => AssertDetected(
        ModelCheckerDefects.FoundWithAnyId, "One cluster",
        CreateOptions(OneTerm with { Discoveries = 2 }) with
        {
            Configuration = ClusterConfiguration.Of(1, 2),
            StartsBlank = true,
        });

    [Fact]
    public void Cluster_that_only_its_founder_stores_is_never_founded() => AssertDetected(
        ModelCheckerDefects.IgnoreFirstConfiguration, "Liveness",
        CreateOptions(OneTerm with { Discoveries = 1 }) with { StartsBlank = true, LivenessCheckInterval = 1 });

    /// <summary>With symmetry, the wiped node that stands for all would not always be the one with the lowest id.</summary>
    [Fact]
    public void Wiped_node_that_ignores_the_cluster_founds_a_second_one() => AssertDetected(
        ModelCheckerDefects.IgnoreExistingCluster, "One cluster",
        CreateOptions(OneTerm with { Wipes = 1 }) with { UseSymmetryReduction = false });

    [Fact]
    public void Acknowledgement_of_a_wiped_node_that_counts_is_detected() =>
        AssertDetected(ModelCheckerDefects.CountAnyDisk, "One disk per voter", CreateOptions(OneTerm with { Wipes = 1 }));

    [Fact]
    public void Vote_of_a_wiped_node_is_detected() =>
        AssertDetected(ModelCheckerDefects.VoteWhileBlank, "One disk per voter", CreateOptions(OneTerm with { Wipes = 1 }));

    [Fact]
    public void Wiped_node_with_its_former_disk_id_elects_two_leaders() => AssertDetected(
        ModelCheckerDefects.TakeFormerDiskId, "Election Safety", CreateOptions(OneTerm with { Wipes = 1, Timeouts = 2 }));

    /// <summary>S1 and S2 have committed an entry that S3 lacks.</summary>
    [Fact]
    public void Wiped_node_with_its_former_disk_id_loses_committed_entries() => AssertDetected(
        ModelCheckerDefects.TakeFormerDiskId, "Leader Completeness",
        CreateOptions(OneTerm with { Wipes = 1, Terms = 2 }) with
        {
            InitialPersistentStates = NodeMap.Of(
                (new NodeId(1), CompactedState), (new NodeId(2), CompactedState), (new NodeId(3), PersistentStates.Create(1, None))),
        });

    [Fact]
    public void Removed_disk_can_return()
    {
        var options = CreateOptions(OneTerm with { Wipes = 1, Returns = 1 }) with { Step = ModelCheckerDefects.HaltWhenDiskReturns };

        var trace = Assert.Single(ModelChecker.Run(options).Counterexample).Trace;

        Assert.Collection(trace.Steps,
            step => Assert.IsType<TraceStep.Wipe>(step),
            step => Assert.IsType<TraceStep.DiskReturn>(step),
            step => Assert.IsType<TraceStep.MessageDelivery>(step));
        Assert.Contains("restarts with a disk that it had before", trace.ToTranscript(), StringComparison.Ordinal);
        Assert.True(ModelChecker.Run(options with { Bounds = options.Bounds with { Returns = 0 } }).IsExhaustive);
    }

    [Fact]
    public void Halted_node_is_detected() =>
        AssertDetected(ModelCheckerDefects.HaltInSecondTerm, "own invariant", CreateOptions(SmallBounds));

    [Fact]
    public void Violation_of_a_user_defined_invariant_is_detected()
    {
        var result = ModelChecker.Run(CreateOptions(SmallBounds with { Proposals = 1 }) with
        {
            CommittedLogInvariant = entries => entries.Count > 1 ? Some("two entries") : None,
        });

        var counterexample = Assert.IsType<Counterexample>(result.Counterexample.Case);
        Assert.Equal(("Committed log invariant", "two entries"), (counterexample.Property, counterexample.Detail));
    }

    /// <summary>
    /// The logs of Figure 8 (b): S1 was leader of term 2, S3 of term 3, and each has its own entry at index 2. An append carries one
    /// entry.
    /// </summary>
    private static CheckOptions ConflictingLogs => CreateOptions(SmallBounds) with
    {
        InitialPersistentStates = NodeMap.Of(
            (new NodeId(1), PersistentStates.Create(3, None, 1, 2)),
            (new NodeId(2), PersistentStates.Create(3, new NodeId(3), 1)),
            (new NodeId(3), PersistentStates.Create(3, new NodeId(3), 1, 3))),
        Settings = ProtocolOptions.Paper with { Limits = new() { MaxAppendBytes = 1, MaxInflightAppends = 1 } },
    };

    private static ProtocolOptions FrequentSnapshots =>
        ProtocolOptions.Paper with { Snapshots = new SnapshotPolicy { Entries = 1, TrailingEntries = 0 } };

    /// <summary>A log with one entry, which was replaced by a snapshot.</summary>
    private static PersistentState CompactedState
    {
        get
        {
            var (state, last) = (PersistentStates.Create(1, None, 1), new LogPosition(new Term(1), new LogIndex(1)));
            return state with { Log = state.Log.WithSnapshot(new Snapshot(last, ClusterConfiguration.Of(1, 2, 3), Size: 0), last) };
        }
    }

    private static CheckOptions CreateOptions(Bounds bounds) => new() { Bounds = bounds, ModelPreVoteMessages = false, Workers = 1 };

    private static void AssertDetected(Func<NodeState, Input, Transition> defect, string property, CheckOptions options)
    {
        var correct = ModelChecker.Run(options);
        Assert.True(correct.IsExhaustive, correct.ToString());

        var counterexample = Assert.IsType<Counterexample>(ModelChecker.Run(options with { Step = defect }).Counterexample.Case);
        Assert.EndsWith(property, counterexample.Property, StringComparison.Ordinal);

        var trace = counterexample.Trace;
        Assert.Equal((counterexample.Property, counterexample.Detail), trace.Replay());
        Assert.False(trace.Replay(Raft.Step).Exists(violation => violation.Property == counterexample.Property));
        var shallower = options with { Step = defect, Bounds = options.Bounds with { Depth = trace.Steps.Count - 1 } };
        Assert.True(ModelChecker.Run(shallower).Counterexample.IsNone);
        Assert.Contains($"{counterexample.Property} violated", trace.ToTranscript(), StringComparison.Ordinal);
        Assert.StartsWith("sequenceDiagram\n", trace.ToMermaid(), StringComparison.Ordinal);
    }
}
