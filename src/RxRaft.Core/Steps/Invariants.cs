namespace RxRaft.Protocol;

/// <summary>
/// The safety properties of Figure 3.2, and the rules they depend on, as far as one node can check them after each step.
/// </summary>
/// <remarks>The simulated cluster checks the properties that involve several nodes.</remarks>
internal static class Invariants
{
    /// <summary>Checks one step.</summary>
    /// <exception cref="InvariantViolationException">The step violates a rule, which the exception names.</exception>
    public static void Check(NodeState before, Input input, NodeState after)
    {
        CheckTerms(before, after);
        CheckRoles(before, after);
        if (!ReferenceEquals(before.Log, after.Log)) CheckLogs(before, after);
        Require(after.CommitIndex >= before.CommitIndex, "the commit index never decreases");
        Require(after.CommitIndex <= after.Log.LastIndex, "the commit index is not after the last log entry");
        Require(input is not Input.Tick || after.NextDeadline > after.Now, "after a tick, no deadline is in the past");
    }

    private static void CheckTerms(NodeState before, NodeState after)
    {
        var sameTerm = after.CurrentTerm == before.CurrentTerm;

        Require(after.CurrentTerm >= before.CurrentTerm, "the current term never decreases (§3.3)");
        Require(!sameTerm || before.VotedFor.IsNone || after.VotedFor.IsSameAs(before.VotedFor),
            "a node votes for at most one candidate per term (§3.4)");
        Require(!sameTerm || before.LeaderId.IsNone || after.LeaderId.IsNone || after.LeaderId.IsSameAs(before.LeaderId),
            "Election Safety: at most one leader in a term");
        Require(after.LastLog.Term <= after.CurrentTerm, "no log entry is from a term after the current one");
    }

    private static void CheckRoles(NodeState before, NodeState after)
    {
        var isCandidateOrLeader = after.Role is Role.Candidate or Role.Leader;

        Require(!isCandidateOrLeader || after.VotedFor.Is(after.Self),
            "a candidate or leader has voted for itself (§3.4)");
        Require(after.Role is not Role.Candidate || after.CanCampaign, "a candidate is, or was, a voter");
        Require(after.Role is not Role.Leader || before.Role is Role.Candidate or Role.Leader,
            "only a candidate becomes leader (Figure 3.3)");
        Require(after.Role is not Role.Leader || after.CurrentTerm == before.CurrentTerm,
            "a leader leads only in the term of its election");
    }

    private static void CheckLogs(NodeState before, NodeState after)
    {
        var lastCommonIndex = after.Log.FindLastCommonIndex(before.Log);
        var wasLeaderInSameTerm = before.Role is Role.Leader && after.CurrentTerm == before.CurrentTerm;

        Require(lastCommonIndex >= before.CommitIndex, "no committed entry is deleted");
        Require(!wasLeaderInSameTerm || lastCommonIndex == before.Log.LastIndex,
            "Leader Append-Only: a leader never overwrites or deletes entries in its log");
    }
}
