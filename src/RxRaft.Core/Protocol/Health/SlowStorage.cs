using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Keeps the leader and its lease while the replies of followers wait for slow writes.</summary>
/// <remarks>
/// §6.2 and §6.4.1 only need to know that a follower has received a round. So a follower with a slow storage sends a receipt before its
/// reply. A receipt acknowledges no entry, and waits only for the follower's term and promise (<see cref="Effect.DependsOnlyOnTerm"/>).
/// </remarks>
internal static class SlowStorage
{
    /// <summary>An fsync on a busy disk may take a second, whatever the election timeout is.</summary>
    private static readonly TimeSpan MinStall = TimeSpan.FromSeconds(2);

    /// <summary>Records a measurement. The reply to the latest round may already wait, so it gets its receipt now.</summary>
    public static Transition OnMeasured(NodeState state, StorageStatus status) => SendReceipt(state with { Storage = status });

    /// <summary>Stores the metadata again, without a change, so that the runtime has a write to measure.</summary>
    public static Transition OnProbeStorage(NodeState state) => state.WithStored(state.Identity.Stored with { }).ToTransition();

    /// <summary>Tells the leader which round has arrived last, if the storage is slow.</summary>
    /// <remarks>A storage that has stopped gets no such help: it must not keep a leader that can commit nothing.</remarks>
    public static Transition SendReceipt(NodeState state)
    {
        if (state.Role is not Follower { LeaderId.Case: NodeId leader } || state.HasNeverJoined) return state.ToTransition();

        var hasStopped = state.Now - state.Storage.SlowWriteStart >= state.StorageStallTimeout;
        var receipt = new AppendResult.Received(state.Storage.WriteTime);
        return state.Storage.IsSlow && !hasStopped
            ? state.Send(leader, new AppendEntriesReply(state.CurrentTerm, state.LastLeaderRound, receipt))
            : state.ToTransition();
    }

    /// <summary>Counts a receipt as contact with the follower. Its progress changes only with the reply that follows.</summary>
    public static Transition OnReceipt(NodeState state, Leader leader, NodeId follower, Round round, TimeSpan writeTime) =>
        round > leader.GetContactRound(follower)
            ? LeaderLifecycle.ConfirmLeadership(
                state, leader with { Receipts = leader.Receipts.AddOrUpdate(follower, new FollowerReceipt(round, writeTime, state.Now)) })
            : state.ToTransition();

    /// <summary>Returns the <see cref="NodeState.WriteRoundTimeout"/> of a leader for a follower, whose disk may be slower.</summary>
    public static TimeSpan GetWriteRoundTimeout(NodeState state, NodeId follower)
    {
        // A follower that has answered a round without a receipt is fast again.
        var writeTime = state.Role is Leader leader
            ? leader.Receipts.Find(follower)
                .Match(receipt => receipt.Round == leader.GetContactRound(follower) ? receipt.WriteTime : TimeSpan.Zero, TimeSpan.Zero)
            : TimeSpan.Zero;
        return Durations.Max(state.WriteRoundTimeout, state.Options.MaxElectionTimeout + StorageStatus.GetAllowance(writeTime));
    }

    /// <summary>The same for the slowest of all followers.</summary>
    public static TimeSpan GetWriteRoundTimeout(NodeState state) => state.Configuration.MemberSet.Fold(
        state.WriteRoundTimeout, (longest, member) => Durations.Max(longest, GetWriteRoundTimeout(state, member)));

    /// <summary>Whether the running write has taken so long that the replies and snapshots that wait for it delay the cluster.</summary>
    public static bool IsStalled(NodeState state) =>
        state.Storage.SlowWriteStart != MonotonicTime.Never && state.Now - state.Storage.SlowWriteStart >= GetStallTime(state);

    /// <summary>Whether the writes of a follower are far from a stall.</summary>
    /// <remarks>A stall of all disks ends first at some node. That must not make this node a better leader.</remarks>
    public static bool IsFast(NodeState state, Leader leader, NodeId follower) =>
        FindRecentWriteTime(state, leader, follower).ForAll(usual => usual > TimeSpan.Zero && IsShort(state, usual));

    /// <summary>Whether the usual write of a follower is a stall, and that of its leader is far from one.</summary>
    public static bool IsFarSlower(NodeState state, Leader leader, NodeId follower) =>
        IsShort(state, state.Storage.WriteTime)
        && FindRecentWriteTime(state, leader, follower).Exists(usual => usual >= GetStallTime(state));

    private static TimeSpan GetStallTime(NodeState state) => Durations.Max(MinStall, state.Options.MaxElectionTimeout);

    private static bool IsShort(NodeState state, TimeSpan writeTime) => 4 * writeTime <= GetStallTime(state);

    /// <returns>Zero if only single writes were slow. None if no write was.</returns>
    private static Option<TimeSpan> FindRecentWriteTime(NodeState state, Leader leader, NodeId follower) =>
        leader.Receipts.Find(follower).Filter(receipt => state.Now - receipt.At < GetStallTime(state)).Map(receipt => receipt.WriteTime);
}
