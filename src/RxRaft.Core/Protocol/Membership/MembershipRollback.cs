using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Returns to the old configuration if a joint configuration cannot be committed.</summary>
/// <remarks>
/// <para>
/// An addition to §4.3. The leader appends the old configuration after the joint one. As always, it is in force at once: a
/// majority of the old voters commits entries, confirms reads and renews the lease.
/// </para>
/// <para>
/// That is safe while no log contains the new configuration, because all other quorums include a majority of the old voters.
/// This leader has not appended it. A later leader that has the joint entry but not the rollback may do so, but only after a
/// majority of the old voters has elected it and stored an entry of its term. That majority then neither answers this leader
/// nor elects a node with the rollback.
/// </para>
/// <para>
/// So only the leader that appended the joint entry may roll back, in the same term. For a later leader, some other log may
/// contain the new configuration, and the new voters alone could elect that node.
/// </para>
/// </remarks>
internal static class MembershipRollback
{
    /// <summary>Whether the configuration is a joint one that this leader has appended in this term, and not committed.</summary>
    public static bool IsAllowed(NodeState state, Leader leader) =>
        state.Configuration is ClusterConfiguration.Joint
        && state.Log.ConfigurationIndex > leader.TermStartIndex
        && state.Log.ConfigurationIndex > state.CommitIndex;

    /// <summary>Whether the joint entry has waited too long, although a quorum answers: for example, with full disks.</summary>
    public static bool IsDue(NodeState state, Leader leader) =>
        leader.Requests.Change.Case is PendingMembershipChange change && state.Now >= change.Deadline && IsAllowed(state, leader);

    /// <summary>Appends the old configuration, and counts the replies so far by its quorum.</summary>
    /// <remarks>The request is answered when this entry is committed. Until then, a later leader may complete the change.</remarks>
    public static Transition RollBack(NodeState state, Leader leader)
    {
        var jointIndex = state.Log.ConfigurationIndex;
        var old = state.Log.ConfigurationAt(jointIndex.Previous);
        var missing = state.Configuration.MemberSet.Filter(node => state.Configuration.IsVoter(node)
            && (node == state.Self ? state.DurableIndex : leader.Followers[node].MatchIndex) < jointIndex);
        var failed = leader.Requests.Change.Fold(state, (now, change) =>
            Membership.WithChange(now, leader, change with { RollbackCause = missing }));

        return failed.WithReason(new Reason.MembershipChangeRolledBack(missing))
            .Then(now => Membership.AppendConfiguration(now, old, old.Metadata))       // no node counts as removed
            .Then(now => LeaderLifecycle.ConfirmLeadership(now, (Leader)now.Role));
    }
}
