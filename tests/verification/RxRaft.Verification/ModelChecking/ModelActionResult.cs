namespace RxRaft.Verification.ModelChecking;

/// <summary>Result of an action at a node. It does not depend on the other nodes, so it is computed once and then cached.</summary>
/// <param name="Outcomes">The outcome without a crash, followed by one outcome for each possible crash during the action.</param>
/// <param name="Violation">The property that the node violates, if any. There are no outcomes then.</param>
internal sealed record ModelActionResult(ActionOutcome[] Outcomes, PropertyViolation? Violation);

/// <summary>One outcome of an action at a node.</summary>
/// <param name="CrashBeforeWrite">Number of the write, from 0, before which the node crashes; -1 if it does not crash.</param>
/// <param name="NodeAfter">The node after the action; after a crash, the restarted node.</param>
/// <param name="ReachedState">The state that the node reached; after a crash, its last state before the crash.</param>
/// <param name="SentMessages">The messages that the node sent; after a crash, also those of its restart.</param>
/// <param name="CompletedReads">
/// The reads that the node served: the number of each, and the index through which the state machine had applied entries.
/// </param>
/// <param name="AdvancesCommitIndex">Whether the node's commit index increased.</param>
/// <param name="CompactedEntries">Newly committed entries that the node has already replaced by a snapshot.</param>
/// <param name="ElectedTerm">The term in which the node was elected; 0 if it was not.</param>
internal sealed record ActionOutcome(
    int CrashBeforeWrite, NodeComponent NodeAfter, NodeState ReachedState, MessageComponent[] SentMessages,
    (int Read, LogIndex AppliedThrough)[] CompletedReads, bool AdvancesCommitIndex, LogEntry[] CompactedEntries, int ElectedTerm);
