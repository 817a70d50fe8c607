using System.Linq;
using static RxRaft.Protocol.Reason;

namespace RxRaft.Tests;

/// <summary>The text of every reason.</summary>
public class ReasonTextTests
{
    private static readonly RaftMessage Vote = Messages.VoteGranted(3);

    public static TheoryData<object, string> Texts => new()
    {
        { new Started(S1, T(4), Some(S2), At(3, 7)), "S1 started in T4, voted for S2, last log entry T3#7" },
        { new Started(S1, T(0), None, LogPosition.Zero), "S1 started in T0, voted for none, last log entry T0#0" },
        { new SettingsWarning("careful"), "Warning: careful" },
        { new AlarmRaised(new(AlarmKind.IdentityRejected, "wrong disk")), "Alarm IdentityRejected: wrong disk" },
        { new AlarmCleared(AlarmKind.IdentityRejected), "Alarm IdentityRejected ended" },
        { new LeaderTimedOut(S2, Ms(212.34)), "No message from leader S2 for 212.34 ms" },
        { new LeaderTimedOut(None, Ms(1_000)), "No message from a leader for 1000.0 ms" },
        {
            new CampaignUndecided(T(4), Nodes(S1), Nodes()),
            "Campaign for T4 ended without a leader: granted by S1, rejected by none"
        },
        { new ClusterBootstrapped(new(0xab), ClusterOf(2)), "Cluster 00000000000000ab bootstrapped: voters S1 S2" },
        { new WaitingToJoin("no answer from S3"), "Waiting to join a cluster: no answer from S3" },
        {
            new NodeRejected(S2, SenderRejectionCause.Removed),
            "S2 rejected: it was removed from the cluster, and returns only if an operator adds it ('rxraft add')"
        },
        { new LibraryLevelRaised(2), "Library level raised to 2" },
        { new FeatureLevelRaised(StateMachineLevel.Main, 2), "Feature level raised to 2" },
        { new FeatureLevelRaised("locks", 2), "The state machine 'locks' is active at feature level 2" },
        { new AddressRecorded(S2, "kv-1.kv:7000"), "The address of S2 is now kv-1.kv:7000" },
        { new CommandFailed(new(7), "it threw"), "Command at #7 failed and changed nothing: it threw" },
        { new ResultDiffers("It differs"), "It differs. A changed result needs a new feature level, and must not depend on the process" },
        { new ResultsDropped(new(7), "NaN"), "Results in the snapshot at #7 were dropped, so a repeated request may get none: NaN" },
        {
            new TimeoutsChanged(new(Ms(2), Ms(3), Ms(1), 0.1), new(Ms(4), Ms(6), Ms(1), 0.1)),
            "Using the cluster's timeouts: election timeout 2.0 ms to 3.0 ms, heartbeat 1.0 ms, clock drift 0.1. This node's own "
            + "settings apply when all voters have them: election timeout 4.0 ms to 6.0 ms, heartbeat 1.0 ms, clock drift 0.1"
        },
        { new PreVoteStarted(S3, T(4)), "Pre-vote started by S3 for T4" },
        { new ElectionStarted(S3, T(4), Nodes(S3, S1)), "Election started by S3 for T4: pre-votes from S3 S1" },
        { new VoteRequestsResent(Nodes(S1, S5)), "Vote request sent again to S1 S5" },
        { new PreVoteCounted(S5, Granted: true), "Pre-vote from S5: granted" },
        { new PreVoteCounted(S5, Granted: false), "Pre-vote from S5: rejected" },
        { new VoteCounted(S5, Granted: true), "Vote from S5: granted" },
        { new VoteCounted(S5, Granted: false), "Vote from S5: rejected" },
        { new ElectionWon(S3, T(4), Nodes(S3, S1, S5), Ms(12)), "Election won by S3 in T4: votes from S3 S1 S5 after 12.0 ms" },
        { new LeaseGained(S3, T(4)), "Lease gained by S3 in T4: a quorum has answered" },
        { new LeaderRefusedConnection(S3), "The leader S3 has refused a connection" },
        { new OldLeaseAwaited(Ms(120), Ms(0)), "An old lease may still be valid: no lease for 120.0 ms, no commit for 0.0 ms" },
        {
            new SteppedDown(S3, T(4), new StepDownCause.NewerTerm(T(6), S1)),
            "S3 stepped down as leader of T4: S1 has the newer term T6"
        },
        { new TermAdopted(T(4), T(6), S1), "Term changed from T4 to T6, received from S1" },
        { new LeaderRecognised(S3, T(4)), "S3 recognised as leader of T4" },
        { new VoteGranted(S3, T(4)), "Vote for S3 in T4 granted" },
        { new VoteRejected(S3, T(4), new VoteRejectionCause.StaleTerm(T(5))), "Vote request of S3 in T4 rejected: the current term is T5" },
        { new PreVoteGranted(S3, T(4)), "Pre-vote for S3 in T4 granted" },
        {
            new PreVoteRejected(S3, T(4), new VoteRejectionCause.StaleTerm(T(5))),
            "Pre-vote request of S3 for T4 rejected: the current term is T5"
        },
        {
            new MessageIgnored(S2, Vote, IgnoreCause.EarlierTerm),
            "RequestVote reply of T3 from S2 ignored: it belongs to an earlier term"
        },
        {
            new StaleRequestRejected(S2, Messages.Heartbeat(3), T(4)),
            "AppendEntries of T3 from S2 rejected: the current term is T4"
        },
        {
            new AppendConflicted(S2, At(3, 7), At(2, 5)),
            "Append from S2 rejected: entry T3#7 is not in this log; the logs may match up to T2#5"
        },
        { new EntriesDeleted(Index(5), 1), "1 entry after #5 deleted because of a conflict with the leader's log" },
        { new EntriesAppended(S2, Index(8), 3), "3 entries from S2 appended, last index #8" },
        { new FollowerMatched(S2, Index(8)), "Log of S2 matches up to #8" },
        { new NextIndexDecreased(S2, Index(8), Index(3)), "Log of S2 differs: next index decreased from #8 to #3" },
        { new CommitAdvanced(Index(8)), "Committed up to #8" },
        {
            new EntriesRejected(S2, Backlog: 1_500),
            "Entries from S2 rejected: 1500 bytes of entries wait for the state machine"
        },
        { new FollowerExcluded(S2, Index(8)),
            "S2 excluded from replication: it has lost entries that it had acknowledged, up to #8; "
                + "remove it from the cluster and add it again" },
        { new FollowerExcluded(S2, LogIndex.Zero),
            "S2 excluded from replication: it is a voter, but its storage is empty; remove it from the cluster and add it again" },
        { new SnapshotNeeded(S2, At(3, 7)), "S2 needs the snapshot up to T3#7" },
        {
            new CatchUpAbandoned(S2, 9, IsOverBudget: true),
            "Snapshot and 9 bytes of log no longer kept for S2: raise Snapshots.MaxCatchUpBytes, or write less until it has caught up"
        },
        {
            new CatchUpAbandoned(S2, 9, IsOverBudget: false),
            "Snapshot and 9 bytes of log no longer kept for S2: it is down, or too slow for Snapshots.CatchUpGracePeriod"
        },
        { new SnapshotStarted(At(3, 7)), "Snapshot up to T3#7 started" },
        { new LogCompacted(At(3, 7), 1_500, 6), "Snapshot up to T3#7 taken, 1500 bytes; 6 entries dropped from the log" },
        { new SnapshotInstalled(S2, At(3, 7), 1_500), "Snapshot from S2 up to T3#7 installed, 1500 bytes" },
        { new SnapshotIgnored(S2, At(3, 7), Index(9)), "Snapshot from S2 up to T3#7 ignored: this node already has the state up to #9" },
        { new ProposalsRejected(1_500), "Proposals rejected because of a limit: 1500" },
        { new MembershipChangeStarted(ClusterOf(2)), "Membership change started: voters S1 S2" },
        { new MembershipChangeEnded(ClusterOf(2), Succeeded: true), "Membership change completed: voters S1 S2" },
        { new MembershipChangeEnded(ClusterOf(2), Succeeded: false), "Membership change failed: voters S1 S2" },
        { new MembershipChangeRolledBack(NodeSet.Of(S3)), "Membership change rolled back: S3 did not store it" },
        { new ConfigurationAppended(WithLearners(2, S3), Index(8)), "Configuration appended at #8: voters S1 S2, learners S3" },
        {
            new PreferredLeaderFound(S1, 1, S2, 5),
            "S1 transfers leadership to S2, because it has priority 1, and S2 has 5"
        },
        {
            new LeaderImpaired(S1, S2, "it is short of disk space"),
            "S1 transfers leadership to S2, because it is short of disk space"
        },
        { new ObserverFailed("Role", "failure"), "An observer of Role threw an exception and was unsubscribed: failure" },
        { new TransferStarted(S1, S2), "Leadership transfer from S1 to S2 started" },
        { new TransferTargetNotified(S1, S2), "Leadership transfer from S1 to S2: TimeoutNow sent" },
        { new TransferAborted(S1, S2), "Leadership transfer from S1 to S2 aborted: S2 did not become leader in time" },
        { new TransferAccepted(S1, T(5)), "Election started for T5: S1 transfers its leadership" },
        { new VoteRejectionCause.StaleTerm(T(5)), "the current term is T5" },
        { new VoteRejectionCause.AlreadyVoted(S2), "already voted for S2" },
        { new VoteRejectionCause.LogBehind(At(1, 7), At(2, 2)), "its last log entry is T1#7, this node's is T2#2" },
        { new VoteRejectionCause.LeaderAlive(S2, Ms(31.5)), "leader S2 is alive, last contact 31.5 ms ago" },
        { new VoteRejectionCause.JustStarted(Ms(31.5)), "this node started only 31.5 ms ago" },
        { new VoteRejectionCause.NeverJoined(), "this node has never joined a cluster" },
        { new VoteRejectionCause.LowerIdPreferred(S1), "S1 has an equal log and a lower id" },
        { new StepDownCause.NewerTerm(T(6), S1), "S1 has the newer term T6" },
        { new StepDownCause.QuorumLost(Ms(300)), "no quorum answered for 300.0 ms" },
        { new StepDownCause.Removed(), "it is no longer a voter" },
        { new StepDownCause.StorageStalled(Ms(3_000)), "its storage completed no write for 3000.0 ms" },
    };

    [Theory, MemberData(nameof(Texts))]
    public void Reason_has_this_text(object reason, string text) => Assert.Equal(text, reason.ToString());

    [Fact]
    public void Every_reason_has_a_text()
    {
        var covered = Texts.Select(row => row.Data.Item1.GetType()).ToArray();

        Assert.Empty(Samples.GetCases<Reason>().Except(covered));
        Assert.Empty(Samples.GetCases<VoteRejectionCause>().Except(covered));
        Assert.Empty(Samples.GetCases<StepDownCause>().Except(covered));
        Assert.True(covered.Distinct().Count() > 30, "reflection finds the cases");
    }

    [Fact]
    public void Every_ignore_cause_has_its_own_text()
    {
        var causes = Enum.GetValues<IgnoreCause>();

        var texts = causes.Select(cause => new MessageIgnored(S2, Vote, cause).ToString()).ToArray();

        Assert.Equal(texts.Length, texts.Distinct().Count());
        Assert.All(texts, text => Assert.StartsWith("RequestVote reply of T3 from S2 ignored: ", text));
    }

    [Fact]
    public void Every_message_and_every_role_has_a_name()
    {
        var kinds = Samples.Messages(term: 1).Select(message => message.GetType()).Distinct().ToArray();
        var names = Samples.Messages(term: 1).Select(message => message.Name).Distinct().ToArray();

        Assert.All(names, Assert.NotEmpty);
        Assert.Equal(kinds.Length, names.Length);
        Assert.Equal(["follower", "pre-candidate", "candidate", "leader"],
            new[] { Given.Follower(), Given.PreCandidate(), Given.Candidate(), Given.Leader() }
                .Select(node => node.Role.Name));
    }

    private static Seq<NodeId> Nodes(params NodeId[] nodes) => toSeq(nodes);
}
