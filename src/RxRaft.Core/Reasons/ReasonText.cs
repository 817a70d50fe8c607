namespace RxRaft.Protocol;

/// <summary>The English texts of <see cref="Reason"/> and its causes.</summary>
internal static class ReasonText
{
    public static string Format(Reason reason) => reason switch
    {
        Reason.Started r =>
            $"{r.Self} started in {r.CurrentTerm}, voted for {TextFormat.Node(r.VotedFor)}, last log entry {r.LastLog}",
        Reason.SettingsWarning r => $"Warning: {r.Warning}",
        Reason.AlarmRaised r => $"Alarm {r.Alarm.Kind}: {r.Alarm.Message}",
        Reason.AlarmCleared r => $"Alarm {r.Kind} ended",
        Reason.ClusterBootstrapped r => $"Cluster {r.Identity} bootstrapped: {r.Configuration}",
        Reason.WaitingToJoin r => $"Waiting to join a cluster: {r.Problem}",
        Reason.NodeRejected r => $"{r.Node} rejected: {Format(r.Cause)}",
        Reason.LibraryLevelRaised r => TextFormat.Invariant($"Library level raised to {r.Level}"),
        Reason.AddressRecorded r => $"The address of {r.Node} is now {r.Address}",
        Reason.FeatureLevelRaised { StateMachine: StateMachineLevel.Main } r => TextFormat.Invariant($"Feature level raised to {r.Level}"),
        Reason.FeatureLevelRaised r => TextFormat.Invariant($"The state machine '{r.StateMachine}' is active at feature level {r.Level}"),
        Reason.CommandFailed r => $"Command at {r.Index} failed and changed nothing: {r.Problem}",
        Reason.ResultDiffers r => $"{r.Problem}. A changed result needs a new feature level, and must not depend on the process",
        Reason.ResultsDropped r => $"Results in the snapshot at {r.Index} were dropped, so a repeated request may get none: {r.Problem}",
        Reason.TimeoutsChanged r => $"Using the cluster's timeouts: {r.Timeouts}"
            + (r.Timeouts == r.Configured ? "" : $". This node's own settings apply when all voters have them: {r.Configured}"),
        Reason.LeaderRefusedConnection r => $"The leader {r.Leader} has refused a connection",
        Reason.LeaderTimedOut r =>
            $"No message from {FormatLeader(r.Leader)} for {TextFormat.Milliseconds(r.TimeSinceContact)}",
        Reason.CampaignUndecided r => $"Campaign for {r.Term} ended without a leader: "
            + $"granted by {TextFormat.Nodes(r.GrantedBy)}, rejected by {TextFormat.Nodes(r.RejectedBy)}",
        Reason.PreVoteStarted r => $"Pre-vote started by {r.Candidate} for {r.NextTerm}",
        Reason.ElectionStarted r =>
            $"Election started by {r.Candidate} for {r.Term}: pre-votes from {TextFormat.Nodes(r.PreVotes)}",
        Reason.VoteRequestsResent r => $"Vote request sent again to {TextFormat.Nodes(r.Unanswered)}",
        Reason.PreVoteCounted r => $"Pre-vote from {r.Voter}: {FormatVote(r.Granted)}",
        Reason.VoteCounted r => $"Vote from {r.Voter}: {FormatVote(r.Granted)}",
        Reason.ElectionWon r => $"Election won by {r.Winner} in {r.Term}: "
            + $"votes from {TextFormat.Nodes(r.Votes)} after {TextFormat.Milliseconds(r.Duration)}",
        Reason.OldLeaseAwaited r => $"An old lease may still be valid: no lease for {TextFormat.Milliseconds(r.LeaseDelay)}, "
            + $"no commit for {TextFormat.Milliseconds(r.CommitDelay)}",
        Reason.LeaseGained r => $"Lease gained by {r.Leader} in {r.Term}: a quorum has answered",
        Reason.SteppedDown r => $"{r.Leader} stepped down as leader of {r.Term}: {r.Cause}",
        Reason.TermAdopted r => $"Term changed from {r.Old} to {r.New}, received from {r.From}",
        Reason.LeaderRecognised r => $"{r.Leader} recognised as leader of {r.Term}",
        Reason.VoteGranted r => $"Vote for {r.Candidate} in {r.Term} granted",
        Reason.VoteRejected r => $"Vote request of {r.Candidate} in {r.Term} rejected: {r.Cause}",
        Reason.PreVoteGranted r => $"Pre-vote for {r.Candidate} in {r.NextTerm} granted",
        Reason.PreVoteRejected r => $"Pre-vote request of {r.Candidate} for {r.NextTerm} rejected: {r.Cause}",
        Reason.MessageIgnored r => $"{r.Message.Name} of {r.Message.Term} from {r.From} ignored: {Format(r.Cause)}",
        Reason.StaleRequestRejected r =>
            $"{r.Message.Name} of {r.Message.Term} from {r.From} rejected: the current term is {r.CurrentTerm}",
        Reason.AppendConflicted r =>
            $"Append from {r.Leader} rejected: entry {r.PrevLog} is not in this log; the logs may match up to {r.Hint}",
        Reason.EntriesDeleted r =>
            $"{TextFormat.EntryCount(r.Count)} after {r.LastKeptIndex} deleted because of a conflict with the leader's log",
        Reason.EntriesAppended r => $"{TextFormat.EntryCount(r.Count)} from {r.Leader} appended, last index {r.LastIndex}",
        Reason.FollowerMatched r => $"Log of {r.Follower} matches up to {r.MatchIndex}",
        Reason.NextIndexDecreased r => $"Log of {r.Follower} differs: next index decreased from {r.From} to {r.To}",
        Reason.CommitAdvanced r => $"Committed up to {r.CommitIndex}",
        Reason.EntriesRejected { AwaitsSnapshot: true } r => $"Entries from {r.Leader} rejected: the log is full until a snapshot ends",
        Reason.EntriesRejected r => TextFormat.Invariant(
            $"Entries from {r.Leader} rejected: {r.Backlog} bytes of entries wait for the state machine"),
        Reason.FollowerExcluded r => FormatFollowerExcluded(r),
        Reason.SnapshotNeeded r => $"{r.Follower} needs the snapshot up to {r.LastIncluded}",
        Reason.CatchUpAbandoned r => TextFormat.Invariant($"Snapshot and {r.NeededBytes} bytes of log no longer kept for {r.Follower}: ")
            + (r.IsOverBudget
                ? "raise Snapshots.MaxCatchUpBytes, or write less until it has caught up"
                : "it is down, or too slow for Snapshots.CatchUpGracePeriod"),
        Reason.SnapshotStarted r => $"Snapshot up to {r.LastIncluded} started",
        Reason.LogCompacted r => TextFormat.Invariant(
            $"Snapshot up to {r.LastIncluded} taken, {r.Size} bytes; {TextFormat.EntryCount(r.DroppedEntries)} dropped from the log"),
        Reason.SnapshotInstalled r => TextFormat.Invariant(
            $"Snapshot from {r.Leader} up to {r.LastIncluded} installed, {r.Size} bytes"),
        Reason.SnapshotIgnored r =>
            $"Snapshot from {r.From} up to {r.LastIncluded} ignored: this node already has the state up to {r.KnownIndex}",
        Reason.ProposalsRejected r => TextFormat.Invariant($"Proposals rejected because of a limit: {r.Count}"),
        Reason.MembershipChangeStarted r => $"Membership change started: {r.TargetConfiguration}",
        Reason.MembershipChangeEnded r => $"Membership change {(r.Succeeded ? "completed" : "failed")}: {r.TargetConfiguration}",
        Reason.MembershipChangeRolledBack r => $"Membership change rolled back: {TextFormat.Nodes(r.Missing)} did not store it",
        Reason.ConfigurationAppended r => $"Configuration appended at {r.Index}: {r.Configuration}",
        Reason.LeaderImpaired r => $"{r.Leader} transfers leadership to {r.Target}, because {r.Problem}",
        Reason.PreferredLeaderFound r => TextFormat.Invariant(
            $"{r.Leader} transfers leadership to {r.Target}, because it has priority {r.Priority}, and {r.Target} has {r.TargetPriority}"),
        Reason.ObserverFailed r => $"An observer of {r.Observable} threw an exception and was unsubscribed: {r.Exception}",
        Reason.TransferStarted r => $"Leadership transfer from {r.Leader} to {r.Target} started",
        Reason.TransferTargetNotified r => $"Leadership transfer from {r.Leader} to {r.Target}: TimeoutNow sent",
        Reason.TransferAborted r =>
            $"Leadership transfer from {r.Leader} to {r.Target} aborted: {r.Target} did not become leader in time",
        Reason.TransferAccepted r => $"Election started for {r.Term}: {r.Leader} transfers its leadership",
    };

    public static string Format(VoteRejectionCause rejection) => rejection switch
    {
        VoteRejectionCause.StaleTerm r => $"the current term is {r.CurrentTerm}",
        VoteRejectionCause.AlreadyVoted r => $"already voted for {r.Candidate}",
        VoteRejectionCause.LogBehind r => $"its last log entry is {r.CandidateLog}, this node's is {r.OwnLog}",
        VoteRejectionCause.LeaderAlive r =>
            $"{FormatLeader(r.Leader)} is alive, last contact {TextFormat.Milliseconds(r.TimeSinceContact)} ago",
        VoteRejectionCause.JustStarted r => $"this node started only {TextFormat.Milliseconds(r.TimeSinceStart)} ago",
        VoteRejectionCause.LowerIdPreferred c => $"{c.Preferred} has an equal log and a lower id",
        VoteRejectionCause.NeverJoined => "this node has never joined a cluster",
    };

    public static string Format(StepDownCause cause) => cause switch
    {
        StepDownCause.NewerTerm c => $"{c.From} has the newer term {c.Term}",
        StepDownCause.QuorumLost c => $"no quorum answered for {TextFormat.Milliseconds(c.Duration)}",
        StepDownCause.Removed => "it is no longer a voter",
        StepDownCause.StorageStalled c => $"its storage completed no write for {TextFormat.Milliseconds(c.Duration)}",
    };

    public static string Format(SenderRejectionCause cause) => cause switch
    {
        SenderRejectionCause.OtherCluster =>
            "their storages belong to different clusters, which 'rxraft status' shows if it has the addresses of both; stop the nodes of "
            + "the cluster that you do not want to keep. After 'rxraft recover' or 'rxraft restore' at one node, all other nodes must "
            + "start with empty directories, if that node's cluster is the one to keep",
        SenderRejectionCause.OtherDisk =>
            "its storage was wiped or restored, or a second node has its id; make sure that only one runs, then remove it and add it again "
            + "('rxraft replace')",
        SenderRejectionCause.EarlierStart or SenderRejectionCause.LostEntries =>
            "its storage is a copy or was restored from a backup, and may lack acknowledged entries; remove it and add it again "
            + "with an empty directory ('rxraft replace')",
        SenderRejectionCause.Removed => "it was removed from the cluster, and returns only if an operator adds it ('rxraft add')",
        SenderRejectionCause.AddressInUse =>
            "it announces the address of another member: correct its id or its own entry in Peers, or remove that member",
        SenderRejectionCause.OldVersion =>
            "it is below the cluster's library level; update its version of RxRaft",
        SenderRejectionCause.Anonymous => "its messages do not say who sent them; let the transport deliver RaftMessage.Sender",
    };

    private static string Format(IgnoreCause cause) => cause switch
    {
        IgnoreCause.EarlierTerm => "it belongs to an earlier term",
        IgnoreCause.EarlierRound => "it belongs to an earlier round",
        IgnoreCause.UnexpectedReply => "no request is waiting for it",
        IgnoreCause.AlreadyCounted => "the vote is already counted",
        IgnoreCause.NotAMember => "the sender is not a member of the cluster, or not a voter",
        IgnoreCause.SenderExcluded => "the sender has lost entries that it had acknowledged",
        IgnoreCause.ShuttingDown => "this node is shutting down",
    };

    private static string FormatVote(bool isGranted) => isGranted ? "granted" : "rejected";

    private static string FormatLeader(Option<NodeId> leader) => leader.Match(node => $"leader {node}", () => "a leader");

    private static string FormatFollowerExcluded(Reason.FollowerExcluded reason)
    {
        var cause = reason.AcknowledgedIndex == LogIndex.Zero
            ? "it is a voter, but its storage is empty"
            : $"it has lost entries that it had acknowledged, up to {reason.AcknowledgedIndex}";
        return $"{reason.Follower} excluded from replication: {cause}; remove it from the cluster and add it again";
    }
}
