namespace RxRaft.Verification.ModelChecking;

/// <summary>Checks the properties that concern one step or one write of a single node.</summary>
/// <remarks>
/// "One vote per term" holds across crashes without a history of votes, because of two checks: a node sends only votes that it
/// has persisted (<see cref="DurabilityCheck"/>), and the persisted vote does not change within its term.
/// </remarks>
internal static class NodeProperties
{
    /// <summary>Checks the change of a node's state in one step.</summary>
    public static Option<PropertyViolation> CheckStep(NodeState before, NodeState after)
    {
        var (node, term) = (after.Self, after.CurrentTerm);
        if (term < before.CurrentTerm)
            return new PropertyViolation("Terms never decrease", $"{node} went from {before.CurrentTerm} back to {term}");
        if (after.CommitIndex < before.CommitIndex)
            return new PropertyViolation("State Machine Safety",
                $"{node} decreased its commit index from {before.CommitIndex} to {after.CommitIndex}");
        if (term == before.CurrentTerm && before.VotedFor.IsSome && !after.VotedFor.IsSameAs(before.VotedFor))
            return new PropertyViolation("One vote per term",
                $"{node} changed its vote in {term} from {TextFormat.Node(before.VotedFor)} to {TextFormat.Node(after.VotedFor)}");
        return ReferenceEquals(before.Log, after.Log) ? None : CheckLogChange(before, after);
    }

    /// <summary>Checks the change of a node's persistent state in one write.</summary>
    public static Option<PropertyViolation> CheckWrite(NodeId node, PersistentState before, PersistentState after)
    {
        if (after.CurrentTerm < before.CurrentTerm)
            return new PropertyViolation("Terms never decrease",
                $"{node}'s persisted term went from {before.CurrentTerm} back to {after.CurrentTerm}");
        var isVoteValid = after.CurrentTerm > before.CurrentTerm || before.VotedFor.IsNone
                    || after.VotedFor.IsSameAs(before.VotedFor);
        return isVoteValid
            ? None
            : new PropertyViolation("One vote per term", $"{node}'s persisted vote in {after.CurrentTerm} changed from "
                + $"{TextFormat.Node(before.VotedFor)} to {TextFormat.Node(after.VotedFor)}");
    }

    /// <summary>Checks that no vote and no acknowledgement counts if it comes from another disk than that of the voter (§3.8).</summary>
    public static Option<PropertyViolation> CheckCountedDisks(NodeState before, Input input, NodeState after)
    {
        if (after.CurrentTerm > before.CurrentTerm && after.VotedFor.Is(after.Self)
            && HasOtherDisk(before, after.Self, before.Identity.Info))
            return new PropertyViolation("One disk per voter", $"{after.Self} campaigns with another disk than that of the voter");

        return input is Input.Receive(var from, { Sender: { } sender }) && HasOtherDisk(before, from, sender) && Counts(before, after, from)
            ? new PropertyViolation("One disk per voter", $"{after.Self} counts a reply of {from}, which has another disk than the voter")
            : None;
    }

    /// <summary>Checks that a node without a configuration grants no vote: it may have lost its earlier votes and entries (§3.8).</summary>
    public static Option<PropertyViolation> CheckMessage(NodeState sender, RaftMessage message) =>
        sender.Configuration.IsEmpty && message is RaftMessage.RequestVoteReply { VoteGranted: true }
            ? new PropertyViolation("One disk per voter", $"{sender.Self} votes in {message.Term} although it has never joined a cluster")
            : None;

    private static bool HasOtherDisk(NodeState observer, NodeId node, NodeInfo info) =>
        observer.Configuration.Metadata.Disks.Find(node).Exists(disk => disk != info.Disk);

    private static bool Counts(NodeState before, NodeState after, NodeId voter) => (before.Role, after.Role) switch
    {
        (Role.PreCandidate, Role.Candidate) or (Role.Candidate, Role.Leader) => true,
        (Role.PreCandidate old, Role.PreCandidate now) => now.Votes.Count > old.Votes.Count,
        (Role.Candidate old, Role.Candidate now) => now.Votes.Count > old.Votes.Count,
        (Role.Leader old, Role.Leader now) => GetAnsweredRound(now, voter) > GetAnsweredRound(old, voter),
        _ => false,
    };

    private static Round GetAnsweredRound(Role.Leader leader, NodeId follower) =>
        leader.Followers.Find(follower).Match(progress => progress.LastAnsweredRound, () => Round.Zero);

    private static Option<PropertyViolation> CheckLogChange(NodeState before, NodeState after)
    {
        var wasLeader = before.Role is Role.Leader && after.CurrentTerm == before.CurrentTerm;
        var lastKept = after.Log.FindLastCommonIndex(before.Log);
        if (lastKept < before.CommitIndex)
            return new PropertyViolation("State Machine Safety",
                $"{after.Self} deleted entries after {lastKept}, but {before.CommitIndex} was committed");
        if (wasLeader && lastKept < before.Log.LastIndex)
            return new PropertyViolation("Leader Append-Only",
                $"{after.Self} deleted entries after {lastKept} while it led {before.CurrentTerm}");
        return wasLeader && after.Log.ConfigurationIndex > before.Log.LastIndex ? CheckConfigurationChange(before, after) : None;
    }

    /// <summary>
    /// Checks that a leader replaces a configuration only after it is committed, and that the quorums of the old and the new
    /// configuration overlap (§4.3).
    /// </summary>
    private static Option<PropertyViolation> CheckConfigurationChange(NodeState before, NodeState after)
    {
        if (IsRollbackOfOwnChange(before, after)) return None;
        if (before.Log.ConfigurationIndex > after.CommitIndex)
            return new PropertyViolation("Membership Safety",
                $"{after.Self} changed to {after.Configuration} before {before.Configuration} was committed");
        return QuorumsOverlap(before.Configuration, after.Configuration)
            ? None
            : new PropertyViolation("Membership Safety",
                $"{after.Self} changed from {before.Configuration} to {after.Configuration}, but their quorums need not overlap");
    }

    /// <summary>The one exception: the leader returns from an uncommitted joint configuration of its own term.</summary>
    private static bool IsRollbackOfOwnChange(NodeState before, NodeState after) =>
        (before.Configuration, after.Configuration) is (ClusterConfiguration.Joint joint, ClusterConfiguration.Simple simple)
        && simple.Voters.Equals(joint.OldVoters)
        && before.Log.ConfigurationIndex > before.CommitIndex
        && before.Log[before.Log.ConfigurationIndex].Term == before.CurrentTerm;

    private static bool QuorumsOverlap(ClusterConfiguration old, ClusterConfiguration next) => (old, next) switch
    {
        (ClusterConfiguration.Simple(var a, _), ClusterConfiguration.Simple(var b, _)) => a.Equals(b) || DifferByAtMostOneVoter(a, b),
        (ClusterConfiguration.Simple(var a, _), ClusterConfiguration.Joint(var b, _, _)) => a.Equals(b),
        (ClusterConfiguration.Joint(_, var a, _), ClusterConfiguration.Simple(var b, _)) => a.Equals(b),
        _ => false,
    };

    /// <summary>Returns whether at most one voter was added or removed (§4.1).</summary>
    private static bool DifferByAtMostOneVoter(Set<Ascending<NodeId>, NodeId> a, Set<Ascending<NodeId>, NodeId> b) =>
        a.Except(b).Count + b.Except(a).Count <= 1;
}
