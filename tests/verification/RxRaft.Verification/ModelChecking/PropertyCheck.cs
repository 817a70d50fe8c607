using System.Collections.Generic;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Checks the properties of the whole cluster after each action, and updates the history that they need.</summary>
/// <remarks>
/// The history is part of the state: the cluster, the elected leaders, the committed log and the pending reads. The class caches
/// the results of comparisons. It is not thread-safe: each thread has its own instance.
/// </remarks>
internal sealed class PropertyCheck(NodeRunner nodeRunner, CheckOptions options, StateEncoding encoding)
{
    private readonly Dictionary<ulong, ModelActionResult> actionResults = [];
    private readonly Dictionary<ulong, PropertyViolation?> logMatchingResults = [];
    private readonly Dictionary<(int, int), PropertyViolation?> leaderCompletenessResults = [];
    private readonly Dictionary<(int, int), (CommittedLog Log, PropertyViolation? Violation)> committedLogResults = [];
    private readonly Dictionary<ulong, bool> ineffectiveMessages = [];
    private readonly ulong[][] leaderFingerprints = CreateLeaderFingerprints(nodeRunner.Symmetry);

    /// <summary>Returns the result of an action at a node. This cache of the thread avoids access to the shared one.</summary>
    public ModelActionResult GetActionResult(NodeComponent node, ActionKind kind, int argument)
    {
        var key = ((ulong)node.Id << 36) | ((ulong)kind << 32) | (uint)argument;
        if (actionResults.TryGetValue(key, out var known)) return known;

        var result = nodeRunner.GetActionResult(node, kind, argument);
        actionResults.Add(key, result);
        return result;
    }

    /// <summary>Returns whether the receiver ignores the message now and later, see <see cref="IneffectiveMessages"/>.</summary>
    public bool IsIneffective(MessageComponent message, NodeComponent receiver, bool canCrash, bool hasFixedDisks)
    {
        var key = ((ulong)receiver.Id << 32) | ((ulong)message.Id << 2) | (canCrash ? 1u : 0u) | (hasFixedDisks ? 2u : 0u);
        if (!ineffectiveMessages.TryGetValue(key, out var result))
            ineffectiveMessages.Add(key, result = IneffectiveMessages.Contains(message.Message, receiver, canCrash, hasFixedDisks));
        return result;
    }

    /// <summary>Returns the first violated property, or null. Updates the history in the row and in the sums.</summary>
    /// <param name="before">The nodes before the action.</param>
    /// <param name="index">Index of the node that acted.</param>
    /// <param name="outcome">The outcome of the action.</param>
    /// <param name="row">The successor state. The node is already updated; the messages are not.</param>
    /// <param name="sums">Sums of the fingerprints of the successor state's components.</param>
    public PropertyViolation? CheckOutcome(NodeComponent[] before, int index, ActionOutcome outcome, int[] row, ulong[] sums)
    {
        if (CheckSingleCluster(outcome, row) is { } clusterViolation) return clusterViolation;
        if (outcome.ElectedTerm > 0 && CheckElectionSafety(outcome, index, row, sums) is { } electionViolation)
            return electionViolation;
        if (outcome.AdvancesCommitIndex && CheckCommittedEntries(outcome, row, sums) is { } commitViolation)
            return commitViolation;
        if (outcome.NodeAfter.LogId != before[index].LogId && CheckLogMatching(outcome.NodeAfter, index, row) is { } matchingViolation)
            return matchingViolation;
        if ((outcome.ElectedTerm > 0 || outcome.AdvancesCommitIndex)
            && CheckLeaderCompleteness(outcome, index, row) is { } completenessViolation)
            return completenessViolation;
        foreach (var (read, appliedThrough) in outcome.CompletedReads)
            if (CheckLinearizableRead(read, appliedThrough, row) is { } readViolation) return readViolation;
        if (outcome.AdvancesCommitIndex || outcome.NodeAfter.PersistedTerm > before[index].PersistedTerm) ForgetPastTerms(row, sums);
        return null;
    }

    /// <summary>Adds the fingerprints of all elected leaders to the sums.</summary>
    /// <param name="sums">Sums of fingerprints.</param>
    /// <param name="leaders">The leaders of all terms, see <see cref="StateEncoding.LeadersOffset"/>.</param>
    public void AddLeaderFingerprints(ulong[] sums, int leaders)
    {
        for (var term = 0; leaders >> (4 * term) != 0; term++)
            if ((leaders >> (4 * term) & 0xF) is > 0 and var leader)
                NodeSymmetry.AddFingerprints(sums, GetLeaderFingerprint(term, leader - 1));
    }

    /// <summary>Checks that the nodes found at most one cluster. All other properties rely on that.</summary>
    /// <remarks>
    /// A founder whose disk is wiped before the others have stored the first configuration cannot know of it, and founds another
    /// cluster. So where that is possible, a cluster counts only when it has elected a leader.
    /// </remarks>
    private PropertyViolation? CheckSingleCluster(ActionOutcome outcome, int[] row)
    {
        var (node, known) = (outcome.NodeAfter, row[encoding.ClusterOffset]);
        var needsLeader = options.StartsBlank && options.Bounds.Wipes > 0;
        if (node.Cluster == known || node.Cluster == 0 || (needsLeader && outcome.ElectedTerm == 0)) return null;

        row[encoding.ClusterOffset] = node.Cluster;
        return known == 0 ? null : new PropertyViolation("One cluster", needsLeader
            ? $"{node.State.Self} leads a second cluster"
            : $"{node.State.Self} has stored the configuration of a second cluster");
    }

    /// <summary>Checks Election Safety: at most one leader can be elected in a given term (§3.4).</summary>
    private PropertyViolation? CheckElectionSafety(ActionOutcome outcome, int index, int[] row, ulong[] sums)
    {
        if (outcome.ElectedTerm > options.Bounds.Terms) return null;            // the state is beyond the bounds, and not explored

        var shift = 4 * (outcome.ElectedTerm - 1);
        var other = (row[encoding.LeadersOffset] >> shift & 0xF) - 1;
        if (other >= 0)
            return new PropertyViolation("Election Safety",
                $"{nodeRunner.Symmetry.Nodes[other]} and {nodeRunner.Symmetry.Nodes[index]} were both elected in T{outcome.ElectedTerm}");

        row[encoding.LeadersOffset] |= (index + 1) << shift;
        NodeSymmetry.AddFingerprints(sums, GetLeaderFingerprint(outcome.ElectedTerm - 1, index));
        return null;
    }

    private PropertyViolation? CheckCommittedEntries(ActionOutcome outcome, int[] row, ulong[] sums)
    {
        var known = nodeRunner.CommittedLogs[row[encoding.CommittedLogOffset]];
        var key = (known.Id, outcome.NodeAfter.Id);

        // The result depends only on the node after the action, unless it has crashed or compacted entries.
        var isCacheable = outcome.CrashBeforeWrite < 0 && outcome.CompactedEntries.Length == 0;
        if (!isCacheable || !committedLogResults.TryGetValue(key, out var result))
        {
            result = ExtendCommittedLog(known, outcome);
            if (isCacheable) committedLogResults.Add(key, result);
        }

        ReplaceCommittedLog(known, result.Log, row, sums);
        return result.Violation;
    }

    private (CommittedLog Log, PropertyViolation? Violation) ExtendCommittedLog(CommittedLog known, ActionOutcome outcome)
    {
        var (log, violation) = nodeRunner.CommittedLogs.Extend(known, outcome.ReachedState, outcome.CompactedEntries);
        if (violation is not null || log == known) return (log, violation);

        var userViolation = options.CommittedLogInvariant(log.Entries.Map(committed => committed.Entry).Strict());
        return (log, userViolation.Case is string detail ? new PropertyViolation("Committed log invariant", detail) : null);
    }

    private void ReplaceCommittedLog(CommittedLog old, CommittedLog replacement, int[] row, ulong[] sums)
    {
        if (old == replacement) return;

        row[encoding.CommittedLogOffset] = replacement.Id;
        NodeSymmetry.SubtractFingerprints(sums, old.Fingerprints);
        NodeSymmetry.AddFingerprints(sums, replacement.Fingerprints);
    }

    private PropertyViolation? CheckLogMatching(NodeComponent after, int index, int[] row)
    {
        for (var i = 0; i < encoding.NodeCount; i++)
        {
            var other = nodeRunner.GetNode(row[i]);
            if (i == index || other.LogId == after.LogId) continue;

            var key = ((ulong)after.LogId << 32) | (uint)other.LogId;
            if (!logMatchingResults.TryGetValue(key, out var violation))
                logMatchingResults.Add(key, violation = CommittedLogProperties.CheckLogMatching(after.State, other.State));
            if (violation is not null) return violation;
        }

        return null;
    }

    private PropertyViolation? CheckLeaderCompleteness(ActionOutcome outcome, int index, int[] row)
    {
        var known = nodeRunner.CommittedLogs[row[encoding.CommittedLogOffset]];
        if (nodeRunner.CommittedLogs.CheckLeaderCompleteness(known, outcome.ReachedState) is { } ownViolation) return ownViolation;
        for (var i = 0; i < encoding.NodeCount && outcome.AdvancesCommitIndex; i++)
        {
            var other = nodeRunner.GetNode(row[i]);
            if (i == index || !other.IsLeader) continue;
            if (!leaderCompletenessResults.TryGetValue((known.Id, other.Id), out var violation))
                leaderCompletenessResults.Add(
                    (known.Id, other.Id), violation = nodeRunner.CommittedLogs.CheckLeaderCompleteness(known, other.State));
            if (violation is not null) return violation;
        }

        return null;
    }

    /// <summary>Checks that a read returns everything that was committed when it was requested (§6.4).</summary>
    private PropertyViolation? CheckLinearizableRead(int read, LogIndex appliedThrough, int[] row)
    {
        var committedCount = (row[encoding.ReadsOffset] >> (8 * read) & 0xFF) - 1;
        row[encoding.ReadsOffset] &= ~(0xFF << (8 * read));
        var required = nodeRunner.CommittedLogs.BaseIndex + Math.Max(0, committedCount);
        return committedCount < 0 || appliedThrough >= required ? null : new PropertyViolation("Linearizable reads",
            $"a read returned the state at {appliedThrough}, but {required} was committed when it was requested");
    }

    /// <summary>Removes the leaders and commit terms of terms in which no node can be elected any more.</summary>
    private void ForgetPastTerms(int[] row, ulong[] sums)
    {
        if (options.Bounds.Wipes > 0) return;                                   // another disk takes a node back to an earlier term

        var minimumTerm = int.MaxValue;
        for (var i = 0; i < encoding.NodeCount; i++) minimumTerm = Math.Min(minimumTerm, nodeRunner.GetNode(row[i]).PersistedTerm);
        for (var term = 0; term < minimumTerm - 1 && row[encoding.LeadersOffset] >> (4 * term) != 0; term++)
        {
            var leader = row[encoding.LeadersOffset] >> (4 * term) & 0xF;
            if (leader == 0) continue;
            row[encoding.LeadersOffset] &= ~(0xF << (4 * term));
            NodeSymmetry.SubtractFingerprints(sums, GetLeaderFingerprint(term, leader - 1));
        }

        var known = nodeRunner.CommittedLogs[row[encoding.CommittedLogOffset]];
        ReplaceCommittedLog(known, nodeRunner.CommittedLogs.ForgetCommitTerms(known, minimumTerm), row, sums);
    }

    private ulong[] GetLeaderFingerprint(int term, int leader) =>
        leaderFingerprints[term * nodeRunner.Symmetry.Nodes.Length + leader];

    private static ulong[][] CreateLeaderFingerprints(NodeSymmetry symmetry)
    {
        var count = symmetry.Nodes.Length;
        var fingerprints = new ulong[8 * count][];
        for (var i = 0; i < fingerprints.Length; i++)
        {
            var (term, leader) = ((ulong)(i / count), symmetry.Nodes[i % count]);
            fingerprints[i] = symmetry.ComputeFingerprints(
                fingerprint => fingerprint.AddWord(0x1EADUL).AddWord(term).AddNode(leader)).Fingerprints;
        }

        return fingerprints;
    }
}
