namespace RxRaft.Verification.ModelChecking;

/// <summary>Enumerates the actions that are enabled in a state of the cluster, and visits the successor states.</summary>
/// <remarks>
/// <para>
/// Skips actions without effect, and actions whose effect equals that of a lost message. A lost message is one that stays in
/// flight. A crashed node is one that takes no steps. A crash during a step that has neither sent nor written anything is a
/// crash before that step.
/// </para>
/// <para>Not thread-safe: each thread has its own instance.</para>
/// </remarks>
internal sealed class EnabledActions(NodeRunner nodeRunner, CheckOptions options, StateEncoding encoding)
{
    private readonly Bounds bounds = options.Bounds;
    private readonly SuccessorStates successors = new(nodeRunner, options, encoding);
    private readonly NodeComponent[] nodes = new NodeComponent[encoding.NodeCount];

    /// <summary>Returns the initial state of the cluster with its fingerprint, or a violation while the nodes start.</summary>
    public (int[] Row, ulong Fingerprint, PropertyViolation? Violation) CreateInitialState() => successors.CreateInitialState();

    /// <summary>Visits all successors of a state, always in the same order.</summary>
    public void VisitSuccessors(ReadOnlySpan<int> row, ISuccessorVisitor visitor)
    {
        for (var i = 0; i < nodes.Length; i++) nodes[i] = nodeRunner.GetNode(row[i]);
        successors.SetPredecessor(row, nodes, visitor);

        var (faultCounters, requestCounters) = ((uint)row[encoding.FaultCountersOffset], (uint)row[encoding.RequestCountersOffset]);
        var identityCounters = (uint)row[encoding.IdentityCountersOffset];
        var canDuplicate = faultCounters >> 24 < bounds.Duplicates;
        for (var i = 0; i < row[encoding.MessageCountOffset]; i++)
            if (i == 0 || row[encoding.MessagesOffset + i] != row[encoding.MessagesOffset + i - 1])
                TryDeliver(row[encoding.MessagesOffset + i], canDuplicate);

        for (var i = 0; i < nodes.Length; i++)
        {
            TryExpireDeadlines(i, faultCounters, identityCounters);
            if (!options.ModelPreVoteMessages && (faultCounters & 0xFF) < bounds.Timeouts && !nodes[i].IsLeader) TryRejectPreVote(i);
            if (options.ModelRefusedConnections && (faultCounters & 0xFF) < bounds.Timeouts) TryRefuseConnection(i);
            TryClientRequests(i, requestCounters);
            if ((faultCounters >> 16 & 0xFF) < bounds.Crashes)
                successors.TryAction(new ModelAction(i, ActionKind.Crash, 0, false, -1), -1);
            TryChangeDisk(i, identityCounters);
        }
    }

    private void TryChangeDisk(int node, uint identityCounters)
    {
        if ((identityCounters >> 8 & 0xFF) < bounds.Wipes) successors.TryAction(new ModelAction(node, ActionKind.Wipe, 0, false, -1), -1);
        if ((identityCounters >> 16 & 0xFF) >= bounds.Returns) return;

        for (var disk = 0; disk < nodes[node].Disks.Removed.Count; disk++)
            successors.TryAction(new ModelAction(node, ActionKind.ReturnDisk, disk, false, -1), -1);
    }

    private void TryDeliver(int messageId, bool canDuplicate)
    {
        var message = nodeRunner.GetMessage(messageId);
        var node = nodes[message.ReceiverIndex];
        TryDeliver(message, ActionKind.Deliver, canDuplicate);
        if (message.DependsOnElectionTimeout && !node.IsLeader)
            TryDeliver(message, ActionKind.DeliverAfterMinElectionTimeout, canDuplicate);
        if (message.IsFromLeader && node.HasExpirableRequests)
            TryDeliver(message, ActionKind.DeliverAfterForwardingTimeout, canDuplicate);
    }

    private void TryDeliver(MessageComponent message, ActionKind kind, bool canDuplicate)
    {
        successors.TryAction(new ModelAction(message.ReceiverIndex, kind, message.Id, IsDuplicated: false, -1), message.Id);
        if (canDuplicate) successors.TryAction(new ModelAction(message.ReceiverIndex, kind, message.Id, IsDuplicated: true, -1), -1);
    }

    private void TryExpireDeadlines(int node, uint faultCounters, uint identityCounters)
    {
        foreach (var deadline in nodes[node].Deadlines)
        {
            var isWithinBounds = deadline switch
            {
                DeadlineKind.Election => (faultCounters & 0xFF) < bounds.Timeouts && nodes[node].PersistedTerm < bounds.Terms,
                DeadlineKind.Heartbeat or DeadlineKind.HeartbeatAndRequestTimeout => (faultCounters >> 8 & 0xFF) < bounds.Heartbeats,
                DeadlineKind.VoteRequestRetry => faultCounters >> 24 < bounds.Duplicates,
                DeadlineKind.QuorumContact => (faultCounters & 0xFF) < bounds.Timeouts,
                DeadlineKind.OldLease => true,
                DeadlineKind.Discovery => (identityCounters & 0xFF) < bounds.Discoveries,
            };
            if (isWithinBounds) successors.TryAction(new ModelAction(node, ActionKind.ExpireDeadline, (int)deadline, false, -1), -1);
        }
    }

    private void TryRefuseConnection(int node)
    {
        if (nodes[node].State.Role is Role.Follower { LeaderId.Case: NodeId leader } && nodes[node].PersistedTerm < bounds.Terms)
            successors.TryAction(new ModelAction(node, ActionKind.RefuseConnection, nodeRunner.Symmetry.IndexOf(leader), false, -1), -1);
    }

    /// <summary>Tries the rejection of a pre-vote by each node with a newer term.</summary>
    private void TryRejectPreVote(int node)
    {
        if (nodes[node].State.HasNeverJoined) return;

        for (var voter = 0; voter < nodes.Length; voter++)
            if (nodes[voter].PersistedTerm > nodes[node].PersistedTerm)
                successors.TryAction(
                    new ModelAction(node, ActionKind.RejectPreVote, voter | nodes[voter].PersistedTerm << 4, false, -1), -1);
    }

    private void TryClientRequests(int node, uint requestCounters)
    {
        var (proposals, reads) = ((int)(requestCounters & 0xFF), (int)(requestCounters >> 8 & 0xFF));
        var (changes, transfers) = ((int)(requestCounters >> 16 & 0xFF), requestCounters >> 24);
        if (reads < bounds.Reads && nodes[node].AcceptsReads) TryClientRequest(node, ActionKind.Read, reads);
        if (!nodes[node].IsLeader) return;

        if (proposals < bounds.Proposals) TryClientRequest(node, ActionKind.Propose, proposals);
        if (changes < bounds.MembershipChanges) TryClientRequest(node, ActionKind.ChangeMembership, changes);
        for (var target = 0; target < nodes.Length && transfers < bounds.Transfers; target++)
            if (target != node) TryClientRequest(node, ActionKind.TransferLeadership, target);
    }

    private void TryClientRequest(int node, ActionKind kind, int argument) =>
        successors.TryAction(new ModelAction(node, kind, argument, false, -1), -1);
}
