using System.Numerics;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Computes the successor states that an action leads to, with their fingerprints, and checks them.</summary>
/// <remarks>Reuses its buffers for all states. Not thread-safe: each thread has its own instance.</remarks>
internal sealed class SuccessorStates(NodeRunner nodeRunner, CheckOptions options, StateEncoding encoding)
{
    private const int MaxInflightMessages = 64;
    private readonly NodeSymmetry symmetry = nodeRunner.Symmetry;
    private readonly PropertyCheck propertyCheck = new(nodeRunner, options, encoding);
    private readonly ulong[] predecessorSums = new ulong[nodeRunner.Symmetry.PaddedPermutationCount];
    private readonly ulong[] successorSums = new ulong[nodeRunner.Symmetry.PaddedPermutationCount];
    private readonly ulong[] subsetSums = new ulong[nodeRunner.Symmetry.PaddedPermutationCount];
    private readonly int[] successor = new int[encoding.RowLength];
    private readonly int[] inflightIds = new int[MaxInflightMessages];
    private readonly int[] predecessor = new int[encoding.RowLength];
    private NodeComponent[] nodes = [];
    private ISuccessorVisitor visitor = null!;
    private bool hasSentMessages;

    /// <summary>Returns the initial state of the cluster with its fingerprint, or a violation while the nodes start.</summary>
    public (int[] Row, ulong Fingerprint, PropertyViolation? Violation) CreateInitialState()
    {
        var row = new int[encoding.RowLength];
        var cluster = nodeRunner.InitialCluster;
        if (cluster.Violation.Case is PropertyViolation violation) return (row, 1, violation);

        for (var i = 0; i < encoding.NodeCount; i++)
        {
            var node = nodeRunner.GetComponent(cluster.Nodes[i].State, cluster.Nodes[i].Disks);
            row[i] = node.Id;
            if (node.Cluster != 0) row[encoding.ClusterOffset] = node.Cluster;
        }

        row[encoding.CommittedLogOffset] = nodeRunner.CommittedLogs.Empty.Id;
        ComputeFingerprintSums(row);
        return (row, symmetry.GetCanonicalFingerprint(predecessorSums, HashCounters(row)), null);
    }

    /// <summary>Sets the state to which the next actions are applied.</summary>
    /// <param name="row">The state.</param>
    /// <param name="components">The components of its nodes.</param>
    /// <param name="successorVisitor">Receives the successors and violations.</param>
    public void SetPredecessor(ReadOnlySpan<int> row, NodeComponent[] components, ISuccessorVisitor successorVisitor)
    {
        row.CopyTo(predecessor);
        (nodes, visitor) = (components, successorVisitor);
        ComputeFingerprintSums(row);
    }

    /// <summary>Visits all successors that an action leads to, unless it has no effect.</summary>
    /// <param name="action">The action.</param>
    /// <param name="consumedId">Id of the message that is no longer in flight after the action; -1 if there is none.</param>
    public void TryAction(ModelAction action, int consumedId)
    {
        var node = nodes[action.Node];
        var result = propertyCheck.GetActionResult(node, action.Kind, action.Argument);
        if (result.Violation is { } violation)
        {
            visitor.VisitViolation(action, violation);
            return;
        }

        var canCrash = CanCrash(predecessor);
        foreach (var outcome in result.Outcomes)
            if (outcome.CrashBeforeWrite >= 0 ? canCrash : HasEffect(node, outcome, action))
                ApplyOutcome(action with { CrashBeforeWrite = outcome.CrashBeforeWrite }, consumedId, outcome);
    }

    private static bool HasEffect(NodeComponent node, ActionOutcome outcome, ModelAction action) =>
        (outcome.NodeAfter.Id != node.Id || outcome.SentMessages.Length > 0 || outcome.CompletedReads.Length > 0)
        && !(action.Kind == ActionKind.ExpireDeadline && (DeadlineKind)action.Argument == DeadlineKind.QuorumContact
            && outcome.NodeAfter.IsLeader);

    private void ApplyOutcome(ModelAction action, int consumedId, ActionOutcome outcome)
    {
        predecessor.CopyTo(successor, 0);
        predecessorSums.CopyTo(successorSums, 0);
        var (faultCounters, requestCounters, identityCounters) = action.Cost;
        successor[encoding.FaultCountersOffset] += (int)faultCounters;
        successor[encoding.RequestCountersOffset] += (int)requestCounters;
        successor[encoding.IdentityCountersOffset] += (int)identityCounters;
        if (action.Kind == ActionKind.Read)
            successor[encoding.ReadsOffset] +=
                (nodeRunner.CommittedLogs[predecessor[encoding.CommittedLogOffset]].Entries.Count + 1) << (8 * action.Argument);
        successor[action.Node] = outcome.NodeAfter.Id;
        NodeSymmetry.SubtractFingerprints(successorSums, nodes[action.Node].Fingerprints);
        NodeSymmetry.AddFingerprints(successorSums, outcome.NodeAfter.Fingerprints);

        if (propertyCheck.CheckOutcome(nodes, action.Node, outcome, successor, successorSums) is { } violation)
            visitor.VisitViolation(action, violation);
        else if (outcome.NodeAfter.LogLength <= options.Bounds.Entries && outcome.NodeAfter.PersistedTerm <= options.Bounds.Terms)
            VisitMessageSubsets(action, outcome, CollectInflightMessages(consumedId, nodes[action.Node], outcome));
    }

    /// <summary>Fills <see cref="inflightIds"/> in ascending order, and returns the number of messages.</summary>
    private int CollectInflightMessages(int consumedId, NodeComponent node, ActionOutcome outcome)
    {
        var count = 0;
        hasSentMessages = false;
        for (var i = 0; i < predecessor[encoding.MessageCountOffset]; i++)
        {
            var id = predecessor[encoding.MessagesOffset + i];
            var message = nodeRunner.GetMessage(id);
            var isRemoved = id == consumedId
                || (outcome.NodeAfter != node && successor[message.ReceiverIndex] == outcome.NodeAfter.Id && IsIneffective(message));
            if (id == consumedId) consumedId = -1;                            // removes only one copy
            if (isRemoved) NodeSymmetry.SubtractFingerprints(successorSums, message.Fingerprints);
            else inflightIds[count++] = id;
        }

        foreach (var message in outcome.SentMessages)
        {
            if (IsIneffective(message)) continue;
            hasSentMessages = true;
            NodeSymmetry.AddFingerprints(successorSums, message.Fingerprints);
            var position = count++;
            for (; position > 0 && inflightIds[position - 1] > message.Id; position--) inflightIds[position] = inflightIds[position - 1];
            inflightIds[position] = message.Id;
        }

        return count;
    }

    private bool IsIneffective(MessageComponent message)
    {
        if (!options.DropIneffectiveReplies || !message.IsReply) return false;

        var hasFixedDisks = HasFixedDisk(message.SenderIndex) && HasFixedDisk(message.ReceiverIndex);
        var receiver = nodeRunner.GetNode(successor[message.ReceiverIndex]);
        return propertyCheck.IsIneffective(message, receiver, CanCrash(successor), hasFixedDisks);
    }

    /// <summary>Returns whether a node of the successor state has never had another disk, and cannot get one any more.</summary>
    private bool HasFixedDisk(int node) => (successor[encoding.IdentityCountersOffset] >> 8 & 0xFF) == options.Bounds.Wipes
        && nodeRunner.GetNode(successor[node]).Disks.Removed.IsEmpty;

    private bool CanCrash(int[] row) => (row[encoding.FaultCountersOffset] >> 16 & 0xFF) < options.Bounds.Crashes;

    /// <summary>
    /// Visits the successor. If there are more messages than <see cref="StateEncoding.MaxInflightMessages"/>, visits one successor for
    /// each subset of that size.
    /// </summary>
    private void VisitMessageSubsets(ModelAction action, ActionOutcome outcome, int count)
    {
        // The action has changed nothing: the result equals the loss of the message.
        if (outcome.NodeAfter == nodes[action.Node] && !hasSentMessages && outcome.CompletedReads.Length == 0) return;

        var (keptCount, counterHash) = (Math.Min(count, encoding.MaxInflightMessages), HashCounters(successor));
        successor[encoding.MessageCountOffset] = keptCount;
        System.Array.Clear(successor, encoding.MessagesOffset, encoding.MaxInflightMessages);
        if (keptCount == count)
        {
            inflightIds.AsSpan(0, count).CopyTo(successor.AsSpan(encoding.MessagesOffset));
            visitor.VisitSuccessor(
                successor, symmetry.GetCanonicalFingerprint(successorSums, counterHash), action, inflightIds.AsSpan(0, count));
            return;
        }

        for (var subset = (1L << keptCount) - 1; subset < 1L << count; subset = GetNextCombination(subset))
        {
            successorSums.CopyTo(subsetSums, 0);
            var offset = encoding.MessagesOffset;
            for (var i = 0; i < count; i++)
                if ((subset >> i & 1) != 0) successor[offset++] = inflightIds[i];
                else NodeSymmetry.SubtractFingerprints(subsetSums, nodeRunner.GetMessage(inflightIds[i]).Fingerprints);
            visitor.VisitSuccessor(
                successor, symmetry.GetCanonicalFingerprint(subsetSums, counterHash), action, inflightIds.AsSpan(0, count));
        }
    }

    /// <summary>Returns the next larger number with the same number of 1 bits (Gosper's hack).</summary>
    private static long GetNextCombination(long bits)
    {
        var lowestBit = bits & -bits;
        var carried = bits + lowestBit;
        return carried | ((bits ^ carried) >> (BitOperations.TrailingZeroCount(lowestBit) + 2));
    }

    private ulong HashCounters(ReadOnlySpan<int> row) => unchecked(
        FingerprintBuilder.Mix(((ulong)(uint)row[encoding.FaultCountersOffset] << 32 | (uint)row[encoding.RequestCountersOffset]) + 1)
        + FingerprintBuilder.Mix((ulong)(uint)row[encoding.ReadsOffset] + 0x5EAD)
        + FingerprintBuilder.Mix(~((ulong)(uint)row[encoding.ClusterOffset] << 32 | (uint)row[encoding.IdentityCountersOffset])));

    private void ComputeFingerprintSums(ReadOnlySpan<int> row)
    {
        System.Array.Clear(predecessorSums);
        for (var i = 0; i < encoding.NodeCount; i++)
            NodeSymmetry.AddFingerprints(predecessorSums, nodeRunner.GetNode(row[i]).Fingerprints);
        NodeSymmetry.AddFingerprints(predecessorSums, nodeRunner.CommittedLogs[row[encoding.CommittedLogOffset]].Fingerprints);
        for (var i = 0; i < row[encoding.MessageCountOffset]; i++)
            NodeSymmetry.AddFingerprints(predecessorSums, nodeRunner.GetMessage(row[encoding.MessagesOffset + i]).Fingerprints);
        propertyCheck.AddLeaderFingerprints(predecessorSums, row[encoding.LeadersOffset]);
    }
}
